/** Carries approved changes from a followed cluster into the local one. */
export { takeStep, type CourierAuthor } from './courier.js'
export { explainChange, explainRest, withoutOldHistory, type FederationViewer } from './explain.js'
export {
  courierOps,
  describeCluster,
  followingOps,
  requireCourierId,
  type FollowTerms,
} from './follow.js'
export { findOutdated, readFollowed, type Followed, type FederationRoute } from './followed.js'
export { CourierMemory } from './memory.js'
export { survey } from './survey.js'
export type { Surveyed } from './surveyed.js'
