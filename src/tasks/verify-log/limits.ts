/** Limits for following a log over HTTP. See docs/reference/limits.md#following-a-log. */

/** Time for one complete response. It allows for a 16 MiB bundle on a slow link. Exceeded: it is retried. */
export const answerTimeoutMs = 60_000
/** The last line of an export that is resumed. Exceeded: `INPUT_INVALID`. Unlisted. */
export const exportedLineBytesMax = 256 * 1024
/** Attempts per request. Exceeded: `LOG_UNAVAILABLE`; an older checkpoint: an alarm. */
export const attemptsMax = 4
/** Seconds between two checks. A monitor has to check its log at least daily. Exceeded: `USAGE`. */
export const everySecondsMax = 86_400

// Users do not meet the rest.
/** Bundles fetched concurrently. Each may take 16 MiB of memory. */
export const bundlesAheadMax = 4
/** Detached parts fetched concurrently. Each has at most 1 MiB. */
export const partsAheadMax = 8
/** The wait before the second attempt. It doubles with each further attempt. */
export const backoffMs = 1000
export const progressMs = 1000
/** The most bytes that are read from the body of a 404 or 410 response. */
export const refusalBytesMax = 4096
