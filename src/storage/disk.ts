/** Port: files and LevelDB stores together, and the real ones. */
import { Level } from 'level'
import { systemFiles, type Files } from './files.js'

/** On Node, Level is classic-level; its declarations leave out what only that one has. */
export type BinaryLevel = Level<Buffer, Buffer> & {
  /** Writes what is in memory into a table, and waits for it. */
  compactRange(from: Buffer, to: Buffer): Promise<void>
}

export type BatchOperation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer }

/** LevelDB maps each open table into memory, where what was read of it counts as resident. These are its least: 64 MiB. */
export const fewMappedTables = { maxOpenFiles: 74, maxFileSize: 1024 * 1024 } as const

export interface Disk {
  readonly files: Files
  openLevel(
    path: string,
    options: { readonly createIfMissing: boolean } & Partial<typeof fewMappedTables>,
  ): Promise<BinaryLevel>
}

export const systemDisk: Disk = {
  files: systemFiles,
  openLevel: async (path, options) => {
    const db = new Level<Buffer, Buffer>(path, {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
      ...options,
    }) as BinaryLevel
    await db.open()
    iterateWithoutSnapshots(db)
    gatherLargeBatchesInTurns(db)
    return db
  },
}

/**
 * No LevelDB snapshot may be held while a store is written. Under one, a compaction keeps several values of a key and
 * may split them between two tables; version 1.20, which `level` brings, then moves only the newer one down, and `get`
 * finds the older (google/leveldb#320). Each iterator of `level` holds a snapshot until it is closed. LevelDB's own
 * iterator needs it only to be made: it notes the position and pins the tables. So it is released at once.
 */
function iterateWithoutSnapshots(db: BinaryLevel): void {
  const iterator = db.iterator.bind(db)
  db.iterator = ((options: object) => {
    // An iterator counts itself as a user at each step, which a closed snapshot refuses.
    const snapshot = Object.assign(db.snapshot(), { ref: () => undefined, unref: () => undefined })
    try {
      return iterator({ ...options, snapshot })
    } finally {
      void snapshot.close()
    }
  }) as never
}

/** Handing so many operations to LevelDB takes about 10 ms. */
export const operationsAtOnce = 4096

/** Not by `turns`: a write of the log must not wait behind readers. */
export const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** A larger batch is still one atomic write, such as that which drops a long log for a snapshot. */
function gatherLargeBatchesInTurns(db: BinaryLevel): void {
  const batch = db.batch.bind(db)
  db.batch = (async (operations: BatchOperation[], options: { readonly sync?: boolean } = {}) => {
    if (operations.length <= operationsAtOnce) return batch(operations, options)
    const gathered = batch()
    for (const [at, operation] of operations.entries()) {
      if (operation.type === 'put') gathered.put(operation.key, operation.value)
      else gathered.del(operation.key)
      if ((at + 1) % operationsAtOnce === 0) await nextTurn()
    }
    return gathered.write(options)
  }) as never
}
