/**
 * Corrupts one node's simulated disk, and repairs it with the real log check (storage/check-log.ts) and the real log
 * reassembly (storage/repair.ts).
 */
import type { LogIndex, Term } from '../../../../src/core/raft/index.js'
import type {
  DamageReport,
  StoreIdentity,
  RepairOutcome,
  RepairSources,
  SnapshotStore,
} from '../../../../src/server/storage/index.js'
import { reassembleLog, type ReassembledLog } from '../../../../src/server/storage/repair.js'
import type { SeededRandom } from '../../../support/random.js'
import type { SimDisk } from './sim-disk.js'
import {
  examined,
  corruptions,
  corrupted,
  storedLogOf,
  type Corruption,
  type StoredLog,
} from './stored-log.js'

const snapshotFile = /(\d{16})\.(snapshot|increment)$/

export class DiskDamage {
  wasStruck = false
  private readonly disk: SimDisk
  private readonly identity: StoreIdentity
  private readonly random: SeededRandom
  /** The damaged log that the next start finds, or null if the disk is intact. */
  private stored: StoredLog | null = null

  constructor(disk: SimDisk, identity: StoreIdentity, random: SeededRandom) {
    this.disk = disk
    this.identity = identity
    this.random = random
  }

  get isThere(): boolean {
    return this.stored !== null
  }

  /** Call only while the node is down. Returns the kind of corruption, or null if there was nothing to corrupt. */
  strike(): Corruption | 'a snapshot rots' | null {
    const { disk, random, identity } = this
    if (this.stored !== null) return null
    this.wasStruck = true
    const sound = storedLogOf(disk.log, identity, disk.snapshots.latest())
    if (random.chance(0.25) && this.corruptSnapshot()) {
      this.stored = sound
      return 'a snapshot rots'
    }
    const rot = random.pick(corruptions)
    this.stored = corrupted(sound, rot, random)
    return this.stored === null ? null : rot
  }

  /** Checks the disk as a start does, given the intact snapshots. Returns null if nothing is damaged. */
  examine(snapshots: SnapshotStore): DamageReport | null {
    if (this.stored === null) return null
    const report = examined(this.stored, snapshots, this.corruptSnapshots(snapshots))
    if (report === null) this.stored = null
    return report
  }

  /** Repairs all or nothing, like `repairStores`. */
  async repair(report: DamageReport, sources: RepairSources): Promise<RepairOutcome> {
    const { remains, snapshots, identity } = report
    const closed = await reassembleLog({
      remains,
      clusterId: identity.clusterId,
      snapshots,
      sources,
    })
    if (closed.kind === 'waiting') return closed
    this.rebuild(report, closed.log)
    const { fetched, dropped, snapshot } = closed
    return { kind: 'repaired', fetched, dropped, snapshot }
  }

  /** Truncates the log at the first damage, as a careless store would. Used by a mutant. */
  cutOff(report: DamageReport): void {
    const { anchor, entries } = report.remains
    if (anchor === null) return
    const kept = []
    let end = anchor
    for (let at = anchor.index + 1; ; at += 1) {
      const sound = entries.get(at)
      if (sound === undefined) break
      kept.push(sound.entry)
      end = { ...end, index: at, term: sound.entry.term, chain: sound.chain }
    }
    this.rebuild(report, { anchor, entries: kept, end })
  }

  private rebuild(report: DamageReport, log: ReassembledLog): void {
    const { remains, snapshots } = report
    const { anchor, end } = log
    const isNews = end.term > remains.term
    for (const file of this.corruptSnapshots(snapshots)) {
      this.disk.snapshots.files.contents.delete(file)
    }
    this.disk.replaceLog(log, {
      term: (isNews ? end.term : remains.term) as Term,
      votedFor: isNews ? null : remains.votedFor,
      commit: Math.min(end.index, Math.max(remains.commit, anchor.index)) as LogIndex,
    })
    this.stored = null
  }

  private corruptSnapshots(snapshots: SnapshotStore): readonly string[] {
    return [...this.disk.snapshots.files.contents.keys()].filter((file) => {
      const name = snapshotFile.exec(file)
      return name !== null && snapshots.info(Number(name[1])) === null
    })
  }

  private corruptSnapshot(): boolean {
    const { contents } = this.disk.snapshots.files
    const files = [...contents.keys()].filter((file) => snapshotFile.test(file))
    if (files.length === 0) return false
    const file = this.random.pick(files)
    const bytes = Buffer.from(contents.get(file) ?? Buffer.alloc(1))
    const at = this.random.int(0, bytes.length - 1)
    if (this.random.chance(0.3)) contents.delete(file)
    else if (this.random.chance(0.4)) contents.set(file, bytes.subarray(0, at))
    else {
      bytes[at] = (bytes[at] ?? 0) ^ 4
      contents.set(file, bytes)
    }
    return true
  }
}
