/** Rewrites the entries of an audit log, for an attacker who has the keys to sign the result. */
import { encodeCanonical, type JsonObject } from '../../../src/core/signing/index.js'

export type Entries = readonly Uint8Array[]

/** `rewrite` returns the new fields of a leaf, or null to drop the leaf. */
export function rewritten(
  entries: Entries,
  rewrite: (leaf: JsonObject) => JsonObject | null,
): Entries {
  return entries.flatMap((entry) => {
    const leaf = rewrite(JSON.parse(Buffer.from(entry).toString('utf8')) as JsonObject)
    return leaf === null ? [] : [encodeCanonical(leaf)]
  })
}
