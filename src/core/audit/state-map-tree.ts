/**
 * The cached part of the state map, a 16-way Merkle trie from key hashes to record hashes. Each inner node is one page
 * in the store, named by its path from the root. Pages are read on demand and checked against their parent.
 *
 * Bytes are held in Latin-1 strings. That is the cheapest form in which Node returns a hash, and strings can be joined,
 * sliced and compared natively.
 */
import { CountersignError } from '../../base/errors.js'
import { toLatin1 } from '../signing/base64.js'
import { sha256Latin1 } from '../signing/hash.js'
import { hashBytes } from './merkle/hash.js'
import { fanOut, innerPrefix, leafPrefix } from './state-map-proof.js'

/** A string with one character per byte. */
export type Bytes = string

/** The key hash, then the record hash. */
export type MapLeaf = Bytes

export const mapLeafBytes = 2 * hashBytes

export type ReadPage = (name: string) => Uint8Array | undefined

/** One write to the store. A null value deletes the key. */
export interface MapWrite {
  readonly key: string
  readonly value: Uint8Array | null
}

export interface TreeLimits {
  /** How many levels below the root stay in memory once read. */
  readonly keptLevels: number
  /** Deeper nodes are evicted after this many nodes have been read or created. */
  readonly nodesMax: number
}

/** An inner node on the path to a key. */
export interface TrieStep {
  /** Bit i is set if child i exists. */
  readonly bitmap: number
  /** The hashes of the existing children, in nibble order. */
  readonly hashes: Bytes
}

class Inner implements TrieStep {
  bitmap = 0
  hashes: Bytes = ''
  /** Null means that the child is absent, or is an inner node that is not in memory. */
  readonly children = noChildren.slice()
  /** Bit i is set when child i has changed since it was hashed. */
  stale = 0
  /** This node's page and all pages below it are unchanged since `takePages`. */
  isStored = false
  /** A tree of a later generation shares this node with the tree that it was forked from. */
  generation = 0

  place(slot: number, child: Child): void {
    const bit = 1 << slot
    this.children[slot] = child
    this.isStored = false
    if (child === null) {
      this.hashes = hashesWithout(this, slot)
      this.bitmap &= ~bit
      this.stale &= ~bit
      return
    }
    if ((this.bitmap & bit) === 0) {
      const at = hashOffset(this.bitmap, slot)
      this.hashes = this.hashes.slice(0, at) + zeroHash + this.hashes.slice(at)
      this.bitmap |= bit
    }
    this.stale |= bit
  }

  /** The child must exist. */
  hashOf(slot: number): Bytes {
    const at = hashOffset(this.bitmap, slot)
    return this.hashes.slice(at, at + hashBytes)
  }

  setHash(slot: number, hash: Bytes): void {
    const at = hashOffset(this.bitmap, slot)
    this.hashes = this.hashes.slice(0, at) + hash + this.hashes.slice(at + hashBytes)
  }
}

/** Returns the hashes of a slot's siblings. The slot itself may be empty. */
export function hashesWithout({ bitmap, hashes }: TrieStep, slot: number): Bytes {
  return hashes.slice(0, hashOffset(bitmap, slot)) + hashes.slice(hashOffset(bitmap, slot + 1))
}

function hashOffset(bitmap: number, slot: number): number {
  let at = 0
  for (let before = bitmap & ((1 << slot) - 1); before !== 0; before &= before - 1) at += hashBytes
  return at
}

type Child = Inner | MapLeaf | null

const zeroHash: Bytes = '\0'.repeat(hashBytes)
const noChildren = Array.from({ length: fanOut }, (): Child => null)

export class MapTree {
  /** A virtual node whose child 0 is the root, so that every real node has a parent. */
  #top = new Inner()
  /** Null if there is no store. All nodes then stay in memory. */
  readonly #read: ReadPage | null
  readonly #limits: TreeLimits
  #gone = new Set<string>()
  #generation = 0
  #nodesAdded = 0
  readonly #input = Buffer.alloc(innerHeadBytes + fanOut * hashBytes)
  /** Views of `#input`, cached by length. Creating a view costs a fifth as much as the hash. */
  readonly #views: Uint8Array[] = []

  constructor(read: ReadPage | null, limits: TreeLimits) {
    this.#read = read
    this.#limits = limits
  }

  /** Resumes from the result of {@link topPage}. The caller checks the root. */
  resume(topPage: Bytes): void {
    this.#top = this.#decode(topPage)
  }

  /** The root of an empty tree is all zeros. */
  root(): Bytes {
    this.#refresh(this.#top)
    return (this.#top.bitmap & 1) === 0 ? zeroHash : this.#top.hashOf(0)
  }

  /** The copy shares all nodes until it changes them. */
  fork(): MapTree {
    this.#refresh(this.#top)
    const fork = new MapTree(this.#read, this.#limits)
    fork.#generation = this.#generation + 1
    fork.#top = fork.#own(this.#top)
    fork.#gone = new Set(this.#gone)
    fork.#nodesAdded = this.#nodesAdded
    return fork
  }

  /** Returns the node, or a copy if another tree may share it. */
  #own(node: Inner): Inner {
    const generation = this.#generation
    if (node.generation === generation) return node
    return Object.assign(new Inner(), node, { children: node.children.slice(), generation })
  }

  put(leaf: MapLeaf): void {
    this.#trimIfFull()
    let node = this.#top
    let slot = 0
    for (let depth = 0; ; depth += 1) {
      let child = this.#child(node, slot, leaf, depth)
      if (child === null) break
      if (typeof child === 'string') {
        if (hasKey(child, leaf)) break
        const other = child
        child = new Inner()
        child.place(nibbleOf(other, depth), other)
        this.#nodesAdded += 1
      }
      child = this.#own(child)
      node.place(slot, child)
      node = child
      slot = nibbleOf(leaf, depth)
    }
    node.place(slot, leaf)
  }

  remove(keyHash: Bytes): void {
    this.#trimIfFull()
    this.#removeBelow(this.#top, 0, keyHash, 0)
  }

  /** Returns the nodes from the root down, and the leaf at the end. The steps are valid until the next change. */
  pathTo(keyHash: Bytes): { readonly steps: readonly TrieStep[]; readonly end: MapLeaf | null } {
    this.#trimIfFull()
    this.#refresh(this.#top)
    const steps: TrieStep[] = []
    let at = this.#child(this.#top, 0, keyHash, 0)
    for (let depth = 0; at instanceof Inner; depth += 1) {
      steps.push(at)
      at = this.#child(at, nibbleOf(keyHash, depth), keyHash, depth + 1)
    }
    return { steps, end: at }
  }

  /** Returns the page of the virtual node above the root. */
  topPage(): Bytes {
    this.#refresh(this.#top)
    return toLatin1(encodePage(this.#top))
  }

  /** Returns the pages changed since the last call. From then on, `read` must return them. */
  takePages(): MapWrite[] {
    this.#refresh(this.#top)
    const writes: MapWrite[] = []
    const takeBelow = (child: Child, name: string): void => {
      if (!(child instanceof Inner) || child.isStored) return
      child.isStored = true
      this.#gone.delete(name)
      writes.push({ key: name, value: encodePage(child) })
      for (let slot = 0; slot < fanOut; slot += 1) {
        const next = child.children[slot] as Child
        if (next instanceof Inner && !next.isStored) takeBelow(next, name + slot.toString(fanOut))
      }
    }
    takeBelow(this.#top.children[0] as Child, pagePrefix)
    for (const key of this.#gone) writes.push({ key, value: null })
    this.#gone.clear()
    return writes
  }

  /** Evicts the stored nodes below the kept levels. */
  trim(): void {
    const trimBelow = (node: Inner, depth: number): void => {
      for (let slot = 0; slot < fanOut; slot += 1) {
        const child = node.children[slot]
        if (!(child instanceof Inner)) continue
        if (child.isStored && depth > this.#limits.keptLevels) node.children[slot] = null
        else trimBelow(child, depth + 1)
      }
    }
    trimBelow(this.#top, 0)
    this.#nodesAdded = 0
  }

  #trimIfFull(): void {
    if (this.#nodesAdded > this.#limits.nodesMax && this.#read !== null) this.trim()
  }

  /** Returns whether the leaf existed. */
  #removeBelow(node: Inner, slot: number, keyHash: Bytes, depth: number): boolean {
    let child = this.#child(node, slot, keyHash, depth)
    if (child === null) return false
    if (typeof child === 'string') {
      if (!hasKey(child, keyHash)) return false
      node.place(slot, null)
      return true
    }
    child = this.#own(child)
    if (!this.#removeBelow(child, nibbleOf(keyHash, depth), keyHash, depth + 1)) return false
    // A subtree with one leaf collapses into that leaf.
    const lone = loneLeafOf(child)
    if (lone !== null && this.#read !== null) this.#gone.add(pageName(keyHash, depth))
    node.place(slot, lone ?? child)
    return true
  }

  /** Returns the child at `depth` on the path to the key hash, reading its page if needed. */
  #child(node: Inner, slot: number, keyHash: Bytes, depth: number): Child {
    const known = node.children[slot] as Child
    if (known !== null || (node.bitmap & (1 << slot)) === 0) return known
    const name = pageName(keyHash, depth)
    const page = this.#read?.(name)
    if (page === undefined) throw damaged(name, 'is missing')
    const child = this.#decode(toLatin1(page))
    if (this.#hashOf(child) !== node.hashOf(slot)) throw damaged(name, 'has the wrong hash')
    child.isStored = true
    node.children[slot] = child
    this.#nodesAdded += 1
    return child
  }

  /** Accepts any bytes. A damaged page gives a node with the wrong hash, which the caller detects. */
  #decode(page: Bytes): Inner {
    const node = new Inner()
    const leaves = uint16At(page, 2)
    node.bitmap = uint16At(page, 0)
    let at = pageHeadBytes
    for (let slot = 0; slot < fanOut; slot += 1) {
      if ((node.bitmap & (1 << slot)) === 0) continue
      const isLeaf = (leaves & (1 << slot)) !== 0
      const length = isLeaf ? mapLeafBytes : hashBytes
      const child = page.slice(at, at + length).padEnd(length, '\0')
      if (isLeaf) node.place(slot, child)
      node.hashes += isLeaf ? zeroHash : child
      at += length
    }
    return node
  }

  #refresh(node: Inner): void {
    while (node.stale !== 0) {
      const slot = 31 - Math.clz32(node.stale)
      node.setHash(slot, this.#hashOf(node.children[slot] as Inner | MapLeaf))
      node.stale ^= 1 << slot
    }
  }

  #hashOf(child: Inner | MapLeaf): Bytes {
    const input = this.#input
    let length: number
    if (typeof child === 'string') {
      input[0] = leafPrefix
      length = 1 + input.write(child, 1, 'latin1')
    } else {
      // Refresh first, because the recursion uses the same input buffer.
      this.#refresh(child)
      input[0] = innerPrefix
      input[1] = child.bitmap >> 8
      input[2] = child.bitmap & 0xff
      length = innerHeadBytes + input.write(child.hashes, innerHeadBytes, 'latin1')
    }
    return sha256Latin1((this.#views[length] ??= input.subarray(0, length)))
  }
}

/** Size of the prefix and the bitmap. */
const innerHeadBytes = 3
/** A page starts with two bitmaps: the existing children, and those that are leaves. */
const pageHeadBytes = 4
const pagePrefix = 'page/'

/** After the header, a page has each child: the whole of a leaf, or the hash of an inner node. */
function encodePage({ bitmap, children, hashes }: Inner): Uint8Array {
  let leaves = 0
  for (let slot = 0; slot < fanOut; slot += 1) {
    if (typeof children[slot] === 'string') leaves |= 1 << slot
  }
  const page = Buffer.allocUnsafe(pageHeadBytes + hashes.length + hashOffset(leaves, fanOut))
  let end = page.writeUInt16BE(leaves, page.writeUInt16BE(bitmap))
  // The hashes of adjacent inner nodes are copied in one call.
  let copied = 0
  for (let slot = 0; slot < fanOut; slot += 1) {
    const child = children[slot]
    if (typeof child !== 'string') continue
    const at = hashOffset(bitmap, slot)
    if (at > copied) end += page.write(hashes.slice(copied, at), end, 'latin1')
    end += page.write(child, end, 'latin1')
    copied = at + hashBytes
  }
  if (end < page.length) page.write(hashes.slice(copied), end, 'latin1')
  return page
}

function pageName(keyHash: Bytes, depth: number): string {
  let name = pagePrefix
  for (let at = 0; at < depth; at += 1) name += nibbleOf(keyHash, at).toString(fanOut)
  return name
}

function loneLeafOf({ bitmap, children }: Inner): MapLeaf | null {
  const only = (bitmap & (bitmap - 1)) === 0 ? children[31 - Math.clz32(bitmap)] : null
  return typeof only === 'string' ? only : null
}

function hasKey(leaf: MapLeaf, keyHash: Bytes): boolean {
  return leaf.slice(0, hashBytes) === keyHash.slice(0, hashBytes)
}

/** Returns the nibble that selects the child at `depth`, most significant first. */
export function nibbleOf(keyHash: Bytes, depth: number): number {
  const byte = keyHash.charCodeAt(depth >> 1)
  return (depth & 1) === 0 ? byte >> 4 : byte & 0x0f
}

/** Big endian. */
export function uint16(value: number): Bytes {
  return String.fromCharCode(value >> 8, value & 0xff)
}

function uint16At(bytes: Bytes, at: number): number {
  return (bytes.charCodeAt(at) << 8) | bytes.charCodeAt(at + 1)
}

export function fromLatin1(text: Bytes): Uint8Array {
  return Buffer.from(text, 'latin1')
}

function damaged(mapPage: string, how: string): CountersignError {
  return new CountersignError('STORE_DAMAGED', `The state map's ${mapPage} ${how}.`, {
    details: { mapPage },
  })
}
