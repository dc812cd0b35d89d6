/** Limits and timeouts of a node. See docs/reference/limits.md#client-port. */

/** Time that a command or read waits for a leader. Exceeded: `NOT_LEADER`. Unlisted. */
// Longer than an election after a refused connection, but far below the election timeout: a node cut off from the
// majority must redirect its clients soon.
export const leaderWaitMs = 150

/** Time that a receipt waits for the nodes to cosign. Exceeded: `NOT_CERTIFIED`. */
// That takes one exchange with the voters, and a client considers a node dead after about three seconds of silence.
export const receiptWaitMs = 2000
/** Time to certify a change that has a provisional receipt. Exceeded: the promise is broken. */
export const promiseMs = 60_000

/**
 * Default of `limits.keyBytesPerDay`: accepted messages of one key through one leader. Exceeded: `RATE_LIMITED`.
 * Unlisted.
 */
// An import of 100,000 values of 1 kB fits twice.
export const keyBytesPerDayDefault = 256 * 1024 * 1024

/**
 * Refused messages of one key that one leader puts into the log, at once or over a day. That keeps a few thousand
 * mistakes as evidence. Exceeded: the same refusal, without an entry; valid messages pass one at a time.
 */
export const refusedBytesPerDay = 2 * 1024 * 1024

// Users do not meet the rest.
/** The most unknown nodes that may introduce themselves, which is more than any cluster has. The rest are dropped. */
export const introducedMax = 16
/** How long a status request waits for a new leader when the client's leader is silent. The client then asks again. */
export const successorWaitMs = 250
/** How long a reader of the audit log waits for a checkpoint of the newest leaves. It then gets the previous one. */
export const checkpointWaitMs = 1000
/** How often a receipt polls for cosignatures of external witnesses. */
export const receiptPollMs = 100
/** Bytes of audit log leaves sent to a peer before their proof, not counting the last leaf. */
export const unprovenBytesMax = 1024 * 1024
/** A peer that sent wrong data is not asked again for this long. */
export const avoidedMs = 60_000
