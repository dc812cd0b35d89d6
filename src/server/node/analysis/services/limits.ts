/** Limits of the review of what services will get. See docs/reference/limits.md#review-of-services. */

/** Time for which a node remembers how a service read, after its last report. Exceeded: that is unknown again. Unlisted. */
export const readModeKeptMs = 24 * 60 * 60 * 1000
/** Different ways of reading that one signer reports for one service. Exceeded: further ones are not checked. */
export const readModesPerServiceMax = 32
/** Stored values that one review reads. Exceeded: it checks only the new values, and says so. */
export const reviewedValuesMax = 50_000

// Users do not meet the rest.
/** Ways of reading of one signer, which may be a relay, and of all signers. */
export const readModesPerSignerMax = 1024
export const readModesMax = 4096
/** The weight (about characters) that is delivered on the event loop, in the analysis thread, and in a whole review. */
export const weightMax = { inline: 64 * 1024, thread: 4 * 1024 * 1024, review: 16 * 1024 * 1024 }
/** The part of a review's limits that goes to readers which anybody could have made up. */
export const untrustedShare = 1 / 16
