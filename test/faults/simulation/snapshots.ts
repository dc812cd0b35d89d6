/**
 * The snapshots of a simulated node. They are taken periodically from its registers, and fetched from a peer when the
 * core asks. A failed fetch is not reported, which is what the core expects.
 */
import {
  decodeConfiguration,
  type ConfigurationInForce,
  type Entry,
  type Event,
  type NodeId,
  type SnapshotMeta,
} from '../../../src/core/raft/index.js'
import type { Disk } from './disk.js'
import type { EventDigest } from './digest.js'
import type { Network } from './network.js'
import type { SimulationOptions } from './options.js'
import { OracleViolation, type Oracles } from './oracles.js'
import { Registers } from './register.js'
import type { Schedule } from './schedule.js'

export interface SnapshotOwner {
  readonly id: NodeId
  readonly disk: Disk
  post(event: Event): void
}

export interface SnapshotContext {
  readonly options: SimulationOptions
  readonly schedule: Schedule
  readonly network: Network
  readonly digest: EventDigest
  readonly oracles: Oracles
  readonly node: (id: NodeId) => { readonly alive: boolean; readonly disk: Disk } | undefined
  /** Called when a state machine is restored from a snapshot. */
  readonly restored: () => void
}

export class Snapshots {
  private readonly node: SnapshotOwner
  private readonly disk: Disk
  private readonly context: SnapshotContext
  private readonly everyEntries: number
  /** The configuration at the applied index, which the next snapshot carries. */
  private committed: ConfigurationInForce
  private isSaving = false
  /** True once the process that owns this object has crashed. */
  private isOver = false

  constructor(node: SnapshotOwner, context: SnapshotContext, entriesApplied: readonly Entry[]) {
    this.node = node
    this.disk = node.disk
    this.context = context
    this.everyEntries = context.options.snapshotEveryEntries
    const { configuration, configurationIndex } = node.disk.snapshot.meta
    this.committed = { configuration, index: configurationIndex }
    for (const entry of entriesApplied) this.follow(entry)
  }

  end(): void {
    this.isOver = true
  }

  /** Called after each applied batch. Takes a snapshot if one is due. */
  applied(entries: readonly Entry[], registers: Registers): void {
    for (const entry of entries) this.follow(entry)
    const last = entries.at(-1)
    if (last === undefined || this.isSaving || this.everyEntries === 0) return
    if (last.index - this.disk.snapshot.meta.index < this.everyEntries) return
    const { configuration, index: configurationIndex } = this.committed
    const meta = { index: last.index, term: last.term, configuration, configurationIndex }
    this.isSaving = true
    this.disk.save({ meta, values: registers.copy() }, () => {
      if (this.isOver) return
      this.isSaving = false
      this.node.post({ kind: 'snapshotSaved', snapshot: meta })
    })
  }

  /** Restores the registers from the snapshot, and checks them against the committed log. */
  restore(meta: SnapshotMeta, registers: Registers): void {
    const { snapshot } = this.disk
    if (snapshot.meta.index !== meta.index) {
      throw new OracleViolation('a snapshot that is restored stands on the disk', {
        wanted: meta.index,
        found: snapshot.meta.index,
      })
    }
    registers.restore(snapshot.values, meta.index)
    const expected = new Registers()
    const prefix = this.context.oracles.committed.slice(0, meta.index)
    for (const { entry } of prefix) expected.apply(entry)
    if (prefix.length < meta.index || registers.text() !== expected.text()) {
      throw new OracleViolation('a snapshot is the state of a committed prefix', {
        node: this.node.id,
        index: meta.index,
      })
    }
    this.committed = { configuration: meta.configuration, index: meta.configurationIndex }
    this.context.restored()
    this.node.post({ kind: 'applied', index: meta.index })
  }

  /** Fetches the peer's latest snapshot, which may be newer than the one requested. */
  fetch(from: NodeId, wanted: SnapshotMeta): void {
    const { network, schedule } = this.context
    schedule.after(network.fetchMs(), () => {
      const peer = this.context.node(from)
      const isLost = network.loses() || network.isCut(from, this.node.id)
      if (this.isOver || isLost || peer?.alive !== true) return
      const { snapshot } = peer.disk
      if (snapshot.meta.index < wanted.index) return
      this.context.digest.add(schedule.nowMs, 'fetched', this.node.id, snapshot.meta.index)
      this.disk.save(snapshot, () => {
        if (this.isOver) return
        this.node.post({ kind: 'snapshotFetched', snapshot: this.disk.snapshot.meta })
      })
    })
  }

  private follow(entry: Entry): void {
    if (entry.kind !== 'configuration') return
    const configuration = decodeConfiguration(entry.payload)
    if (configuration !== null) this.committed = { configuration, index: entry.index }
  }
}
