/** Authentication of callers, and control of read access (docs/security.md#read-access). */
export { Callers, everybody, type ReaderIdentity } from './callers.js'
export { RateLimit, type Allowance } from '../../base/rate-limit.js'
export { isNoise } from './noise.js'
export { configFor, nodeFor, pathsOpenTo, type NodeReads, type ReaderPort } from './read-access.js'
