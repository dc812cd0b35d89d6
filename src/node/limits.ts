/** Bounds of what a node holds and how long; docs/limits.md explains each. */

/** More than a cluster has nodes: any further ones are dropped. */
export const introducedMax = 16

/**
 * Above an election after a refused redial, far below the election timeout: a node that is cut off
 * from the majority must send its clients on soon.
 */
export const leaderWaitMs = 150
/** For the status that a client asks while its leader is silent; the client asks again at this pace. */
export const successorWaitMs = 250

/**
 * How long a receipt waits to be certified. That takes one exchange with the voters; a client that hears
 * nothing for some three seconds takes the node for dead.
 */
export const receiptWaitMs = 2000
/** How long a reader of the audit log waits for a checkpoint of its newest leaves; then it gets the one before. */
export const checkpointWaitMs = 1000
/** How often a receipt looks for cosignatures of external witnesses. */
export const receiptLookMs = 100
/** By then at the latest shall be certified what a node has promised. */
export const promiseMs = 60_000

/** Leaves of the audit log on their way to a peer before they are proved, beside a last one. */
export const unprovenBytesMax = 1024 * 1024

/** A peer that gave what is wrong is not asked again for so long. */
export const avoidedMs = 60_000

/** The default of `limits.keyBytesPerDay`. An import of 100,000 values of 1 kB fits twice. */
export const keyBytesPerDayDefault = 256 * 1024 * 1024

/** What the refused messages of one key can add to the log: some thousand mistakes a day stay as evidence. */
export const refusedBytesPerDay = 2 * 1024 * 1024
