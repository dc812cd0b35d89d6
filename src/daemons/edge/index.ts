/** An edge: a verified, read-only copy of the configuration. */
export { startEdge, type Edge, type EdgeOptions } from './edge.js'
export type { EdgeStatus } from './http-server.js'
export { openCopy, type Copy, type CopyOptions, type CopyStatus } from './copy.js'
export { addGauges, addStatusRoutes, type GaugeRow } from './status-routes.js'
export { isDataFolder, readDataFolder } from './read-data-folder.js'
