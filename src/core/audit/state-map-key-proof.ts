/** Verifies the proof that one key of a state map has a given record, or none. Receipts use a `MapExtract` instead. */
import { isSameBytes } from '../../base/bytes.js'
import { hashBytes, isHash } from './merkle/hash.js'
import {
  childCount,
  depthMax,
  fanOut,
  innerHash,
  keyHash,
  mapLeafHash,
  nibbleAt,
  type MapLevel,
  type MapProof,
} from './state-map-proof.js'

export function verifyPresence(
  root: Uint8Array,
  key: string,
  recordHash: Uint8Array,
  { levels, found }: MapProof,
): boolean {
  const kh = keyHash(key)
  if (found === undefined || !isHash(recordHash) || !isSameBytes(found.keyHash, kh)) return false
  if (!isSameBytes(found.recordHash, recordHash)) return false
  return leadsTo(root, kh, mapLeafHash(kh, recordHash), levels)
}

export function verifyAbsence(root: Uint8Array, key: string, proof: MapProof): boolean {
  const kh = keyHash(key)
  const { levels, found } = proof
  if (found === undefined) {
    if (levels.length === 0) return isSameBytes(root, emptyMapRoot())
    return leadsTo(root, kh, null, levels)
  }
  // The path ends at another key's leaf with the same prefix. The leaf's hash is computed here, because a supplied hash
  // could be that of an inner node with the key below it.
  const isLeaf = isHash(found.keyHash) && isHash(found.recordHash)
  if (!isLeaf || isSameBytes(found.keyHash, kh)) return false
  for (let depth = 0; depth < levels.length; depth += 1) {
    if (nibbleAt(found.keyHash, depth) !== nibbleAt(kh, depth)) return false
  }
  return leadsTo(root, kh, mapLeafHash(found.keyHash, found.recordHash), levels)
}

/** Hashes from the end of the path up to the root. `end` is null for an empty slot. */
function leadsTo(
  root: Uint8Array,
  kh: Uint8Array,
  end: Uint8Array | null,
  levels: readonly MapLevel[],
): boolean {
  if (levels.length > depthMax) return false
  let hash: Uint8Array | null = end
  for (let depth = levels.length - 1; depth >= 0; depth -= 1) {
    const level = levels[depth]
    if (level === undefined || !isLevel(level)) return false
    const taken = nibbleAt(kh, depth)
    const isThere = (level.bitmap >> taken) % 2 === 1
    if (isThere !== (hash !== null)) return false
    if (level.siblings.length !== childCount(level.bitmap) - (isThere ? 1 : 0)) return false
    const children = [...level.siblings]
    if (hash !== null) children.splice(childCount(level.bitmap & ((1 << taken) - 1)), 0, hash)
    hash = innerHash([Uint8Array.of(level.bitmap >> 8, level.bitmap & 0xff), ...children])
  }
  return hash !== null && isSameBytes(hash, root)
}

function isLevel({ bitmap, siblings }: MapLevel): boolean {
  return (
    Number.isSafeInteger(bitmap) &&
    bitmap > 0 &&
    bitmap < 1 << fanOut &&
    siblings.every((hash) => hash.length === hashBytes)
  )
}

function emptyMapRoot(): Uint8Array {
  return new Uint8Array(hashBytes)
}
