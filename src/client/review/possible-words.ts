/** What a person can sign about a change as it is now. What the nodes would refuse is not offered. */
import type { Id, ProposeBody } from '../../approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { listOf } from '../../base/unknown-json.js'
import type { ChangeView } from '../../state-machine/index.js'
import type { questions } from './moved-since.js'

export type Word = keyof typeof questions

/** A change, its signed content, and who is in which group. */
export interface Standing {
  readonly change: ChangeView
  readonly opened: { readonly body: ProposeBody }
  /** By group. It has to know the person who is asked, and everybody who has signed something. */
  readonly groups: Readonly<Record<Id, readonly Id[]>>
}

/** The one that moves the change on comes first. */
export function wordsFor({ change, opened }: Standing, person: Id): readonly Word[] {
  const { state, explanation, author, review, wayBack } = change
  const offered = (word: Word, isPossible: boolean): readonly Word[] => (isPossible ? [word] : [])
  if (state === 'OPEN' || state === 'APPROVED') {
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
  const hasGrant = wayBack?.state === 'open' && wayBack.people.includes(person)
  const steers = hasGrant && change.rollout?.asked.includes(person) === false
  const rollout = change.rollout?.state
  return [
    ...offered('ratify', canRatify),
    ...offered('pause', steers && (rollout === 'running' || rollout === 'held')),
    ...offered('resume', steers && rollout === 'paused'),
    ...offered('rollback', hasGrant && !wayBack.asked.includes(person)),
  ]
}

function canApprove({ explanation: { seats, floor, blocked } }: ChangeView, person: Id): boolean {
  if (seats.some(({ candidates }) => candidates.includes(person))) return true
  // Towards the minimum number of approvals, every approver of the rules helps.
  const others = blocked.find(lacksApprovals)?.details?.['candidates']
  return floor.have < floor.need && listOf(others).includes(person)
}

/** A missing risk report has the same code, but says nothing of the minimum number of approvals. */
export function lacksApprovals({ code, details }: Refusal): boolean {
  return code === 'NOT_APPROVED' && details?.['floor'] !== undefined
}

export function rejectersOf({ decisions }: ChangeView): readonly Id[] {
  return decisions
    .filter(({ decision, counts }) => decision === 'reject' && counts)
    .map(({ person }) => person)
}
