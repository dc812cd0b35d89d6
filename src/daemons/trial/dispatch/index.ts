export { followTrials, listDueTrials } from './follow.js'
export type { FollowOptions } from './follow.js'
