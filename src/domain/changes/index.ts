/** Decodes a change from its signed bytes, and says what state it is in, what it lacks and who can act on it. */
export { groupApprovals, lackingText, needText } from './approvals.js'
export { approvedText } from './approved-text.js'
export {
  changeStates,
  isDescribed,
  isRolledBack,
  isShownAsDiff,
  nextEventPhrase,
  shownCounts,
  shownState,
} from './change-state.js'
export {
  commentLine,
  isClosedAsTwin,
  objectionIn,
  reasonLine,
  revocationIn,
  setsPath,
  verifiedComment,
  withReason,
  type Objection,
} from './objections.js'
export { awaitedChanges, obstacleText, waitsFor } from './obstacle-text.js'
export {
  diffRollbackPlan,
  nextRevisionOf,
  openCheckResult,
  openComment,
  openEvidence,
  openReport,
  openRevision,
  openRisk,
  type OpenedCheckResult,
  type OpenedRisk,
} from './open-messages.js'
export { outlookText } from './outlook.js'
export {
  lacksApprovals,
  meaningOf,
  possibleActions,
  rejectersOf,
  type ChangeAction,
  type ChangeContext,
} from './possible-actions.js'
export { revokedKeyText } from './revoked-keys.js'
export { shownComments } from './shown-comments.js'
export { shownReport } from './shown-report.js'
export {
  decodeOrThrow,
  diffOps,
  mismatch,
  openContent,
  openParts,
  type CurrentEntries,
  type OpenedRevision,
} from './decode-revision.js'
export {
  arrivalTexts,
  endText,
  isStandingValid,
  keptText,
  standingStateText,
  standingWarning,
  switchBackText,
  switchWarning,
  unusableText,
} from './standing-state.js'
export { timelyResult, timingText } from './timing.js'
export { whyNotCounted } from './why-not-counted.js'
export { whyRulesApply } from './why-rules-apply.js'
export { replacementOf, strandedComment, withdrawalComment } from './withdrawals.js'
