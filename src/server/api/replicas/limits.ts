/** Limits of the reports that a node or an edge takes. See docs/reference/limits.md#reports-of-replicas. */

/** Reported replicas per second and signer, at a node. Exceeded: `RATE_LIMITED`. */
export const nodeReplicasPerSecond = 25_000
/** The same at an edge. Exceeded: `RATE_LIMITED`. */
export const edgeReplicasPerSecond = 200_000
/** What a report itself counts as in these rates. Exceeded: it is always added. */
export const reportCostReplicas = 20
/** How far a reported revision can be ahead of the server's. Exceeded: `BODY_INVALID`. Unlisted. */
// A timestamp in its place would apply every future change.
export const revisionsAheadMax = 1_000_000
/** Replicas of one person that a relay reports. Exceeded: `TOO_MANY_UNITS`. */
export const relayedPerPersonMax = 20_000
/** Replicas that a relay reports. Exceeded: `TOO_MANY_UNITS`. */
// With its unreporting readers they fit the room of one signer.
export const relayedMax = 40_000
/** Named readers that a relay remembers. Exceeded: further ones are not shown. Unlisted. */
export const unreportingMax = 10_000
/** Changes and paths in one `Config.Adoption`. Exceeded: `INPUT_INVALID`. */
export const adoptionsMax = 100
/** Time for which replicas lack a change while none of them takes it. Exceeded: the cluster is degraded. Unlisted. */
export const behindMsMax = 60_000
/** Time for which replicas of a recent change fail or are silent. Exceeded: `status` names the change. */
export const unwellMsMax = 5000
/** Time after a change's last stage or rollback, or its bake time if that is longer. Exceeded: new trouble is not listed under it. Unlisted. */
export const recentChangeMsMax = 60 * 60 * 1000
/** Incidents that `status` names. Exceeded: older ones are left out, first those with only silent replicas. */
export const ongoingIncidentsMax = 20

// Users do not meet the rest.
/** Replicas that fail this soon after a recovery had not recovered. */
export const relapseMs = 60_000
/** Reports that wait to be passed to one node, or to be verified. */
export const waitingReportBytesMax = 2 * 1024 * 1024
/** A reader that has stopped tries again every few seconds. After this time without that, it has recovered or gone. */
export const sightingMs = 20_000
/** The people, and the hosts of anonymous callers, of which a server remembers stopped readers. */
export const sightingSourcesMax = 100
/** One source cannot fill the verdict. */
export const sightingsPerSourceMax = 20
/** Enough for every watch of a server to fail at once. */
export const attemptsKeptMax = 20_000
/** A review names the readers that have read within this time. */
export const guestMs = 10 * 60_000
/** Readers with a key, and hosts without one, that a server remembers for that. */
export const guestsMax = 100
/** A node passes on both kinds. */
export const peerGuestsMax = 2 * guestsMax
