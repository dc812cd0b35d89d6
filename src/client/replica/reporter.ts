/**
 * Tells the cluster what one replica runs with: at once after each change of its state, and as a heartbeat. A report that
 * fails changes nothing for the replica.
 */
import { randomBytes } from 'node:crypto'
import {
  artifactOf,
  fitReadMode,
  limits,
  reasonOf,
  type Reader,
  type ReadMode,
  type ReportBody,
  type ReportDetails,
  type ReportedAttempt,
  type ReportedTurn,
  type RequestCounts,
  type ReplicaProblem,
  type ReplicaReport,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError, messageOf } from '../../base/errors.js'
import { maxOf } from '../../base/lists.js'
import { ReportDates } from '../../base/report-dates.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import { composeReport, signAsync, type CountersignClient } from '../api/index.js'
import type { Turn, TurnQuestion } from '../../domain/rollouts/index.js'
import {
  lookUpMsMax,
  announceMsMax,
  heartbeatMsMin,
  leaveMsMax,
  usualReportEveryMs,
} from './limits.js'
import { realClock, withinTime, type ReplicaClock } from './time.js'
import type { AskNodeForTurn } from './turns.js'

export interface ReporterOptions {
  readonly client: Pick<CountersignClient, 'report'>
  readonly reader: Reader
  readonly reads: readonly string[]
  readonly readMode?: ReadMode | undefined
  readonly isOnlySignalled?: boolean | undefined
  readonly hasNoHealthCheck?: boolean | undefined
  /** The image or version that the program runs. */
  readonly artifact?: string | undefined
  /** Without a key the reports are plain, which only an edge on the same machine accepts. */
  readonly key:
    | (Pick<ReportBody, 'clusterId' | 'person'> & { readonly signer: AsyncSigner })
    | undefined
  readonly everyMs: number | undefined
  /** `ask` throws or rejects if the service is unwell. It has as long as a heartbeat, or `withinMs`. */
  readonly health: { readonly ask: () => unknown; readonly withinMs?: number } | undefined
  /** Called when the service turns unhealthy, and when it recovers. */
  readonly healthChanged?: () => void
  /** Returns the changes that the replica lacks because it cannot verify them. */
  readonly skipped?: () => readonly { readonly revision: number }[] | undefined
  /** Returns the latest counts. They go with each report, and cause none. */
  readonly requests?: (() => RequestCounts | undefined) | undefined
  /** Removes secrets from a reason. */
  readonly hide: (why: string) => Promise<string>
  /** Called when reports begin to be refused, and not when they only get no answer. */
  readonly refused: (error: CountersignError) => void
  /** For a process that ends after one update while its service goes on. Its next start is then not taken for a crash. */
  readonly isOnce?: boolean
  readonly clock?: ReplicaClock
}

export type AskForOrder = (deadlineMs: number, signal: AbortSignal) => Promise<Turn>

export interface DatedProblem extends ReplicaProblem {
  /** When the harm began, by the steady clock. Each report turns it into `forMs`. */
  readonly since?: number | undefined
}

export interface ReportedReplicaState {
  /** The program has each delivery up to this revision, apart from those in the next two lists. */
  readonly revision: number
  /** What its check refuses, and what it has tried and given up. Only the second stops the turns of the others. */
  readonly heldBack?: readonly number[]
  readonly skipped?: readonly number[]
  /** The later deliveries that it has too. */
  readonly ahead?: readonly number[]
  /** The changes that it took before their stages reached it. */
  readonly early?: readonly number[]
  readonly problem?: DatedProblem | undefined
  readonly isWaiting?: boolean
  readonly isRestartDue?: boolean
  readonly attempt?: ReportedAttempt | undefined
}

const latestIn = ({ revision, ahead = [] }: ReportedReplicaState): number =>
  maxOf([revision, ...ahead])

export class Reporter {
  readonly #options: ReporterOptions
  readonly #clock: ReplicaClock
  readonly #everyMs: number
  readonly #runId = randomBytes(16).toString('hex')
  readonly #dates: ReportDates
  /** The details that never change. */
  readonly #constant: ReportDetails
  readonly #stop = new AbortController()
  /** Aborted when there is something new to report. */
  #wake = new AbortController()
  #state: ReportedReplicaState = { revision: 0 }
  /** When it last took newer values. If it goes back from them, the harm began then. */
  #appliedAt: number | undefined
  #unwell: DatedProblem | undefined
  #driftedAt: number | undefined
  #isOnlyWritten = false
  #unready: string | null = null
  #reason = { given: '', shown: '' }
  #isRefused = false
  #isAsking = false
  #first: Promise<void> = Promise.resolve()
  #runs: Promise<void> = Promise.resolve()
  #turn: ReportedTurn | undefined
  /** Called when the next report has been sent. */
  #onSent: (() => void)[] = []

  constructor(options: ReporterOptions) {
    this.#options = options
    this.#clock = options.clock ?? realClock
    this.#everyMs = options.everyMs ?? usualReportEveryMs
    const steadyMs = (): number => this.#clock.now()
    const wallMs = (): number => this.#clock.wallMs?.() ?? steadyMs()
    this.#dates = new ReportDates({ steadyMs, wallMs }, this.#runId)
    this.#constant = definedFields({
      artifact: artifactOf(options.artifact ?? '') || undefined,
      readMode: options.readMode && fitReadMode(options.readMode),
      isOnlySignalled: ifTrue(options.isOnlySignalled),
      hasNoHealthCheck: ifTrue(options.hasNoHealthCheck),
    })
  }

  get isRefused(): boolean {
    return this.#isRefused
  }

  /** The cluster's time, once a server has taken a signed report. */
  get clusterMs(): number | undefined {
    return this.#dates.isConfirmed ? this.#dates.timeAt() : undefined
  }

  get isHealthy(): boolean {
    return this.#unwell === undefined
  }

  start(): void {
    this.#runs = this.#run()
  }

  /**
   * Waits briefly for the first report. A service that crashes on its values at each start sends no other, and the nodes
   * see the crashes by its new `run`.
   */
  async announced(): Promise<void> {
    const waiting = withinTime(() => this.#first, announceMsMax, 'the report', this.#clock)
    await waiting.catch(() => undefined)
  }

  /** Returns how this replica asks for its turn. `client` must be allowed to read what the replica reads. */
  turnsAt(client: Pick<CountersignClient, 'turn'>, isInPlace: boolean): AskNodeForTurn {
    const replica = this.#asker()
    return ({ wasStopped, ...question }, signal) =>
      client.turn(
        { ...replica, ...question, isInPlace: isInPlace && !wasStopped },
        { signal, deadlineMs: lookUpMsMax },
      )
  }

  /** Returns how this replica asks about a comparison while it fails. */
  ordersAt(client: Pick<CountersignClient, 'turn'>): AskForOrder {
    const question = { ...this.#asker(), running: 0, revision: 0, waitedMs: 0, isInPlace: false }
    return (deadlineMs, signal) =>
      client.turn({ ...question, isFailing: true }, { signal, deadlineMs })
  }

  #asker(): Pick<TurnQuestion, 'person' | 'relay' | 'unit' | 'reads'> {
    const { reader, reads, key } = this.#options
    return { person: key?.person ?? '', relay: '', unit: reader.unit, reads }
  }

  /** Reports the turn, and resolves when a node has that report or is slow to take it. */
  async announce(turn: ReportedTurn | undefined): Promise<void> {
    this.#turn = turn
    const sent = new Promise<void>((resolve) => this.#onSent.push(resolve))
    this.#wake.abort()
    await withinTime(() => sent, heartbeatMsMin, 'the report', this.#clock).catch(() => undefined)
  }

  /** Gives new values a moment to take effect, and then asks whether the service is healthy with them. */
  async tryValues(): Promise<void> {
    const { signal } = this.#stop
    await this.#clock.pause(Math.min(this.#everyMs, heartbeatMsMin), signal)
    if (!signal.aborted) await this.checkHealth()
  }

  set(state: ReportedReplicaState): void {
    const before = this.#state
    this.#state = state
    const isSame = state.revision === before.revision && latestIn(state) === latestIn(before)
    if (isSame && state.attempt === before.attempt && isSameProblem(state.problem, before.problem))
      return
    if (latestIn(state) > latestIn(before) && state.problem?.kind !== 'reverted')
      this.#appliedAt = this.#clock.now()
    this.#wake.abort()
  }

  /** Drift is no `problem`, because the nodes would blame a change for a problem. */
  setDrifted(isDrifted: boolean): void {
    if (isDrifted === (this.#driftedAt !== undefined)) return
    this.#driftedAt = isDrifted ? this.#clock.now() : undefined
    this.#wake.abort()
  }

  setOnlyWritten(isOnlyWritten: boolean): void {
    if (isOnlyWritten === this.#isOnlyWritten) return
    this.#isOnlyWritten = isOnlyWritten
    this.#wake.abort()
  }

  /** The failure waits for the next heartbeat, because most starts fail a check or two. */
  setUnready(failure: string | null): void {
    this.#unready = failure
  }

  /** Begins the health checks. The first comes after one heartbeat, when the service has had time to start. */
  watchHealth(): void {
    if (this.#isAsking || this.#options.health === undefined) return
    this.#isAsking = true
    void this.#askHealth()
  }

  /** Asks once whether the service is healthy. */
  async checkHealth(): Promise<void> {
    const { health } = this.#options
    if (health === undefined) return
    const { ask, withinMs = Math.max(this.#everyMs, heartbeatMsMin) } = health
    const before = this.#unwell
    try {
      await withinTime(ask, withinMs, 'the health check', this.#clock)
      this.#unwell = undefined
    } catch (thrown) {
      const revision = before?.revision ?? latestIn(this.#state)
      const isUnconfirmed = before === undefined && this.#turn?.state === 'taking'
      const since = isUnconfirmed ? this.#appliedAt : before?.since
      this.#unwell = { kind: 'failing', revision, why: messageOf(thrown), since }
    }
    // A reason may differ each time, so only a change between well and unwell is reported at once.
    if ((before === undefined) === this.isHealthy) return
    this.#wake.abort()
    this.#options.healthChanged?.()
  }

  /** Sends a last report. */
  async stop({ hasLeft }: { readonly hasLeft: boolean }): Promise<void> {
    this.#stop.abort()
    this.#wake.abort()
    await this.#runs
    await this.#send({ deadlineMs: leaveMsMax }, hasLeft)
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop
    // The client gives each node a third of this, so a node that hangs costs one heartbeat.
    const deadlineMs = 3 * Math.max(this.#everyMs, heartbeatMsMin)
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      this.#wake = new AbortController()
      const due = this.#clock.pause(this.#everyMs, this.#wake.signal)
      const listeners = this.#onSent.splice(0)
      const sent = this.#send({ deadlineMs, signal }, false).then(() => {
        for (const listener of listeners) listener()
      })
      if (isFirst) this.#first = sent
      await Promise.all([sent, due])
    }
  }

  async #askHealth(): Promise<void> {
    const { signal } = this.#stop
    for (;;) {
      await this.#clock.pause(this.#everyMs, signal)
      if (signal.aborted) return
      await this.checkHealth()
    }
  }

  async #send(how: Parameters<CountersignClient['report']>[1], hasLeft: boolean): Promise<void> {
    const { client, key, refused } = this.#options
    try {
      const plain = { everyMs: this.#everyMs, units: [await this.#replica(hasLeft)] }
      if (key === undefined) await client.report(plain, how)
      else {
        await this.#dates.send(async (date) =>
          client.report({ envelope: await this.#signed(key, { ...date, ...plain }) }, how),
        )
      }
      this.#isRefused = false
    } catch (thrown) {
      const { code, message, details } = CountersignError.from(thrown)
      if (this.#isRefused || errorTable[code].retryable || code === 'CANCELLED') return
      this.#isRefused = true
      const why = `The reports of this replica are refused, so rollouts do not see it: ${message}`
      refused(new CountersignError(code, why, { details, cause: thrown }))
    }
  }

  async #signed(
    { clusterId, person, signer }: NonNullable<ReporterOptions['key']>,
    dated: Pick<ReportBody, 'source' | 'at' | 'everyMs' | 'units'>,
  ) {
    const head = { clusterId, person, keyId: signer.keyId }
    return (await signAsync(composeReport({ ...head, ...dated }), signer)).envelope
  }

  async #replica(hasLeft: boolean): Promise<ReplicaReport> {
    const { reader, reads, isOnce = false } = this.#options
    const { revision, heldBack = [] } = this.#state
    const details = this.#details()
    const own = this.#dated(this.#state.problem)
    const unwell = this.#dated(this.#unwell)
    // A change that is left out may stay so for long, and must not hide that the service is down.
    // Unless it is only held back, the failure names it, which keeps its turns stopped.
    const isHeldBack = own?.kind === 'refused' && heldBack.includes(own.revision)
    const problem =
      own === undefined || unwell === undefined || own.kind === 'failing'
        ? (own ?? unwell)
        : { ...unwell, revision: Math.max(unwell.revision, isHeldBack ? 0 : own.revision) }
    return {
      unit: reader.unit,
      reads,
      revision,
      ...(reader.labels && { labels: reader.labels }),
      ...(!isOnce && { run: this.#runId }),
      ...(problem && { problem: { ...problem, why: await this.#shown(problem.why ?? '') } }),
      ...(hasLeft && { presence: 'left' }),
      ...this.#constant,
      ...details,
    }
  }

  #details(): ReportDetails {
    const { isWaiting, heldBack, skipped = [], ahead, early, attempt, isRestartDue } = this.#state
    if (isWaiting === true) return { isWaiting }
    const unverified = (this.#options.skipped?.() ?? []).map(({ revision }) => revision)
    const turn = this.#turn
    return definedFields({
      heldBack: newestOf(heldBack),
      skipped: newestOf([...unverified, ...skipped]),
      ahead: newestOf(ahead),
      early: newestOf(early),
      turn: turn?.alone ? { ...turn, alone: turn.alone.slice(-limits.reportRevisionsMax) } : turn,
      comparison: attempt,
      isRestartDue: ifTrue(isRestartDue),
      isOnlyWritten: ifTrue(this.#isOnlyWritten),
      driftedAt: this.#driftedAt === undefined ? undefined : this.#dates.timeAt(this.#driftedAt),
      unready: this.#unready === null ? undefined : reasonOf(this.#unready),
      requests: this.#options.requests?.(),
    })
  }

  #dated(given: DatedProblem | undefined): ReplicaProblem | undefined {
    if (given === undefined) return undefined
    const { since = given.kind === 'reverted' ? this.#appliedAt : undefined, ...problem } = given
    if (since === undefined) return problem
    return { ...problem, forMs: Math.max(0, Math.round(this.#clock.now() - since)) }
  }

  async #shown(given: string): Promise<string> {
    if (given !== this.#reason.given) {
      this.#reason = { given, shown: reasonOf(await this.#options.hide(given)) }
    }
    return this.#reason.shown
  }
}

const ifTrue = (value: boolean | undefined): true | undefined => value === true || undefined

const newestOf = (revisions: readonly number[] = []): readonly number[] | undefined =>
  revisions.length === 0 ? undefined : revisions.slice(-limits.reportRevisionsMax)

function isSameProblem(a: ReplicaProblem | undefined, b: typeof a): boolean {
  return a?.kind === b?.kind && a?.revision === b?.revision && a?.why === b?.why
}
