/**
 * Caches decoded parts. A megabyte of JSON takes 50 ms to decode, and a change needs it for its preview, its risk
 * report and its activation.
 */
import type { Hex32 } from '../approval/types.js'
import { caches } from '../../base/caches.js'
import { spend } from '../../base/pacing.js'
import { decodeDetached, detachedDigest } from '../signing/envelope.js'

interface DecodedPart {
  readonly digest: Hex32
  readonly decoded: ReturnType<typeof decodeDetached>
}

const known = caches.byObject<Uint8Array, DecodedPart>()
/** Below this size, decoding again is cheaper than caching. */
const knownBytesMin = 4096

export function decodePart(bytes: Uint8Array): DecodedPart {
  let part = known.get(bytes)
  if (part !== undefined) return part
  part = { digest: detachedDigest(bytes), decoded: decodeDetached(bytes) }
  if (bytes.length < knownBytesMin) return part
  known.set(bytes, part)
  spend(`decoded ${part.digest}`, 2 * bytes.length)
  return part
}
