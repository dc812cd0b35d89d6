/** Founding a node's data directory. A node never does it for itself: it would forget its votes. */
import { mkdir, mkdtemp, open, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { uptime } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { CountersignError } from '../base/errors.js'
import type { SnapshotMeta } from '../raft/index.js'
import { compareCodeUnits, sha256 } from '../signing/index.js'
import type { AuditLeaf } from './audit-log/audit-log-store.js'
import { systemDisk } from './disk.js'
import { diskFull, openFailure, writeFailure } from './failure.js'
import { openSnapshotStore } from './snapshots/file-snapshot-store.js'
import { replaceFile, systemFiles } from './files.js'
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
  type Identity,
} from './record.js'
import type { SnapshotRecord } from './snapshots/snapshot-file.js'

/**
 * Makes the data directory of one node: identity, empty stores, guard, reserve. Refuses a
 * directory that holds anything. Everything is written beside, synced, and renamed into place, so
 * an interruption leaves nothing half made.
 */
export async function initialiseDataDirectory(
  options: Identity & {
    readonly directory: string
    readonly reserveBytes?: number
    /** What the node begins with, instead of genesis. */
    readonly epoch?: EpochStart
  },
): Promise<void> {
  const { directory, clusterId, nodeId, incarnation } = options
  const identity: Identity = { clusterId, nodeId, incarnation }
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

/** The log begins behind `start`. */
async function fill(
  directory: string,
  identity: Identity,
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
 * What the nodes of a restored cluster begin with: the same snapshot for all of them, behind which their log
 * goes on, and the first leaves of its audit log, which nobody else has.
 */
export interface EpochStart {
  readonly snapshot: SnapshotMeta
  /** Hex. */
  readonly stateDigest: string
  /** Of the whole state, in any order. */
  readonly records: readonly SnapshotRecord[]
  readonly leaves: readonly AuditLeaf[]
}

/** Into a directory that is being made. */
async function writeEpochStart(
  directory: string,
  clusterId: string,
  { snapshot, stateDigest, records, leaves }: EpochStart,
): Promise<Anchor> {
  const { snapshots } = await openSnapshotStore({
    files: systemFiles,
    clusterId,
    directory: join(directory, dataFiles.snapshots),
  })
  // No entry leads here, so the chain of digests begins with the state itself.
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
  // They are all here already; the store takes them as they come.
  await Promise.resolve()
  yield* records.toSorted(([a], [b]) => compareCodeUnits(a, b))
}

/**
 * Marks a data directory whose cluster was restored without it: its node must not start again. `nodes`: where
 * the cluster goes on, for people.
 */
export async function endDataDirectory(
  directory: string,
  epoch: number,
  nodes: readonly string[],
): Promise<void> {
  const file = join(directory, dataFiles.ended)
  const text = markOf({ epoch, nodes })
  try {
    await replaceFile(file, new TextEncoder().encode(text), systemFiles)
    await systemFiles.syncDirectory(directory)
  } catch (thrown) {
    throw writeFailure(file, thrown)
  }
}

/** The restore that ends a data directory. */
export interface Successor {
  readonly epoch: number
  readonly nodes: readonly string[]
}

const markOf = ({ epoch, nodes }: Successor): string =>
  [`epoch ${epoch}`, ...nodes].map((line) => `${line}\n`).join('')

/** Throws EPOCH_ENDED, unless `reader` has ended it. `names`: what is in the directory. */
export async function refuseEnded(
  directory: string,
  names: readonly string[],
  reader?: Successor,
): Promise<void> {
  if (!names.includes(dataFiles.ended)) return
  const file = join(directory, dataFiles.ended)
  const mark = await readFile(file, 'utf8').catch(() => '')
  if (reader !== undefined && mark === markOf(reader)) return
  // An earlier build wrote no nodes.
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
 * Space kept for the day when the disk is full: LevelDB does not even open then. The file is given
 * up so that the store can be opened and looked at, and taken again before the node goes on.
 *
 * Room for LevelDB's own recovery: a write-ahead log of 4 MiB, a table of 2 MiB, twice over.
 */
export const reserveBytesDefault = 32 * 1024 * 1024

const chunkBytes = 1024 * 1024

/** Written out, not only sized: a file with holes reserves nothing. */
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

/** Makes the reserve whole again after it was given up; refuses with DISK_FULL when it cannot. */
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
 * What a data directory remembers of time: how long the machine had been up when it was so late. It
 * lets the next process notice that the wall clock was set meanwhile. It says something within one
 * boot of one machine only, so no write is synced: after a power cut it means nothing anyway. A file
 * that is missing or cannot be read is as good as that.
 */
export interface ClockAnchor {
  readonly uptimeMs: number
  /** Since the epoch. */
  readonly timeMs: number
}

/** Some machines count whole seconds of their uptime. */
const sameMs = 2_000

/** Both since the machine was started; only the uptime counts its sleep. */
const uptimes = () => ({
  uptimeMs: uptime() * 1000,
  awakeMs: Number(process.hrtime.bigint()) / 1_000_000,
})

/** Linux gives each boot an id; null elsewhere, and nothing is remembered. */
export async function bootId({ uptimeMs, awakeMs } = uptimes()): Promise<string | null> {
  // A container that counts an uptime of its own starts over with it within one boot of the machine.
  if (uptimeMs + sameMs < awakeMs) return null
  const text = await readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(() => '')
  return text.trim() || null
}

/** Null: nothing is known of this boot. */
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

/** The wall clock of now, for a node that is founded here. */
async function writeFirstClockAnchor(directory: string): Promise<void> {
  const boot = await bootId()
  if (boot === null) return
  const anchor = { uptimeMs: uptime() * 1000, timeMs: Date.now() }
  await writeClockAnchor(directory, boot, anchor)
}
