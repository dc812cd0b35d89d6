/** Limits of reading configuration over HTTP. See docs/reference/limits.md#configuration-over-http. */

export const nodeConfigLimits = {
  /** Streams and waiting requests of a node. Some connections are left for probes and scrapers. Exceeded: `BUSY`. */
  readersMax: 192,
  /** Time without a read of a stream. Exceeded: the connection is closed. Unlisted. */
  stuckAfterMs: 30_000,

  // Users do not meet the rest.
  /** The interval at which a stream sends its position as a keep-alive. */
  keepAliveMs: 10_000,
  /** The delay after which browsers reconnect to a broken stream. */
  retryMs: 1_000,
  /** The delay after which browsers reconnect to a stream that was refused. */
  refusedRetryMs: 5_000,
}

export type ConfigHttpLimits = Readonly<typeof nodeConfigLimits>

/** Pipelined requests that wait on one connection. Exceeded: the connection is closed. */
export const pipelinedMax = 128
/** `wait`. Proxies close connections that are silent for longer. Exceeded: `INPUT_INVALID`. Unlisted. */
export const longestWaitMs = 60_000
/** Entries of a list. Exceeded: `INPUT_INVALID`; continue at `next`. */
export const entriesListedMax = 1000
/** Values of a list, about. The first entry is always included. Exceeded: continue at `next`. */
export const listBytesMax = 4 * 1024 * 1024
/** Values of a `?tree`. Exceeded: `INPUT_INVALID`; read the list. */
// Its folders are made in one step, so it is smaller than a list.
export const treeValuesMax = 5000
/** Their size, with their paths. Exceeded: `INPUT_INVALID`; read the list. */
export const treeBytesMax = 512 * 1024

// Users do not meet the rest.
/** The cache of encoded events, which readers of the same prefix share. */
export const eventTextsMax = 64
export const eventTextBytesMax = 16 * 1024 * 1024
