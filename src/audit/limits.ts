/** Limits of the audit log's formats. docs/limits.md says what happens above them. */

/** Hashes in an inclusion proof. A tree of 2^64-1 leaves is 64 levels high. */
export const inclusionPathMax = 64
/** Hashes in a consistency proof, as limited by C2SP tlog-witness. */
export const consistencyPathMax = 63
/** The largest size that an entry bundle's two-byte length prefix can express (C2SP tlog-tiles). */
export const entryBytesMax = 65_535
/** Maximum size of our leaves. A signed body of 40 KiB takes 54,616 of these bytes in base64. */
export const leafBytesMax = 60_000
/** A bundle has 256 entries, each with its length prefix. */
export const bundleBytesMax = 256 * (2 + entryBytesMax)
/** C2SP requires support for 32 logs, witnesses and groups. With ML-DSA-44 keys, that is about 130 kB. */
export const policyBytesMax = 1024 * 1024
