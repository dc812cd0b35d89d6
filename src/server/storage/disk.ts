import type { Level } from 'level'
import { CountersignError } from '../../base/errors.js'
import { systemFiles, type Files } from './files.js'
import type { StateStore } from './state-store.js'

/** On Node, `Level` is classic-level, whose additional methods are missing from the declarations. */
export type BinaryLevel = Level<Buffer, Buffer> & {
  /** Flushes the memtable to a table, and waits until that is done. */
  compactRange(from: Buffer, to: Buffer): Promise<void>
  /** Writes encoded operations to an open store. It is what abstract-level requires of every implementation. */
  _batch(operations: readonly BatchOperation[], options: object): Promise<void>
}

export type BatchOperation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer }

/**
 * LevelDB maps open tables into memory, where the parts that were read count as resident. These are its smallest
 * settings, which map at most 64 MiB.
 */
export const fewMappedTables = { maxOpenFiles: 74, maxFileSize: 1024 * 1024 } as const

/**
 * Reads bypass LevelDB's cache, because the state machine has its own. Without the encodings, `level` would copy these
 * options for each read.
 */
export const uncached: object = { fillCache: false, keyEncoding: 'buffer', valueEncoding: 'buffer' }

export interface Disk {
  readonly files: Files
  openLevel(
    path: string,
    options: { readonly createIfMissing: boolean } & Partial<typeof fewMappedTables>,
  ): Promise<BinaryLevel>
}

/** What a test harness puts between a node and its storage. */
export interface StorageWrappers {
  readonly disk: (below: Disk) => Disk
  readonly stateStore: (below: StateStore) => StateStore
}

let levelModule: ReturnType<typeof loadLevel> | undefined

/** Loads LevelDB's binary when the first store opens, so that all other commands also run where it does not load. */
async function loadLevel(): Promise<{ readonly Level: typeof Level }> {
  try {
    return await import('level')
  } catch (cause) {
    const [why] = (cause instanceof Error ? cause.message : String(cause)).split('\n')
    const message = `LevelDB does not load on this machine (${process.platform}, ${process.arch}): ${why}`
    const next =
      'Run this on a platform that docs/operating/install.md#platforms lists for nodes. No stored data is damaged.'
    throw new CountersignError('STORE_FAILED', message, { details: { next }, cause })
  }
}

export const systemDisk: Disk = {
  files: systemFiles,
  openLevel: async (path, options) => {
    const { Level } = await (levelModule ??= loadLevel())
    const db = new Level<Buffer, Buffer>(path, {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
      ...options,
    }) as BinaryLevel
    await db.open()
    iterateWithoutSnapshots(db)
    gatherLargeBatchesInSlices(db)
    return db
  },
}

/**
 * Works around google/leveldb#320 in LevelDB 1.20, which `level` ships: no snapshot may be held while a store is
 * written. Under a snapshot, a compaction keeps several versions of a key and may split them between two tables. It
 * then moves only the newer one down, and `get` returns the older. Each `level` iterator holds a snapshot until it is
 * closed, but LevelDB needs it only to create the iterator, which pins its tables. So we release it immediately.
 */
function iterateWithoutSnapshots(db: BinaryLevel): void {
  const iterator = db.iterator.bind(db)
  db.iterator = ((options: object) => {
    // The iterator would take a reference at each step, which a closed snapshot refuses.
    const snapshot = Object.assign(db.snapshot(), { ref: () => undefined, unref: () => undefined })
    try {
      return iterator({ ...options, snapshot })
    } finally {
      void snapshot.close()
    }
  }) as never
}

/** Passing this many operations to LevelDB takes about 10 ms. */
export const operationsAtOnce = 4096

/** Yields without the shared budget of base/time-slices.ts, because a log write must not wait behind readers. */
export const nextIteration = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

/** Builds a large batch over several time slices. It is still one atomic write, as when a snapshot replaces a long log. */
function gatherLargeBatchesInSlices(db: BinaryLevel): void {
  const batch = db.batch.bind(db)
  db.batch = (async (operations: BatchOperation[], options: { readonly sync?: boolean } = {}) => {
    if (db.status !== 'open') return batch(operations, options)
    // Buffers need no encoding. `batch` would copy each operation, in a way that gives each its own hidden class.
    if (operations.length <= operationsAtOnce) return db._batch(operations, options)
    const gathered = batch()
    for (const [at, operation] of operations.entries()) {
      if (operation.type === 'put') gathered.put(operation.key, operation.value)
      else gathered.del(operation.key)
      if ((at + 1) % operationsAtOnce === 0) await nextIteration()
    }
    return gathered.write(options)
  }) as never
}
