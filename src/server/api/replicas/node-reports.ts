/** What one node hears of replicas: from its clients, from its own relay, and from the other nodes. */
import type { Id, ReportBody } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { timeSlices } from '../../../base/time-slices.js'
import { TurnTimes, type KnownReplica, type Taken } from '../../../domain/rollouts/index.js'
import type { Clock, PassedReports, PeerReports, PresentState } from '../../node/ports/index.js'
import type { Envelope, Signer } from '../../../core/signing/index.js'
import type { KnownSimulation, TrialProgram } from '../../../wire/index.js'
import type { ReaderFinding } from '../../../domain/queries/index.js'
import { activeOwnerOf } from '../access/index.js'
import { findStragglers, type Fleet } from './adoptions.js'
import { SkippedStagesCheck, type SkippedStagesReads } from './skipped-stages.js'
import { IncidentSurvey, type SurveyReads } from './incidents/incident-survey.js'
import { ReportIntake } from './reports/intake.js'
import { waitingReportBytesMax } from './limits.js'
import { Listening, reportTickMs } from './reports/listening.js'
import { ReaderSurvey } from './stuck-readers/reader-survey.js'
import { ReportRelay } from './reports/relay.js'
import type { Sightings } from './stuck-readers/sightings.js'
import { standsInBy } from './reports/stands-in.js'
import { TurnQueues, type DeliveryReads } from './turn-requests.js'

export interface NodeReportsOptions extends Pick<
  Fleet,
  'deliveries' | 'findings' | 'review' | 'signalProblems' | 'simulations' | 'trials'
> {
  readonly present: PresentState
  readonly reads: SurveyReads & SkippedStagesReads & DeliveryReads
  readonly clock: Pick<Clock, 'wallMs' | 'after'>
  readonly peers: PeerReports
  /** The detector's key, with which this node relays plain reports. */
  readonly key: Signer | null
  /** Returns the content of ca.pem. */
  readonly trustedCas?: () => string
}

/** One frame in this time, of about this size, leaves the stream to a peer free for Raft's messages. */
const frameEveryMs = 25
const frameBytes = 64 * 1024
/** The registry takes a peer's replicas for unknown, and not silent, if it is not heard this often. */
const heartbeatMs = 2 * reportTickMs
const surveyEveryMs = 2000

interface Outgoing {
  readonly reports: Envelope[]
  readonly missed: Set<Id>
  bytes: number
  readers?: readonly ReaderFinding[]
  guests?: readonly ReaderFinding[]
  trialPrograms?: readonly TrialProgram[]
  simulations?: readonly KnownSimulation[]
}

export class NodeReports implements Fleet {
  readonly deliveries: Fleet['deliveries']
  readonly signalProblems: Fleet['signalProblems']
  readonly findings: Fleet['findings']
  readonly review: Fleet['review']
  readonly trials: Fleet['trials']
  readonly simulations: Fleet['simulations']
  readonly incidents: IncidentSurvey
  readonly skippedStages: SkippedStagesCheck
  readonly intake: ReportIntake
  readonly sightings: Sightings
  readonly turnTimes = new TurnTimes()
  readonly #survey: ReaderSurvey
  readonly #options: NodeReportsOptions
  readonly #listening: Listening
  readonly #relay: ReportRelay
  readonly #outgoing = new Map<string, Outgoing>()
  #incomingBytes = 0
  #incoming = Promise.resolve()
  #advancing: Promise<void> | null = null
  #surveying: Promise<void> | null = null
  #surveyedAtMs = 0
  #sentAtMs = 0
  #cancelFlush: (() => void) | null = null

  constructor(options: NodeReportsOptions) {
    const { present, clock, key } = options
    this.#options = options
    this.findings = options.findings
    this.review = options.review
    this.trials = options.trials
    this.simulations = options.simulations
    this.deliveries = options.deliveries
    this.signalProblems = options.signalProblems
    this.#survey = new ReaderSurvey(
      this,
      present,
      () => this.#listening.now(),
      undefined,
      options.trustedCas,
    )
    this.incidents = new IncidentSurvey(this, options.reads)
    this.skippedStages = new SkippedStagesCheck(this, options.reads)
    this.sightings = this.#survey.sightings
    this.#listening = new Listening(() => clock.wallMs(), { standsIn: standsInBy(present, clock) })
    this.#relay = new ReportRelay({
      clusterId: () => present.clusterId(),
      clock,
      signer: () => {
        const person = key === null ? undefined : activeOwnerOf(present, key.keyId)
        return key === null || person === undefined ? null : { person, key }
      },
      send: async (envelope) => {
        if (timeSlices.isSpent(envelope.body.length)) await timeSlices.next()
        await this.intake.signed(envelope)
      },
    })
    const node = { signed: this.#keep.bind(this), missed: this.#missed.bind(this) }
    const queues = new TurnQueues({ fleet: this, reads: options.reads, present, clock, timeSlices })
    this.intake = new ReportIntake({
      present,
      clock,
      relay: this.#relay,
      node,
      turn: queues.turn.bind(queues),
    })
    options.peers.listen(this.#received.bind(this))
  }

  units(): Steps<readonly KnownReplica[]> {
    return this.#listening.registry.units()
  }

  hasUnits(): boolean {
    return this.#listening.registry.size > 0
  }

  isComplete(): boolean {
    return this.#listening.registry.isComplete(this.#listening.now())
  }

  listensSince(): number {
    return this.#listening.registry.startedAt
  }

  guests(): readonly ReaderFinding[] {
    return this.#survey.guests
  }

  readers(): readonly ReaderFinding[] {
    return this.#survey.all
  }

  async stragglers(replicas: readonly KnownReplica[]): Promise<number> {
    if (replicas.length === 0) return 0
    const changes = await timeSlices.run(paced(this.#options.deliveries))
    return (await timeSlices.run(findStragglers(this, replicas, changes))).stragglers.size
  }

  /** Call it every `reportTickMs`. Never rejects. */
  async tick(): Promise<void> {
    const { registry } = this.#listening
    const nowMs = this.#listening.now()
    this.#advancing ??= timeSlices
      .run(registry.advance(nowMs))
      .finally(() => (this.#advancing = null))
    if (registry.size > 0 && Math.abs(nowMs - this.#sentAtMs) >= heartbeatMs) this.#flushSoon()
    if (Math.abs(nowMs - this.#surveyedAtMs) >= surveyEveryMs) {
      this.#surveyedAtMs = nowMs
      this.#surveying ??= this.#runSurveys().finally(() => (this.#surveying = null))
    }
    this.#passOnTrials()
    await Promise.all([this.#advancing, this.#surveying, this.#relay.tick()])
  }

  stop(): void {
    this.#options.peers.listen(() => undefined)
    this.#cancelFlush?.()
  }

  /** News that a busy peer misses is repeated later. */
  #passOnTrials(): void {
    const programs = this.trials?.tick() ?? []
    const simulations = this.simulations?.tick() ?? []
    if (programs.length + simulations.length === 0) return
    for (const peer of this.#options.peers.ids()) {
      if (programs.length > 0) this.#to(peer).trialPrograms = programs
      if (simulations.length > 0) this.#to(peer).simulations = simulations
    }
    this.#flushSoon()
  }

  async #runSurveys(): Promise<void> {
    // A node that cannot read its state keeps the last lists.
    await timeSlices.run(this.incidents.update(this.#listening.now())).catch(() => undefined)
    await timeSlices.run(this.#survey.update()).catch(() => undefined)
    const { own, ownGuests } = this.#survey
    if (own.length + ownGuests.length === 0) return
    for (const peer of this.#options.peers.ids()) {
      this.#to(peer).readers = own
      this.#to(peer).guests = ownGuests
    }
    this.#flushSoon()
  }

  #keep(body: ReportBody, envelope: Envelope, through: string | null): Taken {
    const nowMs = this.#listening.now()
    const taken = this.#listening.registry.take(body, nowMs, through)
    // The other node has taken it, so the clocks of the nodes differ, and the replica is not silent.
    if (taken === 'untimely' && through !== null)
      this.#listening.registry.missed(body.person, nowMs)
    if (taken === 'taken')
      for (const replica of body.units) this.turnTimes.hear(body.person, replica, nowMs)
    if (taken === 'taken' || taken === 'full') this.review?.hear(body)
    if (through !== null || (taken !== 'taken' && taken !== 'full')) return taken
    for (const peer of this.#options.peers.ids()) {
      const outgoing = this.#to(peer)
      if (outgoing.bytes > waitingReportBytesMax) outgoing.missed.add(body.person)
      else {
        outgoing.reports.push(envelope)
        outgoing.bytes += envelope.body.length
      }
    }
    this.#flushSoon()
    return taken
  }

  #missed(signer: Id): void {
    this.#listening.registry.missed(signer, this.#listening.now())
    for (const peer of this.#options.peers.ids()) this.#to(peer).missed.add(signer)
  }

  #to(peer: string): Outgoing {
    const outgoing = this.#outgoing.get(peer) ?? { reports: [], missed: new Set(), bytes: 0 }
    this.#outgoing.set(peer, outgoing)
    return outgoing
  }

  #flushSoon(): void {
    const { clock, peers } = this.#options
    this.#cancelFlush ??= clock.after(frameEveryMs, () => {
      this.#cancelFlush = null
      this.#sentAtMs = clock.wallMs()
      const ids = peers.ids()
      for (const peer of this.#outgoing.keys()) if (!ids.includes(peer)) this.#outgoing.delete(peer)
      for (const peer of ids) this.#flush(peer, this.#to(peer))
    })
  }

  #flush(peer: string, outgoing: Outgoing): void {
    const envelopes: Envelope[] = []
    let bytes = 0
    for (const envelope of outgoing.reports) {
      if (bytes >= frameBytes) break
      envelopes.push(envelope)
      bytes += envelope.body.length
    }
    const news = {
      missed: [...outgoing.missed],
      ...definedFields(outgoing, ['guests', 'readers', 'simulations', 'trialPrograms']),
    }
    if (this.#options.peers.send(peer, { envelopes, ...news })) {
      delete outgoing.guests
      delete outgoing.readers
      delete outgoing.simulations
      delete outgoing.trialPrograms
      outgoing.reports.splice(0, envelopes.length)
      outgoing.bytes -= bytes
      outgoing.missed.clear()
    }
    if (outgoing.reports.length > 0) this.#flushSoon()
  }

  /** A frame that is dropped here does not count as heard, so its replicas do not fall silent. */
  #received(from: string, passed: PassedReports): void {
    if (passed.readers ?? passed.guests)
      this.#survey.heard(from, passed.readers ?? [], passed.guests ?? [])
    if (passed.trialPrograms) this.trials?.hear(passed.trialPrograms)
    if (passed.simulations) this.simulations?.hear(passed.simulations)
    if (this.#incomingBytes > waitingReportBytesMax) return
    const bytes = passed.envelopes.reduce((sum, { body }) => sum + body.length, 256)
    this.#incomingBytes += bytes
    this.#incoming = this.#incoming.then(async () => {
      for (const envelope of passed.envelopes) {
        if (timeSlices.isSpent(envelope.body.length)) await timeSlices.next()
        // The intake counts a refusal, and the replica has had its answer from the other node.
        await this.intake.signed(envelope, from).catch(() => undefined)
      }
      this.#incomingBytes -= bytes
      this.#listening.registry.heardFrom(from, this.#listening.now(), passed.missed)
    })
  }
}
