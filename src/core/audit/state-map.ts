/**
 * The state map is a sparse Merkle map from record keys to record hashes. Its root identifies the whole state, and
 * proves the presence or absence of any key. The root does not depend on the order of insertion.
 *
 * With a store, only a bounded part is in memory. A change dirties a page on every level, so pages are written rarely.
 * In between, each batch of the state adds one step to a redo log, which is replayed at startup.
 *
 * | name | content |
 * |---|---|
 * | `head` | hash of the mark, root, the root as a page |
 * | `page/<nibbles>` | an inner node, as of the head |
 * | `redo/<n>` | hash of the mark, root, the changes of the n-th batch after the head |
 *
 * A mark identifies a state. A stored map is used only with the state whose mark it carries.
 */
import { CountersignError } from '../../base/errors.js'
import { toLatin1 } from '../signing/base64.js'
import { sha256Latin1 } from '../signing/hash.js'
import { hashBytes } from './merkle/hash.js'
import type { MapLevel, MapProof } from './state-map-proof.js'
import {
  fromLatin1,
  hashesWithout,
  mapLeafBytes,
  MapTree,
  nibbleOf,
  uint16,
  type Bytes,
  type MapWrite,
  type ReadPage,
  type TrieStep,
  type TreeLimits,
} from './state-map-tree.js'

export interface MapLimits extends TreeLimits {
  /** Pages are written after this many changes, which bounds the replay at startup. */
  readonly redoMax: number
}

/** The root and three levels are 4,369 nodes, at about 1 KiB each. */
const usualLimits: MapLimits = { keptLevels: 3, nodesMax: 8192, redoMax: 1024 }

/** The map's writes for one batch of the state. */
export interface MapBatch {
  readonly writes: readonly MapWrite[]
  /** Call this once the writes can be read from the store. Until then the map keeps the pages in memory. */
  stored(): void
}

/** A stored map without this record counts as missing. */
export const mapHeadName = 'head'

export class StateMap {
  #tree: MapTree
  readonly #redoMax: number
  /** Pages returned by `takeWrites` that the store may not have yet. */
  readonly #pendingPages = new Map<string, MapWrite>()
  #mark: string | null = null
  /** The changes since the last batch. Null if there is no head yet, or if they are too many for the redo log. */
  #changes: Bytes | null = null
  #redoSteps = 0
  /** The number of changes in the redo log, plus one per step. */
  #redoLength = 0

  /** Creates an empty map. Without `read`, all of it stays in memory. */
  constructor(read?: ReadPage, limits = usualLimits) {
    const readNewest = (name: string): Uint8Array | undefined => {
      const write = this.#pendingPages.get(name)
      return write === undefined ? read?.(name) : (write.value ?? undefined)
    }
    this.#tree = new MapTree(read === undefined ? null : readNewest, limits)
    this.#redoMax = limits.redoMax
  }

  /** Opens the map that was stored for the state identified by `mark`. Returns null if missing or damaged. */
  static open(read: ReadPage, mark: string, limits = usualLimits): StateMap | null {
    const map = new StateMap(read, limits)
    try {
      return map.#resume(read, mark) ? map : null
    } catch (thrown) {
      if (thrown instanceof CountersignError && thrown.code === 'STORE_DAMAGED') return null
      throw thrown
    }
  }

  /**
   * Sets the key's 32-byte record hash. Like every method that walks the tree, it throws STORE_DAMAGED with
   * `details.mapPage` if a page is missing or corrupt.
   */
  set(key: string, recordHash: Uint8Array): void {
    const leaf = sha256Latin1(key) + toLatin1(recordHash)
    this.#tree.put(leaf)
    this.#note(putTag + leaf)
  }

  delete(key: string): void {
    const keyHash = sha256Latin1(key)
    this.#tree.remove(keyHash)
    this.#note(removeTag + keyHash)
  }

  /** Returns a copy that can be changed while this map is read and saved. This map must not change meanwhile. */
  fork(): StateMap {
    const fork = new StateMap()
    fork.#tree = this.#tree.fork()
    return fork
  }

  /** Takes over the changes of a fork. They are not in the redo log, so the next batch writes pages. */
  adopt(fork: StateMap): void {
    this.#tree = fork.#tree
    this.#changes = null
  }

  /** Returns the 32-byte root, rehashing only what changed since the last call. */
  root(): Uint8Array {
    return copyUnpooled(this.#tree.root())
  }

  /** Returns the proof for a key against {@link root}. The caller adds the record. */
  prove(key: string): MapProof {
    const keyHash = sha256Latin1(key)
    const { steps, end } = this.#tree.pathTo(keyHash)
    const levels = steps.map((step, depth): MapLevel => {
      const hashes = hashesWithout(step, nibbleOf(keyHash, depth))
      const siblings = Array.from({ length: hashes.length / hashBytes }, (_, n) =>
        copyUnpooled(hashes.slice(n * hashBytes, (n + 1) * hashBytes)),
      )
      return { bitmap: step.bitmap, siblings }
    })
    if (end === null) return { levels }
    const there = end.slice(0, hashBytes)
    const recordHash = end.slice(hashBytes)
    return { levels, found: { keyHash: copyUnpooled(there), recordHash: copyUnpooled(recordHash) } }
  }

  /** Reports whether the key has this record hash. Its path is checked against {@link root}. */
  has(key: string, recordHash: Uint8Array): boolean {
    const keyHash = sha256Latin1(key)
    return this.#tree.pathTo(keyHash).end === keyHash + toLatin1(recordHash)
  }

  /** Returns the distinct inner nodes on the paths to these keys, for a `MapExtract`. */
  extract(keys: Iterable<string>): readonly Uint8Array[] {
    const steps = new Set<TrieStep>()
    for (const key of keys) {
      for (const step of this.#tree.pathTo(sha256Latin1(key)).steps) steps.add(step)
    }
    // A node that was evicted meanwhile is read again as another object.
    const nodes = new Set([...steps].map(({ bitmap, hashes }) => uint16(bitmap) + hashes))
    return [...nodes].map(fromLatin1)
  }

  /**
   * Returns the writes that must go into one atomic batch with the state identified by `mark`. Batches must be written
   * in order. `isLast` forces the pages out, so that the next startup replays nothing.
   */
  takeWrites(mark: string, { isLast = false } = {}): MapBatch {
    const changes = this.#changes
    const hasChanged = changes !== '' || mark !== this.#mark
    this.#changes = ''
    this.#mark = mark
    if (changes === null || (isLast && (hasChanged || this.#redoSteps > 0)))
      return this.#takePages(mark)
    if (!hasChanged) return { writes: [], stored: nothingToKeep }
    if (this.#redoLength >= this.#redoMax) return this.#takePages(mark)
    const key = redoName(this.#redoSteps)
    this.#redoSteps += 1
    this.#redoLength += 1
    const value = fromLatin1(computeSeal(this.#tree, mark) + changes)
    return { writes: [{ key, value }], stored: nothingToKeep }
  }

  /** Old redo steps are overwritten, never deleted: a replay stops at the step with the requested mark. */
  #takePages(mark: string): MapBatch {
    const pages = this.#tree.takePages()
    for (const page of pages) this.#pendingPages.set(page.key, page)
    this.#redoSteps = 0
    this.#redoLength = 0
    const stored = (): void => {
      for (const page of pages) {
        if (this.#pendingPages.get(page.key) === page) this.#pendingPages.delete(page.key)
      }
    }
    return { writes: [...pages, encodeHead(this.#tree, mark)], stored }
  }

  #note(change: Bytes): void {
    if (this.#changes === null) return
    this.#redoLength += 1
    this.#changes = this.#redoLength > this.#redoMax ? null : this.#changes + change
  }

  #resume(read: ReadPage, mark: string): boolean {
    const head = read(mapHeadName)
    if (head === undefined) return false
    let last = toLatin1(head)
    this.#tree.resume(last.slice(sealBytes))
    const markHash = sha256Latin1(mark)
    while (!last.startsWith(markHash)) {
      const step = read(redoName(this.#redoSteps))
      if (step === undefined) return false
      last = toLatin1(step)
      if (!this.#replay(last.slice(sealBytes))) return false
      this.#redoSteps += 1
      this.#redoLength += 1
    }
    this.#mark = mark
    this.#changes = ''
    return last.startsWith(computeSeal(this.#tree, mark))
  }

  /** Returns false if the bytes are malformed. */
  #replay(changes: Bytes): boolean {
    for (let at = 0; at < changes.length; this.#redoLength += 1) {
      const isPut = changes[at] === putTag
      const end = at + 1 + (isPut ? mapLeafBytes : hashBytes)
      if (end > changes.length) return false
      if (isPut) this.#tree.put(changes.slice(at + 1, end))
      else this.#tree.remove(changes.slice(at + 1, end))
      at = end
    }
    return true
  }
}

const putTag = '+'
const removeTag = '-'
const sealBytes = 2 * hashBytes

const redoName = (step: number): string => `redo/${step}`
const nothingToKeep = (): void => undefined

function computeSeal(tree: MapTree, mark: string): Bytes {
  return sha256Latin1(mark) + tree.root()
}

export function encodeHead(tree: MapTree, mark: string): MapWrite {
  return { key: mapHeadName, value: fromLatin1(computeSeal(tree, mark) + tree.topPage()) }
}

/** Returns the bytes in a buffer of their own, outside Node's pool. */
export function copyUnpooled(bytes: Bytes): Uint8Array {
  return new Uint8Array(fromLatin1(bytes))
}
