/**
 * The health of all nodes. Each node measures itself and its links, sends that to the others once a second, and rates
 * all members. It acts at once on what concerns only itself: it hands leadership over, and adapts its election timing.
 *
 * None of this goes through the log, so it needs no feature level and works without a majority. A leader rates
 * itself because a handover takes milliseconds and loses no write, while an election by timeout takes a second. An
 * unhealthy node campaigns late, but it does campaign: an unhealthy leader is better than none. A node that lies about
 * its measurements can cost speed, never safety.
 */
import type { Logger } from 'pino'
import {
  breakWindowMs,
  examine,
  HealthRecord,
  type LinkVitals,
  type NodeHealth,
  type Vitals,
} from '../../incidents/index.js'
import type { Append, Event, Message, NodeId, RaftStatus, Term } from '../../raft/index.js'
import type { VitalsReport } from '../../wire/index.js'
import { inRounds, PauseWatch } from '../clock.js'
import type { DiskLatency } from '../engine/latencies.js'
import type { Clock, HealthPort, MeasuredLink, Peers } from '../ports/index.js'
import { BeatWatch } from './beat-watch.js'
import type { ClockWatch } from './clock-watch.js'
import { Exchange } from './exchange.js'
import { Handover, Pace, type TimingBounds } from './elections.js'

const everyMs = 1_000

interface HealthWatchOptions {
  readonly nodeId: NodeId
  readonly raft: { status(): RaftStatus }
  readonly peers: Pick<Peers, 'sendVitals' | 'links'>
  readonly disk: Pick<DiskLatency, 'usualMs'>
  readonly clock: Clock
  readonly clocks: Pick<ClockWatch, 'clock' | 'shown' | 'examine'>
  readonly log: Logger
  readonly push: (event: Event) => void
  /** By the decision of the cluster: they do not lead. */
  readonly isolated: () => readonly NodeId[]
  /** Absent: the timing of elections stays as it is. */
  readonly pace?: TimingBounds
}

export class HealthWatch implements HealthPort {
  readonly pauses: PauseWatch
  readonly #handover: Handover
  readonly #options: HealthWatchOptions
  readonly #exchange: Exchange
  readonly #links: LinkWatch
  readonly #beats: BeatWatch
  readonly #pace: Pace | null
  readonly #records = new Map<NodeId, HealthRecord>()
  #vitals: ReadonlyMap<NodeId, Vitals> = new Map()
  /** The latest that was known. */
  #leader: NodeId | null = null
  #cancel: () => void = () => undefined

  constructor(options: HealthWatchOptions) {
    this.#options = options
    const { nodeId, raft, peers, clock, log, push, isolated, pace: bounds } = options
    const nowMs = (): number => clock.monotonicMs()
    this.#links = new LinkWatch(nowMs)
    this.pauses = new PauseWatch(nowMs)
    this.#beats = new BeatWatch(nowMs, () => raft.status().graceTicks * (bounds?.tickMs ?? 0))
    this.#handover = new Handover({
      nodeId,
      nowMs,
      push,
      log,
      isolated,
      raft: () => raft.status(),
    })
    this.#pace = bounds ? new Pace({ bounds, push, timing: () => raft.status().timing }) : null
    this.#exchange = new Exchange({
      clock,
      peers,
      tripTook: (peer, ms) => {
        this.#links.tripTook(peer, ms)
      },
      clockShown: (peer, word) => {
        options.clocks.shown(peer, word)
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

  heard(from: NodeId, messages: readonly Message[]): void {
    this.#links.heard(from)
    this.#beats.heard(from, messages)
  }

  broke(peer: NodeId): void {
    this.#links.broke(peer)
    this.#beats.broke(peer)
  }

  vitalsReceived(from: NodeId, word: VitalsReport): void {
    this.#links.heard(from)
    this.#exchange.heard(from, word)
  }

  get handovers(): number {
    return this.#handover.count
  }

  all(): readonly NodeHealth[] {
    return this.#members().map((id) => this.#recordOf(id).health)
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
    for (const [id, findings] of examine({ voters, learners: configuration.learners }, known)) {
      this.#recordOf(id).examined(findings, clocks.clock.wallMs())
    }
    for (const id of this.#records.keys()) if (!all.includes(id)) this.#records.delete(id)
    this.#act(vitals)
  }

  #act({ diskMs, pausedMs, links }: Vitals): void {
    const all = this.all()
    this.#handover.examined(all)
    if (this.#options.raft.status().role === 'leader') this.#beats.led(everyMs)
    const measured = {
      gapMs: this.#beats.gapMs,
      usualGapMs: this.#beats.usualGapMs,
      roundTripMs: this.#toMajorityMs(links),
      diskMs,
      pausedMs,
    }
    this.#pace?.measured(measured, this.#yields(all))
  }

  /** There and back; null: too few round trips are known. */
  #toMajorityMs(links: readonly LinkVitals[]): number | null {
    const { voters } = this.#options.raft.status()
    const trips = links
      .filter(({ peer }) => voters.includes(peer))
      .flatMap(({ roundTripMs }) => roundTripMs ?? [])
      .sort((a, b) => a - b)
    return trips[Math.floor(voters.length / 2) - 1] ?? null
  }

  /** A node that is cut off cannot know the health of the others: it campaigns as usual, with pre-votes. */
  #yields(all: readonly NodeHealth[]): boolean {
    const { nodeId, raft } = this.#options
    const { voters, leader } = raft.status()
    const isolated = this.#options.isolated()
    this.#leader = leader ?? this.#leader
    const own = all.find(({ node }) => node === nodeId)
    const isSick = own?.symptoms.some((symptom) => symptom !== 'silent') === true
    const fit = voters.filter((id) => !isolated.includes(id))
    // Once there is an election, the leader of today is gone, however well it was.
    const others = all.filter(({ node }) => fit.includes(node) && node !== this.#leader)
    return (isSick || isolated.includes(nodeId)) && others.some(({ score }) => score === 0)
  }

  #members(): readonly NodeId[] {
    const { voters, configuration } = this.#options.raft.status()
    return [...new Set([...voters, ...configuration.learners])].sort()
  }

  #measure(others: readonly NodeId[]): Vitals {
    const { disk, peers } = this.#options
    // An older build tells nothing: its stream stands, or does not.
    for (const { id, connected, hello } of peers.links()) {
      if (connected && (hello?.protocolMax ?? 0) < 2) this.#links.heard(id)
    }
    const diskMs = disk.usualMs()
    return {
      diskMs: diskMs === null ? null : Math.round(diskMs),
      pausedMs: Math.round(this.pauses.recentMs()),
      links: this.#links.vitals(others),
    }
  }

  #recordOf(id: NodeId): HealthRecord {
    let record = this.#records.get(id)
    if (record === undefined) {
      record = new HealthRecord(id, this.#options.clocks.clock.wallMs())
      this.#records.set(id, record)
    }
    return record
  }
}

/** The middle one of the round trips of this time is the usual one. */
const tripCountsForMs = 5_000

interface Link {
  heardAtMs: number
  trips: readonly { readonly atMs: number; readonly ms: number }[]
  breaksAtMs: readonly number[]
}

/** What this node measures of its links to the others: how far they are, how quiet, and how often they break. */
export class LinkWatch {
  readonly #nowMs: () => number
  readonly #links = new Map<NodeId, Link>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  heard(peer: NodeId): void {
    this.#linkTo(peer).heardAtMs = this.#nowMs()
  }

  tripTook(peer: NodeId, ms: number): void {
    const link = this.#linkTo(peer)
    link.trips = [...this.#recentTrips(link), { atMs: this.#nowMs(), ms }]
  }

  broke(peer: NodeId): void {
    const link = this.#linkTo(peer)
    link.breaksAtMs = [...this.#recentBreaks(link), this.#nowMs()]
  }

  /** Silence begins to count when a peer is first asked for. Times in whole milliseconds. */
  vitals(peers: readonly NodeId[]): readonly LinkVitals[] {
    const nowMs = this.#nowMs()
    for (const id of this.#links.keys()) if (!peers.includes(id)) this.#links.delete(id)
    return peers.map((peer) => {
      const link = this.#linkTo(peer)
      const trips = this.#recentTrips(link).map(({ ms }) => ms)
      const middle = trips.sort((a, b) => a - b)[Math.floor(trips.length / 2)]
      return {
        peer,
        roundTripMs: middle === undefined ? null : Math.round(middle),
        silentMs: Math.round(nowMs - link.heardAtMs),
        breaks: this.#recentBreaks(link).length,
      }
    })
  }

  #recentBreaks({ breaksAtMs }: Link): readonly number[] {
    const sinceMs = this.#nowMs() - breakWindowMs
    return breaksAtMs.filter((atMs) => atMs > sinceMs)
  }

  #recentTrips({ trips }: Link): readonly { readonly atMs: number; readonly ms: number }[] {
    const sinceMs = this.#nowMs() - tripCountsForMs
    return trips.filter(({ atMs }) => atMs > sinceMs)
  }

  #linkTo(peer: NodeId): Link {
    let link = this.#links.get(peer)
    if (link === undefined) {
      link = { heardAtMs: this.#nowMs(), trips: [], breaksAtMs: [] }
      this.#links.set(peer, link)
    }
    return link
  }
}

/** What a leader knew as committed. */
interface CommitHeard {
  readonly from: NodeId
  readonly term: Term
  readonly commit: number
}

/**
 * Ready: a leader is known and everything has been applied that was committed when this node first
 * heard of a leader. Before that it may answer from a state of long ago.
 */
export class Readiness {
  /** The latest word of a peer on the commit index; it counts only when it is that of the leader. */
  #heard: CommitHeard | null = null
  /** Apart from it: a late message of an earlier leader must not make this one's own word forgotten. */
  #own: CommitHeard | null = null
  #reached = false

  /** The first append of a leader names its commit index, uncapped. */
  appendReceived({ from, term, commit }: Append): void {
    if (this.#heard?.from !== from || this.#heard.term !== term)
      this.#heard = { from, term, commit }
  }

  /** A leader knows what is committed once its own no-op is. */
  becameLeader({ id, term, index }: { id: NodeId; term: Term; index: number }): void {
    this.#own = { from: id, term, commit: index }
  }

  isReady({ leader, term, appliedIndex }: RaftStatus): boolean {
    if (leader === null) return false
    const word = [this.#own, this.#heard].find(
      (each) => each?.from === leader && each.term === term,
    )
    this.#reached ||= word != null && appliedIndex >= word.commit
    return this.#reached
  }
}
