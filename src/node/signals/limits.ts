/** Bounds of the signals that one node collects; docs/limits.md explains each. */

/** With eight sources each this is more than anybody watches, and 24 MB when every ring is full. */
export const signalsMax = 256
/** An hour at five seconds. */
export const samplesKeptMax = 720
/** A source is missing after so many intervals without a sample. */
export const missingIntervals = 3
/** How far a sample may lie ahead of the node's clock, and behind it beyond those intervals. */
export const sampleAheadMsMax = 10_000
export const sampleBehindMsMax = 60_000
/** Prometheus finds series for five minutes after their last scrape, and can be told to do it for longer. */
export const scrapeAgeMsMax = 3_600_000
/** For one answer of Prometheus; a shorter interval is the limit too. */
export const pullTimeoutMs = 10_000
export const pullAnswerBytesMax = 64 * 1024
/** The same where the query gives a value for each unit. */
export const pullUnitsBytesMax = 512 * 1024
/** That one source tells apart; of all sources together, which then have 20 MB when every ring is full. */
export const unitsOfSourceMax = 1000
export const unitsMax = 20_000
/** Ten minutes at five seconds. What was before a change is kept by the comparison. */
export const roundsKeptMax = 120
