/** Compares settings files with the active configuration and plans their import. */
export { earlierChanges, openEarlier, sourceOf, type EarlierChange } from './earlier-imports.js'
export {
  passedOverLines,
  planImport,
  saveImport,
  type ImportPlan,
  type ImportRequest,
} from './plan-import.js'
export { leftOutLines, type LeftOut } from './read-folder.js'
export {
  changeOfPullRequest,
  findPullNumber,
  holds,
  lostChanges,
  withoutOthers,
  writesExactly,
  type PipelineOrigin,
  type PullRequestOrigin,
} from './pull-request-change.js'
export { planLayouts, type OrderChoice } from './plan-layouts.js'
export { readSettings, type Setting, type Placing } from './read-settings.js'
export {
  maskedValue,
  maskSealed,
  maskSecrets,
  pathsWithSecrets,
  secretBytesMax,
  secretLines,
  withoutMaskFindings,
} from './secrets.js'
export { findCompared, findNamed } from './named-settings.js'
export { opOf, splitImport } from './split-import.js'
export type { Choosing, Conflict, Side } from './choose-sides.js'
export {
  compareFiles,
  refuseUnreadable,
  saveComparison,
  type FileComparison,
  type WorkingCopy,
} from './compare-files.js'
export { notePrinted } from './printed.js'
export { KnownSecrets } from './known-secrets.js'
export { LocalState } from './local-state.js'
export { deriveTagKey, sealedBytes } from './secret-tags.js'
export { findDrift, readLayoutRules } from './find-drift.js'
export { isDrift } from './verdicts.js'
export type { Doubt, SpellingDoubt, Traced } from './trace-writes.js'
export { findCarriedMarks, findWaitingMarks } from './carried-marks.js'
export { findStoredSecrets } from './stored-secrets.js'
export { planRewrite, readFalseAlarms } from './plan-rewrite.js'
export { lostLines, splitLayout } from './split-layout.js'
export { planPull, type PullPlan } from './plan-pull.js'
export { layOutPull, type PulledTrees } from './pulled-trees.js'
export { temporaryLines } from './temporary-settings.js'
export { leftOutText, idleText } from './propose/idle-text.js'
export type { PreparedChange } from './propose/prepare-changes.js'
export { quotaUsedUp, type Quota } from './propose/quota.js'
export { prepareImport, type PreparedImport } from './propose/prepare-import.js'
export {
  sendImport,
  leftDriftFailure,
  type ImportProgress,
  type ProposedChange,
} from './propose/send-import.js'
export type { ImportTask, ImportReporter, ImportTerms } from './propose/task.js'
export { sealTargetsOf } from './secrets/seal-targets.js'
export { retryingConflicts } from './propose/conflicts.js'
