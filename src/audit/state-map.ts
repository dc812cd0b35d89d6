/**
 * The state map: a sparse Merkle map from record keys to record hashes. Its root names the whole state,
 * and proves the record of any key, or that there is none. The root follows from the records
 * alone, not from the order in which they came.
 */
import { hashBytes, isSameHash } from './merkle/hash.js'
import {
  copyHash,
  emptyMapRoot,
  fanOut,
  hashWords,
  InnerInput,
  keyHash,
  mapLeafHash,
  nibbleAt,
  type MapLevel,
  type MapProof,
} from './state-map-proof.js'

export class StateMap {
  readonly #arena = new Arena()
  readonly #input = new InnerInput()
  #root: NodeRef = none
  #size = 0

  /** Records in the map. */
  get size(): number {
    return this.#size
  }

  /** Puts the record's hash, 32 bytes, in the place of what stood at the key. */
  set(key: string, recordHash: Uint8Array): void {
    const kh = keyHash(key)
    const hash = mapLeafHash(kh, recordHash)
    this.#root = this.#put(this.#root, 0, { keyHash: kh, recordHash, hash })
  }

  delete(key: string): void {
    this.#root = this.#remove(this.#root, 0, keyHash(key))
  }

  /** 32 bytes; hashes only what has changed since it was asked for last. */
  root(): Uint8Array {
    if (this.#root === none) return emptyMapRoot()
    this.#refresh(this.#root)
    return this.#arena.hash(this.#root).slice()
  }

  /** What the map has at a key, against {@link root}. The caller adds the record. */
  prove(key: string): MapProof {
    const kh = keyHash(key)
    const levels: MapLevel[] = []
    let at = this.#root
    for (let depth = 0; at < 0; depth += 1) {
      const nibble = nibbleAt(kh, depth)
      levels.push(this.#levelOf(at, nibble))
      at = this.#arena.child(at, nibble)
    }
    if (at === none) return { levels }
    const { keyHash: there, recordHash } = this.#contentOf(at)
    return { levels, found: { keyHash: there, recordHash } }
  }

  /** The inner nodes on the ways to these keys, each once, for a `MapExtract`. */
  extract(keys: Iterable<string>): readonly Uint8Array[] {
    const nodes = new Map<NodeRef, Uint8Array>()
    for (const key of keys) {
      const kh = keyHash(key)
      let at = this.#root
      for (let depth = 0; at < 0; depth += 1) {
        if (!nodes.has(at)) nodes.set(at, this.#nodeAt(at))
        at = this.#arena.child(at, nibbleAt(kh, depth))
      }
    }
    return [...nodes.values()]
  }

  #nodeAt(inner: NodeRef): Uint8Array {
    this.#refresh(inner)
    this.#arena.addChildren(inner, this.#input)
    return this.#input.takeNode()
  }

  #contentOf(leaf: NodeRef): LeafContent {
    return {
      keyHash: this.#arena.keyHash(leaf).slice(),
      recordHash: this.#arena.recordHash(leaf).slice(),
      hash: this.#arena.hash(leaf).slice(),
    }
  }

  #levelOf(inner: NodeRef, taken: number): MapLevel {
    let bitmap = 0
    const siblings: Uint8Array[] = []
    for (let nibble = 0; nibble < fanOut; nibble += 1) {
      const child = this.#arena.child(inner, nibble)
      if (child === none) continue
      bitmap |= 1 << nibble
      if (nibble === taken) continue
      this.#refresh(child)
      siblings.push(this.#arena.hash(child).slice())
    }
    return { bitmap, siblings }
  }

  #put(at: NodeRef, depth: number, content: LeafContent): NodeRef {
    const arena = this.#arena
    if (at === none) {
      this.#size += 1
      return arena.newLeaf(content)
    }
    if (at > 0) {
      const there = arena.keyHash(at)
      if (isSameHash(there, content.keyHash)) {
        arena.setLeaf(at, content)
        return at
      }
      const inner = arena.newInner()
      arena.setChild(inner, nibbleAt(there, depth), at)
      return this.#put(inner, depth, content)
    }
    const nibble = nibbleAt(content.keyHash, depth)
    arena.setChild(at, nibble, this.#put(arena.child(at, nibble), depth + 1, content))
    return at
  }

  #remove(at: NodeRef, depth: number, kh: Uint8Array): NodeRef {
    const arena = this.#arena
    if (at === none) return none
    if (at > 0) {
      if (!isSameHash(arena.keyHash(at), kh)) return at
      arena.free(at)
      this.#size -= 1
      return none
    }
    const nibble = nibbleAt(kh, depth)
    const before = arena.child(at, nibble)
    const after = this.#remove(before, depth + 1, kh)
    if (after === before && after >= 0) return at
    arena.setChild(at, nibble, after)
    return this.#withoutLoneLeaf(at)
  }

  /** A subtree with one leaf is that leaf. */
  #withoutLoneLeaf(inner: NodeRef): NodeRef {
    let only: NodeRef = none
    for (let nibble = 0; nibble < fanOut; nibble += 1) {
      const child = this.#arena.child(inner, nibble)
      if (child === none) continue
      if (only !== none || child < 0) return inner
      only = child
    }
    this.#arena.free(inner)
    return only
  }

  /** Hashes an inner node of which something below has changed. */
  #refresh(ref: NodeRef): void {
    const arena = this.#arena
    if (ref > 0 || arena.isFresh(ref)) return
    for (let nibble = 0; nibble < fanOut; nibble += 1) {
      const child = arena.child(ref, nibble)
      // Before the input is begun, which there is only one of.
      if (child < 0) this.#refresh(child)
    }
    arena.addChildren(ref, this.#input)
    arena.takeHash(ref, this.#input)
  }
}

/** 0 is none, a positive number a leaf, a negative one an inner node. */
type NodeRef = number

const none: NodeRef = 0

/** Places of one page; a page is added when the last one is full, so nothing is ever copied. */
const pagePlaces = 1 << 13
/** Key hash, record hash, and the leaf hash over both. */
const leafBytes = 3 * hashBytes
const leafWords = 3 * hashWords

/** The same memory twice: hashes are read and written as bytes, and copied as words. */
class HashPage {
  readonly words: Int32Array
  readonly bytes: Uint8Array

  constructor(bytes: number) {
    this.words = new Int32Array(bytes / 4)
    this.bytes = new Uint8Array(this.words.buffer)
  }
}

/** 32 bytes each. */
interface LeafContent {
  readonly keyHash: Uint8Array
  readonly recordHash: Uint8Array
  readonly hash: Uint8Array
}

class Places {
  #next = 0
  readonly #free: number[] = []
  readonly #addPage: () => void

  constructor(addPage: () => void) {
    this.#addPage = addPage
  }

  take(): number {
    const freed = this.#free.pop()
    if (freed !== undefined) return freed
    if (this.#next % pagePlaces === 0) this.#addPage()
    return this.#next++
  }

  give(place: number): void {
    this.#free.push(place)
  }
}

/**
 * Room for the nodes of a state map outside of the garbage-collected heap: a state has millions of records, and an
 * object for each of their nodes would double the heap.
 */
class Arena {
  readonly #leafPages: HashPage[] = []
  readonly #leaves = new Places(() => {
    this.#leafPages.push(new HashPage(pagePlaces * leafBytes))
  })
  readonly #childPages: Int32Array[] = []
  readonly #hashPages: HashPage[] = []
  /** One byte an inner node: whether its hash is that of its children. */
  readonly #freshPages: Uint8Array[] = []
  readonly #inners = new Places(() => {
    this.#childPages.push(new Int32Array(pagePlaces * fanOut))
    this.#hashPages.push(new HashPage(pagePlaces * hashBytes))
    this.#freshPages.push(new Uint8Array(pagePlaces))
  })

  newLeaf(content: LeafContent): NodeRef {
    const ref = this.#leaves.take() + 1
    this.setLeaf(ref, content)
    return ref
  }

  newInner(): NodeRef {
    const place = this.#inners.take()
    const ref = -(place + 1)
    const at = (place % pagePlaces) * fanOut
    this.#pageOf(this.#childPages, place).fill(none, at, at + fanOut)
    this.touch(ref)
    return ref
  }

  free(ref: NodeRef): void {
    if (ref > 0) this.#leaves.give(ref - 1)
    else this.#inners.give(-ref - 1)
  }

  keyHash(leaf: NodeRef): Uint8Array {
    return this.#leafAt(leaf, 0, hashBytes)
  }

  recordHash(leaf: NodeRef): Uint8Array {
    return this.#leafAt(leaf, hashBytes, 2 * hashBytes)
  }

  setLeaf(leaf: NodeRef, { keyHash, recordHash, hash }: LeafContent): void {
    const place = leaf - 1
    const page = this.#pageOf(this.#leafPages, place).bytes
    const at = (place % pagePlaces) * leafBytes
    copyHash(keyHash, 0, page, at)
    copyHash(recordHash, 0, page, at + hashBytes)
    copyHash(hash, 0, page, at + 2 * hashBytes)
  }

  child(inner: NodeRef, nibble: number): NodeRef {
    const place = -inner - 1
    return this.#pageOf(this.#childPages, place)[(place % pagePlaces) * fanOut + nibble] ?? none
  }

  setChild(inner: NodeRef, nibble: number, child: NodeRef): void {
    const place = -inner - 1
    this.#pageOf(this.#childPages, place)[(place % pagePlaces) * fanOut + nibble] = child
    this.touch(inner)
  }

  /** Something below has changed. */
  touch(inner: NodeRef): void {
    const place = -inner - 1
    this.#pageOf(this.#freshPages, place)[place % pagePlaces] = 0
  }

  isFresh(inner: NodeRef): boolean {
    const place = -inner - 1
    return this.#pageOf(this.#freshPages, place)[place % pagePlaces] === 1
  }

  /** The input is the whole of this node. */
  takeHash(inner: NodeRef, input: InnerInput): void {
    const place = -inner - 1
    input.takeInto(this.#pageOf(this.#hashPages, place).bytes, (place % pagePlaces) * hashBytes)
    this.#pageOf(this.#freshPages, place)[place % pagePlaces] = 1
  }

  /** Adds the hashes of all children of an inner node; those that are inner nodes are fresh. */
  addChildren(inner: NodeRef, input: InnerInput): void {
    const place = -inner - 1
    const children = this.#pageOf(this.#childPages, place)
    const at = (place % pagePlaces) * fanOut
    for (let nibble = 0; nibble < fanOut; nibble += 1) {
      const child = children[at + nibble] ?? none
      if (child !== none) this.#addHash(child, nibble, input)
    }
  }

  #addHash(ref: NodeRef, nibble: number, input: InnerInput): void {
    const place = ref > 0 ? ref - 1 : -ref - 1
    const at = place % pagePlaces
    if (ref > 0) {
      const { words } = this.#pageOf(this.#leafPages, place)
      input.addWords(nibble, words, (at + 1) * leafWords - hashWords)
    } else {
      input.addWords(nibble, this.#pageOf(this.#hashPages, place).words, at * hashWords)
    }
  }

  /** Of a leaf, or of an inner node that is fresh. A view: for reading at once. */
  hash(ref: NodeRef): Uint8Array {
    if (ref > 0) return this.#leafAt(ref, 2 * hashBytes, leafBytes)
    const place = -ref - 1
    const at = (place % pagePlaces) * hashBytes
    return this.#pageOf(this.#hashPages, place).bytes.subarray(at, at + hashBytes)
  }

  #leafAt(ref: NodeRef, from: number, to: number): Uint8Array {
    const place = ref - 1
    const at = (place % pagePlaces) * leafBytes
    return this.#pageOf(this.#leafPages, place).bytes.subarray(at + from, at + to)
  }

  #pageOf<Page>(pages: readonly Page[], place: number): Page {
    const page = pages[Math.floor(place / pagePlaces)]
    if (page === undefined) throw new RangeError('no such node')
    return page
  }
}
