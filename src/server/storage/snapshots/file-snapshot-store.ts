/**
 * Stores snapshots as files in one folder. A file is written under a temporary name, synced, read back and verified,
 * and renamed; then the folder is synced. So a file with its final name was once complete.
 *
 * A snapshot is a chain: a whole file, and any number of increments (docs/decisions/075-history-lies-on-the-disk.md).
 */
import { join } from 'node:path'
import { CountersignError } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { maxOf } from '../../../base/lists.js'
import { damaged, openFailure, writeFailure } from '../failure.js'
import { replaceFile } from '../files.js'
import {
  countUnmerged,
  decodeChange,
  encodeChange,
  mergeLayers,
  type ChangeBatches,
} from './increments.js'
import {
  blocksOf,
  encodeBlock,
  encodeHead,
  partsOf,
  recordsOf,
  SnapshotScan,
  totalOf,
  type SnapshotRecord,
} from './snapshot-file.js'
import {
  damagedName,
  nameOfSnapshot,
  surveySnapshots,
  verifySnapshot,
  type SnapshotDamage,
  type SnapshotFolder,
} from './snapshot-folder.js'
import { FileSnapshotReceiver } from './snapshot-receiver.js'
import type {
  RecordChange,
  SnapshotHead,
  SnapshotInfo,
  SnapshotReceiver,
  SnapshotStore,
  StateCheck,
  WholeRequest,
} from './snapshot-store.js'

/**
 * A snapshot is kept for this long after a peer's last read. Peers read every few seconds; a slower one has to restart.
 */
const keptAfterReadMs = 60_000

export async function openSnapshotStore(
  folder: SnapshotFolder,
): Promise<{ snapshots: FileSnapshotStore; damages: readonly SnapshotDamage[] }> {
  const { found, damages, isUnchecked } = await surveySnapshots(folder)
  return { snapshots: new FileSnapshotStore(folder, found, isUnchecked), damages }
}

export class FileSnapshotStore implements SnapshotStore {
  /** True if a snapshot was too large to be fully verified on opening. */
  readonly isUnchecked: boolean
  readonly #folder: SnapshotFolder
  readonly #nowMs: () => number
  /** The file at each index. */
  readonly #infos = new Map<number, SnapshotInfo>()
  readonly #readAt = new Map<number, number>()
  /** Increments whose place a whole file has taken. They stay on the disk until nobody reads them. */
  readonly #replaced = new Set<SnapshotInfo>()
  readonly #chainsInUse = new Set<readonly SnapshotInfo[]>()
  readonly #damaged = new WeakSet<SnapshotInfo>()
  /** Never rejects. */
  #joining: Promise<void> | null = null
  #lastJoin: {
    readonly index: number
    readonly endedMs: number
    readonly failure: Error | null
  } | null = null
  #isClosed = false
  #receiver: FileSnapshotReceiver | null = null
  #isSaving = false

  constructor(folder: SnapshotFolder, found: readonly SnapshotInfo[], isUnchecked = false) {
    this.isUnchecked = isUnchecked
    this.#folder = folder
    this.#nowMs = folder.nowMs ?? (() => performance.now())
    for (const info of found) this.#infos.set(info.index, info)
  }

  latest(atMost = Infinity): SnapshotInfo | null {
    const newest = maxOf([0, ...[...this.#infos.keys()].filter((index) => index <= atMost)])
    return this.info(newest)
  }

  info(index: number): SnapshotInfo | null {
    const file = this.#infos.get(index)
    return file === undefined ? null : { ...file, size: sizeOf(this.#chainOf(index)) }
  }

  /** Returns the files of a snapshot, the whole one first. */
  #chainOf(index: number): readonly SnapshotInfo[] {
    const file = this.#infos.get(index)
    invariant(file !== undefined, 'Only a snapshot that is kept is read.', { index })
    return file.follows === undefined ? [file] : [...this.#chainOf(file.follows.index), file]
  }

  takesIncrement(index: number): boolean {
    const chain = this.#chainOf(index)
    const hasRoom = sizeOf(chain.slice(1)) < sizeOf(chain.slice(0, 1))
    return hasRoom && !chain.some((file) => this.#damaged.has(file))
  }

  async save(head: SnapshotHead, records: AsyncIterable<SnapshotRecord>): Promise<SnapshotInfo> {
    invariant(!this.#isSaving, 'Snapshots are saved one by one.')
    this.#isSaving = true
    try {
      return await this.#saveAs(`${this.#pathOf(head)}.saving`, head, records)
    } finally {
      this.#isSaving = false
    }
  }

  saveIncrement(
    ...[head, changes, { after, pause }]: Parameters<SnapshotStore['saveIncrement']>
  ): Promise<SnapshotInfo> {
    const chain = this.#chainOf(after)
    const kept = countUnmerged(chain.slice(1).map(({ size }) => size))
    const { index, stateDigest } = chain[kept] as SnapshotInfo
    const earlier = chain.slice(kept + 1).map((file) => this.#changesIn(file, pause))
    async function* newest(): ChangeBatches {
      for await (const change of changes) yield [change]
    }
    async function* records(): AsyncIterable<SnapshotRecord> {
      // The earlier increments are merged first, because they come in large batches.
      const layers = earlier.length === 0 ? [newest()] : [mergeLayers(earlier), newest()]
      for await (const batch of mergeLayers(layers)) yield* batch.map(encodeChange)
    }
    return this.save({ ...head, follows: { index, stateDigest } }, records())
  }

  async whole(request: WholeRequest): Promise<SnapshotInfo | null> {
    for (;;) {
      const isRecent = this.#nowMs() - (this.#lastJoin?.endedMs ?? -Infinity) < keptAfterReadMs
      const last = isRecent ? this.#lastJoin : null
      // Under load there is a newer snapshot after each join, so asking for the newest would never end.
      const isLastEnough = last?.failure === null && last.index >= (request.minIndex ?? 0)
      const recent = isLastEnough ? last.index : (this.latest()?.index ?? 0)
      const file = this.#infos.get(request.index === 0 ? recent : request.index)
      if (file?.follows === undefined) return file ?? null
      // A peer asks again at once, and must not keep filling a disk that has no room for the file.
      if (last?.failure) throw last.failure
      if (this.#joining !== null && request.isPatient !== true) {
        throw new CountersignError('BUSY', 'This node is preparing a snapshot. Try again later.')
      }
      await (this.#joining ??= this.#join(file))
    }
  }

  /** Writes a chain as the whole file that any node would write for this state. */
  async #join({ follows: _follows, ...head }: SnapshotInfo): Promise<void> {
    const { index } = head
    let failure: Error | null = null
    this.#readAt.set(index, Infinity)
    try {
      await this.#saveAs(`${this.#pathOf(head)}.joining`, head, this.#untilClosed(index))
    } catch (thrown) {
      failure = CountersignError.from(thrown)
    }
    this.#readAt.set(index, this.#nowMs())
    this.#lastJoin = { index, endedMs: this.#nowMs(), failure }
    this.#joining = null
  }

  async *#untilClosed(index: number): AsyncIterable<SnapshotRecord> {
    for await (const batch of this.records(index)) {
      if (this.#isClosed) throw new CountersignError('NODE_STOPPING', 'The node is stopping.')
      yield* batch
    }
  }

  async #saveAs(
    draft: string,
    head: SnapshotHead,
    records: AsyncIterable<SnapshotRecord>,
  ): Promise<SnapshotInfo> {
    const source = new TrackedRecords(records)
    try {
      await this.#write(draft, head, source)
      const saved = await this.#putInPlace(draft)
      invariant(saved !== null, 'What this node saves was checked while it was written.')
      return saved
    } catch (thrown) {
      await this.#folder.files.remove(draft).catch(() => undefined)
      // An error from the records' source, such as an interruption, must not be reported as a fatal disk failure.
      throw source.hasFailed ? thrown : writeFailure(draft, thrown)
    }
  }

  async #write(
    draft: string,
    head: SnapshotHead,
    records: AsyncIterable<SnapshotRecord>,
  ): Promise<void> {
    const { files, directory } = this.#folder
    await files.makeDirectory(directory)
    await files.remove(draft)
    const file = await files.open(draft, 'create')
    try {
      const digests: Uint8Array[] = []
      let position = 0
      const append = async (kind: 'head' | 'part' | 'end', content: Uint8Array): Promise<void> => {
        const block = encodeBlock(kind, digests.length, content)
        await file.write(block.bytes, position)
        position += block.bytes.length
        // A small Buffer would keep 8 KiB of Node's pool in memory.
        digests.push(new Uint8Array(block.digest))
      }
      await append('head', encodeHead(head))
      for await (const part of partsOf(records)) await append('part', part)
      await append('end', totalOf(digests))
      await file.sync()
    } finally {
      await file.close()
    }
  }

  /** Verifies a draft, renames it and only then registers it. Returns null if `isState` rejects it. */
  async #putInPlace(draft: string, isState?: StateCheck): Promise<SnapshotInfo | null> {
    const { files, directory } = this.#folder
    const info = await verifySnapshot(this.#folder, draft)
    if (typeof info === 'string') throw damaged(draft, 'the snapshot just written', info)
    if (isState !== undefined && !(await isState(info, this.#recordsIn(draft)))) return null
    await files.rename(draft, this.#pathOf(info))
    await files.syncDirectory(directory)
    const before = this.#infos.get(info.index)
    if (before?.follows !== undefined) this.#replaced.add(before)
    // A peer's whole file may have arrived while this increment was written.
    if (before !== undefined && info.follows !== undefined) this.#replaced.add(info)
    else this.#infos.set(info.index, info)
    return info
  }

  async read(index: number, offset: number, length: number): Promise<Uint8Array | null> {
    const info = this.#infos.get(index)
    if (info === undefined || info.follows !== undefined) return null
    this.#readAt.set(index, this.#nowMs())
    const path = this.#pathOf(info)
    try {
      const file = await this.#folder.files.open(path, 'read')
      try {
        return await file.read(offset, length)
      } finally {
        await file.close()
      }
    } catch (thrown) {
      throw openFailure(path, thrown)
    }
  }

  async *records(index: number): AsyncIterable<readonly SnapshotRecord[]> {
    const chain = this.#chainOf(index)
    this.#chainsInUse.add(chain)
    try {
      for await (const batch of mergeLayers(chain.map((file) => this.#changesIn(file)))) {
        yield batch.filter(isWritten)
      }
    } finally {
      this.#chainsInUse.delete(chain)
    }
  }

  async *#changesIn(file: SnapshotInfo, pause?: () => Promise<void>): ChangeBatches {
    for await (const records of this.#checkedRecordsIn(file)) {
      await pause?.()
      yield file.follows === undefined ? records : records.map(decodeChange)
    }
  }

  async *#checkedRecordsIn(file: SnapshotInfo): AsyncIterable<readonly SnapshotRecord[]> {
    try {
      yield* this.#recordsIn(this.#pathOf(file))
    } catch (thrown) {
      this.#damaged.add(file)
      await this.#noteDamage()
      throw thrown
    }
  }

  /** Writes the marker file. If that fails too, the background check after the next start finds the damage. */
  async #noteDamage(): Promise<void> {
    const { files, directory } = this.#folder
    await replaceFile(join(directory, damagedName), new Uint8Array(), files)
      .then(() => files.syncDirectory(directory))
      .catch(() => undefined)
  }

  async *#recordsIn(path: string): AsyncIterable<readonly SnapshotRecord[]> {
    const file = await this.#folder.files.open(path, 'read').catch((thrown: unknown) => {
      throw openFailure(path, thrown)
    })
    try {
      for await (const records of recordsOf(partContents(path, file))) {
        if (records === null) throw damaged(path, 'the last record', 'ends too early')
        yield records
      }
    } finally {
      await file.close()
    }
  }

  async receive(info: SnapshotInfo): Promise<SnapshotReceiver> {
    const current = this.#receiver
    if (current?.isFor(info) === true) {
      current.resume()
      return current
    }
    await current?.abort()
    const { files, directory, clusterId } = this.#folder
    if (info.clusterId !== clusterId) {
      throw new CountersignError('FETCHED_DAMAGED', 'The snapshot belongs to another cluster.')
    }
    await files.makeDirectory(directory)
    this.#receiver = await FileSnapshotReceiver.begin({
      files,
      draft: `${this.#pathOf(info)}.receiving`,
      info,
      putInPlace: (received, isState) => this.#putInPlace(received, isState),
      ended: () => {
        this.#receiver = null
      },
    })
    return this.#receiver
  }

  async removeBelow(index: number): Promise<void> {
    const oldest = this.#nowMs() - keptAfterReadMs
    const isNeeded = (file: SnapshotInfo): boolean =>
      file.index >= index ||
      (this.#readAt.get(file.index) ?? -Infinity) >= oldest ||
      [...this.#infos.values()].some(({ follows }) => follows?.index === file.index)
    // The newest go first, so that a crash leaves no increment without its base.
    for (const file of [...this.#infos.values(), ...this.#replaced].sort(
      (a, b) => b.index - a.index,
    )) {
      if ([...this.#chainsInUse].some((chain) => chain.includes(file))) continue
      if (this.#replaced.delete(file)) await this.#remove(file)
      else if (!isNeeded(file)) await this.discard(file.index)
    }
  }

  /** Removes a snapshot on which no other builds, even while a peer is reading it. */
  async discard(index: number): Promise<void> {
    const file = this.#infos.get(index)
    this.#infos.delete(index)
    this.#readAt.delete(index)
    if (file !== undefined) await this.#remove(file)
  }

  async #remove(file: SnapshotInfo): Promise<void> {
    const path = this.#pathOf(file)
    try {
      await this.#folder.files.remove(path)
      await this.#folder.files.syncDirectory(this.#folder.directory)
    } catch (thrown) {
      throw writeFailure(path, thrown)
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#joining
    await this.#receiver?.abort()
  }

  #pathOf(head: SnapshotHead): string {
    return join(this.#folder.directory, nameOfSnapshot(head))
  }
}

const sizeOf = (files: readonly SnapshotInfo[]): number =>
  files.reduce((sum, { size }) => sum + size, 0)

const isWritten = (change: RecordChange): change is SnapshotRecord => change[1] !== null

async function* partContents(
  path: string,
  file: { read(position: number, length: number): Promise<Buffer> },
): AsyncIterable<Buffer> {
  for await (const block of blocksOf(file, new SnapshotScan())) {
    if ('why' in block) throw damaged(path, 'the snapshot', block.why)
    if (block.kind === 'part') yield block.content
  }
}

/** Wraps the records being saved, to distinguish their errors from disk errors. */
class TrackedRecords implements AsyncIterable<SnapshotRecord> {
  hasFailed = false
  readonly #records: AsyncIterable<SnapshotRecord>

  constructor(records: AsyncIterable<SnapshotRecord>) {
    this.#records = records
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<SnapshotRecord> {
    try {
      yield* this.#records
    } catch (thrown) {
      this.hasFailed = true
      throw thrown
    }
  }
}
