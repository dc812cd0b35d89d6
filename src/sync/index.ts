/** Compares settings files with the active configuration and plans their import. */
export { ImportIds, type ImportOrigin } from './change-ids.js'
export {
  earlierChanges,
  isUntouched,
  openEarlier,
  pullRequestTool,
  sourceOf,
  type EarlierChange,
} from './earlier-imports.js'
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
export type { RolledBack } from './rolled-back.js'
export { planLayouts, type OrderChoice } from './plan-layouts.js'
export { readSettings, type Setting, type Placing } from './read-settings.js'
export {
  maskedValue,
  maskSealed,
  maskSecrets,
  pathsWithSecrets,
  reportedSecrets,
  secretBytesMax,
  secretLines,
  withoutMaskFindings,
} from './secrets.js'
export { findCompared, findNamed } from './named-settings.js'
export { shapeSettings } from './shape-settings.js'
export { opOf, splitByReaders, splitImport } from './split-import.js'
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
export { deriveTagKey } from './secret-tags.js'
export { expansionNotes } from './expansion-notes.js'
export { findDrift, readLayoutRules } from './find-drift.js'
export { findLeftDrift } from './left-drift.js'
export { isDrift } from './verdicts.js'
export type { Doubt, SpellingDoubt, Traced } from './trace-writes.js'
export { findCarriedMarks, findWaitingMarks } from './carried-marks.js'
export { findStoredSecrets } from './stored-secrets.js'
export { planRewrite, readFalseAlarms } from './plan-rewrite.js'
export { lostLines, splitLayout } from './split-layout.js'
export { planPull, type PullPlan } from './plan-pull.js'
export { layOutPull, type PulledTrees } from './pulled-trees.js'
export { temporaryLines } from './temporary-settings.js'
export { sealedBytes } from './secret-tags.js'
