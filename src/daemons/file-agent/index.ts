/** Renders the configuration into the files of a service, and reloads the service. */
export { follow, openValues, readConfiguration } from './follow.js'
export { Memory, type Configuration } from './memory.js'
export { putBack, putInPlace, runReload, type InstallOptions } from './put-in-place.js'
export { readPlan } from './read-plan.js'
