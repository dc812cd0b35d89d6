/** The actions that a person can sign for a change in its current state. Those that nodes would refuse are left out. */
import { isOpen, type Id, type ProposeBody } from '../../core/approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { listOf } from '../../base/unknown-json.js'
import type { ChangeView } from '../queries/index.js'

export type ChangeAction =
  | 'approve'
  | 'reject'
  | 'revoke'
  | 'ratify'
  | 'withdraw'
  | 'activate'
  | 'rollback'
  | 'pause'
  | 'resume'
  | 'waive'

/** A change with its signed content and the members of the groups. */
export interface ChangeContext {
  readonly change: ChangeView
  readonly opened: { readonly body: ProposeBody }
  /** Members by group. They must include the person who is about to sign, and everyone who has signed. */
  readonly groups: Readonly<Record<Id, readonly Id[]>>
}

/** Lists the person's possible actions. The one that advances the change comes first. */
export function possibleActions(
  { change, opened }: ChangeContext,
  person: Id,
): readonly ChangeAction[] {
  const { state, explanation, author, review, wayBack: rollback } = change
  const offered = (action: ChangeAction, isPossible: boolean): readonly ChangeAction[] =>
    isPossible ? [action] : []
  if (isOpen(state)) {
    const isReady = state === 'APPROVED' && explanation.blocked.length === 0
    return [
      ...offered('activate', isReady && opened.body.activate === 'manual'),
      ...offered('approve', canApprove(change, person)),
      ...offered('revoke', explanation.floor.by.includes(person)),
      ...offered('reject', author !== person && !rejectersOf(change).includes(person)),
      ...offered('withdraw', explanation.mayWithdraw.includes(person)),
    ]
  }
  if (state !== 'ACTIVE') return []
  const canRatify = review?.seats.some(({ candidates }) => candidates.includes(person)) === true
  const hasGrant = rollback?.state === 'open' && rollback.people.includes(person)
  const steers = hasGrant && change.rollout?.asked.includes(person) === false
  const rollout = change.rollout?.state
  return [
    ...offered('ratify', canRatify),
    ...offered('pause', steers && (rollout === 'running' || rollout === 'held')),
    ...offered('resume', steers && rollout === 'paused'),
    ...offered(
      'waive',
      rollout !== 'running' && change.waiver?.candidates.includes(person) === true,
    ),
    ...offered('withdraw', change.mayEnd?.includes(person) === true),
    ...offered(
      'reject',
      canSuspend(change) && change.standingApproval?.maySuspend.includes(person) === true,
    ),
    ...offered('rollback', hasGrant && !rollback.asked.includes(person)),
  ]
}

/** On an active change, a withdrawal ends it early, and a rejection suspends its standing approval. */
export function meaningOf(
  action: ChangeAction,
  change: ChangeView,
): ChangeAction | 'end' | 'suspend' {
  if (action === 'withdraw' && change.end?.state === 'running') return 'end'
  return action === 'reject' && canSuspend(change) ? 'suspend' : action
}

function canSuspend({ standingApproval }: ChangeView): boolean {
  return standingApproval !== undefined && standingApproval.suspended?.why !== 'person'
}

function canApprove(
  { explanation: { seats: requiredApprovals, floor: minimum, blocked } }: ChangeView,
  person: Id,
): boolean {
  if (requiredApprovals.some(({ candidates }) => candidates.includes(person))) return true
  // Any approver under the rules counts towards the minimum number of approvals.
  const others = blocked.find(lacksApprovals)?.details?.['candidates']
  return minimum.have < minimum.need && listOf(others).includes(person)
}

/** A missing risk report has the same code, so the details tell the two apart. */
export function lacksApprovals({ code, details }: Refusal): boolean {
  return code === 'NOT_APPROVED' && details?.['floor'] !== undefined
}

export function rejectersOf({ decisions }: ChangeView): readonly Id[] {
  return decisions
    .filter(({ decision, counts }) => decision === 'reject' && counts)
    .map(({ person }) => person)
}
