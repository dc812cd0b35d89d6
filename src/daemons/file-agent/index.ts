/**
 * Renders the configuration into the files of a service and reloads it, or tries open changes on such files, or applies a
 * target's release to Kubernetes.
 */
export { Runner, type RunnerEvent } from './check/runner.js'
export { openMemory, runAgent } from './follow.js'
export type { AgentEvent } from './installer.js'
export { readPlan, type Plan } from './read-plan.js'
