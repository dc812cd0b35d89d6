/** What the HTTP ports of nodes and edges have in common: the configuration, and how they fail. */
export { addConfigRoutes, type ConfigRoutes } from './config-routes.js'
export { admit, followRequests, requestIdFor } from './requests.js'
export { nodeConfigLimits, type ConfigHttpLimits } from './limits.js'
export { fastifyWithSchemasOnDemand } from './schemas-on-demand.js'
export {
  addFailures,
  answerError,
  fromThrown,
  listenOn,
  securityHeaders,
  type ErrorAnswer,
  type RouteRow,
} from './server.js'
