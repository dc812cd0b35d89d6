/**
 * An increment holds the records that changed since an earlier snapshot, in key order. It is a snapshot file whose keys
 * begin with `+` for a written record, and with `-` for a deleted one.
 */
import type { SnapshotRecord } from './snapshot-file.js'
import type { RecordChange } from './snapshot-store.js'

export type ChangeBatches = AsyncIterable<readonly RecordChange[]>

/** An increment is merged with all later ones once these are this many times its size. */
const mergeRatio = 6

export const encodeChange = ([key, value]: RecordChange): SnapshotRecord =>
  value === null ? [`-${key}`, new Uint8Array()] : [`+${key}`, value]

export const decodeChange = ([key, value]: SnapshotRecord): RecordChange => [
  key.slice(1),
  key.startsWith('-') ? null : value,
]

/**
 * Returns how many of these increments, oldest first, stay as they are. The next one takes in the others. So both the
 * number of files and the number of times that a record is rewritten grow with the logarithm of the state.
 */
export function countUnmerged(sizes: readonly number[]): number {
  let later = sizes.reduce((sum, size) => sum + size, 0)
  for (const [at, size] of sizes.entries()) {
    later -= size
    if (later >= mergeRatio * size) return at
  }
  return sizes.length
}

/** Merges layers, oldest first, into one in key order. The newest change of a key wins, and deletions are kept. */
export const mergeLayers = (layers: readonly ChangeBatches[]): ChangeBatches =>
  // Older layers are larger, so their records pass through fewer merges.
  layers.reduceRight((newer, older) => mergeTwo(new Cursor(older), new Cursor(newer)))

async function* mergeTwo(older: Cursor, newer: Cursor): ChangeBatches {
  try {
    while ((await older.fill()) && (await newer.fill())) {
      const merged: RecordChange[] = []
      while (older.key !== undefined && newer.key !== undefined) {
        if (older.key === newer.key) older.take()
        else merged.push(older.key < newer.key ? older.take() : newer.take())
      }
      yield merged
    }
    for (const cursor of [older, newer]) while (await cursor.fill()) yield cursor.takeBatch()
  } finally {
    await older.close()
    await newer.close()
  }
}

class Cursor {
  readonly #batches: AsyncIterator<readonly RecordChange[]>
  #batch: readonly RecordChange[] = []
  #at = 0

  constructor(batches: ChangeBatches) {
    this.#batches = batches[Symbol.asyncIterator]()
  }

  /** Undefined at the end of a batch. */
  get key(): string | undefined {
    return this.#batch[this.#at]?.[0]
  }

  /** Reads on if the batch is used up. Returns false at the end of the layer. */
  async fill(): Promise<boolean> {
    while (this.key === undefined) {
      const next = await this.#batches.next()
      if (next.done === true) return false
      this.#batch = next.value
      this.#at = 0
    }
    return true
  }

  take(): RecordChange {
    return this.#batch[this.#at++] as RecordChange
  }

  takeBatch(): readonly RecordChange[] {
    const rest = this.#batch.slice(this.#at)
    this.#batch = []
    return rest
  }

  async close(): Promise<void> {
    await this.#batches.return?.()
  }
}
