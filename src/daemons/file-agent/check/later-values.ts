/** Tries a change with the values that a service will have after the ends that are pending. */
import { isDeepStrictEqual } from 'node:util'
import {
  durationMs,
  isAtOrBelow,
  isLayoutPath,
  listOfPart,
  type CheckOutcome,
  type ProposeBody,
} from '../../../approval/index.js'
import { mapInGroups } from '../../../base/map-in-groups.js'
import { valueOf, type CountersignClient } from '../../../client/index.js'
import { afterEndText } from '../../../queries/index.js'
import type { Json } from '../../../signing/index.js'
import { rememberedPrefix, type Reading } from '../layouts-above.js'

type Values = ReadonlyMap<string, Json>

export interface LaterValues {
  readonly when: string
  /** False if the change may never meet them: it ends first, or people ratify an emergency. */
  readonly isCertain: boolean
  /** They lack the change. */
  readonly values: Values
}

export async function readLaterValues(
  client: Pick<CountersignClient, 'pendingEnds' | 'history'>,
  reading: Reading,
  active: Values,
  { lasts }: Pick<ProposeBody, 'lasts'>,
): Promise<readonly LaterValues[]> {
  const ownEnd = lasts === undefined ? Infinity : Date.now() + durationMs(lasts)
  const isRead = ({ path }: { readonly path: string }): boolean =>
    isLayoutPath(path) || reading.reads.some((from) => isAtOrBelow(listOfPart(path) ?? path, from))
  const later: LaterValues[] = []
  for (const end of (await client.pendingEnds(rememberedPrefix(reading, active))).value) {
    const returning = await mapInGroups(end.returns.filter(isRead), async ({ path, revision }) => {
      if (revision === 0) return [path, undefined] as const
      const [write] = (await client.history(path, { before: revision + 1, limit: 1 })).value
      return [path, write && valueOf(write.content)] as const
    })
    const values = new Map(later.at(-1)?.values ?? active)
    for (const [path, value] of returning) {
      if (value === undefined) values.delete(path)
      else values.set(path, value)
    }
    later.push({ when: afterEndText(end), isCertain: (end.until ?? Infinity) < ownEnd, values })
  }
  return later
}

/** A standing approval has many choices and lasts for months, so it is tried only with the values that stay. */
export const lastingAmong = (later: readonly LaterValues[]): readonly LaterValues[] =>
  later.filter(({ isCertain }) => isCertain).slice(-1)

export interface LaterFault<Result> {
  readonly result: Result
  /** True if it will fail, and would not without the change. Anything else is a warning, or no change could pass. */
  readonly isBlamed: boolean
}

/** `write` adds the change to some values. It has passed with the active ones. */
export async function findLaterFault<Result extends { readonly outcome: CheckOutcome }>(
  { active, later }: { readonly active: Values; readonly later: readonly LaterValues[] },
  write: (values: Values) => Values,
  attempt: (when: string, values: Values) => Promise<Result>,
): Promise<LaterFault<Result> | undefined> {
  let doubt: LaterFault<Result> | undefined
  for (const [at, { when, isCertain, values }] of later.entries()) {
    const changed = write(values)
    if (isDeepStrictEqual(changed, write(later[at - 1]?.values ?? active))) continue
    const result = await attempt(when, changed)
    if (result.outcome === 'pass') continue
    if (result.outcome === 'fail' && isCertain && (await attempt(when, values)).outcome === 'pass')
      return { result, isBlamed: true }
    doubt ??= { result, isBlamed: false }
  }
  return doubt
}

export const laterAdvice = 'Set the values that it needs in this change too, or let it end sooner.'
