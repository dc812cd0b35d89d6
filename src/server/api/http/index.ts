export { answerTlsToo, type PortIdentity } from './also-tls.js'
export { addConfigRoutes } from './cluster-config-routes.js'
export { isTagKnown, serveConfig } from './config-routes.js'
export type { ConfigSource } from './config-streams.js'
export { cookiesIn, sessionCookiePrefix } from './cookies.js'
export {
  answerWith,
  described,
  emptyAnswer,
  leftOut,
  metricsOperation,
  pageOnly,
  statusOperation,
  withBearerToken,
  type Operation,
  type Security,
} from './described.js'
export { emptyComment, eventStreamType, frameEvent } from './event-stream.js'
export { addExportRoute } from './export-route.js'
export {
  anyJson,
  anyObject,
  boolean,
  explained,
  integer,
  listOf,
  number,
  objectOf,
  objects,
  optional,
  orNull,
  text,
  texts,
  type SchemaFields,
  type Schema,
} from './json-schemas.js'
export { refusePlainHttp } from './plain-http.js'
export { limitJsonBodies } from './json-bodies.js'
export { answerOneAtATime } from './one-at-a-time.js'
export { addProbes } from './probes.js'
export { addReportRoute } from './report-route.js'
export {
  admit,
  followRequests,
  isAdmitted,
  onPagePort,
  refuseOtherPages,
  paceReads,
  readFor,
  requestIdFor,
  senderOf,
  unescapedPath,
} from './requests.js'
export { nodeConfigLimits } from './limits.js'
export { fastifyWithSchemasOnDemand } from './schemas-on-demand.js'
export { Encoded, sendJson } from './send-json.js'
export {
  addFailures,
  addSecurityHeaders,
  answerError,
  fromThrown,
  listenOn,
  securityHeaders,
  withQuery,
  type RouteRow,
} from './server.js'
