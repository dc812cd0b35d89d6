/** Limits and timeouts of a service's configuration. See docs/reference/limits.md#library. */

/** Characters in the cache file. Exceeded: `CACHE_FAILED`; the old file stays. */
export const cacheCharactersMax = 64 * 1024 * 1024

/** Default time to wait for the cluster's first answer. Exceeded: the service starts from its cache. Unlisted. */
export const usualStartMs = 5_000
/** Time for one call of `validate`. Exceeded: the values are refused. */
export const validateMsMax = 10_000
/** Time until a service begins to answer a request. Exceeded: the request counts as failed. */
export const answerMsMax = 30_000

// Users do not meet the rest.
/** How often an unchanged cache is rewritten. This bounds the error of the values' age after a restart. */
export const keepConfirmedEveryMs = 60_000
