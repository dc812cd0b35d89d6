/**
 * Renders the configuration into the files of a service and reloads it, or tries open changes on such files. It can also
 * run another installer: daemons/kubernetes/apply/ is one.
 */
export { whyNotConfined } from './check/confined-command.js'
export { appendFindings } from './check/findings.js'
export { variablesFor } from './check/folder.js'
export { quotesKey } from './check/local-files.js'
export { openWithAwaited, written, writtenBy } from './check/open-change.js'
export { cleanLines, plainText, shortened } from './check/output-text.js'
export { readSarif } from './check/read-sarif.js'
export { coveringPaths, readLatestValues } from './check/read-values.js'
export { killGroup } from './check/run-command.js'
export { Runner, type RunnerEvent } from './check/runner.js'
export { openMemory, runAgent } from './follow.js'
export {
  createReporter,
  type AgentEvent,
  type Installer,
  type InstallerOptions,
} from './installer.js'
export { readingOf, type Reading } from './layouts-above.js'
export { configurationOf } from './memory.js'
export type { Attempt, Configuration, HelmRun, Memory, Run } from './memory.js'
export { placeFile, writeFailure } from './place-file.js'
export {
  engineNames,
  hasStamp,
  readPlan,
  type ArgoApplication,
  type Check,
  type EngineName,
  type EnginePlan,
  type Plan,
  type PlannedFile,
  type ReleasePlan,
  type Reload,
} from './read-plan.js'
export { contentOf, emptyRefusal, isEmptyByMistake, renderFiles } from './render-files.js'
export { openStampKey, stampKeyFileOf } from './stamp.js'
export type { TrialPlan } from './read-trial.js'
export { readsChange } from './check/reads-change.js'
export {
  findLaterFault,
  lastingAmong,
  laterAdvice,
  readLaterValues,
  type LaterValues,
} from './check/later-values.js'
