/** Renders the configuration into the files of a service and reloads it, or tries open changes on such files. */
export { Runner, type RunnerEvent } from './check/runner.js'
export { follow, openValues, readConfiguration } from './follow.js'
export { Memory, type Configuration } from './memory.js'
export { putBack, putInPlace, runReload, type InstallOptions } from './put-in-place.js'
export { readPlan, type Plan } from './read-plan.js'
