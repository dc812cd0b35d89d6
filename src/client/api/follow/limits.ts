/** The times by which readers follow a cluster. See docs/reference/limits.md#library. */

/** Time without a message from a node or edge. They send one every 3 s. Exceeded: the reader is stale. Unlisted. */
export const unconfirmedMsMax = 10_000
/** Time for which a reader follows one node. That node may withhold changes. Exceeded: it moves to the next. Unlisted. */
export const stayMsMax = 300_000

// Users do not meet the rest.
/** Pause before a new watch, and between two questions for the members while there is no watch. */
export const followAgainMs = 1_000
/** How often a reader with a watch rereads its folder and asks for the members. */
export const membersEveryMs = 5_000
/** Time for one call about the members. */
export const learnCallMs = 3_000
/** The longest pause before a difference that could not be settled is looked into again. */
export const learnAgainMsMax = 300_000
