/** These limits apply to each node. docs/limits.md explains them. */

/** Far more than a cluster needs. With eight sources each, full buffers take 24 MB. */
export const signalsMax = 256
/** One hour at an interval of five seconds. */
export const samplesKeptMax = 720
/** A source is missing after this many intervals without a sample. */
export const missingIntervals = 3
/** How far a sample may be ahead of the node's clock, and how far behind it in addition to those intervals. */
export const sampleAheadMsMax = 10_000
export const sampleBehindMsMax = 60_000
/** Prometheus returns a series for five minutes after its last scrape, or longer if so configured. */
export const scrapeAgeMsMax = 3_600_000
/** Timeout of a Prometheus query, unless the signal's interval is shorter. */
export const pullTimeoutMs = 10_000
export const pullAnswerBytesMax = 64 * 1024
/** Size limit of an answer with a value for each unit. */
export const pullUnitsBytesMax = 512 * 1024
/** Units per source, and in all sources together. Full buffers then take 20 MB. */
export const unitsOfSourceMax = 1000
export const unitsMax = 20_000
/** Ten minutes at an interval of five seconds. A unit comparison keeps its own baseline. */
export const roundsKeptMax = 120
