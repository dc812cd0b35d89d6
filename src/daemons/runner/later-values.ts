/** Reads the values that a service will have after the ends that are pending. */
import { isDeepStrictEqual } from 'node:util'
import { durationMs, isAtOrBelow, isLayoutPath, listOfPart } from '../../core/approval/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { prefixesIn } from '../../base/prefixes.js'
import { valueOf, type CountersignClient, type OpenedRevision } from '../../client/api/index.js'
import { afterEndText, type PendingEnd } from '../../domain/queries/index.js'
import type { Json } from '../../core/signing/index.js'
import { rememberedRange, type LayoutsReading } from '../file-agent/index.js'
import { written, writtenBy, type RunnerValues } from './open-change.js'

export interface LaterValues {
  readonly when: string
  /** False if the change may never meet them: it ends first, or people ratify an emergency. */
  readonly isCertain: boolean
  /** They lack the change, and have what is left of those that it depends on. */
  readonly values: RunnerValues
  /** Set if the change brings an end forward: what that leaves. */
  readonly afterOwnEnd?: RunnerValues
}

interface End extends Omit<PendingEnd, 'returns'> {
  /** Undefined deletes the path. */
  readonly returning: readonly (readonly [string, Json | undefined])[]
}

export async function readLaterValues(
  client: CountersignClient,
  reading: LayoutsReading,
  active: RunnerValues,
  {
    opened,
    earlier,
  }: { readonly opened: OpenedRevision; readonly earlier: readonly OpenedRevision[] },
): Promise<readonly LaterValues[]> {
  const nowMs = Date.now()
  const endOf = ({ body: { lasts } }: OpenedRevision): number =>
    lasts === undefined ? Infinity : nowMs + durationMs(lasts)
  const planned = earlier
    .filter((one) => endOf(one) < Infinity)
    .map((one): End => ({ changeId: one.body.changeId, until: endOf(one), returning: [] }))
  const timeOf = ({ until = Number.MAX_VALUE }: End): number => until
  const ends = [...(await readEnds(client, reading, active)), ...planned].sort(
    (a, b) => timeOf(a) - timeOf(b),
  )
  const after = (over: readonly End[]): RunnerValues => {
    const values = new Map(active)
    for (const [path, value] of over.flatMap(({ returning }) => returning)) {
      if (value === undefined) values.delete(path)
      else values.set(path, value)
    }
    return writtenBy(
      earlier.filter(({ body }) => over.every(({ changeId }) => changeId !== body.changeId)),
      values,
    )
  }
  const certain = ends.filter(({ until = Infinity }) => until < endOf(opened))
  const later = ends.map((end, at) => ({
    when: afterEndText(end),
    isCertain: at < certain.length,
    values: after(ends.slice(0, at + 1)),
  }))

  // An extension repeats the present values, and replaces their end with its own.
  const own = new Set(readAmong(opened.body.ops, reading).map(({ path }) => path))
  const replaced = ends.find(({ returning }) =>
    isDeepStrictEqual(new Set(returning.map(([path]) => path)), own),
  )
  if (replaced?.until === undefined || certain.includes(replaced)) return later
  const repeated = written(active, opened, opened.body.ops)
  if (
    !replaced.returning.every(([path]) => isDeepStrictEqual(repeated.get(path), active.get(path)))
  )
    return later
  const values = after(certain)
  const afterOwnEnd = after([...certain, replaced])
  return [
    ...later.slice(0, certain.length),
    { when: 'after its own end', isCertain: true, values, afterOwnEnd },
  ]
}

function readAmong<Write extends { readonly path: string }>(
  writes: readonly Write[],
  { reads }: LayoutsReading,
): readonly Write[] {
  return writes.filter(
    ({ path }) =>
      isLayoutPath(path) || reads.some((from) => isAtOrBelow(listOfPart(path) ?? path, from)),
  )
}

async function readEnds(
  client: CountersignClient,
  reading: LayoutsReading,
  active: RunnerValues,
): Promise<readonly End[]> {
  // Under the common folder of several prefixes, the ends of other services would use up the limit.
  const lists = await mapInGroups(prefixesIn(rememberedRange(reading, active)), (endsUnder) =>
    client.listStanding({ endsUnder }),
  )
  const ends = new Map<string, End>()
  for (const { returns, ...end } of lists.flatMap(({ value }) => value.ends ?? [])) {
    const returning = await mapInGroups(readAmong(returns, reading), async ({ path, revision }) => {
      if (revision === 0) return [path, undefined] as const
      const [write] = (await client.history(path, { before: revision + 1, limit: 1 })).value
      return [path, write && valueOf(write.content)] as const
    })
    const elsewhere = ends.get(end.changeId)?.returning ?? []
    ends.set(end.changeId, { ...end, returning: [...elsewhere, ...returning] })
  }
  return [...ends.values()]
}

export const laterAdvice =
  'Set the values that it needs in this change too, or change when it ends.'
