/** Detects what happened to a change between showing it and signing, because people must sign what they read. */
import { isOpen, type Hex32 } from '../../core/approval/index.js'
import type { ChangeView } from '../queries/index.js'
import { compareRevisions, differenceText, isSameContent } from './compare-revisions.js'
import type { SignedRevision } from '../differences/index.js'
import { escapeLine, plainWords, type TimeText } from '../wording/index.js'
import { endText, meaningOf, type ChangeAction } from '../changes/index.js'
import { signedLabel } from '../risk/words/index.js'
import { shownTrials, trialWarning } from '../trials/index.js'

/** A change as it was shown, decoded from its signed bytes. */
export interface ShownChange {
  readonly change: ChangeView
  readonly opened: SignedRevision & { readonly contentDigest: Hex32 }
}

export interface ReviewMove {
  readonly what: 'content' | 'state' | 'policies' | 'risk' | 'trial' | 'key' | 'rollback'
  /** A sentence, safe to print: `alice changed this while you were reading: 60 -> 525600`. */
  readonly text: string
}

/** Returns the differences that prevent signing, the most serious first. Empty if `now` is what was shown. */
export function movedSince(
  shown: ShownChange,
  now: ShownChange,
  action: ChangeAction,
  timeText: TimeText,
): readonly ReviewMove[] {
  const content = contentMove(shown, now, timeText)
  const isSameAct = meaningOf(action, shown.change) === meaningOf(action, now.change)
  const state =
    isSameAct && isPossible(action, now.change)
      ? null
      : move('state', stateText(now.change, timeText))
  // Policies, risk and rollback depend on the content, so new content makes their differences irrelevant.
  if (content !== null) return state === null ? [content] : [content, state]
  const isApproval = action === 'approve' || action === 'ratify'
  return [
    state,
    // Only an approval is tied to the rules and the risk report.
    isApproval ? policiesMove(shown.change, now.change) : null,
    isApproval ? riskMove(shown.change, now.change) : null,
    endorses(action) ? trialMove(shown.change, now.change) : null,
    isApproval ? keyMove(shown.change, now.change) : null,
    action === 'rollback' ? rollbackMove(shown.change, now.change) : null,
    action === 'waive' ? stageMove(shown.change, now.change) : null,
  ].filter((found) => found !== null)
}

/** Describes how the latest revision differs from the one that was shown. Returns null if it is the same. */
export function contentMove(
  shown: ShownChange,
  now: ShownChange,
  timeText: TimeText,
): ReviewMove | null {
  if (now.opened.contentDigest === shown.opened.contentDigest) return null
  const difference = compareRevisions(shown.opened, now.opened, timeText)
  const who = escapeLine(now.opened.body.person)
  return move(
    'content',
    isSameContent(difference)
      ? `${who} sent this again while you were reading. The content is the same.`
      : `${who} changed this while you were reading: ${differenceText(difference)}`,
  )
}

function policiesMove(shown: ChangeView, now: ChangeView): ReviewMove | null {
  if (now.rulesDigest === shown.rulesDigest) return null
  return move('policies', 'The policies for this change were updated while you were reading.')
}

function riskMove(shown: ChangeView, now: ChangeView): ReviewMove | null {
  if (now.riskDigest === shown.riskDigest) return null
  const report = now.reports.find(({ counts }) => counts)
  const label = report === undefined ? '' : ` Risk: ${signedLabel(report)}.`
  return move('risk', `A risk report arrived while you were reading.${label}`)
}

/** Good news is no reason to ask again. */
function trialMove(shown: ChangeView, now: ChangeView): ReviewMove | null {
  const known = new Map(shownTrials(shown).map(({ service, state }) => [service, state]))
  const warning = trialWarning(
    shownTrials(now).filter(({ service, state }) => known.get(service) !== state),
  )
  return warning === undefined ? null : move('trial', `${warning} while you were reading.`)
}

function keyMove(shown: ChangeView, now: ChangeView): ReviewMove | null {
  if ((now.revokedSigners ?? []).length <= (shown.revokedSigners ?? []).length) return null
  return move('key', 'A key that signed this change was revoked while you were reading.')
}

/** A rollback skips paths that were written later, so its effect can change. */
function rollbackMove(
  { wayBack: shown }: ChangeView,
  { wayBack: now }: ChangeView,
): ReviewMove | null {
  const does = (way: ChangeView['wayBack']): string => JSON.stringify([way?.steps, way?.stays])
  if (does(shown) === does(now)) return null
  return move('rollback', 'What the rollback would do has changed while you were reading.')
}

function stageMove(shown: ChangeView, now: ChangeView): ReviewMove | null {
  if (now.rollout?.stage === shown.rollout?.stage) return null
  return move('state', 'The next stage began while you were reading.')
}

function isPossible(action: ChangeAction, change: ChangeView): boolean {
  const { state, review, rollout, waiver } = change
  switch (meaningOf(action, change)) {
    case 'end':
    case 'suspend':
      return true
    case 'approve':
    case 'reject':
    case 'revoke':
    case 'withdraw':
      return isOpen(state)
    case 'activate':
      return state === 'APPROVED'
    case 'ratify':
      return state === 'ACTIVE' && review?.state !== 'ratified'
    case 'rollback':
      return state === 'ACTIVE'
    case 'pause':
      return state === 'ACTIVE' && (rollout?.state === 'running' || rollout?.state === 'held')
    case 'resume':
      return state === 'ACTIVE' && rollout?.state === 'paused'
    case 'waive':
      return waiver !== undefined
  }
}

function stateText(change: ChangeView, timeText: TimeText): string {
  const { state, decisions, actions, rollout, closed, end, standingApproval } = change
  if (end?.state === 'ended' || end?.state === 'extended')
    return `This change ${endText(end, timeText)}.`
  if (standingApproval?.state === 'suspended') return 'This standing approval is suspended.'
  const people = (said: readonly { readonly person: string }[]): string =>
    [...new Set(said.map(({ person }) => escapeLine(person)))].join(' and ')
  switch (state) {
    case 'OPEN':
      return 'This change needs another approval first.'
    case 'APPROVED':
      return 'This change has all its approvals.'
    case 'ACTIVE':
      return rollout === undefined
        ? 'This change is already active.'
        : `This change is already active. Its rollout is ${rollout.state === 'everywhere' ? 'complete' : rollout.state}.`
    case 'ROLLED_BACK':
      return 'This change has been rolled back.'
    case 'REJECTED':
      return `${people(decisions.filter(({ decision }) => decision === 'reject'))} rejected this change.`
    case 'WITHDRAWN':
      return `${people(actions.filter(({ action }) => action === 'withdraw'))} withdrew this change.`
    case 'EXPIRED':
      return 'This change has expired. It was not approved or activated in time.'
    case 'STALE':
      return 'Another change wrote to the same path first.'
    case 'SUPERSEDED':
    case 'VOIDED':
      return `This change can no longer be approved. ${escapeLine(plainWords(closed?.reason?.message ?? ''))}`
  }
}

function move(what: ReviewMove['what'], text: string): ReviewMove {
  return { what, text }
}

/** The confirmation prompt for each action, the same in the terminal and on the page. */
export const questions = {
  approve: 'Approve exactly this change?',
  reject: 'Reject this change?',
  revoke: 'Revoke your approval of this change?',
  ratify: 'Ratify this emergency change?',
  withdraw: 'Withdraw this change?',
  activate: 'Activate this change now?',
  rollback: 'Roll this change back now?',
  pause: 'Pause the rollout of this change?',
  resume: 'Resume the rollout of this change?',
  waive: 'Let this stage pass without reports?',
} as const satisfies Record<ChangeAction, string>

/** Returns true for the signatures that put a change into effect, or keep it there. */
export function endorses(action: ChangeAction): boolean {
  return action === 'approve' || action === 'ratify' || action === 'activate'
}

export function questionOf(action: ChangeAction, change: ChangeView): string {
  const warning = endorses(action) ? trialWarning(shownTrials(change)) : undefined
  if (warning !== undefined) return `${warning}. ${questions[action].replace('?', ' anyway?')}`
  const ofActive = { end: 'End this change now?', suspend: 'Suspend this standing approval?' }
  return { ...questions, ...ofActive }[meaningOf(action, change)]
}
