/**
 * Files that lose unsynced data, for tests. A write stays in memory until its file is synced, and a rename or removal
 * until its folder is synced. Reads see the buffered operations. So `kill -9` acts like a power cut, as does {@link
 * PowerCutFiles.cut} within a process. A new file exists immediately, but empty. LevelDB's files bypass this layer, and
 * {@link PowerCutLevel} buffers its unsynced batches instead.
 */
import { dirname } from 'node:path'
import { definedFields } from '../../../src/base/defined-fields.js'
import {
  systemDisk,
  type BatchOperation,
  type BinaryLevel,
  type Disk,
} from '../../../src/server/storage/disk.js'
import type { Files, OpenFile } from '../../../src/server/storage/files.js'
import type {
  AppliedPoint,
  StateStore,
  StoreWrite,
} from '../../../src/server/storage/state-store.js'

type BufferedOperation =
  | {
      readonly kind: 'write'
      path: string
      readonly bytes: Uint8Array
      readonly position: number
    }
  | { readonly kind: 'rename'; readonly path: string; readonly to: string }
  | { readonly kind: 'remove'; readonly path: string }

export class PowerCutFiles implements Files {
  readonly #below: Files
  #waiting: BufferedOperation[] = []

  constructor(below: Files) {
    this.#below = below
  }

  /**
   * Simulates a power cut. `survives` is called for each buffered operation in order. A result of 0 loses the
   * operation, and a fraction keeps that share of a write's bytes.
   */
  async cut(survives: () => number): Promise<void> {
    const lost = this.#waiting
    this.#waiting = []
    for (const operation of lost) {
      const share = survives()
      if (share <= 0) continue
      if (operation.kind !== 'write') await this.#apply(operation)
      else {
        const bytes = operation.bytes.subarray(0, Math.ceil(operation.bytes.length * share))
        await this.#apply({ ...operation, bytes })
      }
    }
  }

  /** Applies the buffered renames and removals of this path, because the kernel orders the operations on one name. */
  async settle(path: string): Promise<void> {
    const due = this.#waiting.filter((each) => each.kind !== 'write' && each.path === path)
    this.#waiting = this.#waiting.filter((each) => !due.includes(each))
    for (const operation of due) await this.#apply(operation)
  }

  async open(path: string, mode: 'read' | 'update' | 'create'): Promise<OpenFile> {
    if (mode === 'create') await this.settle(path)
    const { exists, actual } = this.#resolve(path)
    if (!exists) throw Object.assign(new Error(`ENOENT: ${path}`), { code: 'ENOENT' })
    const file = await this.#below.open(actual, mode)
    return {
      write: (bytes, position) => {
        this.#waiting.push({ kind: 'write', path: actual, bytes: Buffer.from(bytes), position })
        return Promise.resolve()
      },
      writeSmall: (bytes, position) => {
        this.#waiting.push({ kind: 'write', path: actual, bytes: Buffer.from(bytes), position })
      },
      read: async (position, length) => {
        const size = await this.#sizeOf(actual, file)
        const bytes = Buffer.alloc(Math.max(0, Math.min(length, size - position)))
        bytes.set(await file.read(position, bytes.length))
        for (const write of this.#writesTo(actual)) overlay(bytes, position, write)
        return bytes
      },
      readSmall: (position, length) => {
        const below = file.readSmall(position, length)
        const writes = this.#writesTo(actual)
        const ends = writes.map((write) => write.position + write.bytes.length - position)
        const bytes = Buffer.alloc(Math.min(length, Math.max(below.length, ...ends)))
        bytes.set(below)
        for (const write of writes) overlay(bytes, position, write)
        return bytes
      },
      size: () => this.#sizeOf(actual, file),
      sync: async () => {
        const writes = this.#writesTo(actual)
        this.#waiting = this.#waiting.filter((each) => !writes.includes(each as never))
        for (const { bytes, position } of writes) await file.write(bytes, position)
        await file.sync()
      },
      close: () => file.close(),
    }
  }

  rename(path: string, to: string): Promise<void> {
    this.#waiting.push({ kind: 'rename', path: this.#resolve(path).actual, to })
    return Promise.resolve()
  }

  remove(path: string): Promise<void> {
    this.#waiting.push({ kind: 'remove', path })
    return Promise.resolve()
  }

  makeDirectory(path: string): Promise<void> {
    return this.#below.makeDirectory(path)
  }

  async list(path: string): Promise<readonly string[]> {
    const names = new Set(await this.#below.list(path))
    for (const operation of this.#waiting) {
      if (operation.kind === 'write' || dirname(operation.path) !== path) continue
      names.delete(operation.path.slice(path.length + 1))
      if (operation.kind === 'rename') names.add(operation.to.slice(path.length + 1))
    }
    return [...names].sort()
  }

  async syncDirectory(path: string): Promise<void> {
    const due = this.#waiting.filter((each) => each.kind !== 'write' && dirname(each.path) === path)
    this.#waiting = this.#waiting.filter((each) => !due.includes(each))
    for (const operation of due) await this.#apply(operation)
    await this.#below.syncDirectory(path)
  }

  async #apply(operation: BufferedOperation): Promise<void> {
    if (operation.kind === 'remove') {
      // Drop the buffered writes too, because a new file with the same name may be created.
      this.#waiting = this.#waiting.filter(
        (each) => each.kind !== 'write' || !isWithin(each.path, operation.path),
      )
      return this.#below.remove(operation.path)
    }
    if (operation.kind === 'rename') {
      for (const each of this.#waiting) {
        if (each.kind !== 'write' || !isWithin(each.path, operation.path)) continue
        each.path = operation.to + each.path.slice(operation.path.length)
      }
      return this.#below.rename(operation.path, operation.to)
    }
    const file = await this.#below.open(operation.path, 'update').catch(() => null)
    await file?.write(operation.bytes, operation.position)
    await file?.close()
  }

  /** Resolves a path to its name on the underlying disk, taking buffered operations into account. */
  #resolve(path: string): { readonly exists: boolean; readonly actual: string } {
    let actual = path
    let exists = true
    for (const operation of this.#waiting) {
      if (operation.kind === 'remove' && operation.path === path) exists = false
      if (operation.kind === 'rename' && operation.path === path) exists = false
      if (operation.kind === 'rename' && operation.to === path) {
        actual = operation.path
        exists = true
      }
    }
    return { exists, actual }
  }

  #writesTo(path: string): readonly (BufferedOperation & { kind: 'write' })[] {
    return this.#waiting.filter((each) => each.kind === 'write' && each.path === path) as never
  }

  async #sizeOf(path: string, file: OpenFile): Promise<number> {
    const ends = this.#writesTo(path).map(({ bytes, position }) => position + bytes.length)
    return Math.max(await file.size(), ...ends)
  }
}

/** Returns true for the folder or file itself, and for anything inside it. */
const isWithin = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(`${folder}/`)

function overlay(
  into: Buffer,
  position: number,
  write: { readonly bytes: Uint8Array; readonly position: number },
): void {
  const from = Math.max(position, write.position)
  const to = Math.min(position + into.length, write.position + write.bytes.length)
  if (to <= from) return
  into.set(write.bytes.subarray(from - write.position, to - write.position), from - position)
}

interface PowerCutDisk extends Disk {
  readonly files: PowerCutFiles
  /** Simulates a power cut for both files and stores. The stores must still be open. */
  cut(survives: () => number): Promise<void>
}

/** Returns a disk whose files and LevelDB stores lose unsynced data. */
export function powerCutDisk(below: Disk = systemDisk): PowerCutDisk {
  const files = new PowerCutFiles(below.files)
  const stores: PowerCutLevel[] = []
  return {
    files,
    openLevel: async (path, options) => {
      await files.settle(path)
      const store = new PowerCutLevel(await below.openLevel(path, options))
      stores.push(store)
      return store.db
    },
    cut: async (survives) => {
      for (const store of stores) if (store.db.status === 'open') await store.cut(survives)
      await files.cut(survives)
    },
  }
}

type Batch = readonly BatchOperation[]

/** Above this number, the oldest batches are passed on to the store. */
const batchesHeldBack = 64

/**
 * A LevelDB store that loses unsynced batches, for tests. They stay in memory until a synced batch, a clean close or
 * the limit, and reads see them. Without this, the kernel's page cache would survive `kill -9` and hide a missing sync.
 */
export class PowerCutLevel {
  readonly db: BinaryLevel
  readonly #write: (batch: Batch, options?: { readonly sync?: boolean }) => Promise<void>
  #waiting: Batch[] = []
  /** Batches that are being passed on, and that the store may not have yet. */
  readonly #passing = new Set<Batch>()

  /** Patches the methods of `db`, which callers keep using. */
  constructor(db: BinaryLevel) {
    this.db = db
    this.#write = db.batch.bind(db) as never
    const get = db.get.bind(db) as (key: Buffer, options?: object) => Promise<Buffer | undefined>
    const iterator = db.iterator.bind(db)
    const close = db.close.bind(db)
    db.batch = ((batch: Batch, options?: { readonly sync?: boolean }) =>
      this.#batch(batch, options)) as never
    db.get = ((key: Buffer, options?: object) => {
      const found = this.#find(key)
      return found === undefined ? get(key, options) : Promise.resolve(found.value)
    }) as never
    const getSync: (key: Buffer, options?: object) => Buffer | undefined = db.getSync.bind(db)
    db.getSync = (key: Buffer, options?: object) => {
      const found = this.#find(key)
      return found === undefined ? getSync(key, options) : found.value
    }
    const compactRange = db.compactRange.bind(db)
    db.compactRange = async (from, to) => {
      await this.#pass(Infinity)
      await compactRange(from, to)
    }
    db.getMany = (keys: readonly Buffer[]) => Promise.all(keys.map((key) => db.get(key)))
    // Iterating flushes the buffered batches. That is realistic, since the kernel may write back at any time.
    const settled = async function* (settle: () => Promise<void>, options: object) {
      await settle()
      yield* iterator(options)
    }
    db.iterator = ((options: object) => settled(() => this.#pass(Infinity), options)) as never
    db.close = async () => {
      await this.#pass(Infinity)
      await close()
    }
  }

  /** Simulates a power cut. A buffered batch is kept only if `survives` returns 1 for it. */
  async cut(survives: () => number): Promise<void> {
    const lost = this.#waiting
    this.#waiting = []
    for (const batch of lost) if (survives() >= 1) await this.#write(batch)
  }

  async #batch(batch: Batch, options?: { readonly sync?: boolean }): Promise<void> {
    if (options?.sync === true) {
      await this.#pass(Infinity)
      await this.#write(batch, options)
    } else {
      this.#waiting.push(batch)
      await this.#pass(this.#waiting.length - batchesHeldBack)
    }
  }

  async #pass(count: number): Promise<void> {
    const due = this.#waiting.slice(0, Math.max(0, count))
    this.#waiting = this.#waiting.slice(due.length)
    for (const batch of due) this.#passing.add(batch)
    for (const batch of due) {
      await this.#write(batch)
      this.#passing.delete(batch)
    }
  }

  #find(key: Buffer): { readonly value: Buffer | undefined } | undefined {
    const operation = newestIn([...this.#passing, ...this.#waiting], (each) => each.key.equals(key))
    if (operation === undefined) return undefined
    return { value: operation.type === 'put' ? operation.value : undefined }
  }
}

function newestIn<Item>(
  batches: readonly (readonly Item[])[],
  isMeant: (item: Item) => boolean,
): Item | undefined {
  return batches.findLast((batch) => batch.some(isMeant))?.findLast(isMeant)
}

/** Above this number, the oldest batches are passed on to the underlying store. */
const stateBatchesHeldBack = 32

interface StateBatch {
  readonly writes: readonly StoreWrite[]
  readonly applied: AppliedPoint
}

/**
 * A state store that loses its latest writes when the process is killed, for tests. The real store does not sync, so a
 * power cut may lose any number of its newest batches.
 */
export function powerCutStateStore(below: StateStore): StateStore {
  /** `clear` replaces this list, so that an earlier reader does not see later batches. */
  let waiting: StateBatch[] = []
  let passed: Promise<void> = Promise.resolve()

  /** Passes batches on in order. Each stays readable here until the underlying store has it. */
  function passAllBut(kept: number): Promise<void> {
    passed = passed.then(async () => {
      for (let [oldest] = waiting; oldest && waiting.length > kept; [oldest] = waiting) {
        await below.write(oldest.writes, oldest.applied)
        waiting.shift()
      }
    })
    return passed
  }

  return {
    ...definedFields({ thrownAway: below.thrownAway }),
    readApplied: () => {
      const last = waiting.at(-1)
      return last === undefined ? below.readApplied() : Promise.resolve(last.applied)
    },
    // Reading everything flushes the buffered batches. That is realistic, since the kernel may write back at any time.
    async *readAll() {
      await passAllBut(0)
      yield* below.readAll()
    },
    async *readChanged(after) {
      await passAllBut(0)
      yield* below.readChanged(after)
    },
    reader: () => {
      const reader = below.reader()
      const seen = waiting
      return {
        get: (key) => {
          const batches = seen.map(({ writes }) => writes)
          const write = newestIn(batches, (each) => each.key === key)
          return write === undefined ? reader.get(key) : (write.value ?? undefined)
        },
        close: () => reader.close(),
      }
    },
    isWhole: async () => {
      await passAllBut(0)
      return below.isWhole()
    },
    settle: async (index) => {
      await passAllBut(0)
      await below.settle(index)
    },
    distrust: (error) => below.distrust(error),
    write: async (writes, applied) => {
      waiting.push({ writes, applied })
      await passAllBut(stateBatchesHeldBack)
    },
    clear: async () => {
      await passAllBut(0)
      waiting = []
      await below.clear()
    },
    close: async () => {
      await passAllBut(0)
      await below.close()
    },
  }
}
