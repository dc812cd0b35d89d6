/** docs/limits.md says what happens above each limit. */
export interface ConfigHttpLimits {
  /** Concurrent streams and long polls. */
  readonly readersMax: number
  /** A reader that reads nothing for this long is disconnected. */
  readonly stuckAfterMs: number
  /** The interval at which a stream sends its position as a keep-alive. */
  readonly keepAliveMs: number
  /** The delay after which browsers reconnect to a broken stream. */
  readonly retryMs: number
  /** The delay after which browsers reconnect to a stream that was refused. */
  readonly refusedRetryMs: number
}

/** `readersMax` is below the status port's connection limit, to leave room for probes and scrapers. */
export const nodeConfigLimits: ConfigHttpLimits = {
  readersMax: 192,
  stuckAfterMs: 30_000,
  keepAliveMs: 10_000,
  retryMs: 1_000,
  refusedRetryMs: 5_000,
}

/** Proxies close connections that are silent for longer. */
export const longestWaitMs = 60_000
/** Entries in one response. */
export const entriesListedMax = 1000
/** The approximate size of the values in one response. The first entry is always included. */
export const listBytesMax = 4 * 1024 * 1024
/** The folders of a tree are made in one step, so it is smaller than a list. The bytes include the paths. */
export const treeValuesMax = 5000
export const treeBytesMax = 512 * 1024
/** The cache of encoded events, which readers of the same prefix share. */
export const eventTextsMax = 64
export const eventTextBytesMax = 16 * 1024 * 1024
/** Maximum labels of a reader, and maximum length of its unit (process or host), label names and values. */
export const readerLabelsMax = 32
export const readerTextMax = 128
