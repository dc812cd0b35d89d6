/**
 * Finds how long a change has stood in the followed cluster. As in a promotion, a value stands only while it is in force
 * for all readers, and one that a rollback brings back begins again. A proof of origin does not show later changes.
 */
import {
  combineReports,
  durationMs,
  type FederatedCluster,
  type Ms,
} from '../../core/approval/index.js'
import { maxOf } from '../../base/lists.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeSummary, HistoryView } from '../../domain/queries/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { adoptionIfKnown } from '../../client/changes/index.js'
import { isSame } from '../../core/state-machine/index.js'
import type { CountersignClient } from '../../client/api/index.js'

export interface KeptValues {
  /** The latest writes at the paths that still have its values. */
  readonly kept: readonly HistoryView[]
  /** When its time began and ended. Absent while it must not be proposed. */
  readonly time?: { readonly from: Ms; readonly until: Ms }
  /** Waiting does not help, so an open proposal is withdrawn. */
  readonly isReplaced?: true
  /** Its replicas or their requests do badly there, so an open proposal is withdrawn until they recover. */
  readonly isTroubled?: true
  /** What its replicas there report. Absent if there are none. */
  readonly adoption?: Adoption
  readonly note?: string
}

/**
 * `change` lists only carried paths. `successor` is the first later change to one of them that is still active, apart
 * from the uses and temporary changes in `routine`, which never follow it here.
 */
export async function findKeptValues(
  client: CountersignClient,
  { after }: FederatedCluster,
  { changeId, paths, activatedIndex = 0 }: ChangeSummary,
  successor: ChangeSummary | undefined,
  routine: ReadonlyMap<string, ChangeSummary>,
): Promise<KeptValues> {
  const covering: ChangeSummary[] = []
  const writes = await mapInGroups(paths, async (path) => {
    const [last] = (await client.history(path, { limit: 1 })).value
    if (last?.modRevision === activatedIndex) return last
    const [own] = (await client.history(path, { before: activatedIndex + 1, limit: 1 })).value
    if (isSameValue(own, last)) return last
    const writer = routine.get(last?.changeId ?? '')
    if (writer?.state === 'ACTIVE') covering.push(writer)
    return undefined
  })
  const kept = writes.filter((write) => write !== undefined)
  const [cover] = covering
  // It comes again by itself, so nobody is asked to set the rest by hand.
  if (cover !== undefined && covering.every(({ end }) => end?.state === 'running'))
    return { ...replacedBy(cover), note: `${replacedBy(cover).note} until that ends` }
  if (kept.length === 0) return replacedBy(successor ?? cover)
  const { rules, rollout } = (await client.getChange(changeId)).value
  if (kept.some((write) => write.rollout))
    return { kept, note: 'not all readers there have it yet' }
  const { reports } = combineReports(rules)
  // Where the rules ask for reports, a node that cannot give them must not pass for a healthy service.
  const adoption =
    reports === undefined
      ? await adoptionIfKnown(client, changeId)
      : (await client.adoption({ changeIds: [changeId] })).value[0]
  const trouble = adoption && findTrouble(adoption, reports?.applied)
  if (trouble !== undefined) return { kept, ...trouble }
  const healthy = { kept, ...(adoption !== undefined && adoption.reached > 0 && { adoption }) }
  const from = maxOf([rollout?.moves.at(-1)?.at ?? 0, ...kept.map(({ at }) => at)])
  if (kept.length === paths.length) return { ...healthy, time: { from, until: Infinity } }

  // A part of a change was never approved alone. The whole comes if it stood long enough, and its successor will follow.
  const note = `partly ${replacedBy(cover ?? successor).note}`
  if (cover === undefined && successor?.kind === 'config') {
    const until = (await client.getChange(successor.changeId)).value.activation?.at ?? 0
    if (until - from >= durationMs(after)) return { ...healthy, note, time: { from, until } }
  }
  return { kept, note, isReplaced: true }
}

/** `applied` is the percentage of replicas that the rules there want to be healthy. */
export function findTrouble(
  { failed, reached, requests = [] }: Pick<Adoption, 'failed' | 'reached' | 'requests'>,
  applied: number | undefined,
): Pick<KeptValues, 'note' | 'isTroubled'> | undefined {
  if (applied !== undefined && (reached - failed) * 100 < reached * applied)
    return { note: `unhealthy on ${failed} of ${reached} replicas there`, isTroubled: true }
  const worse = requests.find(({ finding }) => finding === 'raised' || finding === 'harmed')
  if (worse !== undefined)
    return { note: `the requests of ${worse.service} do worse there`, isTroubled: true }
  // This may be chance, for which no approvals are thrown away.
  const doubtful = requests.find(({ finding }) => finding === 'doubtful')
  return doubtful && { note: `the requests of ${doubtful.service} may do worse there` }
}

export function replacedBy(successor: ChangeSummary | undefined): KeptValues & { note: string } {
  const by = successor === undefined ? 'a later change' : shortId(successor.changeId)
  return { kept: [], isReplaced: true, note: `replaced there by ${by}` }
}

export function isSameValue(a: HistoryView | undefined, b: HistoryView | undefined): boolean {
  const contentOf = (one?: HistoryView) =>
    one?.content.kind === 'deleted' ? undefined : one?.content
  return isSame(contentOf(a), contentOf(b))
}
