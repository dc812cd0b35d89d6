/** How every reader follows a cluster: whom it asks, what it has missed, and how fresh it is. */
export { Follower } from './follower.js'
export {
  freshText,
  isOutage,
  staleError,
  type Freshness,
  type FreshnessEvents,
} from './freshness.js'
export { learnNodes } from './learn-nodes.js'
export type { SettledEvent } from './settle.js'
export { Upstreams, type UpstreamOptions } from './upstreams.js'
export { decodeVerified } from '../proofs.js'
export { skipKey, skippedError, Skips, type Skip } from '../skips.js'
export { tellUpstreams } from '../tell-upstreams.js'
