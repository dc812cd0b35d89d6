/**
 * Builds a state map from a stream of records, for a snapshot or for a state whose stored map is lost. Leaves are
 * buffered off the heap, partitioned by the first byte of their key hash. The tree is then built one part at a time, so
 * no page is needed twice.
 */
import type { Steps } from '../../base/steps.js'
import { sha256Latin1 } from '../signing/hash.js'
import { hashBytes } from './merkle/hash.js'
import { copyUnpooled, encodeHead } from './state-map.js'
import { mapLeafBytes, MapTree, type MapWrite } from './state-map-tree.js'

const chunkBytes = 64 * mapLeafBytes
/** Pages are emitted at the end of a part, once this many leaves have been added. */
const batchLeavesMin = 512

interface Part {
  readonly chunks: Buffer[]
  /** Bytes used in the last chunk. */
  used: number
}

/** Single use: call either `root` or `batches`, once. */
export class MapBuilder {
  readonly #parts = new Map<number, Part>()
  /** Parts differ in the first byte (two nibbles), so they share only the root and the level below it. */
  readonly #tree = new MapTree(null, { keptLevels: 1, nodesMax: Infinity })

  /** `recordHash` has 32 bytes. */
  add(key: string, recordHash: Uint8Array): void {
    const keyHash = sha256Latin1(key)
    const part = this.#parts.get(keyHash.charCodeAt(0)) ?? { chunks: [], used: chunkBytes }
    this.#parts.set(keyHash.charCodeAt(0), part)
    if (part.used === chunkBytes) {
      part.chunks.push(Buffer.alloc(chunkBytes))
      part.used = 0
    }
    const chunk = part.chunks.at(-1) as Buffer
    chunk.write(keyHash, part.used, 'latin1')
    chunk.set(recordHash, part.used + hashBytes)
    part.used += mapLeafBytes
  }

  *root(): Steps<Uint8Array> {
    for (const _pages of this.#build()) yield 0
    return copyUnpooled(this.#tree.root())
  }

  /** Yields batches to be written in order. The last has the `head` record, which `StateMap.open` needs. */
  *batches(mark: string): Generator<readonly MapWrite[]> {
    yield* this.#build()
    yield [...this.#tree.takePages(), encodeHead(this.#tree, mark)]
  }

  /** An empty batch lets the caller pause. */
  *#build(): Generator<readonly MapWrite[]> {
    let leaves = 0
    for (const [byte, { chunks, used }] of this.#parts) {
      this.#parts.delete(byte)
      for (const chunk of chunks) {
        const end = chunk === chunks.at(-1) ? used : chunkBytes
        for (let at = 0; at < end; at += mapLeafBytes) {
          this.#tree.put(chunk.toString('latin1', at, at + mapLeafBytes))
          leaves += 1
        }
        yield []
      }
      if (leaves < batchLeavesMin) continue
      yield this.#tree.takePages()
      this.#tree.trim()
      leaves = 0
    }
  }
}
