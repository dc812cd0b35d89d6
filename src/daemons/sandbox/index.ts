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
export { isVisible } from './files/file-plan.js'
export { findIsolation, type Isolation } from './isolation.js'
export { findSettings } from './files/settings.js'
export { openSandbox, type ReadyIsolation } from './sandbox.js'
