/**
 * Tracks the health of all nodes. Each node measures itself and its links, sends that to the others once a second, and
 * rates all members. It acts at once only on itself: it hands over leadership and adapts its election timing.
 *
 * None of this goes through the log, so it needs no feature level and works without a majority. A leader rates itself
 * because a handover takes milliseconds and loses no write, while an election by timeout takes a second. An unhealthy
 * node campaigns late, but it does campaign: an unhealthy leader is better than none. False measurements from a node
 * can cost speed, never safety.
 */
import type { Logger } from 'pino'
import { upperMedianOf } from '../../../base/numbers.js'
import {
  breakWindowMs,
  examine,
  SymptomRecord,
  majorityValue,
  type LinkVitals,
  type NodeDuty,
  type NodeHealth,
  type Vitals,
} from '../../../domain/incidents/index.js'
import type { Append, Event, Message, NodeId, RaftStatus, Term } from '../../../core/raft/index.js'
import type { VitalsReport } from '../../../wire/index.js'
import { inRounds, PauseWatch } from '../clock.js'
import type { DiskLatency } from '../engine/disk-latency.js'
import type { Clock, HealthPort, MeasuredLink, NodeFailure, Peers } from '../ports/index.js'
import { FailureRecord } from './failures.js'
import { HeartbeatGaps } from './heartbeat-gaps.js'
import type { ClockWatch } from './clock-watch.js'
import { UsualTrips, type UsualTripsOptions } from './usual-trips.js'
import { VitalsExchange } from './vitals-exchange.js'
import { LeaderHandover, AdaptiveTiming, type TimingBounds } from './elections.js'

const everyMs = 1_000

interface HealthWatchOptions extends UsualTripsOptions {
  readonly nodeId: NodeId
  readonly raft: { status(): RaftStatus }
  readonly peers: Pick<Peers, 'sendFrame' | 'links'>
  readonly disk: Pick<DiskLatency, 'diskMs' | 'writeMs'>
  readonly clock: Clock
  readonly clocks: Pick<ClockWatch, 'clock' | 'shown' | 'examine'>
  readonly log: Logger
  readonly push: (event: Event) => void
  /** Nodes that the cluster has isolated. They should not lead. */
  readonly isolated: () => readonly NodeId[]
  /** If absent, election timing is fixed. */
  readonly pace?: TimingBounds
}

export class HealthWatch implements HealthPort {
  readonly pauses: PauseWatch
  readonly #handover: LeaderHandover
  readonly #options: HealthWatchOptions
  readonly #exchange: VitalsExchange
  readonly #links: LinkWatch
  readonly #usualTrips: UsualTrips
  readonly #beats: HeartbeatGaps
  readonly #pace: AdaptiveTiming | null
  readonly #records = new Map<NodeId, Record<NodeDuty, SymptomRecord>>()
  readonly #failures = new FailureRecord()
  #vitals: ReadonlyMap<NodeId, Vitals> = new Map()
  #leader: NodeId | null = null
  #cancel: () => void = () => undefined

  constructor(options: HealthWatchOptions) {
    this.#options = options
    const { nodeId, raft, peers, clock, log, push, isolated, pace: bounds } = options
    const nowMs = (): number => clock.monotonicMs()
    this.#links = new LinkWatch(nowMs)
    this.#usualTrips = new UsualTrips(options)
    this.pauses = new PauseWatch(nowMs)
    this.#beats = new HeartbeatGaps(nowMs, () => raft.status().graceTicks * (bounds?.tickMs ?? 0))
    this.#handover = new LeaderHandover({
      nodeId,
      nowMs,
      push,
      log,
      isolated,
      raft: () => raft.status(),
    })
    this.#pace = bounds
      ? new AdaptiveTiming({ bounds, push, timing: () => raft.status().timing })
      : null
    this.#exchange = new VitalsExchange({
      clock,
      peers,
      tripTook: (peer, ms) => {
        this.#links.tripTook(peer, ms)
      },
      clockShown: (peer, sample) => {
        options.clocks.shown(peer, sample)
      },
    })
  }

  start(): void {
    this.#cancel = inRounds(this.#options.clock, everyMs, () => {
      this.#examine()
    })
  }

  stop(): void {
    this.#cancel()
  }

  received(from: NodeId, messages: readonly Message[]): void {
    this.#links.received(from)
    this.#beats.received(from, messages)
  }

  broke(peer: NodeId): void {
    this.#links.broke(peer)
    this.#beats.broke(peer)
  }

  vitalsReceived(from: NodeId, report: VitalsReport): void {
    this.#links.received(from)
    this.#exchange.received(from, report)
  }

  get handovers(): number {
    return this.#handover.count
  }

  all(duty: NodeDuty = 'serve'): readonly NodeHealth[] {
    return this.#members().map((id) => this.#recordsOf(id)[duty].health)
  }

  failures(): readonly NodeFailure[] {
    return this.#failures.all
  }

  measuredLinks(): readonly MeasuredLink[] {
    const members = this.#members()
    return members.flatMap((from) =>
      (this.#vitals.get(from)?.links ?? [])
        .filter(({ peer }) => members.includes(peer))
        .map(({ peer, roundTripMs, silentMs }) => ({ from, to: peer, roundTripMs, silentMs })),
    )
  }

  #examine(): void {
    const { nodeId, raft, clocks } = this.#options
    const { voters, configuration } = raft.status()
    const all = this.#members()
    clocks.examine(all)
    const others = all.filter((id) => id !== nodeId)
    const vitals = this.#measure(others)
    this.#exchange.send(others, vitals)
    const known = new Map(this.#exchange.vitals).set(nodeId, vitals)
    this.#vitals = known
    const membership = { voters, learners: configuration.learners }
    for (const duty of ['serve', 'lead'] as const) {
      for (const [id, findings] of examine(membership, known, duty)) {
        this.#recordsOf(id)[duty].examined(findings, clocks.clock.wallMs())
      }
    }
    for (const id of this.#records.keys()) if (!all.includes(id)) this.#records.delete(id)
    this.#failures.examined(this.all(), clocks.clock.wallMs())
    this.#act(vitals)
  }

  #act({ pausedMs, links }: Vitals): void {
    const all = this.all('lead')
    this.#handover.examined(all)
    if (this.#options.raft.status().role === 'leader') this.#beats.led(everyMs)
    const { voters } = this.#options.raft.status()
    const toVoters = links.filter(({ peer }) => voters.includes(peer))
    const measured = {
      gapMs: this.#beats.gapMs,
      usualGapMs: this.#beats.usualGapMs,
      roundTripMs: majorityValue({ links: toVoters, voters }, (link) => link.roundTripMs),
      diskMs: this.#options.disk.writeMs(),
      pausedMs,
    }
    this.#pace?.measured(measured, this.#yields(all))
  }

  /**
   * True if this node should let a healthier one campaign first. A node that is only cut off cannot know the others'
   * health, so it campaigns as usual, with pre-votes.
   */
  #yields(all: readonly NodeHealth[]): boolean {
    const { nodeId, raft } = this.#options
    const { voters, leader } = raft.status()
    const isolated = this.#options.isolated()
    this.#leader = leader ?? this.#leader
    const own = all.find(({ node }) => node === nodeId)
    const isUnhealthy = own?.symptoms.some((symptom) => symptom !== 'silent') === true
    const fit = voters.filter((id) => !isolated.includes(id))
    // Exclude the current leader: if there is an election, it is gone, however healthy it was.
    const others = all.filter(({ node }) => fit.includes(node) && node !== this.#leader)
    return (isUnhealthy || isolated.includes(nodeId)) && others.some(({ score }) => score === 0)
  }

  #members(): readonly NodeId[] {
    const { voters, configuration } = this.#options.raft.status()
    return [...new Set([...voters, ...configuration.learners])].sort()
  }

  #measure(others: readonly NodeId[]): Vitals {
    const { disk, peers } = this.#options
    const links = this.#links.vitals(others)
    for (const link of peers.links()) {
      const tripMs = links.find(({ peer }) => peer === link.id)?.roundTripMs ?? null
      if (tripMs !== null && link.connected) this.#usualTrips.measured(link, tripMs)
    }
    const diskMs = disk.diskMs()
    return {
      diskMs: diskMs === null ? null : Math.round(diskMs),
      pausedMs: Math.round(this.pauses.recentMs()),
      links: links.map((link) => ({ ...link, usualMs: this.#usualTrips.to(link.peer) })),
    }
  }

  #recordsOf(id: NodeId): Record<NodeDuty, SymptomRecord> {
    let records = this.#records.get(id)
    if (records === undefined) {
      const nowMs = this.#options.clocks.clock.wallMs()
      records = { serve: new SymptomRecord(id, nowMs), lead: new SymptomRecord(id, nowMs) }
      this.#records.set(id, records)
    }
    return records
  }
}

/** A link's round-trip time is the median over this window. */
const tripCountsForMs = 5_000

interface Link {
  receivedAtMs: number
  trips: readonly { readonly atMs: number; readonly ms: number }[]
  breaks: readonly { readonly atMs: number }[]
}

/** Measures this node's links to its peers: round-trip time, silence and disconnects. */
export class LinkWatch {
  readonly #nowMs: () => number
  readonly #links = new Map<NodeId, Link>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  received(peer: NodeId): void {
    this.#linkTo(peer).receivedAtMs = this.#nowMs()
  }

  tripTook(peer: NodeId, ms: number): void {
    const link = this.#linkTo(peer)
    link.trips = [...this.#since(link.trips, tripCountsForMs), { atMs: this.#nowMs(), ms }]
  }

  broke(peer: NodeId): void {
    const link = this.#linkTo(peer)
    link.breaks = [...this.#since(link.breaks, breakWindowMs), { atMs: this.#nowMs() }]
  }

  /** Returns whole milliseconds. A peer's silence counts from the first call that includes it. */
  vitals(peers: readonly NodeId[]): readonly Omit<LinkVitals, 'usualMs'>[] {
    for (const id of this.#links.keys()) if (!peers.includes(id)) this.#links.delete(id)
    return peers.map((peer) => {
      const link = this.#linkTo(peer)
      const trips = this.#since(link.trips, tripCountsForMs).map(({ ms }) => ms)
      const middle = upperMedianOf(trips)
      return {
        peer,
        roundTripMs: middle === undefined ? null : Math.round(middle),
        // The clock is read after a new link has read it. Peers refuse a negative silence.
        silentMs: Math.round(this.#nowMs() - link.receivedAtMs),
        breaks: this.#since(link.breaks, breakWindowMs).length,
      }
    })
  }

  #since<Item extends { readonly atMs: number }>(items: readonly Item[], agoMs: number): Item[] {
    const sinceMs = this.#nowMs() - agoMs
    return items.filter(({ atMs }) => atMs > sinceMs)
  }

  #linkTo(peer: NodeId): Link {
    let link = this.#links.get(peer)
    if (link === undefined) {
      link = { receivedAtMs: this.#nowMs(), trips: [], breaks: [] }
      this.#links.set(peer, link)
    }
    return link
  }
}

interface AnnouncedCommit {
  readonly from: NodeId
  readonly term: Term
  readonly commit: number
}

/**
 * A node is ready when it knows a leader and has applied everything that was committed when it first saw one. Before
 * that its state may be very old.
 */
export class Readiness {
  /** The commit index last announced by a peer. It counts only if that peer is the leader. */
  #announced: AnnouncedCommit | null = null
  /** Kept separately, so that a late message of an earlier leader cannot overwrite it. */
  #own: AnnouncedCommit | null = null
  #reached = false

  /** Records the first append of each leader. Unlike a heartbeat, it carries the uncapped commit index. */
  appendReceived({ from, term, commit }: Append): void {
    if (this.#announced?.from !== from || this.#announced.term !== term)
      this.#announced = { from, term, commit }
  }

  /** A leader knows what is committed once its own no-op is committed. */
  becameLeader({ id, term, index }: { id: NodeId; term: Term; index: number }): void {
    this.#own = { from: id, term, commit: index }
  }

  isReady({ leader, term, appliedIndex }: RaftStatus): boolean {
    if (leader === null) return false
    const announced = [this.#own, this.#announced].find(
      (each) => each?.from === leader && each.term === term,
    )
    this.#reached ||= announced != null && appliedIndex >= announced.commit
    return this.#reached
  }
}
