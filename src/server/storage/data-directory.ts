/** Creates data directories. A node never does so itself: after losing one, it would forget its votes. */
import { mkdir, mkdtemp, open, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { uptime } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { CountersignError } from '../../base/errors.js'
import type { SnapshotMeta } from '../../core/raft/index.js'
import { compareCodeUnits, sha256 } from '../../core/signing/index.js'
import type { AuditLeaf } from './audit-log/audit-log-store.js'
import { systemDisk } from './disk.js'
import { diskFull, openFailure } from './failure.js'
import { openSnapshotStore } from './snapshots/file-snapshot-store.js'
import { systemFiles } from './files.js'
import { dataFiles, raftKeys } from './keys.js'
import { GuardFile } from './level-log-store.js'
import { openAuditLog } from './audit-log/stored-audit-log.js'
import {
  chainStart,
  encodeAnchor,
  encodeHardState,
  encodeIdentity,
  type Anchor,
  type HardStateRecord,
  type StoreIdentity,
} from './record.js'
import { keepText } from './small-files.js'
import type { SnapshotRecord } from './snapshots/snapshot-file.js'

/**
 * Creates a data directory with identity, empty stores, guard and reserve. Refuses a directory that is not empty.
 * Everything is written to a temporary folder, synced and renamed, so an interruption leaves no partial directory.
 */
export async function initialiseDataDirectory(
  options: StoreIdentity & {
    readonly directory: string
    readonly reserveBytes?: number
    /** The restored state from which the node starts, instead of genesis. */
    readonly epoch?: StoredEpochStart
  },
): Promise<void> {
  const { directory, clusterId, nodeId, incarnation } = options
  const identity: StoreIdentity = { clusterId, nodeId, incarnation }
  if ((await systemFiles.list(directory)).length > 0) {
    throw new CountersignError(
      'ALREADY_INITIALISED',
      `${directory} is not empty. Choose an empty or new data directory.`,
      { details: { directory } },
    )
  }
  const parent = dirname(directory)
  await mkdir(parent, { recursive: true })
  const draft = await mkdtemp(join(parent, `.${basename(directory)}-`))
  try {
    const start =
      options.epoch === undefined
        ? startOfCluster(clusterId)
        : await writeEpochStart(draft, clusterId, options.epoch)
    await fill(draft, identity, start, options.reserveBytes ?? reserveBytesDefault)
    await rename(draft, directory)
  } catch (thrown) {
    await rm(draft, { recursive: true, force: true })
    throw openFailure(directory, thrown)
  }
  await systemFiles.syncDirectory(parent)
}

const startOfCluster = (clusterId: string): Anchor => ({
  index: 0,
  term: 0,
  chain: chainStart(clusterId),
  snapshot: null,
})

/** Writes the files of a data directory whose log begins after `start`. */
async function fill(
  directory: string,
  identity: StoreIdentity,
  start: Anchor,
  reserveBytes: number,
): Promise<void> {
  const { index, term, chain } = start
  const head: HardStateRecord = {
    generation: 1,
    term,
    votedFor: null,
    commit: index,
    firstIndex: index + 1,
    lastIndex: index,
    lastTerm: term,
    lastChain: chain,
  }
  const store = join(directory, dataFiles.raft)
  const db = await systemDisk.openLevel(store, { createIfMissing: true })
  await db.batch(
    [
      { type: 'put', key: raftKeys.identity, value: encodeIdentity(identity) },
      { type: 'put', key: raftKeys.anchor, value: encodeAnchor(start) },
      { type: 'put', key: raftKeys.hardState, value: encodeHardState(head) },
    ],
    { sync: true },
  )
  await db.close()
  await GuardFile.create(join(directory, dataFiles.guard), { ...head, ...identity }, systemFiles)
  await systemFiles.makeDirectory(join(directory, dataFiles.snapshots))
  await writeReserve(join(directory, dataFiles.reserve), reserveBytes)
  await writeFirstClockAnchor(directory)
  const file = await systemFiles.open(join(directory, dataFiles.identity), 'create')
  try {
    await file.write(encodeIdentity(identity), 0)
    await file.sync()
  } finally {
    await file.close()
  }
  await systemFiles.syncDirectory(directory)
}

/**
 * The initial data of every node of a restored cluster: the snapshot after which the Raft log continues, and the first
 * leaves of the new audit log, which no node could fetch from elsewhere.
 */
export interface StoredEpochStart {
  readonly snapshot: SnapshotMeta
  /** In hex. */
  readonly stateDigest: string
  /** All records of the state, in any order. */
  readonly records: readonly SnapshotRecord[]
  readonly leaves: readonly AuditLeaf[]
}

/** Writes the snapshot and the audit log into a new data directory, and returns the anchor of its Raft log. */
async function writeEpochStart(
  directory: string,
  clusterId: string,
  { snapshot, stateDigest, records, leaves }: StoredEpochStart,
): Promise<Anchor> {
  const { snapshots } = await openSnapshotStore({
    files: systemFiles,
    clusterId,
    directory: join(directory, dataFiles.snapshots),
  })
  // No entry precedes this snapshot, so the hash chain starts from the state's digest.
  const chain = Buffer.from(
    sha256(Buffer.from('countersign epoch'), Buffer.from(stateDigest, 'hex')),
  )
  const head = { ...snapshot, clusterId, stateDigest, chain: chain.toString('hex') }
  const saved = await snapshots.save(head, inOrder(records))
  await snapshots.close()
  const auditLog = openAuditLog(join(directory, dataFiles.auditLog))
  await auditLog.startAt({ size: 0, frontier: [] })
  await auditLog.append(leaves)
  await auditLog.close()
  const { index, term, digest } = saved
  return { index, term, chain, snapshot: { index, digest } }
}

async function* inOrder(records: readonly SnapshotRecord[]): AsyncGenerator<SnapshotRecord> {
  // The records are already in memory, but the store expects an async iterable.
  await Promise.resolve()
  yield* records.toSorted(([a], [b]) => compareCodeUnits(a, b))
}

/** Marks a directory whose cluster was restored on `nodes`, so that its node cannot start again. */
export async function endDataDirectory(
  directory: string,
  epoch: number,
  nodes: readonly string[],
): Promise<void> {
  await keepText(join(directory, dataFiles.ended), markOf({ epoch, nodes }))
}

/** The restore that replaced a data directory. */
export interface Successor {
  readonly epoch: number
  readonly nodes: readonly string[]
}

const markOf = ({ epoch, nodes }: Successor): string =>
  [`epoch ${epoch}`, ...nodes].map((line) => `${line}\n`).join('')

/** Throws EPOCH_ENDED if a restore other than `reader` has replaced this directory. `names` lists its files. */
export async function refuseEnded(
  directory: string,
  names: readonly string[],
  reader?: Successor,
): Promise<void> {
  if (!names.includes(dataFiles.ended)) return
  const file = join(directory, dataFiles.ended)
  const mark = await readFile(file, 'utf8').catch(() => '')
  if (reader !== undefined && mark === markOf(reader)) return
  // Earlier builds did not list the nodes.
  const [, ...nodes] = mark.trim().split('\n')
  const where = nodes.length === 0 ? 'without this node' : `on ${nodes.join(', ')}`
  throw new CountersignError(
    'EPOCH_ENDED',
    `This node was replaced: the cluster was restored and now runs ${where}. See ${file}.`,
    {
      details: {
        directory,
        next: 'Add this machine as a new node: `countersign node add`. Keep the data as long as you need it.',
      },
    },
  )
}

/**
 * Disk space reserved for when the disk is full, because LevelDB then cannot even open. The file is deleted so that the
 * store can be opened and checked, and is recreated before the node continues.
 *
 * The size covers LevelDB's recovery twice over: a write-ahead log of 4 MiB and a table of 2 MiB.
 */
export const reserveBytesDefault = 32 * 1024 * 1024

const chunkBytes = 1024 * 1024

/** Writes real zeros, because a sparse file reserves no space. */
async function writeReserve(path: string, bytes: number): Promise<void> {
  const handle = await open(path, 'w', 0o600)
  try {
    const chunk = Buffer.alloc(Math.min(chunkBytes, bytes))
    for (let written = 0; written < bytes; written += chunk.length) {
      await handle.write(chunk, 0, Math.min(chunk.length, bytes - written))
    }
    await handle.sync()
  } finally {
    await handle.close()
  }
}

export async function giveUpReserve(path: string): Promise<void> {
  await rm(path, { force: true })
}

/** Recreates the reserve if it is missing or incomplete. Throws DISK_FULL if there is no room. */
export async function restoreReserve(path: string, bytes: number): Promise<void> {
  try {
    const found = await stat(path).catch(() => null)
    if (found?.size === bytes) return
    await writeReserve(path, bytes)
  } catch (thrown) {
    await giveUpReserve(path)
    const failure = openFailure(path, thrown)
    throw failure.code === 'DISK_FULL' ? diskFull(path, thrown) : failure
  }
}

/**
 * The machine's uptime at a known wall time. With it, the next process can detect that the wall clock was set in
 * between. It is valid only within one boot, so it is never synced. A missing or unreadable file counts as no anchor.
 */
export interface ClockAnchor {
  readonly uptimeMs: number
  /** Milliseconds since the Unix epoch. */
  readonly timeMs: number
}

/** The tolerance, because some systems report uptime in whole seconds. */
const uptimeToleranceMs = 2_000

/** Both values count from boot, but only the uptime includes time spent in sleep. */
const uptimes = () => ({
  uptimeMs: uptime() * 1000,
  awakeMs: Number(process.hrtime.bigint()) / 1_000_000,
})

/** Returns Linux's boot id. On other systems it returns null, and no anchor is stored. */
export async function bootId({ uptimeMs, awakeMs } = uptimes()): Promise<string | null> {
  // In a container with its own uptime, that uptime restarts within one boot, which invalidates the anchor.
  if (uptimeMs + uptimeToleranceMs < awakeMs) return null
  const text = await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => '')
  return text.trim() || null
}

/** Returns null if there is no valid anchor from this boot. */
export async function readClockAnchor(
  directory: string,
  boot: string,
): Promise<ClockAnchor | null> {
  try {
    const found: unknown = JSON.parse(await readFile(join(directory, dataFiles.clock), 'utf8'))
    const { uptimeMs, timeMs, ...rest } = found as ClockAnchor & { readonly boot: unknown }
    const isUsable =
      rest.boot === boot &&
      Number.isFinite(uptimeMs) &&
      Number.isFinite(timeMs) &&
      uptimeMs <= uptime() * 1000
    return isUsable ? { uptimeMs, timeMs } : null
  } catch {
    return null
  }
}

export async function writeClockAnchor(
  directory: string,
  boot: string,
  anchor: ClockAnchor,
): Promise<void> {
  const file = join(directory, dataFiles.clock)
  await writeFile(`${file}.next`, `${JSON.stringify({ boot, ...anchor })}\n`, { mode: 0o600 })
  await rename(`${file}.next`, file)
}

/** Records the current wall time for a node that is being created. */
async function writeFirstClockAnchor(directory: string): Promise<void> {
  const boot = await bootId()
  if (boot === null) return
  const anchor = { uptimeMs: uptime() * 1000, timeMs: Date.now() }
  await writeClockAnchor(directory, boot, anchor)
}
