/** Runs the commands of checks and trials, and bounds what they can reach, use and print (docs/reference/trials.md#isolation). */
export type {
  SandboxAnswer,
  SandboxCommand,
  SandboxEnding,
  HostView,
  Limit,
  Running,
  Sandbox,
  SandboxFile,
  SandboxSpec,
} from './types.js'
export { isVisible } from './files/file-plan.js'
export { findIsolation, whyNotConfined, type Isolation } from './isolation.js'
export { findSettings } from './files/settings.js'
export { openSandbox, type ReadyIsolation } from './sandbox.js'
export { runConfined, type Confinement } from './confined-command.js'
export { inFolder, variablesFor } from './folder.js'
export { namesOutsideFile, quotesKey } from './local-files.js'
export {
  killGroup,
  runCommand,
  troubleCodes,
  type CommandPlace,
  type CommandRun,
} from './run-command.js'
export { runWorker } from './worker.js'
export { whyNotBesideService } from './limits/cgroups.js'
