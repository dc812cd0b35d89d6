/** The OpenFeature Remote Evaluation Protocol 0.3.0, for a replica's local port and for an edge. */
export { FlagEvents } from './events.js'
export { allFlagsIn, publicFlagsIn, type Flags } from './flags.js'
export { addOfrepRoutes, eventsRoute, ofrepRoot } from './routes.js'
