/** Limits for following a log over HTTP. docs/limits.md says what happens when one is exceeded. */

/** Time from the request to the last byte. It allows for a 16 MiB bundle on a slow link. */
export const answerTimeoutMs = 60_000
/** Bundles fetched concurrently. Each may take 16 MiB of memory. */
export const bundlesAheadMax = 4
/** Detached parts fetched concurrently. Each has at most 1 MiB. */
export const partsAheadMax = 8
/** The longest line of an export. Resuming an export searches this far back for the last line. */
export const exportedLineBytesMax = 256 * 1024
/** Attempts at one request before the log counts as unavailable, or its answer as final. */
export const attemptsMax = 4
/** The wait before the second attempt. It doubles with each further attempt. */
export const backoffMs = 1000
export const progressMs = 1000
/** The longest polling interval: a monitor has to check its log at least daily. */
export const everySecondsMax = 86_400

/** The most bytes that are read from the body of a 404 or 410 response. */
export const refusalBytesMax = 4096
