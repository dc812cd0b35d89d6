/**
 * Signs what this node concludes from the reports of replicas: the tallies that select and pass stages and end incidents,
 * and the detections that ask for a rollback. The state machine counts them.
 */
import { randomBytes } from 'node:crypto'
import {
  features,
  predates,
  replicaReportsTrigger,
  type Hex16,
} from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import {
  findOutsideCauses,
  isFailing,
  Verdicts,
  type KnownReplica,
  type RollbackObstacle,
  type ServiceRequests,
  type StageHold,
  type Turn,
  type TurnQuestion,
  type RolloutVerdict,
  firstHarmOf,
  firstOf,
  blamedRequestsText,
  stragglerOf,
  type StageFailure,
} from '../../../domain/rollouts/index.js'
import { encodeDetached, messageDigest, type JsonObject } from '../../../core/signing/index.js'
import type { MachineEvent } from '../../../core/state-machine/index.js'
import { inRounds } from '../clock.js'
import { logTimeBehindMaxMs } from '../incidents/limits.js'
import { OwnService, type DetectorOptions } from '../incidents/own-service.js'
import type { Statement, Subscription, ReplicasPort } from '../ports/index.js'
import { Conclusions, type ResponderSituation, type ConclusionTally } from './conclusions.js'
import { HarmRecords } from './harm-records.js'
import { RecentChanges, type RecentChange } from './recent-changes.js'

const checkEveryMs = 500
/** A check looks at every replica, so with more than these it runs in every second round. */
const manyReplicas = 2000
const resendAfterMs = 2000
/** This stays below what the leader takes from one node, and leaves room for detections. */
const talliesInRoundMax = 2
/**
 * After a `select`, a node waits this part of the agreement window before the next, and twice as long each time, up to
 * the longest. So a view that keeps changing stays within `selectsPerWindowMax`.
 */
const selectGap = { first: 1 / 64, longest: 1 / 4 }
const certainPpm = 1_000_000

/** Tallies are signed in `watch` mode too, or no stage could pass. */
interface ReplicaResponderOptions extends Omit<DetectorOptions, 'key'> {
  /** A node without a detector's key signs nothing, and still has verdicts for those who ask it. */
  readonly key: DetectorOptions['key'] | null
  readonly units: ReplicasPort
  /** False while this node knows no leader. Silence may then be its own. */
  readonly isInTouch: () => boolean
  /** True if the metric has data, and this node sees no problem in it. */
  readonly isSignalGood: (name: string) => boolean
  readonly timeSlices: Pick<TimeSlices, 'run'>
}

/** A statement that is resent for as long as the node would sign it again. */
interface Said {
  /** Equal for conclusions that the statement still expresses. */
  readonly gist: string
  readonly statement: Statement
  readonly signedMs: number
  sentMs: number
}

type Sign = (
  word: 'tally' | 'detect',
  body: JsonObject,
  detached?: readonly Uint8Array[],
) => Statement

const isTally = ({ gist }: Said): boolean => gist !== 'rollback' && gist !== 'freeze'

export class ReplicaResponder {
  readonly #options: ReplicaResponderOptions
  readonly #service: OwnService | null
  readonly #verdicts = new Verdicts()
  readonly #recent: RecentChanges
  readonly #conclusions = new Conclusions()
  readonly #harms = new HarmRecords()
  #said = new Map<Hex16, Said>()
  /** For each change, until when this node's detection counts. */
  readonly #quietUntil = new Map<Hex16, number>()
  /** For each change, this node's latest `select` in the log, and how long it waits after it. */
  readonly #selected = new Map<Hex16, { readonly atMs: number; readonly gapMs: number }>()
  /** Changes that cannot be rolled back, because their paths were written since. */
  readonly #closed = new Set<Hex16>()
  #heardIndex = 0
  #isChecking = false
  #isWatching = false
  #skipsRound = false
  #subscription: Subscription | null = null
  #cancel: () => void = () => undefined

  constructor(options: ReplicaResponderOptions) {
    this.#options = options
    const { key } = options
    this.#service = key && new OwnService({ ...options, key }, features.unitReports)
    this.#recent = new RecentChanges(options.machine.reads)
  }

  start(): void {
    const { node, clock, timeSlices } = this.#options
    this.#subscription = node.onApplied(({ events, index }) => {
      this.#heardIndex = index
      this.#recent.applied(events, index, clock.wallMs())
      for (const event of events) this.#applied(event)
    })
    this.#cancel = inRounds(clock, checkEveryMs, () => {
      const isSkipped = this.#isChecking || this.#skipsRound
      this.#skipsRound = false
      if (isSkipped) return
      this.#isChecking = true
      void timeSlices.run(this.#untilStopped(this.#check())).finally(() => {
        this.#isChecking = false
      })
    })
  }

  stop(): void {
    this.#cancel()
    this.#subscription?.close()
    this.#subscription = null
  }

  verdictOn(changeId: Hex16): RolloutVerdict | undefined {
    return this.#isWatching ? this.#verdicts.about(changeId)?.verdict : undefined
  }

  requestsOn(changeId: Hex16, maySee?: (read: string) => boolean): readonly ServiceRequests[] {
    return this.#verdicts.requests.about(changeId, maySee)
  }

  requestAlarms(): Verdicts['requests']['alarms'] {
    return this.#isWatching ? this.#verdicts.requests.alarms : new Map()
  }

  requestsPerSecond(replica: KnownReplica): number | undefined {
    return this.#verdicts.requests.requestsPerSecond(replica)
  }

  holdOn(changeId: Hex16): StageHold | undefined {
    return this.#conclusions.holdOn(changeId)
  }

  /** Tells a failing replica what to try. */
  orderFor(question: TurnQuestion): Turn {
    if (this.#options.mode === 'watch') return { state: 'free', askAgainMs: 0 }
    return this.#isWatching
      ? this.#verdicts.answer(question)
      : { state: 'unknown', askAgainMs: 2000 }
  }

  passesAt(changeId: Hex16): number | undefined {
    return this.#conclusions.passesAt(changeId)
  }

  *#untilStopped(steps: Steps<void>): Steps<void> {
    while (this.#subscription !== null && steps.next().done !== true) yield 0
  }

  *#check(): Steps<void> {
    const { units, machine, isInTouch, isSignalGood, clock } = this.#options
    // Completeness is asked before the list begins, and the changes are read after it, so that no replica is ahead of them.
    const isComplete = units.isComplete()
    const known = yield* units.units()
    this.#skipsRound = known.length > manyReplicas
    const troubled = yield* filterInSteps(
      known,
      (replica) =>
        replica.problem !== undefined ||
        (replica.stops?.length ?? 0) > 1 ||
        isFailing(replica) ||
        replica.comparison !== undefined,
    )
    this.#isWatching = known.length > 0 && isComplete && isInTouch()
    if (!this.#isWatching) {
      this.#conclusions.interrupt()
      return
    }
    if (machine.status().appliedIndex !== this.#heardIndex) this.#recent.outdate()
    const changes = yield* this.#recent.read()
    this.#keep(changes)
    const history = {
      changes: changes.map(({ reach }) => reach),
      revisionAt: this.#recent.revisionAt,
    }
    const nowMs = clock.wallMs()
    const outsideCauses = yield* findOutsideCauses(
      { units: known, troubled, nowMs },
      history,
      machine.reads,
    )
    const situation: ResponderSituation = {
      nowMs,
      listensSince: units.listensSince(),
      units: known,
      troubled,
      history,
      outsideCauses,
      reads: machine.reads,
      obstacleOf: (changeId) => this.#obstacleOf(changeId, nowMs),
      rulingOn: (changeId) => this.#verdicts.about(changeId),
      isSignalGood,
      isSuspect: (changeId) => this.#verdicts.requests.isSuspect(changeId),
      hasHarmed: (changeId) => this.#harms.of(changeId) !== undefined,
    }
    yield* this.#verdicts.update(changes, situation)
    yield* this.#respond(changes, situation)
  }

  #obstacleOf(changeId: Hex16, nowMs: number): RollbackObstacle | undefined {
    const { machine, mode } = this.#options
    return (
      machine.reads.rollbackObstacle(changeId, nowMs) ??
      (mode === 'watch' ? 'turned-off' : undefined)
    )
  }

  *#respond(changes: readonly RecentChange[], situation: ResponderSituation): Steps<void> {
    const service = this.#service
    const person = service?.person() ?? null
    if (service === null || person === null || service.isPending()) {
      this.#conclusions.interrupt()
      return
    }
    const sign: Sign = (word, body, detached) => service.sign(word, person, body, detached)
    yield* this.#harms.observe(changes, situation)
    const wanted = new Map<Hex16, Said>()
    for (const change of changes) {
      const conclusion = yield* this.#conclusions.about(change, situation)
      if (conclusion === null) continue
      const said =
        conclusion.kind === 'tally'
          ? this.#tally(sign, change, conclusion.tally)
          : this.#detection(sign, change, conclusion.failure)
      if (said !== null) wanted.set(change.changeId, said)
      yield 0
    }
    this.#said = wanted
    this.#send()
  }

  #keep(changes: readonly RecentChange[]): void {
    this.#conclusions.keep(changes)
    for (const memory of [this.#quietUntil, this.#selected, this.#closed]) {
      for (const id of memory.keys()) {
        if (!changes.some(({ changeId }) => changeId === id)) memory.delete(id)
      }
    }
  }

  #send(): void {
    const { clock, node } = this.#options
    const nowMs = clock.monotonicMs()
    const due = [...this.#said.values()]
      .filter(({ sentMs }) => nowMs >= sentMs + resendAfterMs)
      .sort((a, b) => a.sentMs - b.sentMs)
    const tallies = due.filter(isTally).slice(0, talliesInRoundMax)
    for (const said of [...due.filter((one) => !isTally(one)), ...tallies]) {
      said.sentMs = nowMs
      node.pass(said.statement)
    }
  }

  /** Returns the earlier statement if it says the same and is recent. New bytes are needed once the old have aged. */
  #once(changeId: Hex16, gist: string, sign: () => Statement): Said {
    const { clock, agreementMs } = this.#options
    const nowMs = clock.monotonicMs()
    const before = this.#said.get(changeId)
    if (before?.gist === gist && nowMs < before.signedMs + agreementMs) return before
    return { gist, statement: sign(), signedMs: nowMs, sentMs: -resendAfterMs }
  }

  #tally(sign: Sign, change: RecentChange, tally: ConclusionTally): Said | null {
    const { changeId, contentDigest, delivery, tallies } = change
    const { verdict, selection, counts, ...times } = tally
    const stage = delivery.moves.length - 1
    const textOf = (one: Pick<ConclusionTally, 'selection'>): string =>
      JSON.stringify([one.selection?.cutPpm, one.selection?.units])
    const own = tallies.find((one) => one.node === this.#options.nodeId && one.verdict === verdict)
    if (own !== undefined && (verdict !== 'select' || textOf(own) === textOf(tally))) return null
    if (verdict === 'select' && this.#isBackingOff(changeId)) return null
    const gist = `${verdict} ${stage} ${verdict === 'select' ? textOf(tally) : times.since}`
    return this.#once(changeId, verdict === 'recovered' ? verdict : gist, () =>
      sign('tally', {
        changeId,
        contentDigest,
        stage,
        verdict,
        counts: { ...counts },
        ...times,
        ...(selection && { selection: { ...selection } }),
        ...(verdict === 'recovered' && this.#harmOf(changeId)),
      }),
    )
  }

  #harmOf(changeId: Hex16): JsonObject {
    const found = this.#harms.of(changeId)
    if (found === undefined) return {}
    const { harmedAt, ending } = found
    if (predates(this.#options.machine.status(), 'incidentEndings')) return { harmedAt }
    return { harmedAt, ending: { ...ending } }
  }

  #isBackingOff(changeId: Hex16): boolean {
    const last = this.#selected.get(changeId)
    return last !== undefined && this.#options.clock.monotonicMs() < last.atMs + last.gapMs
  }

  #backOff(changeId: Hex16): void {
    const { clock, agreementMs } = this.#options
    const before = this.#selected.get(changeId)?.gapMs
    const gapMs = Math.min(
      before === undefined ? agreementMs * selectGap.first : 2 * before,
      agreementMs * selectGap.longest,
    )
    this.#selected.set(changeId, { atMs: clock.monotonicMs(), gapMs })
  }

  #detection(sign: Sign, change: RecentChange, failure: StageFailure): Said | null {
    const { clock, mode, log, nodeId } = this.#options
    const { changeId, contentDigest, triggers, until = Infinity, mayFreeze } = change
    const nowMs = clock.wallMs()
    if (!triggers.includes(replicaReportsTrigger) || nowMs >= until) return null
    if (clock.monotonicMs() < (this.#quietUntil.get(changeId) ?? 0)) return null
    const { requests } = failure
    const why = requests
      ? blamedRequestsText(requests)
      : `${failure.failed.length} of ${failure.reached} replicas with the change failed`
    const action = this.#closed.has(changeId) ? 'freeze' : 'rollback'
    if (mode === 'watch' || (action === 'freeze' && !mayFreeze)) {
      log.warn({ changeId, why, mode }, 'replicas have failed, and this node cannot act on it')
      this.#keepQuiet(changeId)
      return null
    }
    return this.#once(changeId, action, () => {
      log.warn({ changeId, why, action }, 'a change is blamed')
      const times = {
        from: Math.floor(Math.min(nowMs, firstHarmOf(failure.failed), requests?.since ?? nowMs)),
        to: Math.ceil(nowMs),
      }
      const stragglers = firstOf(failure.failed.flatMap((one) => stragglerOf(one) ?? []))
      // Only those who may read all this get the replicas' reasons.
      const named = failure.failed.filter(({ unit }) =>
        stragglers.some((one) => one.unit === unit.unit),
      )
      const reads = [...new Set(named.flatMap(({ unit }) => unit.reads))]
      const found = { node: nodeId, signal: replicaReportsTrigger, ...times, why, reads }
      const evidence = encodeDetached(
        { format: 1, ...found, stragglers: stragglers.map((one) => ({ ...one })) },
        randomBytes(16).toString('hex'),
      )
      const body = {
        changeId,
        contentDigest,
        trigger: replicaReportsTrigger,
        action,
        sources: ['units'],
        ...times,
        scorePpm: certainPpm,
        leadPpm: certainPpm,
        evidenceDigest: evidence.digest,
      }
      return sign('detect', body, [evidence.bytes])
    })
  }

  #applied(event: MachineEvent): void {
    if (event.kind === 'detected') {
      const isOwn = event.node === this.#options.nodeId && event.trigger === replicaReportsTrigger
      if (isOwn) this.#keepQuiet(event.changeId)
    } else if (event.kind === 'tallied') {
      const isOwn = event.node === this.#options.nodeId
      if (isOwn && event.verdict === 'select') this.#backOff(event.changeId)
    } else if (event.kind === 'staged') {
      this.#selected.delete(event.changeId)
    } else if (event.kind === 'refused' && event.changeId !== undefined) {
      const { changeId, refusal } = event
      const said = this.#said.get(changeId)
      if (said === undefined) return
      const { type, body } = said.statement.envelope
      if (messageDigest(type, body) !== event.messageDigest) return
      this.#options.log.info({ changeId, code: refusal.code }, 'the report on replicas was refused')
      // A tally that came too late must not keep this node from reporting a failure.
      if (isTally(said)) return
      if (refusal.code === 'ROLLBACK_CONFLICT' && !this.#closed.has(changeId)) {
        this.#closed.add(changeId)
      } else this.#keepQuiet(changeId)
    }
  }

  /** A detection that is repeated while the first one counts would be refused. */
  #keepQuiet(changeId: Hex16): void {
    const { clock, agreementMs } = this.#options
    this.#quietUntil.set(changeId, clock.monotonicMs() + agreementMs + logTimeBehindMaxMs)
  }
}
