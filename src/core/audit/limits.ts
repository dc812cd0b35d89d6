/** Limits of the audit log's formats. See docs/reference/limits.md#proofs-notes-and-trust-policies. */

/** Hashes of a proof file. A tree of 2^64-1 leaves is 64 levels high. Exceeded: `PROOF_MALFORMED`. Unlisted. */
export const inclusionPathMax = 64
/** Hashes of a request to a witness. C2SP tlog-witness sets this. Exceeded: HTTP 400. */
export const consistencyPathMax = 63
/**
 * An entry of a bundle. Its two-byte length prefix holds no more (C2SP tlog-tiles). Exceeded: it is not written.
 * Unlisted.
 */
export const entryBytesMax = 65_535
/** A leaf of the audit log. Exceeded: its body is replaced by a digest. Unlisted. */
// A signed body of 40 KiB takes 54,616 bytes in base64.
export const leafBytesMax = 60_000
/** A bundle of 256 entries. Exceeded: `TILES_DAMAGED`; when following a log, `LOG_CONTRADICTED`. Unlisted. */
export const bundleBytesMax = 256 * (2 + entryBytesMax)
/** A trust policy. Exceeded: `TRUST_POLICY_INVALID`. */
// C2SP requires support for 32 logs, witnesses and groups. With ML-DSA-44 keys, that is about 130 kB.
export const policyBytesMax = 1024 * 1024
