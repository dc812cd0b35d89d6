/** Bounds of configuration over HTTP. docs/limits.md says what happens above. */
export interface ConfigHttpLimits {
  /** Streams and waiting requests at one time. */
  readonly readersMax: number
  /** Of a reader that takes nothing. */
  readonly stuckAfterMs: number
  /** A stream on which nothing happens says so often that it lives, and how far it has come. */
  readonly signOfLifeMs: number
  /** Browsers come back by themselves after this time when a stream breaks off ... */
  readonly retryMs: number
  /** ... and after this one when it was refused. */
  readonly refusedRetryMs: number
}

/** Below the connections of the status port, which probes and scrapers need too. */
export const nodeConfigLimits: ConfigHttpLimits = {
  readersMax: 192,
  stuckAfterMs: 30_000,
  signOfLifeMs: 10_000,
  retryMs: 1_000,
  refusedRetryMs: 5_000,
}

/** Proxies cut what is silent for longer. */
export const longestWaitMs = 60_000
/** Entries in one answer. */
export const entriesListedMax = 1000
/** Bytes of their values, nearly; one entry is always shown. */
export const listBytesMax = 4 * 1024 * 1024
/** Events that are kept as text for the next readers of the same prefix. */
export const eventTextsMax = 64
export const eventTextBytesMax = 16 * 1024 * 1024
/** Labels of a reader, and characters of its unit and of each name and value: those of the gRPC API. */
export const readerLabelsMax = 32
export const readerTextMax = 128
