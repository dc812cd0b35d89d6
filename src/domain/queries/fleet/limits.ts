/** JSON of the list of services. Exceeded: the healthiest are left out, and can be asked for by name. See docs/reference/limits.md#large-answers. */
export const serviceListBytesMax = 3 * 1024 * 1024
/** Configurations, versions, changes of one kind, or standing approvals in one cell of that list. Exceeded: the rest is counted. */
export const cellItemsMax = 5
/** Those items, and differing settings, for each environment of one service. Exceeded: the rest is counted. */
export const serviceItemsMax = 100
/** Replicas that are listed for one service. Exceeded: the healthiest are left out, and can be asked for by name. Unlisted. */
export const serviceReplicasMax = 500
/** The newest approvals of a target, among which that view finds its artifacts. Exceeded: `countersign deployments` lists the others. Unlisted. */
export const targetApprovalsMax = 20

// Users do not meet the rest.

/** A node remembers the last write of this many paths between two questions. */
export const rememberedPathsMax = 500_000
export const shownValueLengthMax = 200
export const switchTextLengthMax = 500
export const leftOutNamedMax = 3
export const switchPositionsMax = 5
/** If nobody asks while this many paths of a target are written, the node forgets the target. */
export const unreadApprovalsMax = 1000
