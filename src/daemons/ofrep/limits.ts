/** Limits of flags over OFREP. See docs/reference/limits.md#flags-over-ofrep. */

/** A request with its context. Exceeded: HTTP 400 with `INVALID_CONTEXT`. */
export const contextBytesMax = 64 * 1024

// Users do not meet the rest.
/** Proxies close a stream that is silent for long. */
export const keepAliveMs = 15_000
/** The delay after which browsers reconnect to a broken stream, and to one for which there was no room. */
export const retryMs = { broken: 1_000, refused: 10_000 }
/** Flags that are evaluated between two looks at the clock. */
export const flagsInStep = 8
