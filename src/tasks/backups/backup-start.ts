/**
 * Starts a backup from a snapshot, if the cluster has already pruned its first leaves (/sys/cluster/auditFrom). Instead
 * of those leaves, the log's folder holds:
 *
 * - start.json: the index of the first retained leaf.
 * - snapshots/: a node's snapshot.
 * - receipt.json: the receipt of the change that approved the pruning.
 *
 * The receipt leads from genesis to a cosigned tree, whose leaves contain the root of the snapshot's state. So no
 * single node is trusted. The state up to the snapshot rests on a majority of the nodes, and only the rest is replayed.
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { auditFromPath } from '../../core/approval/index.js'
import { decodeLeaf, GrowingTree, readFrontier, tileWidthMax } from '../../core/audit/index.js'
import {
  checkReceipt,
  decodeReceiptFile,
  readRestore,
  type Receipt,
} from '../../core/audit/receipt/index.js'
import { isSameBytes } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { ignoring, failure } from '../../base/failures.js'
import type { ClusterDirectory, CountersignClient } from '../../client/api/index.js'
import { toHex } from '../../core/signing/index.js'
import { restoreMachine, type LogReplay, type Machine } from '../../domain/queries/index.js'
import { openSnapshotStore, systemDisk, type SnapshotInfo } from '../../server/storage/index.js'
import {
  reasonOf,
  rootAt,
  trustInFolder,
  type LogClient,
  type AuditMirror,
} from '../verify-log/index.js'
import { exists } from '../../base/durable-files.js'
import { jsonText } from '../provisioning/index.js'
import { replaceFile } from '../../base/replace-file.js'

const names = { start: 'start.json', snapshots: 'snapshots', receipt: 'receipt.json' } as const

/** Returns the index of the backup's first leaf, which is 0 for a complete log. */
export async function entriesFromIn(folder: string): Promise<bigint> {
  const file = path.join(folder, names.start)
  if (!(await exists(file))) return 0n
  const [, from] = /"entriesFrom": *(\d{1,15})\b/.exec(await readFile(file, 'utf8')) ?? []
  if (from !== undefined && Number(from) % tileWidthMax === 0) return BigInt(from)
  throw unusableBackup(folder, `${names.start} cannot be read`)
}

interface StartSource {
  readonly log: Pick<LogClient, 'snapshot'>
  /** A client that verifies what it reads. */
  readonly client: CountersignClient
  readonly clusterId: string
  /** The first retained leaf, as the node claims. */
  readonly entriesFrom: number
}

/** Checks only that the pruning was approved; {@link verifyStart} does the rest. Throws LOG_UNAVAILABLE. */
export async function fetchStart(
  folder: string,
  { log, client, clusterId, entriesFrom }: StartSource,
): Promise<void> {
  const decided = (await client.get(auditFromPath).catch(ignoring('UNKNOWN_PATH')))?.value
  const allowed = decided?.content.kind === 'value' ? Number(decided.content.value) : 0
  if (decided === undefined || entriesFrom > allowed) {
    const message = `A node lacks the leaves before ${entriesFrom}, though nobody has decided to remove them.`
    throw new CountersignError('LOG_UNAVAILABLE', message)
  }
  const info = infoIn(await log.snapshot('latest'))
  const { snapshots } = await snapshotsIn(folder, clusterId)
  try {
    const receiver = await snapshots.receive(info)
    for (let piece = 0, bytes = 0; bytes < info.size; piece += 1) {
      const part = await log.snapshot(`${info.index}/${piece}`)
      await receiver.write(part)
      bytes += part.length
    }
    await receiver.finish()
  } finally {
    await snapshots.close()
  }
  // Fetch the receipt after the snapshot, so that its tree covers the snapshot.
  const receipt = await client.receipt(decided.changeId)
  await replaceFile(path.join(folder, names.receipt), receipt, 0o600)
  await replaceFile(path.join(folder, names.start), jsonText({ entriesFrom }), 0o600)
}

/** Validates the index, which becomes a file name. The receiver checks the other fields against the bytes. */
function infoIn(bytes: Uint8Array): SnapshotInfo {
  try {
    const info = JSON.parse(new TextDecoder().decode(bytes)) as SnapshotInfo
    if ([info.index, info.size].every((each) => Number.isSafeInteger(each) && each > 0)) return info
  } catch {
    // Reported by the throw below.
  }
  throw new CountersignError('LOG_UNAVAILABLE', 'A node describes its snapshot wrongly.')
}

function snapshotsIn(folder: string, clusterId: string): ReturnType<typeof openSnapshotStore> {
  const directory = path.join(folder, names.snapshots)
  return openSnapshotStore({ files: systemDisk.files, directory, clusterId })
}

export interface VerifiedStart {
  readonly machine: Machine
  /** Null if the snapshot is as new as the log, so that nothing is left to replay. */
  readonly tree: GrowingTree | null
  readonly epoch: LogReplay['epoch']
  readonly older: NonNullable<LogReplay['older']>
}

/** Verifies the snapshot against the cosigned log. The caller must have checked the tiles. Throws REPLAY_DIFFERS. */
export async function verifyStart(
  mirror: AuditMirror,
  cluster: ClusterDirectory,
): Promise<VerifiedStart> {
  const { directory, tiles, checkpoint } = mirror
  const receipt = await receiptIn(mirror, cluster)
  const records = await recordsIn(directory, cluster.clusterId)
  const machine = restoreMachine(cluster.genesis, cluster.clusterId, records)
  const facts = machine.audit()
  if (facts?.origin !== checkpoint.origin)
    throw unusableBackup(directory, 'its snapshot is of another log')
  const size = BigInt(facts.size)
  // A checkpoint adds a leaf without changing the state, so the snapshot may be one leaf ahead of either tree.
  for (const { size: cosigned } of [receipt.proof.checkpoint, checkpoint]) {
    const leaf = decodeLeaf(await tiles.entry((cosigned < size ? cosigned : size) - 1n))
    if (leaf.kind !== 'ok' || leaf.value.post !== toHex(facts.post)) {
      throw unusableBackup(directory, 'its snapshot is not the state that the nodes have cosigned')
    }
  }
  const restore = receipt.epoch === null ? null : readRestore(receipt.epoch)
  const epoch = restore?.kind === 'ok' ? restore.value : null
  const start = {
    machine,
    epoch: epoch && { epoch: epoch.body.epoch, name: epoch.name, signers: null },
    older: { index: machine.status().appliedIndex, records: records.length },
  }
  if (size > checkpoint.size) return { ...start, tree: null }
  if (!isSameBytes(await rootAt(mirror, size), facts.root)) {
    throw unusableBackup(directory, 'its snapshot belongs to another tree')
  }
  // A later leaf may certify any tree size above the last certified one, so keep the hashes from there on.
  const from = BigInt(Math.min(facts.certified?.size ?? 0, facts.size))
  const frontier = await tiles.read(from, (read) => readFrontier(from, read))
  const ahead = await tiles.read(size, (read) =>
    Array.from({ length: Number(size - from) }, (_, at) => read(0, from + BigInt(at))),
  )
  return { ...start, tree: new GrowingTree(frontier, ahead) }
}

async function receiptIn(mirror: AuditMirror, cluster: ClusterDirectory): Promise<Receipt> {
  const { directory, checkpoint } = mirror
  const bytes = await readFile(path.join(directory, names.receipt)).catch(() => new Uint8Array())
  const file = decodeReceiptFile(bytes)
  if (file.kind === 'refused' || file.value.kind !== 'receipt') {
    throw unusableBackup(directory, `${names.receipt} is missing or no receipt`)
  }
  const { receipt } = file.value
  const { verdict, findings, change } = checkReceipt(receipt, trustInFolder(cluster))
  if (verdict !== 'valid') throw unusableBackup(directory, reasonOf(verdict, findings))
  const { size, root } = receipt.proof.checkpoint
  const fits =
    change?.written.some((written) => written.path === auditFromPath) === true &&
    size <= checkpoint.size &&
    isSameBytes(await rootAt(mirror, size), root)
  if (!fits) throw unusableBackup(directory, `${names.receipt} does not belong to this log`)
  return receipt
}

async function recordsIn(
  folder: string,
  clusterId: string,
): Promise<readonly (readonly [string, Uint8Array])[]> {
  const { snapshots, damages } = await snapshotsIn(folder, clusterId)
  try {
    const info = snapshots.latest()
    if (info === null)
      throw unusableBackup(folder, `its snapshot ${damages[0]?.problem ?? 'is missing'}`)
    const records: (readonly [string, Uint8Array])[] = []
    for await (const portion of snapshots.records(info.index)) {
      // The set of seen messages is not cosigned, and a replay does not need it.
      for (const record of portion) if (!record[0].startsWith('seen/')) records.push(record)
    }
    return records
  } finally {
    await snapshots.close()
  }
}

function unusableBackup(folder: string, why: string): CountersignError {
  return failure(
    'REPLAY_DIFFERS',
    `${folder} cannot be used: ${why}.`,
    'Make a new backup in a new folder.',
  )
}
