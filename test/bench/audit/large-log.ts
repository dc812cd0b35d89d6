/**
 * Measures making and checking receipts in a large audit log, and checking the whole log. The log begins with the
 * leaves of a real history, which are repeated up to the requested size. The keys of three nodes certify the tree.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { timeSlices } from '../../../src/base/time-slices.js'
import { renderProofFile } from '../../../src/core/audit/index.js'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import { Receipts } from '../../../src/server/node/certification/receipts.js'
import {
  decodeReceiptFile,
  checkReceiptFile,
  type Receipt,
} from '../../../src/core/audit/receipt/index.js'
import { verifyStrict } from '../../../src/core/signing/index.js'
import type { AuditLogStore } from '../../../src/server/storage/index.js'
import { openAuditLog } from '../../../src/server/storage/audit-log/stored-audit-log.js'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import { signerOf, minute } from '../../support/state-machine/harness.js'
import { median, percentile } from '../cost.js'
import { diskMiB } from '../disk-use.js'

export interface LargeLogFigures {
  readonly leaves: number
  /** Mean size of a leaf. */
  readonly leafBytes: number
  /** Disk use per leaf, tiles and entries together. */
  readonly diskBytesEach: number
  readonly receiptMs: Spread
  readonly verifyMs: Spread
  readonly receiptBytes: number
  /** Size of the inclusion proof alone: hashes, checkpoint and cosignatures. */
  readonly proofBytes: number
  readonly fsckPerSecond: number
  readonly replayedLeaves: number
  readonly replayPerSecond: number
}

export interface Spread {
  readonly median: number
  readonly p99: number
}

const portion = 4096
const trials = 300

export async function largeLog(options: {
  readonly leaves: number
  readonly replayed: number
  readonly progress: (line: string) => void
}): Promise<LargeLogFigures> {
  const { leaves, progress } = options
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-bench-'))
  try {
    progress('a history to judge again')
    const harness = history(options.replayed)
    const replayPerSecond = replaySpeed(harness)
    const store = openAuditLog(path.join(folder, 'tlog'))
    try {
      await store.startAt({ size: 0, frontier: [] })
      await fill(store, harness, leaves, progress)
      const receipts = await receiptFigures(store, harness)
      progress(`checking ${leaves} leaves`)
      const begin = performance.now()
      if ((await store.verify(() => Promise.resolve())) !== null)
        throw new Error('the log of the bench is damaged')
      const fsckSeconds = (performance.now() - begin) / 1000
      const bytes = harness.leaves.reduce((sum, leaf) => sum + leaf.bytes.length, 0)
      return {
        leaves,
        replayPerSecond,
        replayedLeaves: harness.leaves.length,
        ...receipts,
        leafBytes: bytes / harness.leaves.length,
        diskBytesEach: ((await diskMiB(folder)) * 2 ** 20) / leaves,
        fsckPerSecond: leaves / fsckSeconds,
      }
    } finally {
      await store.close()
    }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Proposes, approves and activates changes until there are enough leaves. */
function history(leaves: number): AuditHarness {
  const harness = new AuditHarness()
  for (let at = 0; harness.leaves.length < leaves; at += 1) {
    if (at % 100 === 0) harness.tick(minute)
    harness.carry({ by: 'alice', set: { [`/prod/bench/${at % 1000}`]: at } }, quorum)
  }
  return harness
}

function replaySpeed({ genesis, clusterId, leaves }: AuditHarness): number {
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part: () => undefined })
  const begin = performance.now()
  for (const { bytes } of leaves) {
    const difference = replay.take(bytes)
    if (difference !== null) throw new Error(difference.why)
  }
  return leaves.length / ((performance.now() - begin) / 1000)
}

async function fill(
  store: AuditLogStore,
  { leaves: made }: AuditHarness,
  leaves: number,
  progress: (line: string) => void,
): Promise<void> {
  for (let at = 0; at < leaves; at += portion) {
    const count = Math.min(portion, leaves - at)
    const next = Array.from({ length: count }, (_, n) => made[(at + n) % made.length])
    await store.append(next.filter((leaf) => leaf !== undefined))
    await store.flush()
    progress(`${at + count} of ${leaves} leaves`)
  }
}

async function receiptFigures(store: AuditLogStore, harness: AuditHarness) {
  const size = store.size
  const root = await store.rootAt(size)
  if (root === null) throw new Error('the log of the bench has no root')
  const note = new TextDecoder().decode(harness.checkpointCommand({ size, root }).note)
  const receipts = new Receipts({
    timeSlices,
    checkpoint: () => note,
    cosigned: { covering: () => Promise.resolve(null) },
    auditLog: store,
    clock: { monotonicMs: () => 0, wallMs: () => 0, after: () => () => undefined },
    identity: { nodeId: 'node-1', clusterId: harness.clusterId },
    nodeKey: signerOf('node-1 node'),
    onStored: () => ({ close: () => undefined }),
  })
  const changes = harness.machine.reads.changes({ states: ['ACTIVE'], limit: trials })
  const made: number[] = []
  const checked: number[] = []
  const sizes: number[] = []
  let last: Receipt | null = null
  for (const { changeId } of changes) {
    const begin = performance.now()
    const found = harness.machine.reads.evidence(changeId)
    if (found.kind !== 'ok') throw new Error('the change has no receipt')
    const bytes = await receipts.compose(found.evidence, 'certified')
    const between = performance.now()
    const file = decodeReceiptFile(bytes)
    if (file.kind === 'refused' || file.value.kind !== 'receipt') throw new Error('no receipt')
    const trust = { kind: 'genesis', clusterId: harness.clusterId } as const
    const { verdict, findings } = checkReceiptFile(file.value, trust)
    checked.push(performance.now() - between)
    made.push(between - begin)
    sizes.push(bytes.length)
    if (verdict !== 'valid') throw new Error(JSON.stringify(findings))
    last = file.value.receipt
  }
  return {
    receiptMs: spreadOf(made),
    verifyMs: spreadOf(checked),
    receiptBytes: median(sizes),
    proofBytes: last === null ? Number.NaN : proofBytesOf(last),
  }
}

function proofBytesOf({ proof }: Receipt): number {
  return renderProofFile(proof).length
}

function spreadOf(times: readonly number[]): Spread {
  const sorted = times.toSorted((a, b) => a - b)
  return { median: percentile(sorted, 0.5), p99: percentile(sorted, 0.99) }
}
