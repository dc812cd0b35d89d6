/**
 * One simulated node: the real core with an inbox, a drifting clock, a disk and a state machine. It drains the inbox as
 * the real node does: step every event, take the output once, then send, write and apply.
 */
import {
  InvariantChecker,
  Raft,
  logIndex,
  configurationOf,
  type Configuration,
  type Entry,
  type Event,
  type Message,
  type NodeId,
  type RaftOutput,
  type PersistEffect,
  type RaftFacts,
  type RaftOptions,
  type RaftStatus,
} from '../../../src/core/raft/index.js'
import type { EventDigest } from './digest.js'
import { Disk } from './disk.js'
import { LogView } from './log-view.js'
import type { Network } from './network.js'
import type { SimulationOptions } from './options.js'
import type { Oracles } from './oracles.js'
import type { SeededRandom } from '../../support/random.js'
import { Registers } from './register.js'
import type { Schedule } from './schedule.js'
import { Snapshots } from './snapshots.js'

export const tickMs = 10
export const heartbeatTicks = 10
export const electionTicksMin = 100
export const electionTicksMax = 200
export const refusalTicksMax = 4

export interface SimContext {
  readonly options: SimulationOptions
  readonly schedule: Schedule
  readonly network: Network
  readonly digest: EventDigest
  readonly oracles: Oracles
  /** The initial voters. All other nodes wait to be admitted. */
  readonly voters: readonly NodeId[]
  readonly node: (id: NodeId) => SimNode | undefined
  /** Called when a state machine is restored from a snapshot. */
  readonly restored: () => void
}

/** The node events that clients listen to. */
export interface NodeListener {
  readonly output: (node: SimNode, output: RaftOutput) => void
  readonly applied: (node: SimNode, entry: Entry) => void
  readonly died: (node: SimNode) => void
}

interface Instance {
  readonly raft: Raft
  readonly checker: InvariantChecker
  readonly registers: Registers
  readonly snapshots: Snapshots
  /** A copy of the core's in-memory log, built from its persist effects. */
  readonly log: LogView
  inbox: Event[]
  drainPlanned: boolean
  facts: RaftFacts
}

export class SimNode {
  readonly id: NodeId
  readonly disk: Disk
  steps = 0
  /** The event loop is blocked until this time. */
  stalledUntilMs = 0
  private readonly context: SimContext
  private readonly random: SeededRandom
  private readonly listener: NodeListener
  private readonly clockRate: number
  private readonly limits: RaftOptions['limits']
  private instance: Instance | null = null
  /** The applied index at the last crash. The state store is not synced, so a restart may find any index up to it. */
  private appliedBefore = 0

  constructor(id: NodeId, context: SimContext, random: SeededRandom, listener: NodeListener) {
    this.id = id
    this.context = context
    this.random = random
    this.listener = listener
    this.disk = new Disk(context.options, context.schedule, random.fork(), context.voters)
    const { keptEntries } = context.options
    const drift = context.options.clockDrift
    this.clockRate = random.between(1 - drift, 1 + drift)
    this.limits = context.options.tightLimits
      ? {
          appendBytesMax: 120,
          inflightMessagesMax: 3,
          inflightBytesMax: 300,
          uncommittedBytesMax: 64,
          applyingBytesMax: 16,
          keptEntries,
          pinTicksMax: 200,
          pinnedBytesMax: 400,
        }
      : {
          appendBytesMax: 1 << 20,
          inflightMessagesMax: 256,
          inflightBytesMax: 8 << 20,
          uncommittedBytesMax: 64 << 20,
          applyingBytesMax: 64 << 20,
          keptEntries,
          pinTicksMax: 1_000,
          pinnedBytesMax: 64 << 20,
        }
  }

  get alive(): boolean {
    return this.instance !== null
  }

  get facts(): RaftFacts | null {
    return this.instance?.facts ?? null
  }

  /** The node's current configuration, read from its disk if it is down. */
  get configuration(): Configuration {
    return this.instance?.raft.status().configuration ?? this.disk.configuration
  }

  /** The node's configurations in memory and on disk, and those requested in its inbox. */
  get configurations(): readonly Configuration[] {
    const asked = (this.instance?.inbox ?? []).flatMap((event) =>
      event.kind === 'changeMembership' ? [configurationOf(event.voters)] : [],
    )
    return [this.configuration, this.disk.configuration, ...asked]
  }

  get status(): RaftStatus | null {
    return this.instance?.raft.status() ?? null
  }

  get registers(): Registers | null {
    return this.instance?.registers ?? null
  }

  start(): void {
    const { options, schedule } = this.context
    this.disk.finishInstall()
    const { hardState, anchor, entries, snapshot } = this.disk
    const saved = snapshot.meta.index
    const applied = Math.min(
      Math.max(saved, this.random.int(0, this.appliedBefore)),
      this.disk.lastIndex,
    )
    const registers = new Registers()
    registers.restore(snapshot.values, saved)
    const replayed = entries.filter(({ index }) => index > saved && index <= applied)
    for (const entry of replayed) registers.apply(entry)
    const random = this.random.fork()
    const raft = new Raft({
      id: this.id,
      snapshot: snapshot.meta,
      anchor,
      hardState,
      entries,
      applied: logIndex(applied),
      heartbeatTicks,
      electionTicksMin,
      electionTicksMax,
      refusalTicksMax,
      limits: this.limits,
      random: () => random.next(),
      trace: false,
    })
    const instance: Instance = {
      raft,
      checker: new InvariantChecker(),
      registers,
      snapshots: new Snapshots(this, this.context, replayed),
      log: new LogView(anchor, entries),
      inbox: [],
      drainPlanned: false,
      facts: raft.facts(),
    }
    instance.checker.check(instance.facts)
    this.instance = instance
    this.stalledUntilMs = 0
    this.context.digest.add(schedule.nowMs, 'start', this.id, applied)
    this.planTick(instance, options.clockDrift > 0 ? this.clockRate : 1)
    this.planDrain(instance)
  }

  crash(): void {
    if (this.instance === null) return
    this.context.digest.add(this.context.schedule.nowMs, 'crash', this.id)
    this.appliedBefore = this.instance.registers.applied
    this.instance.snapshots.end()
    this.instance = null
    this.disk.crash()
    this.listener.died(this)
  }

  /** Queues an event for the next drain. */
  post(event: Event): void {
    const { instance } = this
    if (instance === null) return
    instance.inbox.push(event)
    this.planDrain(instance)
  }

  private planTick(instance: Instance, rate: number): void {
    this.context.schedule.after(tickMs / rate, () => {
      if (instance !== this.instance) return
      // A blocked loop catches up on missed ticks, up to one heartbeat interval.
      const ticks = instance.inbox.filter((event) => event.kind === 'tick').length
      if (ticks < heartbeatTicks) this.post({ kind: 'tick', ticks: 1 })
      this.planTick(instance, rate)
    })
  }

  private planDrain(instance: Instance): void {
    if (instance.drainPlanned) return
    instance.drainPlanned = true
    const blockedMs = Math.max(0, this.stalledUntilMs - this.context.schedule.nowMs)
    this.context.schedule.after(blockedMs + this.random.between(0, 0.2), () => {
      if (instance !== this.instance) return
      instance.drainPlanned = false
      this.drain(instance)
    })
  }

  private drain(instance: Instance): void {
    const { digest, schedule, oracles } = this.context
    const before = instance.facts
    const events = instance.inbox
    instance.inbox = []
    for (const event of events) {
      digest.add(schedule.nowMs, this.id, event.kind)
      instance.raft.step(event)
      this.steps += 1
      instance.facts = instance.raft.facts()
      instance.checker.check(instance.facts)
    }
    const output = instance.raft.takeOutput()
    if (output === null) {
      oracles.observe(this.id, before, instance.facts, instance.log)
      return
    }
    instance.facts = instance.raft.facts()
    instance.checker.check(instance.facts)
    digest.add(output.send.length, output.apply.length, output.persist?.token ?? 0)
    if (output.persist !== null) this.followLog(instance, output.persist)
    oracles.observe(this.id, before, instance.facts, instance.log)
    this.send(output.send)
    if (output.persist !== null) this.persist(instance, output.persist)
    this.listener.output(this, output)
    if (output.restore !== null) instance.snapshots.restore(output.restore, instance.registers)
    if (output.fetchSnapshot !== null) {
      instance.snapshots.fetch(output.fetchSnapshot.from, output.fetchSnapshot.snapshot)
    }
    this.apply(instance, output.apply)
  }

  private followLog(instance: Instance, effect: PersistEffect): void {
    instance.log.follow(effect, (entry, termBefore) => {
      this.context.oracles.appended(this.id, entry, termBefore)
    })
  }

  private persist(instance: Instance, effect: PersistEffect): void {
    const early = this.context.options.mutant === 'replies leave before the disk'
    if (early) {
      this.send(effect.thenSend)
      this.post({ kind: 'persisted', token: effect.token })
    }
    this.disk.write(effect, () => {
      if (instance !== this.instance || early) return
      this.send(effect.thenSend)
      this.post({ kind: 'persisted', token: effect.token })
    })
  }

  private send(messages: readonly Message[]): void {
    for (const message of messages) {
      this.context.oracles.sent(message)
      this.context.network.send(message)
    }
  }

  private apply(instance: Instance, entries: readonly Entry[]): void {
    const last = entries.at(-1)
    if (last === undefined) return
    for (const entry of entries) {
      this.context.oracles.applied(this.id, entry)
      instance.registers.apply(entry)
      this.listener.applied(this, entry)
    }
    this.post({ kind: 'applied', index: last.index })
    instance.snapshots.applied(entries, instance.registers)
  }
}
