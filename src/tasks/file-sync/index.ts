/**
 * Keeps settings files and the cluster in step. An import goes through read/, compare/, plan/ and propose/, and pull/
 * goes the other way. Both use layouts/ for the order and spelling of files, and secrets/ for sealed values.
 */
export {
  earlierChanges,
  openEarlier,
  sourceOf,
  type EarlierChange,
} from './plan/earlier-imports.js'
export { planImport, saveImport, type ImportPlan, type ImportRequest } from './plan/plan-import.js'
export { leftOutLines, type LeftOutFile } from './read/read-folder.js'
export {
  changeOfPullRequest,
  findPullNumber,
  holds,
  lostChanges,
  withoutOthers,
  writesExactly,
  type PipelineOrigin,
  type PullRequestOrigin,
} from './plan/pull-request-change.js'
export { planLayouts } from './layouts/plan-layouts.js'
export { readSettings } from './read/read-settings.js'
export type { Setting, Placing } from './read/setting.js'
export {
  maskedValue,
  maskSealed,
  maskSecrets,
  pathsWithSecrets,
  secretBytesMax,
  secretLines,
  withoutMaskFindings,
} from './secrets/secrets.js'
export { findCompared, findNamed } from './read/named-settings.js'
export { opOf, splitImport } from './plan/split-import.js'
export type { Choosing, Conflict, SyncSide } from './compare/choose-sides.js'
export {
  compareFiles,
  refuseUnreadable,
  saveComparison,
  type FileComparison,
  type WorkingCopy,
} from './compare/compare-files.js'
export { notePrinted } from './compare/printed.js'
export { KnownSecrets } from './secrets/known-secrets.js'
export { LocalState } from './compare/local-state.js'
export { deriveTagKey } from './secrets/secret-tags.js'
export { findDrift, readLayoutRules, wholeSecretsText } from './compare/find-drift.js'
export { isDrift } from './compare/verdicts.js'
export type { Doubt, SpellingDoubt, Traced } from './compare/trace-writes.js'
export { findCarriedMarks, findWaitingMarks } from './secrets/carried-marks.js'
export { findStoredSecrets } from './secrets/stored-secrets.js'
export {
  planRewrite,
  planRewriteOfPaths,
  readFalseAlarms,
  type Rewrite,
  type RewritePlan,
} from './plan/plan-rewrite.js'
export { lostLines, splitLayout } from './layouts/split-layout.js'
export { findNotPulled, planPull, type PullPlan } from './pull/plan-pull.js'
export { layOutPull, type PulledTrees } from './pull/pulled-trees.js'
export { temporaryLines } from './compare/temporary-settings.js'
export { hasOwnFiles, conversionsOf } from './read/converted-flags.js'
export { leftOutText, idleText } from './propose/idle-text.js'
export type { PreparedChange } from './propose/prepare-changes.js'
export { quotaNext, quotaUsedUp, readQuota, type Quota } from './propose/quota.js'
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
export { findActiveAlready, findOpenAlready } from './plan/earlier-rewrites.js'
export {
  afterRewrites,
  countProposable,
  placesToRewrite,
  withoutNeedless,
  refuseHeldBack,
  requestOfRewrite,
  rewriteBefore,
} from './plan/rewrite-requests.js'
export { partsOfRedaction, type RedactionPart } from './plan/redaction-parts.js'
export { readPasted, type Pasted } from './paste/read-pasted.js'
export {
  planPaste,
  type PasteChoice,
  type PastePlan,
  type PasteRow,
  type PasteDoubt,
} from './paste/plan-paste.js'
export {
  readGivenSecret,
  sealGivenSecret,
  secretTypeOf,
  type SecretType,
} from './secrets/given-secret.js'
