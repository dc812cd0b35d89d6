/** What a node needs to know of an open change to hand it to the replicas that try it. */
import {
  pathsToTry,
  type Hex16,
  type Id,
  type Path,
  type Revision,
} from '../../../core/approval/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { trialViews, type TrialView } from './trials-view.js'

export interface TrialSubject {
  readonly changeId: Hex16
  readonly revision: number
  readonly author: Id
  readonly openedIndex: Revision
  readonly isEmergency: boolean
  readonly isApproved: boolean
  readonly paths: readonly Path[]
  readonly trials: readonly TrialView[]
}

export function trialSubjectOf(context: ReadContext, changeId: Hex16): TrialSubject | undefined {
  const { state, reader } = context
  const change = state.changeIndex.open.has(changeId) ? state.changes.get(changeId) : undefined
  if (change === undefined) return undefined
  const trials = trialViews(context, change)
  if (trials.length === 0) return undefined
  const { revision, author, openedIndex, kind } = change
  const paths = pathsToTry(reader.body(change).ops)
  return {
    changeId,
    revision,
    author,
    openedIndex,
    isEmergency: kind === 'emergency',
    isApproved: change.state === 'APPROVED',
    paths,
    trials,
  }
}
