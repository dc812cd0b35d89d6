/**
 * The network between nodes. Messages may be delayed, lost, duplicated or reordered, and links cut in either direction.
 */
import type { Message, NodeId } from '../../../src/core/raft/index.js'
import type { EventDigest } from './digest.js'
import type { SimulationOptions } from './options.js'
import type { SeededRandom } from '../../support/random.js'
import type { Schedule } from './schedule.js'

export class Network {
  faulty = true
  deliver: (message: Message) => void = () => undefined
  faults = 0
  private readonly options: SimulationOptions
  private readonly schedule: Schedule
  private readonly random: SeededRandom
  private readonly digest: EventDigest
  /** Directed links, `from>to`, that let nothing through. */
  private readonly cut = new Set<string>()
  /** Extra delay for all messages to or from a node. */
  readonly lateMs = new Map<NodeId, number>()
  /** The latest delivery time per link. It keeps delivery in order, as on a stream, except for reordered messages. */
  private readonly lastAtMs = new Map<string, number>()

  constructor(
    options: SimulationOptions,
    schedule: Schedule,
    random: SeededRandom,
    digest: EventDigest,
  ) {
    this.options = options
    this.schedule = schedule
    this.random = random
    this.digest = digest
  }

  send(message: Message): void {
    const { random, options } = this
    if (this.faulty && random.chance(options.dropChance)) {
      this.faults += 1
      return
    }
    this.post(message)
    if (this.faulty && random.chance(options.duplicateChance)) {
      this.faults += 1
      this.post(message)
    }
  }

  /** Calls `arrive` after the link's delay, unless the link is cut. Also carries traffic other than Raft messages. */
  carry(from: NodeId, to: NodeId, arrive: () => void): void {
    const { random, options, schedule } = this
    const link = `${from}>${to}`
    const exponential = -Math.log(1 - random.next()) * options.delayMeanMs
    const late = (this.lateMs.get(from) ?? 0) + (this.lateMs.get(to) ?? 0)
    let atMs = schedule.nowMs + options.delayMinMs + exponential + late
    if (this.faulty && random.chance(options.reorderChance)) {
      this.faults += 1
      atMs += random.between(0, 500)
    } else {
      atMs = Math.max(atMs, this.lastAtMs.get(link) ?? 0)
      this.lastAtMs.set(link, atMs)
    }
    schedule.after(atMs - schedule.nowMs, () => {
      if (!this.isCut(from, to)) arrive()
    })
  }

  /** Returns the duration of a snapshot fetch: a request and a large response. */
  fetchMs(): number {
    const { delayMinMs, delayMeanMs } = this.options
    return 2 * (delayMinMs + delayMeanMs) + this.random.between(0, 400)
  }

  /** Decides at random whether a running transfer fails. */
  loses(): boolean {
    return this.faulty && this.random.chance(this.options.dropChance)
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.cut.has(`${from}>${to}`)
  }

  cutLink(from: NodeId, to: NodeId): void {
    this.cut.add(`${from}>${to}`)
  }

  restoreLink(from: NodeId, to: NodeId): void {
    this.cut.delete(`${from}>${to}`)
  }

  /** Restores all cut links and returns them. */
  heal(): string[] {
    const healed = [...this.cut]
    this.cut.clear()
    return healed
  }

  private post(message: Message): void {
    this.carry(message.from, message.to, () => {
      const link = `${message.from}>${message.to}`
      this.digest.add(this.schedule.nowMs, message.kind, link, message.term)
      this.deliver(message)
    })
  }
}
