/** Limits and timeouts of a replica. See docs/reference/limits.md#reporting-replicas. */

/** Least time for a node to take a report, and for `health`. Exceeded: another node is tried; the replica is `failing`. */
// Both may take as long as a heartbeat, if that is longer.
export const heartbeatMsMin = 1_000
/** Changes that a replica leaves out while it looks for values that pass. Exceeded: it keeps its own; a new replica does not start. */
export const heldChangesMax = 200
/** Time for which a check refuses all that a replica tries. Exceeded: the same. */
export const searchMsMax = 30_000
/** Failed reloads in one attempt to find the change that causes them. Exceeded: the agent keeps its files, and tries again later. Unlisted. */
export const refusalsMax = 8
/** Missed writes of a path among which a replica looks for the rollback of its value. Exceeded: it sees only the last. */
export const missedWritesMax = 16
/** Time for which a program must be healthy with new values. Exceeded: the replica forgets the values from before. Unlisted. */
export const probationMs = 60_000
/** Time for which it keeps those if no program runs that long. Exceeded: the same. Unlisted. */
export const formerKeptMs = 24 * 60 * 60 * 1000
/** Time for which no node answers a replica's first request to restart. Exceeded: it goes on without one. Unlisted. */
export const turnUnansweredMsMax = 10_000
/** Time for which a replica fails. Exceeded: it offers to try earlier values. Unlisted. */
export const failingMsMin = 15_000
/** Time for which it tries them. Exceeded: it goes back to the approved values. */
export const attemptMsMax = 30 * 60 * 1000
/** Time after a change for which it compares its own requests with those before. Exceeded: it offers no attempt for them. */
export const pastKeptMs = 60 * 60 * 1000
/** The latest changes for which it does. Exceeded: the same. Unlisted. */
export const pastsMax = 8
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
/** How a replica that has nothing to start with repeats such calls. They outlast an election or a node's restart. */
export const startLookUps = { attemptsMax: 6, pauseMs: 1_000 }
/** The pauses after which refused values are tried again. `standIn` is the longest while a temporary value stands in. */
export const retryMs = { min: 10_000, standIn: 30_000, max: 600_000 }
/** The pauses between the listings of a replica that has started from stored values from which no watch can go on. */
export const listAgainMs = { minMs: 500, maxMs: 4_000 }
/** The deliveries that one report offers to take past a stop. A label has room for no more. */
export const passingMax = 6
/** The refusals that a record keeps. A search that needs more starts over. It must be a whole number of attempts. */
export const refusalsKeptMax = 8 * refusalsMax
export const leaveMsMax = 1_000
/** When a change is tried once more, if going back from it has restored the connection and it is still active. */
export const retryRevertedMs = 300_000
