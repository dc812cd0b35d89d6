/** Who is calling, and what they may read (docs/security.md#read-access). */
export {
  Callers,
  everybody,
  type CallerOptions,
  type ReaderIdentity,
  type RefusedCalls,
} from './callers.js'
export { isNoise, RateLimit, type Allowance } from './rate-limit.js'
export { configFor, nodeFor, pathsOpenTo, type NodeReads, type ReaderPort } from './read-access.js'
