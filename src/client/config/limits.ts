/** Bounds and times of a service's configuration. docs/limits.md says what happens above. */
/** Of the file in which it is kept. */
export const cacheCharactersMax = 64 * 1024 * 1024

/** For the first answer of the cluster; after that a service starts from its cache. */
export const usualStartMs = 5_000
/** After a watch that ended for good. */
export const followAgainMs = 1_000
/** How exactly the age of what is kept is known after a restart. */
export const keepConfirmedEveryMs = 60_000
