/**
 * Renders the configuration into the files of a service and reloads it, or tries open changes on such files, or applies a
 * target's release to Kubernetes.
 */
export { Runner, type RunnerEvent } from './check/runner.js'
export { follow, openValues, readConfiguration } from './follow.js'
export { prefixWithLayout, rememberedPrefix } from './layouts-above.js'
export { Memory, type Configuration } from './memory.js'
export { putBack, putInPlace, runReload, type InstallOptions } from './put-in-place.js'
export { readPlan, type Plan, type ReleasePlan } from './read-plan.js'
export { applyRelease } from './release/apply-release.js'
export type { Obstacle } from './release/rollout.js'
