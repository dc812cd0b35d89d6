/** Limits of the status port. See docs/reference/limits.md#status-port. */

/** Connections. They are enough for all pages, scrapers and probes of a cluster. Exceeded: the new one is closed. */
export const connectionsMax = 256

/** Body of a request, unless its route has its own limit. Exceeded: `TOO_LARGE`. Unlisted. */
export const bodyBytesMax = 1024
/** Headers of a request. The cookies and tokens of a proxy's login are often larger than 8 KiB. Exceeded: HTTP 431. */
export const headerBytesMax = 32 * 1024
/** Time to receive a request. Exceeded: HTTP 408. Unlisted. */
export const requestTimeoutMs = 10_000
/** Idle time of a connection. Exceeded: the connection is closed. */
export const keepAliveTimeoutMs = 30_000

/** An OpenTelemetry export, compressed or not; attributes: 16 KiB per point, 24 MiB in all. Exceeded: `TOO_LARGE`. */
// The OTLP specification recommends this size. A collector sends 8192 points by default, which is a few megabytes.
// Metrics that no signal uses cost only this memory.
export const exportBytesMax = 20 * 1024 * 1024

/** `limit` of `/changes`, `/search`, `/waiting` and `/deployments`. Exceeded: `INPUT_INVALID`. Unlisted. */
export const changesListedMax = 200
/** Targets whose releases `/deployments` lists. Exceeded: name a `target`. Unlisted. */
// Two releases of up to 1 MiB are read for each.
export const releasesListedMax = 50
/** Targets in which it looks for them, about. Exceeded: name a `target`. Unlisted. */
export const targetsSearchedMax = 2000
/** Characters in `q` of `/search`. Exceeded: `INPUT_INVALID`. Unlisted. */
export const searchLengthMax = 200
/** A signed message in `POST /messages`. Exceeded: `TOO_LARGE`. */
export const messageBytesMax = 96 * 1024
/** A proposal in `POST /messages` or `POST /previews`. The largest command fits in base64. Exceeded: `TOO_LARGE`. */
export const proposalBytesMax = 2816 * 1024

/** `limit` of `/values`. Exceeded: `INPUT_INVALID`. Unlisted. */
export const valuesListedMax = 200
/** Characters of `q` in `/values`. Exceeded: `INPUT_INVALID`. Unlisted. */
export const searchTextMax = 200
/** `limit` of `/values/history`. Exceeded: `INPUT_INVALID`. Unlisted. */
export const writesListedMax = 100

/** Readers of `/events`. Exceeded: `BUSY`. */
export const liveListenersMax = 64
/** Time without a read of `/events`. Exceeded: the connection is closed. Unlisted. */
export const liveStuckAfterMs = 10_000

/** Events in `/timeline`. Exceeded: the page says so, and links to the earlier ones. Unlisted. */
export const timelineEventsMax = 200

// Users do not meet the rest.
/** Enough for a row of a list. A group may have 256 people. */
export const candidatesShownMax = 20
export const findingsShownMax = 20
/** The approximate number of changes that one search request examines. The response has a cursor to continue. */
export const changesSearchedMax = 5000
/** How long the page announces a rollback, and how many it announces at once. */
export const rollbackNoticeMs = 6 * 3_600_000
export const rollbacksShownMax = 20
/** Changes in one live event. Above this, listeners get a full snapshot. */
export const changesInEventMax = 100
/** The number at which counting the values of a folder stops. */
export const folderCountMax = 100
/** How much one search of values examines. The response has a cursor to continue. */
export const pathsSearchedMax = 200_000
export const valuesSearchedMax = 10_000
export const valueBytesSearchedMax = 16 * 1024 * 1024
/** Values in one response of a path's history. Two always fit, so that they can be compared. */
export const historyBytesMax = 2 * 1024 * 1024
/** The number of sample series and the time range that are shown for an incident. */
export const seriesShownMax = 16
export const incidentMsMax = 2 * 3_600_000
export const incidentBeforeMs = 300_000
export const incidentAfterMs = 300_000
/** Recent changes that are searched for activations during an incident. Each one is expensive to evaluate. */
export const incidentChangesScannedMax = 50
/** The work of one `/timeline`: events with a line of difference, activations that are examined, and sources of signals. */
export const timelineDifferencesMax = 20
export const timelineExaminedMax = 2000
export const timelineSeriesMax = 8
/** How long before its start the page announces a freeze. */
export const freezeNoticeMs = 24 * 3_600_000
