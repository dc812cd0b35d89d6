/**
 * The handlers that an RPC and a route of the page share. Each of the two admits its caller, checks its request and
 * encodes the answer.
 */
export { answerIncidents } from './incidents.js'
export { answerCopies, answerExposures } from './secrets.js'
export { answerAdoptions, answerService, answerServices } from './services.js'
export { answerStanding } from './standing.js'
