/**
 * Renders the configuration into the files of a service and reloads it. It can also run another installer:
 * daemons/kubernetes/apply/ is one.
 */
export { openMemory, runAgent } from './follow.js'
export {
  createReporter,
  type AgentEvent,
  type Installer,
  type InstallerOptions,
} from './installer.js'
export {
  rangeWithLayouts,
  readingOf,
  rememberedRange,
  type LayoutsReading,
} from './layouts-above.js'
export { configurationOf } from './memory.js'
export type {
  InstallAttempt,
  InstalledConfiguration,
  HelmRun,
  AgentMemory,
  CompletedRun,
} from './memory.js'
export { placeFile, writeFailure } from './place-file.js'
export { readCaches } from './read-caches.js'
export {
  engineNames,
  hasStamp,
  linkFor,
  readPlan,
  templatesOf,
  type ArgoApplication,
  type PlannedCheck,
  type CheckPlan,
  type EngineName,
  type EnginePlan,
  type AgentPlan,
  type PlannedFile,
  type ReleasePlan,
  type Reload,
} from './read-plan.js'
export {
  contentOf,
  emptyRefusal,
  isEmptyByMistake,
  openValues,
  renderFiles,
} from './render-files.js'
export { openStampKey, stampKeyFileOf } from './stamp.js'
export type { TrialPlan } from './read-trial.js'
