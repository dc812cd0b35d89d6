/** Limits of the simulation of flags on recent users. See docs/reference/limits.md#simulation-of-flags. */

/** Users in a replica's sample. Exceeded: it forgets the earliest. */
export const sampledUsersMax = 2000
/** Least users in it. Exceeded: the replica simulates nothing. */
export const sampledUsersMin = 100
/** One context. Exceeded: it is left out of the sample. */
export const sampledContextBytesMax = 4 * 1024
/** Flags of one change, for each program. Exceeded: the others are not simulated. */
export const simulatedFlagsMax = 8
/** One flag as JSON. Exceeded: it is not simulated. */
export const simulatedFlagBytesMax = 256 * 1024
/** New or edited rules of one flag. Exceeded: the users of the others are not counted. */
export const simulatedRulesMax = 5
/** Counts that a replica gives one proposer in 24 hours. Exceeded: that proposer's flags are not simulated. */
export const countsPerProposerMax = 36
/** Counts that it gives all proposers together. Exceeded: no flag is simulated. */
export const countsMax = 144

// Users do not meet the rest.
export const countsKeptMs = 24 * 60 * 60 * 1000
/** The standard deviation of the noise in each count. With the two limits on counts, it sets what a proposer can learn. */
export const noiseDeviation = 12
/** A count that is lower with its noise is withheld. Zero then shows as a number once in 2,000 times. */
export const shownCountMin = 40
/** The attributes of one rule that are looked for. */
export const suspectsMax = 3
