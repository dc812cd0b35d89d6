/** Limits of a receipt. See docs/reference/limits.md#proofs-notes-and-trust-policies. */

/** A receipt. Exceeded: a node answers `TOO_LARGE`; `PROOF_MALFORMED`. */
// After a rollback it holds every earlier change whose values came back.
export const receiptBytesMax = 32 * 1024 * 1024
/** Nesting of a receipt. It holds a configuration value inside a record. Exceeded: `PROOF_MALFORMED`. */
export const receiptDepthMax = 48
/** Approvals in a proof for another cluster. Every node there verifies each one. Exceeded: `ORIGIN_INVALID`. */
export const excerptApprovalsMax = 16
/** Changes of another cluster's nodes since its document was written. Exceeded: `ORIGIN_INVALID`. */
export const excerptHandoversMax = 64

// Users do not meet the rest.
/** Together these bound the work that one set of receipts can cause a reader. */
export const receiptSetMax = { count: 32, bytes: 2 * 1024 * 1024 } as const
