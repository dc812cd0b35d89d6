/** docs/limits.md says what happens above each limit. */

/** Reported units per second and signer. A report itself counts as `reportCostUnits` more. */
export const nodeUnitsPerSecond = 25_000
export const edgeUnitsPerSecond = 200_000
export const reportCostUnits = 20
/** How far a unit's revision may be ahead of the server's. A timestamp in its place would apply every future change. */
export const revisionsAheadMax = 1_000_000
/** Units that one node or edge reports for. With its unreporting readers they fit the room of one signer. */
export const relayedPerPersonMax = 20_000
export const relayedMax = 40_000
export const unreportingMax = 10_000
/** Reports that wait to be passed to one node, or to be verified. */
export const waitingReportBytesMax = 2 * 1024 * 1024
/** Changes and paths in one question about adoption. */
export const adoptionsMax = 100
