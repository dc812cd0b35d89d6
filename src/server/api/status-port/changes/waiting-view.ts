/** The top of the overview page: all waiting changes, split into those that need the given person and the rest. */
import type { Steps } from '../../../../base/steps.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import type {
  Due,
  RolloutNeed,
  RolloutWait,
  WaitingListed,
} from '../../../../domain/queries/index.js'
import {
  isStop,
  rankWaiting,
  readInSlices,
  type AnsweredCaller,
  type Ranked,
} from '../../reading/index.js'
import { changeRows, type ListedChangeRow } from './changes-view.js'
import type { PageReader } from '../page/page-reader.js'

export interface WaitingAnswer {
  /** Empty if the request names no person. */
  readonly own: WaitingList
  /** The active changes that wait for the person. */
  readonly rollouts: WaitingList
  readonly others: WaitingList
  /** The person's keys that cannot approve yet: they must acknowledge the log first, or are too new. */
  readonly keys: ReturnType<ConfigReads['keysOf']>
  readonly revision: number
}

export interface WaitingList {
  readonly count: number
  /** The most urgent changes, in order of urgency. */
  readonly changes: readonly WaitingRow[]
}

export interface WaitingRow extends ListedChangeRow {
  readonly needs: WaitingListed['needs'] | RolloutNeed
  /** The people whose questions no author has answered. */
  readonly askedBy: readonly string[]
  readonly due: Due | null
  readonly isUrgent: boolean
}

export async function waitingView(
  { node, token = '' }: PageReader,
  {
    person,
    limit,
    caller,
  }: { readonly person?: string; readonly limit: number; readonly caller: AnsweredCaller },
  nowMs: number,
): Promise<WaitingAnswer> {
  const { own, others, rollouts } = await rankWaiting({ node, name: token }, person, nowMs)
  const how = { consistency: 'local', caller } as const
  const { value, revision } = await readInSlices(node, how, function* (now: () => ConfigReads) {
    return {
      own: yield* listOf(now, own, limit),
      rollouts: yield* listOf(now, rollouts.map(asListed), limit),
      others: yield* listOf(now, others, limit),
      keys: (person === undefined ? [] : now().keysOf(person)).filter(
        ({ state }) => state === 'pending' || state === 'waiting',
      ),
    }
  })
  return { ...value, revision }
}

interface Listed extends Omit<Ranked, 'change'> {
  readonly change: Pick<WaitingRow, 'changeId' | 'needs' | 'rejectedBy' | 'askedBy'>
}

function asListed(wait: RolloutWait): Listed {
  return { change: { ...wait, rejectedBy: [], askedBy: [] }, due: null, isUrgent: isStop(wait) }
}

function* listOf(
  now: () => ConfigReads,
  ranked: readonly Listed[],
  limit: number,
): Steps<WaitingList> {
  const shown = ranked.slice(0, limit)
  const rows = yield* changeRows(
    now,
    shown.map(({ change }) => change.changeId),
  )
  const changes = shown.flatMap(({ change, due, isUrgent }) => {
    const row = rows.find(({ changeId }) => changeId === change.changeId)
    // A rejection of an earlier revision is no longer marked.
    const { needs, rejectedBy, askedBy } = change
    return row === undefined ? [] : { ...row, needs, rejectedBy, askedBy, due, isUrgent }
  })
  return { count: ranked.length, changes }
}
