/**
 * Renders the configuration into the files of a service and reloads it, or tries open changes on such files. It can also
 * run another installer: daemons/kubernetes/apply/ is one.
 */
export { whyNotConfined } from '../sandbox/confined-command.js'
export { appendFindings } from '../check/findings.js'
export { variablesFor } from '../sandbox/folder.js'
export { quotesKey } from '../sandbox/local-files.js'
export { openWithAwaited, written, writtenBy } from '../runner/open-change.js'
export { cleanLines, plainText, shortened } from '../sandbox/output-text.js'
export { readSarif } from '../check/read-sarif.js'
export { coveringPaths, readLatestValues } from '../runner/read-values.js'
export { killGroup } from '../sandbox/run-command.js'
export { Runner, type RunnerEvent } from '../check/jobs.js'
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
export { readsChange } from '../check/reads-change.js'
export {
  findLaterFault,
  lastingAmong,
  laterAdvice,
  readLaterValues,
  type LaterValues,
} from '../runner/later-values.js'
