/** Limits and timeouts of a unit. docs/limits.md says what happens when they are exceeded. */
export const usualReportEveryMs = 2_000
/** A health check, and a node that gets a report, may take as long as a heartbeat, and at least this long. */
export const heartbeatMsMin = 1_000
/** How long a start waits for its first report, once it has its values. */
export const announceMsMax = 250
export const leaveMsMax = 1_000
/** How often the values are checked again, each time without one change, to find the change that is refused. */
export const suspectsMax = 8
export const revertAfterMsMin = 100
/** When a change is tried once more, if going back from it has restored the connection and it is still active. */
export const retryRevertedMs = 300_000
/** The longest delay of a timer. */
export const timerMsMax = 2 ** 31 - 1
