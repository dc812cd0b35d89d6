/**
 * Proofs out of a state map: the record at a key, or that there is none. The map is a sparse Merkle tree over SHA-256
 * of the record keys, sixteen children a node (docs/audit.md#state-map).
 */
import {
  encodeCanonical,
  fromHex,
  sha256,
  sha256Hex,
  sha256Into,
  toHex,
  type JsonObject,
} from '../signing/index.js'
import { hashBytes, isHash, isSameHash } from './merkle/hash.js'

/** One inner node on the way from the root to a key. */
export interface MapLevel {
  /** Bit i is set when child i is there. */
  readonly bitmap: number
  /** Hashes of the children that are there, but for the one on the way; by nibble. */
  readonly siblings: readonly Uint8Array[]
}

export interface MapProof {
  /** From the root down. */
  readonly levels: readonly MapLevel[]
  /** The leaf where the way ends: that of the key, or of another one. Absent: the way ends in nothing. */
  readonly found?: { readonly keyHash: Uint8Array; readonly recordHash: Uint8Array }
}

/** The map of this root has a record of this key and hash. */
export function verifyPresence(
  root: Uint8Array,
  key: string,
  recordHash: Uint8Array,
  { levels, found }: MapProof,
): boolean {
  const kh = keyHash(key)
  if (found === undefined || !isHash(recordHash) || !isSameHash(found.keyHash, kh)) return false
  if (!isSameHash(found.recordHash, recordHash)) return false
  return leadsTo(root, kh, mapLeafHash(kh, recordHash), levels)
}

/** The map of this root has no record of this key. */
export function verifyAbsence(root: Uint8Array, key: string, proof: MapProof): boolean {
  const kh = keyHash(key)
  const { levels, found } = proof
  if (found === undefined) {
    if (levels.length === 0) return isSameHash(root, emptyMapRoot())
    return leadsTo(root, kh, null, levels)
  }
  // A leaf of another key, whose way is the same as far as the tree branches. Its hash is worked out
  // here: given as it is, it could be that of a node with the key below it.
  const isLeaf = isHash(found.keyHash) && isHash(found.recordHash)
  if (!isLeaf || isSameHash(found.keyHash, kh)) return false
  for (let depth = 0; depth < levels.length; depth += 1) {
    if (nibbleAt(found.keyHash, depth) !== nibbleAt(kh, depth)) return false
  }
  return leadsTo(root, kh, mapLeafHash(found.keyHash, found.recordHash), levels)
}

/** From the end of the way up; null: the key is absent. */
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
    hash = innerHash(Uint8Array.of(level.bitmap >> 8, level.bitmap & 0xff), ...children)
  }
  return hash !== null && isSameHash(hash, root)
}

function isLevel({ bitmap, siblings }: MapLevel): boolean {
  return (
    Number.isSafeInteger(bitmap) &&
    bitmap > 0 &&
    bitmap < 1 << fanOut &&
    siblings.every((hash) => hash.length === hashBytes)
  )
}

/**
 * An extract of a state map: the inner nodes on the ways to some records, each once. With the root it
 * shows that those records are there. Proofs of their own would repeat the upper nodes, which are the
 * large ones.
 */
export class MapExtract {
  readonly #root: string
  /** By their hash. */
  readonly #nodes = new Map<string, Uint8Array>()

  /** `nodes`: bitmap and hashes of the children, as `StateMap.extract` gives them. */
  constructor(root: Uint8Array, nodes: readonly Uint8Array[]) {
    this.#root = toHex(root)
    for (const node of nodes) if (isNode(node)) this.#nodes.set(toHex(innerHash(node)), node)
  }

  /** The map has a record of this key and hash. False as well when a node on the way is missing. */
  holds(key: string, recordHash: string): boolean {
    const kh = keyHash(key)
    const record = fromHex(recordHash)
    if (record?.length !== hashBytes) return false
    const leaf = toHex(mapLeafHash(kh, record))
    let at = this.#root
    for (let depth = 0; at !== leaf; depth += 1) {
      const node = this.#nodes.get(at)
      const child = node === undefined || depth === depthMax ? null : childOf(node, kh, depth)
      if (child === null) return false
      at = child
    }
    return true
  }

  /** The key of the first of these records that the map does not have so; null when it has them all. */
  missingOf(records: JsonObject): string | null {
    const missing = Object.entries(records).find(
      ([key, value]) => !this.holds(key, recordHashHex(key, encodeCanonical(value))),
    )
    return missing?.[0] ?? null
  }
}

function childOf(node: Uint8Array, kh: Uint8Array, depth: number): string | null {
  const bitmap = bitmapOf(node)
  const nibble = nibbleAt(kh, depth)
  if ((bitmap >> nibble) % 2 === 0) return null
  const before = childCount(bitmap & ((1 << nibble) - 1))
  const at = bitmapBytes + before * hashBytes
  return toHex(node.subarray(at, at + hashBytes))
}

function isNode(bytes: Uint8Array): boolean {
  if (bytes.length < bitmapBytes) return false
  const children = childCount(bitmapOf(bytes))
  return children > 0 && bytes.length === bitmapBytes + children * hashBytes
}

function bitmapOf(node: Uint8Array): number {
  return ((node[0] ?? 0) << 8) | (node[1] ?? 0)
}

function childCount(bitmap: number): number {
  let ones = 0
  for (let rest = bitmap; rest > 0; rest >>= 1) ones += rest & 1
  return ones
}

/** Children of a node, one for each value of a nibble. */
export const fanOut = 16
/** Nibbles of a key hash, and so the greatest depth. */
const depthMax = 2 * hashBytes

/** Not those of the log, so that no hash of one passes for one of the other. */
export const leafPrefix = 0x10
export const innerPrefix = 0x11
/** Which children are there, big endian, before their hashes. */
const bitmapBytes = 2

/** The place of a record in the map. */
function keyHash(key: string): Uint8Array {
  const hash = new Uint8Array(hashBytes)
  sha256Into(hash, 0, key)
  return hash
}

/** Of two hashes of 32 bytes each. It holds the whole key hash, or one leaf would prove another key. */
function mapLeafHash(kh: Uint8Array, recordHash: Uint8Array): Uint8Array {
  return sha256(Uint8Array.of(leafPrefix), kh, recordHash)
}

/** Of the bitmap and the hashes of the children that are there. */
function innerHash(...node: readonly Uint8Array[]): Uint8Array {
  return sha256(Uint8Array.of(innerPrefix), ...node)
}

/** The nibble of a key hash that leads down from a depth, the most significant one first. */
function nibbleAt(kh: Uint8Array, depth: number): number {
  const byte = kh[depth >> 1] ?? 0
  return (depth & 1) === 0 ? byte >> 4 : byte & 0x0f
}

/** The root of a map without records. */
function emptyMapRoot(): Uint8Array {
  return new Uint8Array(hashBytes)
}

const encoder = new TextEncoder()
const lengthBytes = 8
/** Bytes of UTF-8 that a UTF-16 code unit takes at the most. */
const utf8BytesMax = 3

/** Where a record is put together: a start hashes every record, and parts of their own cost more. */
let scratch = new Uint8Array(64 * 1024)

/**
 * What the state map holds of a record (docs/decisions/004-state-digest.md): SHA-256 over both lengths, four bytes
 * each, big endian, the key and the value, in hex.
 */
export function recordHashHex(key: string, value: Uint8Array): string {
  const needed = lengthBytes + utf8BytesMax * key.length + value.length
  if (scratch.length < needed) scratch = new Uint8Array(2 * needed)
  const keyBytes = encoder.encodeInto(key, scratch.subarray(lengthBytes)).written
  const view = new DataView(scratch.buffer)
  view.setUint32(0, keyBytes)
  view.setUint32(4, value.length)
  const valueAt = lengthBytes + keyBytes
  scratch.set(value, valueAt)
  return sha256Hex(scratch.subarray(0, valueAt + value.length))
}
