/** Authentication of callers, and control of read access (docs/operating/read-access.md). */
export {
  activeKeyOf,
  activeOwnerOf,
  isTrialKeyAt,
  Callers,
  everybody,
  refusedBecause,
  type ReaderIdentity,
} from './callers.js'
export { RateLimit } from '../../../base/rate-limit.js'
export { isNoise } from './noise.js'
export {
  admitEverything,
  configFor,
  isActivePerson,
  nodeFor,
  servesLogToAll,
  publicReads,
  type AccessReads,
  type ReaderPort,
} from './read-access.js'
export { requireSigned, weighMessage } from './signed-message.js'
