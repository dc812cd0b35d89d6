/**
 * Caches the results of `check`. Thousands of simulated clusters share one process, and all their nodes verify the same
 * few signatures.
 */
import { sha256, verifyStrict, type Verify } from '../../../../src/core/signing/index.js'

/** 8,192 results take about a megabyte. */
const usualResultsMax = 8192

export function rememberedVerify(
  options: { readonly resultsMax?: number; readonly check?: Verify } = {},
): Verify {
  const { resultsMax = usualResultsMax, check = verifyStrict } = options
  // A Map keeps insertion order, so its first key is the oldest result.
  const results = new Map<string, boolean>()
  return (publicKey, message, signature) => {
    if ('algorithm' in publicKey) return check(publicKey, message, signature)
    // Fixed lengths make the concatenation below unambiguous, and no other length is valid.
    if (publicKey.length !== 32 || signature.length !== 64) return false
    const name = Buffer.from(sha256(publicKey, signature, message)).toString('latin1')
    const known = results.get(name)
    if (known !== undefined) return known
    const isValid = check(publicKey, message, signature)
    if (results.size >= resultsMax) {
      const oldest = results.keys().next()
      if (oldest.done !== true) results.delete(oldest.value)
    }
    results.set(name, isValid)
    return isValid
  }
}
