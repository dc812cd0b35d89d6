/**
 * Renders the configuration into the files of a service and reloads it, or tries open changes on such files. It can also
 * run another installer: daemons/kubernetes/apply/ is one.
 */
export { killGroup } from './check/run-command.js'
export { Runner, type RunnerEvent } from './check/runner.js'
export { openMemory, runAgent } from './follow.js'
export {
  createReporter,
  type AgentEvent,
  type Installer,
  type InstallerOptions,
} from './installer.js'
export type { Attempt, Configuration, HelmRun, Memory, Run } from './memory.js'
export { placeFile, writeFailure } from './place-file.js'
export {
  engineNames,
  readPlan,
  type ArgoApplication,
  type EngineName,
  type EnginePlan,
  type Plan,
  type ReleasePlan,
  type Reload,
} from './read-plan.js'
