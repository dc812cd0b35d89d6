/**
 * The state map: a sparse Merkle map from record keys to record hashes. Its root names the whole state,
 * and proves the record of any key, or that there is none. The root follows from the records
 * alone, not from the order in which they came.
 *
 * With a store, only a bounded part of it is in memory. A change dirties a page on every level, so pages are written
 * rarely; in between, each batch of the state adds one step to a redo log, which a start replays:
 *
 * | name | content |
 * |---|---|
 * | `head` | hash of the mark, root, the root as a page |
 * | `page/<nibbles>` | an inner node, as of the head |
 * | `redo/<n>` | hash of the mark, root, the changes of the n-th batch after the head |
 *
 * A mark names a state, as its digest does: the map is taken only for the state that it was written with.
 */
import { CountersignError } from '../base/errors.js'
import { sha256Latin1, toLatin1 } from '../signing/index.js'
import { hashBytes } from './merkle/hash.js'
import type { MapLevel, MapProof } from './state-map-proof.js'
import {
  bytesOf,
  hashesWithout,
  mapLeafBytes,
  MapTree,
  nibbleOf,
  uint16,
  type Bytes,
  type MapWrite,
  type ReadPage,
  type TreeLimits,
} from './state-map-tree.js'

export interface MapLimits extends TreeLimits {
  /** After so many changes the pages are written: a start replays fewer. */
  readonly redoMax: number
}

/** The root and three levels are 4,369 nodes; a node takes about 1 KiB. */
const usualLimits: MapLimits = { keptLevels: 3, nodesMax: 8192, redoMax: 1024 }

/** What one batch of the state has to carry of the map. */
export interface MapBatch {
  readonly writes: readonly MapWrite[]
  /** To be called once the store gives what was written; until then the map keeps the pages. */
  stored(): void
}

/** Without it the stored map is as good as none. */
export const mapHeadName = 'head'

export class StateMap {
  readonly #tree: MapTree
  readonly #redoMax: number
  /** Pages that were handed out, and that the store may not give yet. */
  readonly #onTheirWay = new Map<string, MapWrite>()
  /** Of the last batch. */
  #mark: string | null = null
  /** Since the last batch. Null: there is no head yet, or they are too many for the redo log. */
  #changes: Bytes | null = null
  #redoSteps = 0
  /** Changes in the redo log; a step counts as one more. */
  #redoLength = 0

  /** An empty map. Without a store all of it stays in memory. */
  constructor(read?: ReadPage, limits = usualLimits) {
    const readNewest = (name: string): Uint8Array | undefined => {
      const write = this.#onTheirWay.get(name)
      return write === undefined ? read?.(name) : (write.value ?? undefined)
    }
    this.#tree = new MapTree(read === undefined ? null : readNewest, limits)
    this.#redoMax = limits.redoMax
  }

  /** The map that was stored with the state of this mark; null when there is none, or it is damaged. */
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
   * Puts the record's hash, 32 bytes, in the place of what stood at the key. As all that follows a way down, it throws
   * STORE_DAMAGED with `details.mapPage` when a page is missing or wrong.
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

  /** 32 bytes; hashes only what has changed since it was asked for last. */
  root(): Uint8Array {
    return copyOf(this.#tree.root())
  }

  /** What the map has at a key, against {@link root}. The caller adds the record. */
  prove(key: string): MapProof {
    const keyHash = sha256Latin1(key)
    const { steps, end } = this.#tree.wayTo(keyHash)
    const levels = steps.map((step, depth): MapLevel => {
      const hashes = hashesWithout(step, nibbleOf(keyHash, depth))
      const siblings = Array.from({ length: hashes.length / hashBytes }, (_, n) =>
        copyOf(hashes.slice(n * hashBytes, (n + 1) * hashBytes)),
      )
      return { bitmap: step.bitmap, siblings }
    })
    if (end === null) return { levels }
    const [there, recordHash] = [end.slice(0, hashBytes), end.slice(hashBytes)]
    return { levels, found: { keyHash: copyOf(there), recordHash: copyOf(recordHash) } }
  }

  /** Whether the key has this record hash, 32 bytes. The way to it is checked against {@link root}. */
  has(key: string, recordHash: Uint8Array): boolean {
    const keyHash = sha256Latin1(key)
    return this.#tree.wayTo(keyHash).end === keyHash + toLatin1(recordHash)
  }

  /** The inner nodes on the ways to these keys, each once, for a `MapExtract`. */
  extract(keys: Iterable<string>): readonly Uint8Array[] {
    const nodes = new Set<Bytes>()
    for (const key of keys) {
      const { steps } = this.#tree.wayTo(sha256Latin1(key))
      for (const { bitmap, hashes } of steps) nodes.add(uint16(bitmap) + hashes)
    }
    return [...nodes].map(copyOf)
  }

  /**
   * What has to be written in one atomic batch with the state of this mark; batches go in the order in which they were
   * taken. `isLast`: the pages are written in any case, so that the next start replays nothing.
   */
  takeWrites(mark: string, { isLast = false } = {}): MapBatch {
    const changes = this.#changes
    const isNews = changes !== '' || mark !== this.#mark
    this.#changes = ''
    this.#mark = mark
    if (changes === null || (isLast && (isNews || this.#redoSteps > 0)))
      return this.#takePages(mark)
    if (!isNews) return { writes: [], stored: nothingToKeep }
    if (this.#redoLength >= this.#redoMax) return this.#takePages(mark)
    const key = redoName(this.#redoSteps)
    this.#redoSteps += 1
    this.#redoLength += 1
    const value = bytesOf(sealOf(this.#tree, mark) + changes)
    return { writes: [{ key, value }], stored: nothingToKeep }
  }

  /** Steps of the redo log are not deleted, but overwritten: a start stops at its mark. */
  #takePages(mark: string): MapBatch {
    const pages = this.#tree.takePages()
    for (const page of pages) this.#onTheirWay.set(page.key, page)
    this.#redoSteps = 0
    this.#redoLength = 0
    const stored = (): void => {
      for (const page of pages) {
        if (this.#onTheirWay.get(page.key) === page) this.#onTheirWay.delete(page.key)
      }
    }
    return { writes: [...pages, headOf(this.#tree, mark)], stored }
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
    return last.startsWith(sealOf(this.#tree, mark))
  }

  /** False when the bytes are no changes. */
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

function sealOf(tree: MapTree, mark: string): Bytes {
  return sha256Latin1(mark) + tree.root()
}

export function headOf(tree: MapTree, mark: string): MapWrite {
  return { key: mapHeadName, value: bytesOf(sealOf(tree, mark) + tree.topPage()) }
}

/** With memory of its own. */
export function copyOf(bytes: Bytes): Uint8Array {
  return new Uint8Array(bytesOf(bytes))
}
