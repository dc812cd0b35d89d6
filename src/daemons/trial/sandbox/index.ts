export type {
  Answer,
  Command,
  Ending,
  HostView,
  Limit,
  Running,
  Sandbox,
  SandboxFile,
  SandboxSpec,
} from './types.js'
export { isVisible } from './file-plan.js'
export { findIsolation, type Isolation } from './isolation.js'
export { findSettings } from './settings.js'
export { openSandbox, type ReadyIsolation } from './sandbox.js'
