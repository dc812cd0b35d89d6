/** Limits of the signals on each node. See docs/reference/limits.md#watched-metrics. */

/** Metrics. With eight sources each, full buffers take 24 MB. Exceeded: the last by name are not collected. */
export const metricsMax = 256
/** Samples kept per source. That is one hour at an interval of five seconds. Exceeded: the oldest are dropped. Unlisted. */
export const samplesKeptMax = 720
/** Intervals without a sample. Exceeded: the source counts as missing. Unlisted. */
export const missingIntervals = 3
/** How far a sample can be ahead of the node’s clock. Exceeded: it is refused. */
export const sampleAheadMsMax = 10_000
/** How far a sample can be behind it, on top of those intervals. Exceeded: it is refused. */
export const sampleBehindMsMax = 60_000
/** Age of the latest scrape of a target. Exceeded: each response counts as a sample. Unlisted. */
// Prometheus returns a series for five minutes after it, or longer if so configured.
export const scrapeAgeMsMax = 3_600_000
/** Time for a Prometheus query; at most one interval. Exceeded: the source shows a problem. */
export const pullTimeoutMs = 10_000
/** A Prometheus response. Exceeded: the source shows a problem. */
export const pullAnswerBytesMax = 64 * 1024
/**
 * A response with values per replica, or with scrape times. Exceeded: the source shows a problem; without scrape times,
 * each response counts as a sample.
 */
export const pullReplicasBytesMax = 512 * 1024
/** Replicas of one source. Exceeded: the newest are left out. */
export const replicasOfSourceMax = 1000
/** Replicas of all sources together. Full buffers then take 20 MB. Exceeded: the newest are left out. */
export const replicasMax = 20_000
/** Intervals kept per unit. Exceeded: the oldest are dropped. Unlisted. */
// That is ten minutes at five seconds each. A unit comparison keeps its own baseline.
export const roundsKeptMax = 120
