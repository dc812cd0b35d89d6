/** Carries approved changes from a followed cluster into the local one. */
export { takeStep, type Author } from './courier.js'
export { explainChange, explainRest, withoutOldHistory, type Viewer } from './explain.js'
export { courierOps, describeCluster, followingOps, type FollowTerms } from './follow.js'
export { findOutdated, readFollowed, type Followed, type Route } from './followed.js'
export { Memory } from './memory.js'
export { survey } from './survey.js'
export type { Surveyed } from './surveyed.js'
