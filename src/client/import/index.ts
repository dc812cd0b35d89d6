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
export { planImport, type ImportPlan, type ImportRequest } from './plan-import.js'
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
export { rolledBackAmong, type RolledBack } from './rolled-back.js'
export { planLayouts, type OrderChoice } from './plan-layouts.js'
export {
  compareSettings,
  readActive,
  readSettings,
  type Setting,
  type Placing,
} from './read-settings.js'
export {
  maskedValue,
  maskSecrets,
  pathsWithSecrets,
  reportedSecrets,
  secretBytesMax,
  secretLines,
  withoutMaskFindings,
} from './secrets.js'
export { shapeSettings } from './shape-settings.js'
export { opOf, splitByReaders, splitImport } from './split-import.js'
export { editedSecretLines } from './seal-secrets.js'
export { findCarriedMarks } from './carried-marks.js'
export { planRewrite } from './plan-rewrite.js'
export { lostLines, splitLayout } from './split-layout.js'
export { mergeOrder } from './merge-order.js'
