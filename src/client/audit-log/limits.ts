/** Bounds of following a log over HTTP. docs/limits.md says what happens above. */

/** From the request to the last byte: a bundle of 16 MiB over a slow line. */
export const answerTimeoutMs = 60_000
/** Bundles on their way at one time; each may be 16 MiB in memory. */
export const bundlesAheadMax = 4
/** Detached parts on their way at one time, of at most 1 MiB each. */
export const partsAheadMax = 8
/** A leaf with what a format adds to it: so far back the last line of an export is looked for. */
export const exportedLineBytesMax = 256 * 1024
/** Requests for one thing, before the log counts as away or what it says as its last word. */
export const attemptsMax = 4
/** Wait before the second attempt; each further one is twice as long. */
export const backoffMs = 1000
/** Between two lines about how far a long fetch is. */
export const progressMs = 1000
/** Between two looks. A log that is looked at less often than daily is not followed. */
export const everySecondsMax = 86_400

/** Of an answer that there is no such thing: more of it is not read. */
export const refusalBytesMax = 4096
