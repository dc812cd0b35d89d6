export type { Answer, Command, Ending, HostView, Limit, Running, Sandbox, SandboxFile, SandboxSpec } from './types.js'
