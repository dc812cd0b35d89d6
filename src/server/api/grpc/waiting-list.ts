/** Answers `Changes.ListWaiting`. */
import type { ConfigReads, Consistency } from '../../node/ports/index.js'
import type { WaitingFor, WaitingListed, WaitingRollout } from '../../../domain/queries/index.js'
import {
  differenceOf,
  rankWaiting,
  readInSlices,
  rowsOf,
  type AnsweredCaller,
  type WaitingReader,
} from '../reading/index.js'

interface WaitingQuery {
  readonly person: string
  readonly limit: number
  readonly consistency: Consistency
  readonly caller: AnsweredCaller
}

export async function waitingList(
  reader: WaitingReader,
  { person, limit, consistency, caller }: WaitingQuery,
  nowMs: number,
): Promise<WaitingFor & { readonly revision: number }> {
  // The scan reads the local state, so that state has to be current first.
  await reader.node.read(consistency, () => null)
  const { own, others, rollouts } = await rankWaiting(reader, person, nowMs)
  const shown = new Map(own.slice(0, limit).map((one) => [one.change.changeId, one]))
  const rowOf = (reads: ConfigReads, changeId: string): WaitingListed | undefined => {
    const [summary] = reads.changes({ idPrefix: changeId, limit: 1 })
    const ranked = shown.get(changeId)
    if (summary === undefined || ranked === undefined) return undefined
    const { change, due, isUrgent } = ranked
    const { needs, rejectedBy, askedBy } = change
    const difference = differenceOf(reads, summary)
    return { ...summary, difference, needs, ...(due && { due }), isUrgent, rejectedBy, askedBy }
  }
  const needed = new Map(rollouts.slice(0, limit).map(({ changeId, needs }) => [changeId, needs]))
  const rolloutOf = (reads: ConfigReads, changeId: string): WaitingRollout | undefined => {
    const [summary] = reads.changes({ idPrefix: changeId, limit: 1 })
    const needs = needed.get(changeId)
    return summary && needs && { ...summary, difference: differenceOf(reads, summary), needs }
  }
  const how = { consistency: 'local', caller } as const
  const { value, revision } = await readInSlices(
    reader.node,
    how,
    function* (now: () => ConfigReads) {
      const active = yield* rowsOf(now, [...needed.keys()], (id) => rolloutOf(now(), id))
      return {
        ...(active.length > 0 && { rollouts: active }),
        changes: yield* rowsOf(now, [...shown.keys()], (changeId) => rowOf(now(), changeId)),
        pendingKeys: now()
          .keysOf(person)
          .flatMap(({ keyId, state }) => (state === 'pending' ? [keyId] : [])),
      }
    },
  )
  return { ...value, count: own.length, others: others.length, revision }
}
