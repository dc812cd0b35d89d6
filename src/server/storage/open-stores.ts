/** Opens and checks a node's data directory. Checks that grow with history run later, in the background. */
import { join } from 'node:path'
import { CountersignError } from '../../base/errors.js'
import { pushAll } from '../../base/lists.js'
import type { LogIndex, Term } from '../../core/raft/index.js'
import type { AuditLogStore } from './audit-log/audit-log-store.js'
import type { Damage, DamageReport } from './damage.js'
import { systemDisk, type BinaryLevel, type Disk } from './disk.js'
import {
  giveUpReserve,
  refuseEnded,
  reserveBytesDefault,
  restoreReserve,
  type Successor,
} from './data-directory.js'
import { damaged, openFailure } from './failure.js'
import { type Files } from './files.js'
import { openSnapshotStore, type FileSnapshotStore } from './snapshots/file-snapshot-store.js'
import { GuardFile, LevelLogStore } from './level-log-store.js'
import {
  checkLog,
  surveyLog,
  surveyOfNothing,
  type StoredLogCheck,
  type SurveyedLog,
} from './check-log.js'
import { dataFiles } from './keys.js'
import { checkedAtStartBytes, openLevelStateStore } from './level-state-store.js'
import type { LogStore, RecoveredLog, VerifiableLog } from './log-store.js'
import { openAuditLog } from './audit-log/stored-audit-log.js'
import { openSignedTrees, type SignedTreeStore } from './audit-log/signed-tree-file.js'
import { finishRebuild } from './repair.js'
import { decodeIdentity, type StoreIdentity } from './record.js'
import type { SnapshotStore } from './snapshots/snapshot-store.js'
import type { StateStore, VerifiableState } from './state-store.js'
import { damagedTables } from './leveldb-tables.js'

export interface OpenedStores {
  readonly logStore: LogStore & VerifiableLog
  readonly recovered: RecoveredLog
  readonly stateStore: StateStore & VerifiableState
  readonly auditLog: AuditLogStore
  readonly signedTrees: SignedTreeStore
  readonly snapshots: SnapshotStore & Pick<FileSnapshotStore, 'isUnchecked'>
}

export type ExaminedStores =
  | { readonly kind: 'sound'; readonly stores: OpenedStores }
  /** Only `report.snapshots` is left open. */
  | { readonly kind: 'damaged'; readonly report: DamageReport }

export interface OpenOptions {
  readonly directory: string
  /** The identity that the directory must have, from genesis and the node's configuration. */
  readonly identity: StoreIdentity
  readonly reserveBytes?: number
  readonly disk?: Disk
  /** A restore that is repeated may open a directory that it has itself marked as replaced. */
  readonly successor?: Successor | undefined
}

/**
 * Opens the stores, or reports damage that repair.ts can fix. Other problems throw NO_IDENTITY, IDENTITY_MISMATCH,
 * STORE_DAMAGED (for the identity file), GUARD_LOST, STORE_LOCKED, STORE_FAILED or DISK_FULL.
 */
export async function examineStores(options: OpenOptions): Promise<ExaminedStores> {
  const { directory, identity, disk = systemDisk } = options
  const reserve = join(directory, dataFiles.reserve)
  await checkIdentity(options, disk.files)
  let examined: ExaminedStores
  try {
    examined = await examineAll(directory, identity, disk)
  } catch (thrown) {
    if (!(thrown instanceof CountersignError && thrown.code === 'DISK_FULL')) throw thrown
    await giveUpReserve(reserve)
    examined = await examineAll(directory, identity, disk)
  }
  try {
    await restoreReserve(reserve, options.reserveBytes ?? reserveBytesDefault)
    return examined
  } catch (thrown) {
    await closeExamined(examined)
    throw thrown
  }
}

/** Like `examineStores`, for callers that do not repair. Damage throws STORE_DAMAGED. */
export async function openStores(options: OpenOptions): Promise<OpenedStores> {
  const examined = await examineStores(options)
  if (examined.kind === 'sound') return examined.stores
  await closeExamined(examined)
  const { damages } = examined.report
  const [first] = damages
  throw damaged(first?.file ?? options.directory, first?.key ?? '', first?.problem ?? '', {
    range: first?.range ?? null,
    damages: damages.length,
  })
}

async function closeExamined(examined: ExaminedStores): Promise<void> {
  if (examined.kind === 'damaged') {
    await examined.report.snapshots.close()
    return
  }
  const { logStore, stateStore, auditLog, signedTrees, snapshots } = examined.stores
  await logStore.close()
  await stateStore.close()
  await auditLog.close()
  await signedTrees.close()
  await snapshots.close()
}

async function checkIdentity(options: OpenOptions, files: Files): Promise<void> {
  const { directory, identity: expected, successor } = options
  const names = await files.list(directory).catch((thrown: unknown) => {
    throw openFailure(directory, thrown)
  })
  if (names.length === 0) {
    throw new CountersignError(
      'NO_IDENTITY',
      `${directory} is empty or missing, so this node has no identity and no record of its ` +
        'votes. Mount its data directory. If the disk is lost, replace the node from any other machine: ' +
        '`countersign node replace`. Use `countersign init` only for a new cluster.',
      { details: { directory } },
    )
  }
  await refuseEnded(directory, names, successor)
  const path = join(directory, dataFiles.identity)
  if (!names.includes(dataFiles.identity)) throw damaged(path, 'the identity', 'is missing')
  const found = decodeIdentity(await readIdentity(path, files))
  if (found === null) throw damaged(path, 'the identity', 'does not match its checksum')
  for (const field of ['clusterId', 'nodeId', 'incarnation'] as const) {
    if (found[field] === expected[field]) continue
    throw new CountersignError(
      'IDENTITY_MISMATCH',
      `${directory} has ${field} ${found[field]}, but this node expects ${expected[field]}. ` +
        'Point the node at its own directory.',
      { details: { directory, field, found: found[field], expected: expected[field] } },
    )
  }
}

async function readIdentity(path: string, files: Files): Promise<Buffer> {
  try {
    const file = await files.open(path, 'read')
    try {
      return await file.read(0, await file.size())
    } finally {
      await file.close()
    }
  } catch (thrown) {
    throw openFailure(path, thrown)
  }
}

async function examineAll(
  directory: string,
  identity: StoreIdentity,
  disk: Disk,
): Promise<ExaminedStores> {
  await finishRebuild(directory, disk.files).catch((thrown: unknown) => {
    throw openFailure(directory, thrown)
  })
  const guardFile = join(directory, dataFiles.guard)
  const { guard, newest } = await GuardFile.open(guardFile, disk.files)
  let db: BinaryLevel | null = null
  try {
    const folder = join(directory, dataFiles.snapshots)
    const opened = await openSnapshotStore({
      files: disk.files,
      directory: folder,
      clusterId: identity.clusterId,
      checkedBytesMax: checkedAtStartBytes,
    })
    const file = join(directory, dataFiles.raft)
    const store = await openRaft(file, disk)
    db = 'db' in store ? store.db : null
    const surveyed = 'db' in store ? await surveyLog(store.db, file, newest.lastIndex) : store
    const checked = checkLog({ surveyed, file, guardFile, identity, guard: newest })
    const damages = [...checked.damages, ...opened.damages.map(damageOfSnapshot)]
    if (checked.log !== null) await discardUninstalled(opened.snapshots, checked)
    pushAll(damages, uncovered(checked, opened.snapshots, folder))
    if (db === null || checked.log === null || damages.length > 0) {
      await db?.close()
      await guard.close()
      const { remains, sound } = checked
      const { snapshots } = opened
      const report = { directory, identity, damages, guard: newest, remains, sound, snapshots }
      return { kind: 'damaged', report }
    }
    const { hardState, anchor, entries } = checked.log
    const { snapshots } = opened
    // After a crash, the last batch may lack its guard record. It was never acknowledged, but now the node may
    // acknowledge it without another write, so the guard must record it first.
    if (hardState.generation > newest.generation) await guard.write({ ...newest, ...hardState })
    const signedTrees = await openSignedTrees(directory, disk.files)
    const stateStore = await openLevelStateStore(join(directory, dataFiles.state), disk)
    const logStore = new LevelLogStore({
      db,
      file,
      guard,
      identity,
      snapshots,
      head: hardState,
      anchor,
    })
    const recovered: RecoveredLog = {
      hardState: {
        term: hardState.term as Term,
        votedFor: hardState.votedFor,
        commit: hardState.commit as LogIndex,
      },
      anchor: { index: anchor.index as LogIndex, term: anchor.term as Term },
      entries,
    }
    const auditLog = openAuditLog(join(directory, dataFiles.auditLog), disk)
    const stores = { logStore, recovered, stateStore, auditLog, signedTrees, snapshots }
    return { kind: 'sound', stores }
  } catch (thrown) {
    await db?.close()
    await guard.close()
    throw openFailure(directory, thrown)
  }
}

/** If LevelDB cannot open the store, all of its contents count as damaged. */
async function openRaft(file: string, disk: Disk): Promise<{ db: BinaryLevel } | SurveyedLog> {
  try {
    const [table] = await damagedTables(file, disk.files)
    if (table !== undefined) return surveyOfNothing({ ...table, key: 'the table', range: null })
    return { db: await disk.openLevel(file, { createIfMissing: false }) }
  } catch (thrown) {
    const failure = openFailure(file, thrown)
    if (failure.code !== 'STORE_DAMAGED') throw failure
    const problem = String(failure.details['problem'])
    return surveyOfNothing({ file, key: 'the store', problem, range: null })
  }
}

function damageOfSnapshot({ file, problem }: { file: string; problem: string }): Damage {
  return { file, key: 'the snapshot', problem, range: null }
}

/** Discards snapshots that were fetched but not installed. They do not match this log, and will be fetched again. */
async function discardUninstalled(
  snapshots: FileSnapshotStore,
  { remains }: StoredLogCheck,
): Promise<void> {
  const firstKept = (remains.anchor?.index ?? 0) + 1
  for (;;) {
    const newest = snapshots.latest()
    if (newest === null || newest.index < firstKept) return
    const chain = remains.entries.get(newest.index)?.chain.toString('hex')
    if (chain === newest.chain) return
    await snapshots.discard(newest.index)
  }
}

/** Reports damage if no snapshot covers the entries that were compacted away before the anchor. */
function uncovered(
  { remains: { anchor } }: StoredLogCheck,
  snapshots: SnapshotStore,
  directory: string,
): readonly Damage[] {
  if (anchor === null || anchor.index <= (snapshots.latest()?.index ?? 0)) return []
  const key = `a snapshot at ${anchor.index} or above`
  return [{ file: directory, key, problem: 'is missing', range: null }]
}
