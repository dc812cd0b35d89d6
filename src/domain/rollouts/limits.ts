/** Limits of what a node or an edge remembers of replicas. See docs/reference/limits.md#known-replicas. */

/** Replicas of one signer. One with long names counts more, so this also bounds memory. Exceeded: `TOO_MANY_UNITS`. */
export const replicasPerSignerMax = 50_000
/** Replicas of all signers. Exceeded: `TOO_MANY_UNITS`. */
export const replicasMax = 200_000
/** Services of one signer whose requests the nodes follow. Exceeded: the requests of further ones are ignored. */
export const countingServicesPerSignerMax = 1000
/** Replicas for which every signer has room, even if others have used up the total. Exceeded: the total applies. Unlisted. */
export const replicasReserved = 100
/** Runs and relays through which one signer reports the same replica at once. Exceeded: further ones are ignored. Unlisted. */
export const entriesPerReplicaMax = 16
/** Time for which a replica is silent, unknown or has left. Exceeded: it is forgotten. */
export const replicaForgottenAfterMs = 15 * 60 * 1000
/** How far a report's `at` may be from the receiver's clock. Exceeded: `REPORT_UNTIMELY`. */
export const reportClockSkewMsMax = 60 * 1000

// Users do not meet the rest.
/** A relay repeats each of its replicas within this time. */
export const relayCycleMs = 10 * 1000
