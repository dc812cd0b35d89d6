/**
 * Proves that a state map has a given record at a key. The map is a sparse Merkle tree over the SHA-256 of the
 * record keys, with sixteen children per node (docs/reference/audit-formats.md#state-map).
 */
import { fromHex, toHex } from '../signing/base64.js'
import { canonicalText } from '../signing/canonical-json.js'
import { sha256, sha256Hex, sha256Into, sha256OfAll } from '../signing/hash.js'
import type { JsonObject } from '../signing/json.js'
import { hashBytes } from './merkle/hash.js'

/** One inner node on the path from the root to a key. */
export interface MapLevel {
  /** Bit i is set if child i exists. */
  readonly bitmap: number
  /** Hashes of the existing children in nibble order, except the one on the path. */
  readonly siblings: readonly Uint8Array[]
}

export interface MapProof {
  /** Ordered from the root down. */
  readonly levels: readonly MapLevel[]
  /** The leaf at the end of the path, which may belong to another key. Absent if the path ends at an empty slot. */
  readonly found?: { readonly keyHash: Uint8Array; readonly recordHash: Uint8Array }
}

/** Proves several records at once. Separate proofs would repeat the upper nodes, which are the large ones. */
export class MapExtract {
  readonly #root: string
  /** The nodes, by hash. */
  readonly #nodes = new Map<string, Uint8Array>()

  /** Each node is a bitmap followed by the children's hashes, as returned by `StateMap.extract`. */
  constructor(root: Uint8Array, nodes: readonly Uint8Array[]) {
    this.#root = toHex(root)
    for (const node of nodes) if (isNode(node)) this.#nodes.set(toHex(innerHash([node])), node)
  }

  /** Reports whether the map has this record. Also false if a node on the path is missing. */
  holds(key: string, recordHash: string): boolean {
    return this.pathTo(key, recordHash) !== null
  }

  /** Returns the nodes that prove this record, or null if the extract does not. */
  pathTo(key: string, recordHash: string): readonly Uint8Array[] | null {
    const path: Uint8Array[] = []
    const kh = keyHash(key)
    const record = fromHex(recordHash)
    if (record?.length !== hashBytes) return null
    const leaf = toHex(mapLeafHash(kh, record))
    let at = this.#root
    for (let depth = 0; at !== leaf; depth += 1) {
      const node = this.#nodes.get(at)
      const child = node === undefined || depth === depthMax ? null : childOf(node, kh, depth)
      if (node === undefined || child === null) return null
      path.push(node)
      at = child
    }
    return path
  }

  /** Returns the key of the first record that the extract does not prove, or null if it proves all. */
  firstUnproven(records: JsonObject): string | null {
    const missing = Object.entries(records).find(
      ([key, value]) => !this.holds(key, recordHashHex(key, encoder.encode(canonicalText(value)))),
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

export function childCount(bitmap: number): number {
  let ones = 0
  for (let rest = bitmap; rest > 0; rest >>= 1) ones += rest & 1
  return ones
}

export const fanOut = 16
/** The number of nibbles in a key hash, which is the maximum depth. */
export const depthMax = 2 * hashBytes

/** These prefixes differ from the audit log's, so that a hash from one tree cannot pass in the other. */
export const leafPrefix = 0x10
export const innerPrefix = 0x11
/** A node starts with a big-endian bitmap of its children. */
const bitmapBytes = 2

/** The key hash is a record's path in the map. */
export function keyHash(key: string): Uint8Array {
  const hash = new Uint8Array(hashBytes)
  sha256Into(hash, 0, key)
  return hash
}

/** The leaf includes the whole key hash. Otherwise it could also prove other keys with the same prefix. */
export function mapLeafHash(kh: Uint8Array, recordHash: Uint8Array): Uint8Array {
  return sha256(Uint8Array.of(leafPrefix), kh, recordHash)
}

export function innerHash(node: readonly Uint8Array[]): Uint8Array {
  return sha256OfAll([Uint8Array.of(innerPrefix), ...node])
}

/** Returns the nibble that selects the child at `depth`, most significant first. */
export function nibbleAt(kh: Uint8Array, depth: number): number {
  const byte = kh[depth >> 1] ?? 0
  return (depth & 1) === 0 ? byte >> 4 : byte & 0x0f
}

const encoder = new TextEncoder()
const lengthBytes = 8
/** The most UTF-8 bytes that one UTF-16 code unit needs. */
const utf8BytesMax = 3

/** A reused buffer. Startup hashes every record, and separate allocations would be slower. */
let scratch = new Uint8Array(64 * 1024)

/**
 * Returns a record's hash in hex: SHA-256 over the key's length and the value's
 * length (four bytes each, big-endian), the key and the value.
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
