/** Reads that are too much work for one iteration of the event loop (docs/reference/readers.md#large-configurations). */
export { differenceOf } from './differences.js'
export { changesPage, entriesPage, incidentsPage, rowsOf, valueAt } from './lists.js'
export { PreparedAnswer } from './prepared.js'
export { recentReceipt } from './recent-receipt.js'
export { listStanding } from './standing-list.js'
export { timelinePage } from './timeline-page.js'
export type { Ranked } from './urgency.js'
export { isStop, rankWaiting, type WaitingReader } from './waiting.js'
export {
  readFewAtOnce,
  readForAll,
  readInSlices,
  readPaced,
  readWhenDue,
  type AnsweredCaller,
} from './read-in-slices.js'
export { isAway, reportStatus, shownHealth, type ViewClock, type StatusSources } from './status.js'
export { showingExpectedStages } from './expected-stages.js'
