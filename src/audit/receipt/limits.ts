/** Limits of a receipt. docs/limits.md says what happens above them. */

/** The largest response of the client port, less room for framing. */
export const receiptBytesMax = 4 * 1024 * 1024 - 1024
/** Nesting depth: a configuration value, inside a record, inside the receipt. */
export const receiptDepthMax = 48
/** Approvals in an excerpt. Every node of the receiving cluster verifies each one. */
export const excerptApprovalsMax = 16
