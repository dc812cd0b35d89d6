/** Limits of what a node or an edge remembers of units. docs/limits.md says what happens above each. */

/** A unit with long names counts once more for each 512 bytes, so these limits also bound memory. */
export const unitsPerSignerMax = 50_000
export const unitsMax = 200_000
/** Every signer has room for this many, even if others have used up the total. */
export const unitsReserved = 100
/** Runs and relays through which one signer reports the same unit at once. */
export const entriesPerUnitMax = 16
/** A unit that is silent, unknown or has left is forgotten after this time. */
export const unitForgottenAfterMs = 15 * 60 * 1000
/** A report's time may differ this much from the receiver's clock. */
export const reportClockSkewMsMax = 60 * 1000
/** A relay repeats each of its units within this time. */
export const relayCycleMs = 10 * 1000
