/** Limits and timeouts of a unit. See docs/limits.md#reporting-units. */

/** Least time for a node to take a report, and for `health`. Exceeded: another node is tried; the unit is `failing`. */
// Both may take as long as a heartbeat, if that is longer.
export const heartbeatMsMin = 1_000
/** Changes that are left out in turn to find the refused one. Exceeded: the oldest is blamed. */
export const suspectsMax = 8
/** Changes that a unit holds back at one time. Exceeded: it keeps its values, and takes no further change. */
export const heldChangesMax = 200
/** Time for which no node answers a unit's first question about its turn. Exceeded: it goes on without one. */
export const turnUnansweredMsMax = 10_000
/** Least `revertAfterMs`. Exceeded: `INPUT_INVALID`. */
export const revertAfterMsMin = 100
/** Largest `revertAfterMs`. It is the longest delay of a timer. Exceeded: `INPUT_INVALID`. Unlisted. */
export const timerMsMax = 2 ** 31 - 1

// Users do not meet the rest.
export const usualReportEveryMs = 2_000
/** How long a start waits for its first report, once it has its values. */
export const announceMsMax = 250
/** Time for one call that asks for an earlier value. */
export const lookUpMsMax = 5_000
export const leaveMsMax = 1_000
/** When a change is tried once more, if going back from it has restored the connection and it is still active. */
export const retryRevertedMs = 300_000
