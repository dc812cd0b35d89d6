/** What a node or an edge knows of replicas, from verified reports. The time is passed in. */
import {
  detailNames,
  textBytesOf,
  type Id,
  type Ms,
  type ReportBody,
  type ReplicaReport,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { eachInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { withFields } from '../../base/with-fields.js'
import {
  knownOf,
  standing,
  countProcesses,
  problemOf,
  type RegistryEntry,
  type ReportSource,
  type StandsIn,
  type EntryRun,
} from './entries.js'
import * as limits from './limits.js'
import { ReplicaListing } from './listing.js'
import { areSameLabels } from './known-replica.js'
import { detailsOf, withProcesses } from './report-labels.js'
import { Room } from './room.js'
import { hasNeverRun, RolloutService, serviceKeyOf } from './services.js'
import type { KnownReplica } from './types.js'

/** The time without a report after which its sender counts as silent. */
export const silenceMsOf = (everyMs: number): number => 3 * everyMs + 1000

/** Long enough to hear every replica that reports at the usual interval. */
const warmUpMs = 5000
/** A relay that has not repeated a replica for this long no longer has it. */
const unrepeatedMs = 3 * limits.relayCycleMs + 5000
/** Nodes that pass on reports are heard twice a second. In a longer gap reports may have been lost. */
const peerGapMs = 2000
const reviewsPerStep = 256

export interface RegistryOptions {
  readonly startedAt: Ms
  /** By default only a person stands in for those who report for it. */
  readonly standsIn?: StandsIn
  readonly unitsPerSignerMax?: number
  readonly unitsMax?: number
  /** Called with the key of a replica whose state has changed. */
  readonly changed?: (key: string) => void
}

/** A plain report has neither `source` nor `at`. */
export type HeardReport = Pick<ReportBody, 'person' | 'everyMs' | 'units' | 'relays'> &
  Partial<Pick<ReportBody, 'source' | 'at'>>

/** `repeated`: the source's latest report again. `replayed`: an earlier one. `full`: some replicas found no room. */
export type Taken = 'taken' | 'repeated' | 'replayed' | 'untimely' | 'full'

type Arrival = Pick<RegistryEntry, 'signer' | 'relay' | 'everyMs' | 'through'>

export class ReplicaRegistry {
  readonly #options: RegistryOptions
  readonly #standsIn: StandsIn
  readonly #replicas = new Map<string, readonly RegistryEntry[]>()
  readonly #services = new Map<string, EntryRun['service']>()
  readonly #sources = new Map<string, ReportSource>()
  readonly #peers = new Map<string, { readonly tick: number; readonly backTick: number }>()
  readonly #missedTicks = new Map<Id, number>()
  readonly #room: Readonly<Record<'units' | 'unreporting' | 'sources', Room>>
  #pausedMs = 0
  #listing: ReplicaListing | null = null
  /** True if something was heard or has changed since the listing began. */
  #hasNews = false

  constructor(options: RegistryOptions) {
    const { unitsPerSignerMax = limits.replicasPerSignerMax, unitsMax = limits.replicasMax } =
      options
    const room = (): Room => new Room(unitsPerSignerMax, unitsMax)
    this.#options = options
    this.#standsIn = options.standsIn ?? ((signer, _other, person) => signer === person)
    // Anybody can read under an invented name, so readers that do not report take no room from those that do.
    this.#room = { units: room(), unreporting: room(), sources: room() }
  }

  /** `through` is the node that passed the report on. */
  take(report: HeardReport, now: Ms, through: string | null = null): Taken {
    const source = this.#admit(report, now)
    if (typeof source === 'string') return source
    const { person: signer, everyMs } = report
    const arrival = { signer, everyMs, through, relay: source?.isRelay === true ? source : null }
    this.#hasNews = true
    let taken: Taken = 'taken'
    for (const replica of report.units) if (!this.#hear(replica, arrival, now)) taken = 'full'
    // This is last, or a list in progress would show the replicas as heard now, but without this news.
    if (source !== null) source.heardAt = now
    return taken
  }

  /** Records that a node has passed on all it had. Until then, the silence of its replicas may be its own. */
  heardFrom(peer: string, now: Ms, missed: readonly Id[] = []): void {
    const tick = now - this.#pausedMs
    const before = this.#peers.get(peer)
    const isUnbroken = before !== undefined && tick - before.tick <= peerGapMs
    this.#peers.set(peer, { tick, backTick: isUnbroken ? before.backTick : tick })
    for (const signer of missed) this.missed(signer, now)
  }

  /** Records that reports of this signer were turned away. The silence of its replicas counts from then. */
  missed(signer: Id, now: Ms): void {
    if (this.#room.units.holds(signer)) this.#missedTicks.set(signer, now - this.#pausedMs)
  }

  /** Records a time in which this process heard nothing because it stood still, or by which its clock jumped. */
  paused(ms: number): void {
    this.#pausedMs += ms
  }

  /** Finds silence and death, and forgets. Call it a few times a second. */
  *advance(now: Ms): Steps<void> {
    const tick = now - this.#pausedMs
    // This runs so often that a callback for each replica would double its time.
    let reviewed = 0
    for (const [key, entries] of this.#replicas) {
      for (const entry of entries) this.#review(key, entry, tick)
      if (++reviewed % reviewsPerStep === 0) yield 0
    }
    yield* eachInSteps(this.#sources, ([key, source]) => {
      // After twice the allowed skew, the clock alone refuses a replay.
      // A jump ahead does not count, because the clock may come back.
      const quietMs = Math.min(now - source.heardAt, tick - source.heardTick)
      if (source.entries > 0 || quietMs <= 2 * limits.reportClockSkewMsMax) return
      this.#sources.delete(key)
      this.#room.sources.release(source.signer, 1)
    })
  }

  /** Returns the same array until something is heard or changes. A replica that has left is in it until it is replaced. */
  *units(): Steps<readonly KnownReplica[]> {
    const earlier = this.#listing
    // An outdated list is finished first, so that only one is being made, however many ask.
    const isOutdated = this.#hasNews
    if (earlier !== null && isOutdated) yield* earlier.units()
    if (this.#listing === null || (isOutdated && this.#listing === earlier)) {
      this.#hasNews = false
      this.#listing = new ReplicaListing({
        units: [...this.#replicas.values()],
        vacancies: [...this.#services.values()].map((service) => service.vacancies()),
        hasUnreporting: this.#room.unreporting.used > 0,
        standsIn: this.#standsIn,
      })
    }
    return yield* this.#listing.units()
  }

  /** False while replicas may be missing because the registry has just started. No relay can prolong that by much. */
  isComplete(now: Ms): boolean {
    const listenedMs = now - this.#pausedMs - this.#options.startedAt
    if (listenedMs < warmUpMs) return false
    if (listenedMs >= unrepeatedMs) return true
    return [...this.#sources.values()].every(({ relays, entries }) => entries >= relays)
  }

  get startedAt(): Ms {
    return this.#options.startedAt
  }

  get size(): number {
    return this.#replicas.size
  }

  keys(): IterableIterator<string> {
    return this.#replicas.keys()
  }

  /** Returns the names in {@link units}, in a fraction of its time. */
  names(): ReadonlySet<string> {
    const names = new Set<string>()
    for (const entries of this.#replicas.values()) {
      for (const { state, report } of standing(entries, this.#standsIn))
        if (state !== 'left') names.add(report.unit)
    }
    for (const service of this.#services.values()) {
      for (const { unit } of service.vacancies()) names.add(unit)
    }
    return names
  }

  /** Returns what a relay says of the replica; undefined if it does not know its state. */
  reportOf(key: string, now: Ms): ReplicaReport | undefined {
    const kept = standing(this.#replicas.get(key) ?? [], this.#standsIn)
    const entry = kept.find(({ state }) => state !== 'left') ?? kept[0]
    if (entry === undefined || entry.state === 'unknown') return undefined
    const { unit, reads, revision, person, problem } = knownOf(entry)
    const said = definedFields(entry.report, ['labels', ...detailNames])
    const left = entry.state === 'left' && { presence: entry.state }
    const report = withProcesses(
      { unit, reads, revision, person, ...said, ...left },
      countProcesses(this.#replicas.get(key) ?? [], entry.signer),
    )
    if (problem === undefined) return report
    const { since, ...rest } = problem
    return { ...report, problem: { ...rest, forMs: Math.max(0, Math.round(now - since)) } }
  }

  #admit(report: HeardReport, now: Ms): ReportSource | null | Taken {
    const { person: signer, at, everyMs, relays } = report
    if (report.source === undefined || at === undefined) return null
    if (Math.abs(now - at) > limits.reportClockSkewMsMax) return 'untimely'
    const key = `${signer} ${report.source}`
    const known = this.#sources.get(key)
    if (known !== undefined && at <= known.at) return at === known.at ? 'repeated' : 'replayed'
    const latest = { at, everyMs, heardTick: now - this.#pausedMs }
    if (known !== undefined) return Object.assign(known, latest, { relays: relays ?? 0 })
    if (!this.#room.sources.take(signer, 1)) return 'full'
    const isRelay = relays !== undefined
    const source = { signer, isRelay, relays: relays ?? 0, entries: 0, heardAt: now, ...latest }
    this.#sources.set(key, source)
    return source
  }

  /** Returns false if there is no room for the replica. */
  #hear(report: ReplicaReport, arrival: Arrival, now: Ms): boolean {
    const { signer, relay } = arrival
    const key = replicaKeyOf(report.person ?? signer, report)
    this.#willChange(key)
    const known = this.#replicas
      .get(key)
      ?.find(
        (one) =>
          one.signer === signer &&
          one.relay === relay &&
          (relay !== null || one.report.run === report.run),
      )
    const tick = now - this.#pausedMs
    const isSameRun = known !== undefined && (known.state !== 'left' || report.presence === 'left')
    const run = isSameRun ? known.run : this.#serviceOf({ signer, report }, tick).newRun()
    const knownSince = this.#replicas.get(key)?.[0]?.knownSince ?? now
    const entry = heard(known, report, { run, knownSince, ...arrival }, { now, tick })
    // A relay passes new details on at once. They leave `changedAt` alone, which decides between the reports of a replica.
    const isNews =
      known !== undefined &&
      (!areSameLabels(known.report.labels, report.labels) || known.news !== entry.news)
    if (known?.weight === entry.weight && roomFor(known) === roomFor(entry)) {
      run.service.heard(entry, known)
      Object.assign(known, entry)
    } else {
      if (known !== undefined) this.#remove(key, known)
      if (!this.#add(key, entry)) return false
      run.service.heard(entry, known)
    }
    if (entry.changedAt === now || isNews) this.#options.changed?.(key)
    return true
  }

  #serviceOf(entry: Pick<RegistryEntry, 'signer' | 'report'>, tick: number): EntryRun['service'] {
    const key = serviceKeyOf(entry)
    const isOlderThanRegistry = tick - this.#options.startedAt < unrepeatedMs
    return this.#services.get(key) ?? new RolloutService({ key, isOlderThanRegistry })
  }

  #add(key: string, entry: RegistryEntry): boolean {
    const own = (this.#replicas.get(key) ?? []).filter(({ signer }) => signer === entry.signer)
    if (own.length >= limits.entriesPerReplicaMax) {
      const gone = own.find(({ state }) => state !== 'alive')
      // The replica is known well enough from the others.
      if (gone === undefined) return true
      this.#remove(key, gone)
    }
    if (!this.#room[roomFor(entry)].take(entry.signer, entry.weight)) return false
    this.#replicas.set(key, [...(this.#replicas.get(key) ?? []), entry])
    if (entry.relay !== null && roomFor(entry) === 'units') entry.relay.entries += 1
    const { service } = entry.run
    if (service.entries++ === 0) this.#services.set(service.key, service)
    return true
  }

  #remove(key: string, entry: RegistryEntry): void {
    this.#willChange(key)
    const others = (this.#replicas.get(key) ?? []).filter((one) => one !== entry)
    if (others.length === 0) this.#replicas.delete(key)
    else this.#replicas.set(key, others)
    this.#room[roomFor(entry)].release(entry.signer, entry.weight)
    if (entry.relay !== null && roomFor(entry) === 'units') entry.relay.entries -= 1
    if (--entry.run.service.entries === 0) this.#services.delete(entry.run.service.key)
  }

  #willChange(key: string): void {
    const entries = this.#replicas.get(key)
    if (entries !== undefined) this.#listing?.preserve(entries)
    this.#hasNews = true
  }

  #review(key: string, entry: RegistryEntry, tick: number): void {
    const { state, death, relay } = entry
    const next =
      relay === null ? this.#ownState(key, entry, tick) : relayedState(entry, relay, tick)
    if (next === 'forgotten') {
      this.#remove(key, entry)
      return
    }
    const hasOutlivedDeath = death !== null && entry.heardTick > death.untilTick
    if (state === next && !hasOutlivedDeath) return
    this.#willChange(key)
    entry.state = next
    const silence = next === 'silent' && state !== next ? problemOf(entry) : undefined
    if (silence !== undefined) entry.run.service.failed(entry, silence)
    if (hasOutlivedDeath) entry.death = null
    this.#options.changed?.(key)
  }

  #ownState(key: string, entry: RegistryEntry, tick: number): RegistryEntry['state'] | 'forgotten' {
    const { everyMs, through, heardTick } = entry
    if (tick - heardTick <= 1.5 * everyMs) return entry.state
    if (tick - heardTick > silenceMsOf(everyMs) + limits.replicaForgottenAfterMs) return 'forgotten'
    if (entry.state === 'left') return 'left'
    // Only the time counts in which a report would have arrived here.
    const peer = through === null ? { tick, backTick: heardTick } : this.#peers.get(through)
    const missedTick = this.#missedTicks.get(entry.signer) ?? heardTick
    const quietMs =
      peer === undefined ? 0 : peer.tick - Math.max(heardTick, peer.backTick, missedTick)
    if (quietMs > 1.5 * everyMs && this.#passDeathOn(key, entry, tick)) return 'forgotten'
    if (quietMs > silenceMsOf(everyMs) || entry.state === 'silent') return 'silent'
    return tick - heardTick > silenceMsOf(everyMs) + peerGapMs ? 'unknown' : entry.state
  }

  /** A run has died if it is overdue and another began after it. Two processes that share a name are no crash loop. */
  #passDeathOn(key: string, dead: RegistryEntry, tick: number): boolean {
    const heir = this.#replicas
      .get(key)
      ?.findLast(
        (one) =>
          one !== dead &&
          one.signer === dead.signer &&
          one.relay === null &&
          one.aliveSince >= dead.heardAt,
      )
    if (heir === undefined) return false
    if (hasNeverRun(dead)) return true
    const since = Math.min(dead.heardAt + dead.everyMs, heir.aliveSince)
    const problem = { kind: 'died', revision: dead.report.revision, since } as const
    this.#willChange(key)
    dead.run.service.failed(dead, problem)
    heir.run.follows = dead.run.trouble
    heir.death = { problem, untilTick: tick + silenceMsOf(heir.everyMs) }
    this.#options.changed?.(key)
    return true
  }
}

/** Two services on one host may share a key and a name. They differ in what they read. */
function replicaKeyOf(person: Id, { unit, reads, presence }: ReplicaReport): string {
  // What an unreporting reader reads is learned request by request.
  return `${person}\n${unit}\n${presence === 'unreporting' ? '' : reads.join(' ')}`
}

function stateOf(
  { presence, problem }: ReplicaReport,
  relay: ReportSource | null,
): RegistryEntry['state'] {
  return presence ?? (relay !== null && problem?.kind === 'silent' ? 'silent' : 'alive')
}

function relayedState(
  entry: RegistryEntry,
  relay: ReportSource,
  tick: number,
): RegistryEntry['state'] | 'forgotten' {
  const quietMs = tick - relay.heardTick
  const state = stateOf(entry.report, relay)
  if (relay.heardTick - entry.heardTick > unrepeatedMs && entry.state !== 'unknown') {
    return 'forgotten'
  }
  if (quietMs <= silenceMsOf(relay.everyMs)) {
    // A relay that is back repeats its replicas within a cycle. Until then they stay unknown.
    return tick - entry.heardTick > limits.replicaForgottenAfterMs ? 'forgotten' : entry.state
  }
  if (state === 'unreporting' || quietMs > limits.replicaForgottenAfterMs) return 'forgotten'
  return state === 'alive' ? 'unknown' : state
}

/** Returns the entry as it is after this report. */
function heard(
  known: RegistryEntry | undefined,
  report: ReplicaReport,
  {
    signer,
    relay,
    everyMs,
    through,
    run,
    knownSince,
  }: Arrival & Pick<RegistryEntry, 'run' | 'knownSince'>,
  { now, tick }: { readonly now: Ms; readonly tick: number },
): RegistryEntry {
  const state = stateOf(report, relay)
  const problem = problemAfter(known?.problem, report, now)
  const details = detailsOf(report)
  const { requests: _counts, ...said } = details
  const news = JSON.stringify(said)
  const isSameRevision = known?.report.revision === report.revision
  const isSame =
    isSameRevision &&
    known.state === state &&
    known.problem === problem &&
    known.details.turn?.state === details.turn?.state
  const hasDied = problem?.kind === 'died' && problem.since !== known?.problem?.since
  const isBack =
    state === 'alive' && (hasDied || known?.state === 'silent' || known?.state === 'left')
  return {
    signer,
    relay,
    run,
    weight: 1 + Math.floor((textBytesOf(report) + news.length) / 512),
    report,
    details,
    news,
    everyMs,
    through,
    state,
    problem,
    death: known?.death ?? null,
    knownSince,
    aliveSince: known === undefined || isBack ? now : known.aliveSince,
    changedAt: isSame ? known.changedAt : now,
    revisionSince: isSameRevision && !isBack ? known.revisionSince : now,
    heardAt: now,
    heardTick: tick,
  }
}

/** Returns `before` itself if the problem is the same. */
function problemAfter(
  before: RegistryEntry['problem'],
  { problem }: ReplicaReport,
  now: Ms,
): RegistryEntry['problem'] {
  if (problem === undefined) return undefined
  const { forMs = 0, ...rest } = problem
  const hasDiedAgain = before?.kind === 'died' && now - forMs > before.since + peerGapMs
  if (before?.kind !== rest.kind || before.revision !== rest.revision || hasDiedAgain) {
    return withFields(rest, { since: Math.max(0, now - forMs) })
  }
  return before.why === rest.why ? before : withFields(rest, { since: before.since })
}

const roomFor = ({ state }: RegistryEntry): 'units' | 'unreporting' =>
  state === 'unreporting' ? state : 'units'
