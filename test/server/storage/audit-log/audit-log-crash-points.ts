/**
 * Crash points of the audit log's store. The process stops before each disk operation of a history, with or without a
 * power cut. After a kill all appended leaves must be there. After a power cut the node may have to make leaves again
 * from an older state, but never a leaf that was durable.
 */
import { leafHash } from '../../../../src/core/audit/index.js'
import type { AuditLogStore } from '../../../../src/server/storage/index.js'
import { MemoryFiles } from '../../../support/memory-files.js'
import { PowerCutFiles } from '../../../../cluster/testing/harness/power-cut-disk.js'
import type { PartStore } from '../../../../src/server/storage/audit-log/detached-parts.js'
import { StoredAuditLog } from '../../../../src/server/storage/audit-log/stored-audit-log.js'
import { detachedDigest } from '../../../../src/core/signing/index.js'
import { leavesOf, pointAt, wrongIn } from './audit-log-store-contract.js'
import { cuts, type CrashPoints } from '../crash-points.js'
import { StoppingDisk } from '../stopping-disk.js'

/** The tree sizes that a node stores outside the audit log. */
export interface Node {
  /** The size in the applied state, which may not be synced. */
  applied: number
  /** The size in the newest snapshot. The Raft log is compacted up to there. */
  snapshot: number
}

export type Step = (log: AuditLogStore, node: Node) => Promise<void>

const applyTo =
  (size: number): Step =>
  async (log, node) => {
    for (let at = log.size; at < size; at = log.size) {
      await log.append(leavesOf(at, Math.min(size, at + 40)))
      node.applied = log.size
    }
  }

const saveSnapshot: Step = async (log, node) => {
  const { size } = log
  await log.durable(size)
  node.snapshot = size
}

/** A peer's snapshot is stored before it is installed. */
const install =
  (size: number): Step =>
  async (log, node) => {
    node.snapshot = size
    await log.startAt(pointAt(size))
    node.applied = size
  }

const fillTo =
  (size: number): Step =>
  async (log) => {
    const from = log.gap?.from
    if (from !== undefined) await log.fill(from, leavesOf(from, size))
  }

const fillHashesTo =
  (size: number): Step =>
  async (log) => {
    const from = log.gap?.from
    if (from === undefined) return
    const hashes = leavesOf(from, size).map(({ bytes }) => leafHash(bytes))
    await log.fillHashes(from, hashes)
  }

const removeBelow =
  (size: number): Step =>
  (log) =>
    log.removeEntries(size, [])

const again: Step = (log, node) => recover(log, node)

const flush: Step = (log) => log.flush()

export const auditLogLives: Readonly<Record<string, readonly Step[]>> = {
  'grows and is restarted': [
    applyTo(3),
    flush,
    applyTo(200),
    saveSnapshot,
    applyTo(270),
    applyTo(290),
    again,
    applyTo(300),
    flush,
    applyTo(310),
    saveSnapshot,
    again,
    applyTo(320),
  ],
  'takes over the state of a peer': [
    applyTo(20),
    install(300),
    applyTo(310),
    saveSnapshot,
    applyTo(330),
    fillTo(256),
    applyTo(340),
    again,
    applyTo(350),
    fillTo(300),
    applyTo(360),
    saveSnapshot,
    applyTo(370),
  ],
  'removes old entries': [
    applyTo(600),
    saveSnapshot,
    removeBelow(300),
    applyTo(620),
    again,
    removeBelow(550),
    applyTo(800),
    flush,
    removeBelow(800),
  ],
  'joins when they are gone': [
    applyTo(20),
    install(300),
    applyTo(310),
    fillHashesTo(256),
    again,
    fillHashesTo(300),
    applyTo(330),
    saveSnapshot,
    again,
    applyTo(600),
  ],
  'takes over two': [
    applyTo(20),
    install(40),
    applyTo(50),
    install(100),
    applyTo(110),
    again,
    fillTo(60),
    saveSnapshot,
    fillTo(100),
    applyTo(120),
    flush,
  ],
}

/** Recovers as a node's start does: from the stored state if the log covers it, else from the newest snapshot. */
async function recover(log: AuditLogStore, node: Node): Promise<void> {
  if ((await log.continueAt(pointAt(node.applied))) === 'ready') return
  await log.startAt(pointAt(node.snapshot))
  node.applied = node.snapshot
}

/** Tries one point in `every` for each kind of power cut. The seed selects which. */
export async function auditLogCrashPoints(
  life: string,
  { every = 1, seed = 0 } = {},
): Promise<CrashPoints> {
  const steps = auditLogLives[life] ?? []
  const failures: string[] = []
  let points = 0
  for (const [at, [name, cut]] of Object.entries(cuts).entries()) {
    for (let point = 1 + ((seed + at) % every); ; point += every) {
      const files = new PowerCutFiles(new MemoryFiles())
      const parts = new Map<string, Uint8Array>()
      const node: Node = { applied: 0, snapshot: 0 }
      const isOver = await live(steps, files, parts, node, point)
      await files.cut(cut(point))
      const wrong = await wrongAfter(files, parts, node, name === 'all unsynced there')
      if (wrong.length > 0) {
        failures.push(`${life}, ${name}, point ${point}: ${wrong.join(', ')}`)
      }
      if (isOver) break
      points += 1
    }
  }
  return { points, failures }
}

/** Checks that the next start recovers, fills any gap and appends more leaves. */
async function wrongAfter(
  files: PowerCutFiles,
  parts: Map<string, Uint8Array>,
  node: Node,
  wasOnlyKilled: boolean,
): Promise<readonly string[]> {
  const log = open(files, parts)
  const { applied } = node
  await recover(log, node)
  if (wasOnlyKilled && node.applied < applied) {
    return [`leaves of ${applied} are lost to a kill`]
  }
  const { gap } = log
  if (gap !== null) await log.fill(gap.from, leavesOf(gap.from, gap.to.size))
  const end = Math.max(400, log.size)
  await applyTo(end)(log, node)
  const wrong = await wrongIn(log, end)
  await log.close()
  return wrong
}

async function live(
  steps: readonly Step[],
  files: PowerCutFiles,
  parts: Map<string, Uint8Array>,
  node: Node,
  point: number,
): Promise<boolean> {
  const openLevel = () => Promise.reject(new Error('no store is needed'))
  const disk = new StoppingDisk({ files, openLevel }, point)
  try {
    let log = open(disk.files, parts)
    await recover(log, node)
    for (const step of steps) {
      if (step === again) log = open(disk.files, parts)
      await step(log, node)
    }
    return true
  } catch (thrown) {
    if (!disk.hasStopped) throw thrown
    return false
  } finally {
    await disk.settled()
  }
}

function open(files: StoppingDisk['files'], held: Map<string, Uint8Array>): AuditLogStore {
  const parts: PartStore = {
    open: () => Promise.resolve(),
    put: async (given) => {
      for (const part of given) held.set(detachedDigest(part), part)
    },
    get: async (digest) => held.get(digest) ?? null,
    close: () => Promise.resolve(),
  }
  const never = () => () => undefined
  return new StoredAuditLog({ directory: '/disk/tlog', files, parts, after: never })
}
