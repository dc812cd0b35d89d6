/** Limits and timeouts of a service's configuration. docs/limits.md says what happens when they are exceeded. */
/** The largest cache file. */
export const cacheCharactersMax = 64 * 1024 * 1024

/** Default time to wait for the cluster's first answer. After that, a service starts from its cache. */
export const usualStartMs = 5_000
/** Pause before a new watch, after one has ended with an error that it does not retry. */
export const followAgainMs = 1_000
/** How often an unchanged cache is rewritten. This bounds the error of the values' age after a restart. */
export const keepConfirmedEveryMs = 60_000
/** Time for one call of `validate`. */
export const validateMsMax = 10_000
