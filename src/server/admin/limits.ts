/** Bounds of the status port. docs/limits.md says what happens above. */

/** Every page, scraper and probe of a cluster fits in; the rest waits or is refused. */
export const connectionsMax = 256

/** Requests here have no body and short addresses; a slow sender is disconnected. */
export const bodyBytesMax = 1024
/** The cookies and tokens of a proxy's login are often larger than 8 KiB. */
export const headerBytesMax = 32 * 1024
export const requestTimeoutMs = 10_000
export const keepAliveTimeoutMs = 30_000

/**
 * Of what an exporter of OpenTelemetry sends at once: what the specification of OTLP recommends. A collector sends
 * 8192 points by default, some megabytes. Metrics that no signal asks for cost nothing but this memory.
 */
export const exportBytesMax = 20 * 1024 * 1024

/** Changes in one answer. */
export const changesListedMax = 200
/** Enough to recognise a change; a change may hold 256 paths, a group as many people. */
export const pathsShownMax = 20
export const candidatesShownMax = 20
export const findingsShownMax = 20

/** Changes that one request for a search looks through, about; its answer says where to go on. */
export const changesSearchedMax = 5000
/** What somebody searches for. */
export const searchLengthMax = 200
/** How long a rollback is announced, and how many are. */
export const rollbackNoticeMs = 6 * 3_600_000
export const rollbacksShownMax = 20

/** Changes in one event of the live view; a decision as it comes over HTTP, with its remark. */
export const changesToldMax = 100
export const messageBytesMax = 96 * 1024
/** The largest command that the nodes take, in base64. */
export const proposalBytesMax = 1408 * 1024

/** Rows of `/values`, and how far the values of a folder are counted. */
export const valuesListedMax = 200
export const folderCountMax = 100
/** What one request for a search looks through; its answer says where to go on. */
export const pathsSearchedMax = 200_000
export const valuesSearchedMax = 10_000
export const valueBytesSearchedMax = 16 * 1024 * 1024
export const searchTextMax = 200
/** Writes of one path in one answer. Above the size of a value, so that there are always two to compare. */
export const writesListedMax = 100
export const historyBytesMax = 2 * 1024 * 1024

/** Readers of the live view at one time, and how long one may take nothing. */
export const liveListenersMax = 64
export const liveStuckAfterMs = 10_000

/** Around an incident: series of samples in one answer, and how much time. */
export const seriesShownMax = 16
export const incidentMsMax = 2 * 3_600_000
export const incidentBeforeMs = 300_000
export const incidentAfterMs = 300_000
/** Among which those are sought that went live meanwhile: each has to be judged to be shown. */
export const changesLookedThroughMax = 50
