/** Tries all values that a revision can bring into effect: its own, also after pending ends, its rollback plan's, or its choices. */
import { isDeepStrictEqual } from 'node:util'
import { isAtOrBelow, type CheckOutcome, type Op } from '../../core/approval/index.js'
import type { OpenedRevision } from '../../client/api/index.js'
import { choiceName, choicesToTry } from '../../domain/risk/index.js'
import type { LayoutsReading } from '../file-agent/index.js'
import type { LaterValues } from './later-values.js'
import { written, writtenBy, type RunnerValues } from './open-change.js'

export interface VariantSubject {
  readonly opened: OpenedRevision
  /** The open changes that it depends on, in the order in which they would take effect. */
  readonly earlier: readonly OpenedRevision[]
  readonly active: RunnerValues
  readonly later: readonly LaterValues[]
}

export interface Variant {
  /** Such as "this" or "its rollback plan". */
  readonly name: string
  /** Set for the values after a pending end. */
  readonly when?: string
  readonly values: RunnerValues
  /** The values that these would replace. */
  readonly before: RunnerValues
}

export interface TriedWrites<Result> {
  readonly name: string
  readonly now: Result
  /** Set if the writes pass now, but not after a pending end. */
  readonly fault?: {
    readonly when: string
    readonly result: Result
    /** True if it will fail, and would not without the change. Anything else is a warning, or no change could pass. */
    readonly isBlamed: boolean
  }
}

type Tried<Result> =
  | { readonly kind: 'writes'; readonly own: TriedWrites<Result>; readonly rollback?: Result }
  | { readonly kind: 'choices'; readonly choices: readonly TriedWrites<Result>[] }
  | { readonly kind: 'too-many-choices' }

export const isRead = ({ reads }: LayoutsReading, path: string): boolean =>
  reads.some((from) => isAtOrBelow(path, from))

/** It stops at the first variant that keeps the revision from passing. */
export async function tryVariants<Result extends { readonly outcome: CheckOutcome }>(
  { opened, earlier, active, later }: VariantSubject,
  reading: LayoutsReading,
  attempt: (variant: Variant) => Promise<Result>,
): Promise<Tried<Result>> {
  const { ops, rollback } = opened.body
  const before = writtenBy(earlier, active)
  const choices = choicesToTry(ops, (path) => before.get(path))
  // A standing approval has many choices and lasts for months, so it is tried only with the values that stay.
  const ends = choices === undefined ? later : later.filter(({ isCertain }) => isCertain).slice(-1)
  const passes = ({ now, fault }: TriedWrites<Result>): boolean =>
    now.outcome === 'pass' && fault?.isBlamed !== true

  async function tryWrites(name: string, writes: readonly Op[]): Promise<TriedWrites<Result>> {
    const write = (values: RunnerValues): RunnerValues => written(values, opened, writes)
    const after = write(before)
    const now = await attempt({ name, values: after, before })
    if (now.outcome !== 'pass') return { name, now }
    let fault: TriedWrites<Result>['fault']
    for (const [at, { when, isCertain, values, afterOwnEnd }] of ends.entries()) {
      const changed = afterOwnEnd ?? write(values)
      if (isDeepStrictEqual(changed, write(ends[at - 1]?.values ?? before))) continue
      const without = { name, when, values, before: after }
      const result = await attempt({ ...without, values: changed })
      if (result.outcome === 'fail' && isCertain && (await attempt(without)).outcome === 'pass')
        return { name, now, fault: { when, result, isBlamed: true } }
      if (result.outcome !== 'pass') fault ??= { when, result, isBlamed: false }
    }
    return { name, now, ...(fault && { fault }) }
  }

  if (choices === undefined) {
    const own = await tryWrites(earlier.length === 0 ? 'this' : 'this and what it depends on', ops)
    if (!passes(own) || rollback?.ops === undefined) return { kind: 'writes', own }
    const after = written(before, opened, ops)
    const values = written(after, opened, rollback.ops)
    const back = await attempt({ name: 'its rollback plan', values, before: after })
    return { kind: 'writes', own, rollback: back }
  }
  // The use of a standing approval waits for no result, so each choice must pass now.
  if (choices.untried.some((path) => isRead(reading, path))) return { kind: 'too-many-choices' }
  const tried: TriedWrites<Result>[] = []
  for (const choice of choices.tried) {
    if (tried.every(passes) && choice.some(({ path }) => isRead(reading, path)))
      tried.push(await tryWrites(choiceName(choice), choice))
  }
  return { kind: 'choices', choices: tried }
}
