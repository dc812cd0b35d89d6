/** Limits of a receipt. See docs/limits.md#proofs-notes-and-trust-policies. */

/** A receipt. Exceeded: a node answers `TOO_LARGE`; `PROOF_MALFORMED`. */
// It must fit the largest response of the client port.
export const receiptBytesMax = 4 * 1024 * 1024 - 1024
/** Nesting of a receipt. It holds a configuration value inside a record. Exceeded: `PROOF_MALFORMED`. */
export const receiptDepthMax = 48
/** Approvals in a proof for another cluster. Every node there verifies each one. Exceeded: `ORIGIN_INVALID`. */
export const excerptApprovalsMax = 16
