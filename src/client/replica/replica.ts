/** The loop of a replica: whenever something has changed, it asks for a decision, carries that out, and stores its record. */
import { epochStartIndex } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { minOf } from '../../base/lists.js'
import type { PathRange } from '../../base/prefixes.js'
import { ComparisonAttempts } from './comparison/attempts.js'
import { findEarlierValues } from './comparison/earlier-values.js'
import { isAway } from './comparison/states.js'
import type { Contact } from './contact.js'
import { confirmCutOff, excuseCutOff, recordContact } from './decision/cut-offs.js'
import { wasTried } from './decision/faults.js'
import { advanceProbation, recordApply, recordOver, recordVerdict } from './decision/record.js'
import {
  beginAttempt,
  beginRetry,
  covers,
  pauseAttempt,
  recordRejection,
  recordRejectionElsewhere,
} from './decision/refusals.js'
import type {
  Apply,
  ValuesChoice,
  ReplicaDecision,
  ProgramHealth,
  Situation,
  ReplicaRecord,
} from './decision/types.js'
import { isReadBy, isUnset } from './decision/values.js'
import { deliveredIn, earlyIn, type FirstValues } from './first-values.js'
import { Inquiry } from './inquiry.js'
import type { Ledger } from './ledger.js'
import { retryMs, timerMsMax } from './limits.js'
import type { MirrorSnapshot } from './mirror.js'
import {
  harmIn,
  isWaiting,
  noticesOf,
  outdatedError,
  problemOf,
  revertedError,
  stateOf,
  whyOf,
  type ProblemPosition,
  type ReportedProblem,
} from './problems.js'
import type { Program } from './program.js'
import type { AskReplicas } from './replicas.js'
import type { AskForOrder, DatedProblem, Reporter } from './reporter.js'
import { Retries } from './retries.js'
import { realClock, type ReplicaClock } from './time.js'
import { Turns, type AskNodeForTurn } from './turns.js'

export interface ReplicaLoopOptions extends PathRange {
  readonly record: ReplicaRecord
  /** Stores the record. It does not reject. */
  readonly keep: (record: ReplicaRecord) => Promise<void> | undefined
  readonly reporter: Pick<Reporter, 'set' | 'announce' | 'clusterMs'> | undefined
  /** Without it, the replica knows no earlier values but its own. */
  readonly ledger: Ledger | undefined
  readonly askTurn: AskNodeForTurn | undefined
  /** Set if the replica can make its program use other values, as a comparison needs. */
  readonly askOrder?: AskForOrder | undefined
  /** Set if the program can reject values that have passed its check. */
  readonly askReplicas?: AskReplicas | undefined
  /** Without it, a new replica waits for its stage like any other. */
  readonly firstValues?: FirstValues
  readonly contact: Contact | undefined
  /** True if new values take a restart or a reload of another process. */
  readonly restarts: boolean
  readonly mayStop?: boolean
  /** True if nothing would show a rejection, as without a reload. Earlier ones then stay in force. */
  readonly isBlind?: boolean
  readonly clock?: ReplicaClock
  readonly random?: () => number
}

export class Replica {
  readonly #options: ReplicaLoopOptions
  readonly #clock: ReplicaClock
  readonly #turns: Turns
  readonly #stop = new AbortController()
  #program: Program | undefined
  #attempts: ComparisonAttempts | undefined
  #isSuspended = false

  // What the decision looks at.
  #snapshot: MirrorSnapshot | undefined
  #record: ReplicaRecord
  #isCutOff = false
  /** True from a rejection, a retry or a cut-off until the replica has found other values. */
  #isSearching = false
  /** This replica's share of a random delay. */
  #share: number

  // What the replica has said.
  #choice: ValuesChoice = { target: undefined }
  #used: ProblemPosition['used']
  #failure: DatedProblem | undefined
  #told: ReadonlySet<string> = new Set()

  #inquiry: Inquiry | undefined
  readonly #retries = new Retries()
  /** The snapshot of which the replica has taken all that it can. */
  #finished: MirrorSnapshot | undefined
  #timer = new AbortController()
  #next: Promise<void> | undefined
  #work: Promise<void> = Promise.resolve()
  #kept: Promise<void> | undefined
  #isWatchingContact = false

  constructor(options: ReplicaLoopOptions) {
    const { clock = realClock, random = Math.random } = options
    this.#options = options
    this.#clock = clock
    this.#record = options.record
    this.#share = random()
    this.#turns = new Turns({
      ask: options.askTurn,
      announce: (turn) => options.reporter?.announce(turn),
      answered: () => void this.wake(),
      warn: (text) => this.#program?.warn(text),
      clock,
    })
    this.#report()
  }

  get record(): ReplicaRecord {
    return this.#record
  }

  /** Why the replica does not run with the cluster's values. */
  get problem(): ReportedProblem | undefined {
    return problemOf(this.#position())
  }

  /** True if it reports, and only misses its first values. */
  get isWaiting(): boolean {
    return this.#options.reporter !== undefined && isWaiting(this.#position())
  }

  /** True if the nodes wait to hear how the program does with its latest values. */
  get isTakingTurn(): boolean {
    return this.#turns.isTaking || this.#attempts?.state.standIn !== undefined
  }

  /** True while a comparison may have given the program other values than those of the record. */
  get isComparing(): boolean {
    return this.#attempts !== undefined && isAway(this.#attempts.state.phase)
  }

  /** Gives the program its first values, and resolves with what was chosen. */
  async start(program: Program, { isCutOff = false } = {}): Promise<ValuesChoice> {
    this.#program = program
    this.#attempts = this.#newAttempts(program)
    this.#isCutOff = isCutOff
    const first = this.#settle(program)
    this.#work = first.catch(() => undefined)
    await first
    return this.#choice
  }

  /** Call it each time a node confirms the snapshot. It resolves when the replica has done what it can. */
  async update(snapshot: MirrorSnapshot): Promise<void> {
    this.#keep(advanceProbation(this.#record, this.#clock.now()))
    const isPending =
      this.#inquiry?.isIncomplete === true || this.#options.firstValues?.isPending === true
    if (this.#snapshot === undefined || snapshot !== deliveredIn(this.#snapshot))
      this.#snapshot = snapshot
    else if (!isPending) return
    await this.wake()
  }

  /** Reports the revision that the program uses, or 0, and its failure with it. */
  runsWith(revision: number, failure?: DatedProblem): void {
    const { running } = this.#record
    const { upTo, ahead = [] } = this.#used ?? {}
    if (revision === running?.values.revision) this.#used = running
    else if (revision !== upTo && !ahead.includes(revision))
      this.#used = { upTo: revision, ahead: [] }
    this.#failure = failure
    if (!this.#isSuspended) this.#attempts?.observe()
    this.#report()
    void this.wake()
  }

  /** Records how the program does with this revision, also after `stop`. A further `stop` waits until that is stored. */
  noteHealth(revision: number, isHealthy: boolean): void {
    if (revision === this.#record.running?.values.revision && !this.isComparing)
      this.#keep(recordVerdict(this.#record, isHealthy ? 'healthy' : 'failed', this.#clock.now()))
  }

  /** Makes the replica decide again. It does not reject: a replica that fails to decide leaves its program as it is. */
  wake(): Promise<void> {
    const program = this.#program
    if (program === undefined) return Promise.resolve()
    if (this.#next !== undefined) return this.#next
    this.#work = this.#work.then(async () => {
      this.#next = undefined
      await this.#settle(program).catch((thrown: unknown) => {
        program.problem(CountersignError.from(thrown))
        this.#wakeAt(this.#clock.now() + retryMs.min)
      })
    })
    this.#next = this.#work
    return this.#next
  }

  /** Call it as soon as the program has ended by itself. The replica then decides nothing until {@link resume}. */
  suspend(): void {
    this.#isSuspended = true
    this.#turns.leave()
  }

  /** Resolves to true if a comparison needs the program again. `prepare` makes ready for its start. */
  async resume(isFailure: boolean, prepare: () => Promise<void>): Promise<boolean> {
    if ((await this.#attempts?.afterEnd(isFailure)) !== true) return false
    await prepare()
    this.#isSuspended = false
    void this.wake()
    return true
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    this.#timer.abort()
    this.#turns.leave()
    await this.#work
    await this.#kept
  }

  #isStopped(): boolean {
    return this.#stop.signal.aborted || this.#isSuspended
  }

  #newAttempts(program: Program): ComparisonAttempts | undefined {
    const { askOrder: ask, ledger } = this.#options
    if (ask === undefined || ledger === undefined) return undefined
    const clock = this.#clock
    const range = this.#options
    return new ComparisonAttempts({
      program,
      ask,
      clock,
      signal: this.#stop.signal,
      findEarlier: async (id, running) => {
        const nowMs = clock.now()
        // One node can set the reporter's time back, which must not revive a rollback that has expired.
        const dateMs = Math.max(this.#dateMs(), Math.min(nowMs, clock.wallMs?.() ?? nowMs))
        const earlier = await findEarlierValues(id, running, { ledger, range, nowMs: dateMs })
        return earlier && { ...earlier, untilMs: nowMs + earlier.untilMs - dateMs }
      },
      running: () => this.#record.running?.values,
      failure: () => this.#failure,
      changed: () => {
        this.#report()
        void this.wake()
      },
    })
  }

  async #settle(program: Program): Promise<void> {
    const { firstValues } = this.#options
    for (let isFirst = true; !this.#isStopped(); isFirst = false) {
      if (firstValues !== undefined) await this.#addFirstValues(firstValues, program)
      const last = this.#inquiry
      const inquiry = this.#inquire(program, isFirst)
      if (inquiry.snapshot !== last?.snapshot) await this.#learnRejections(program)
      const situation = this.#situation(program)
      const decision = await inquiry.decide(situation, this.#stop.signal)
      if (firstValues !== undefined) await this.#unblockStart(firstValues, inquiry, decision)
      if (this.#isStopped() || inquiry.snapshot !== this.#snapshot) continue
      this.#keep(recordOver(this.#record, decision.over))
      const { action } = decision
      if (action.kind !== 'apply') {
        this.#attempts?.observe()
        this.#rest(program, situation, decision)
        await this.#attempts?.carryOut()
        return
      }
      // Restored nodes must first hear that it failed already, or they would blame the restore.
      const isRestore =
        (this.#record.running?.upTo ?? Infinity) < epochStartIndex(action.target.values.revision)
      await this.#turns.begin(action, situation.health === 'healthy' || isRestore)
      if (this.#isStopped() || inquiry.snapshot !== this.#snapshot) continue
      if ((await this.#apply(program, inquiry, situation, decision, action)) === 'later') return
    }
  }

  async #addFirstValues(firstValues: FirstValues, program: Program): Promise<void> {
    const snapshot = this.#snapshot
    if (snapshot === undefined) return
    const completed = await firstValues.complete(snapshot, this.#record, program)
    if (snapshot === this.#snapshot) this.#snapshot = completed
    else await this.#addFirstValues(firstValues, program)
  }

  async #unblockStart(
    firstValues: FirstValues,
    inquiry: Inquiry,
    { target, obstacle }: ValuesChoice,
  ): Promise<void> {
    const { snapshot, isIncomplete } = inquiry
    if (target !== undefined || obstacle === undefined || snapshot === undefined) return
    // A node's silence does not show that the replica needs a staged change.
    if (isIncomplete || !isUnset(this.#record.running?.values ?? [])) return
    const unblocked = await firstValues.unblock(snapshot, obstacle.fault, inquiry.staged)
    if (snapshot === this.#snapshot) this.#snapshot = unblocked
  }

  /** A new snapshot goes to the program before anything that it has rejected is tried again, so no emergency waits for that. */
  #inquire(program: Program, mayRetry: boolean): Inquiry {
    const { ledger, isBlind = false } = this.#options
    const last = this.#inquiry
    const nowMs = this.#clock.now()
    const isSame = last !== undefined && last.snapshot === this.#snapshot
    if (isSame && !(mayRetry && this.#retries.take(nowMs))) return last
    if (!isSame) this.#retries.restart(nowMs)
    // What has come meanwhile needs a turn of its own.
    if (!isSame && this.#snapshot !== undefined) this.#isSearching = false
    const isRetry = last === undefined || (isSame && this.#finished === this.#snapshot)
    // It is stored with the outcome, so that a crash in between forgets no rejection.
    this.#record = isRetry && !isBlind ? beginRetry(this.#record) : beginAttempt(this.#record)
    // A retry reuses the fetched history, unless a look-up has failed, a stage may have begun or a stand-in may have ended.
    if (!isSame || this.#choice.standInEndsAt !== undefined || last.mayBeOutdated)
      return (this.#inquiry = new Inquiry(this.#snapshot, program, ledger, this.#clock))
    last.forgetChecks()
    return last
  }

  /** A program that does not run cannot reject values. It would just fail to start with them. */
  async #learnRejections(program: Program): Promise<void> {
    const { askReplicas } = this.#options
    const { values } = this.#snapshot ?? {}
    const { running, verdict } = this.#record
    if (askReplicas === undefined || values === undefined || program.health() === 'healthy') return
    if (verdict === 'proven' && values.equals(running?.values)) return
    for (const writes of await askReplicas('rejected')) {
      const own = writes.filter(
        ({ path, undoes }) => undoes === undefined && isReadBy(this.#options, path),
      )
      this.#record = recordRejectionElsewhere(this.#record, own, values)
    }
  }

  #dateMs(): number {
    return this.#options.reporter?.clusterMs ?? this.#clock.wallMs?.() ?? this.#clock.now()
  }

  /**
   * While a comparison switches the values, the health from before it counts. Otherwise a program that it has stopped would
   * be started with the approved values. A replica that only compares its requests still waits for its turn.
   */
  #healthOf(program: Program): ProgramHealth {
    if (!this.isComparing) return program.health()
    return this.#attempts?.state.standIn?.symptom === 'requests' ? 'healthy' : 'failing'
  }

  #situation(program: Program): Situation {
    const { prefix, within, askTurn, contact, ledger, mayStop = false } = this.#options
    const { delayMs = 0, spreadMs = 0 } = program.delays?.() ?? {}
    const nowMs = this.#clock.now()
    this.#keep(advanceProbation(this.#record, nowMs))
    return {
      snapshot: this.#snapshot?.values,
      record: this.#record,
      health: this.#healthOf(program),
      turn: this.#turns.state,
      nowMs,
      dateMs: this.#dateMs(),
      traits: {
        prefix,
        within,
        mayStop,
        takesTurns: askTurn !== undefined,
        delayMs: this.#share * delayMs,
        spreadMs: this.#share * spreadMs,
        revertAfterMs: contact?.afterMs,
      },
      hasHistory: ledger !== undefined,
      isCutOff: this.#isCutOff,
      hasGivenUp:
        this.#isSearching ||
        (this.#finished === this.#snapshot && wasTried(harmIn(this.#choice)?.fault)),
    }
  }

  async #apply(
    program: Program,
    inquiry: Inquiry,
    situation: Situation,
    decision: ReplicaDecision,
    action: Apply,
  ): Promise<'done' | 'later'> {
    const { random = Math.random } = this.#options
    const { reason, fallback } = action
    const { values } = action.target
    this.#isSearching = situation.hasGivenUp
    const outcome = await program.apply({
      values,
      reason,
      fallback: fallback?.values,
      wasRejected: this.#record.refused.some(
        (one) => one.kind === 'refused' && covers(one, values),
      ),
      isMakeshift: harmIn(decision) !== undefined,
      outdated: situation.snapshot && outdatedError(decision),
      alternatives: () => inquiry.alternativesTo(action, { ...situation, record: this.#record }),
    })
    if (typeof outcome === 'object') {
      const { error, isBlamed } = outcome
      const recordFailure = isBlamed ? recordRejection : pauseAttempt
      this.#keep(recordFailure(this.#record, action, whyOf(error)))
      this.#isSearching = true
      program.problem(error)
    } else {
      if (outcome === 'taken') {
        const now = { record: this.#record, nowMs: this.#clock.now() }
        this.#keep(recordApply({ ...situation, ...now }, action))
        this.#attempts?.overtake(values)
      }
      this.#tell(program, decision)
      if (outcome === 'later') return outcome
      if (reason === 'cut-off') void this.#wentBack(program, values.revision)
    }
    // What passes in place uses no turn, so the wait for the other values goes on.
    if (action.alone === undefined || action.isTurn === true) {
      this.#turns.leave(action.alone !== undefined || reason === 'start')
      this.#share = random()
    }
    if (this.#record.running !== undefined) program.probe(this.#record.running.values)
    return 'done'
  }

  #rest(program: Program, { health, nowMs, dateMs }: Situation, decision: ReplicaDecision): void {
    const { action, target, obstacle, standInEndsAt } = decision
    this.#tell(program, decision)
    if (health !== 'starting' && health !== 'unready') this.#turns.end()
    this.#isSearching = false
    if (action.kind === 'stay') this.#finished = this.#snapshot
    if (action.kind === 'stay') this.#turns.leave()
    else this.#turns.wait(nowMs)
    if (action.kind !== 'ask for turn') this.#turns.stopAsking()
    else this.#turns.ask({ ...action, running: this.#used?.upTo ?? 0 })

    // No watch tells of the early end of a stand-in, so the replica keeps asking.
    const pauseMsMax = standInEndsAt === undefined ? retryMs.max : retryMs.standIn
    if ((obstacle ?? target?.held[0] ?? standInEndsAt) !== undefined)
      this.#retries.plan(this.#clock.now(), pauseMsMax)
    const untilMs = action.kind === 'wait' ? action.untilMs : undefined
    const retries = this.#record.refused.map(({ retryAt }) => retryAt)
    const endMs = standInEndsAt && nowMs + standInEndsAt - dateMs
    const times = [untilMs, endMs, ...retries].flatMap((at) => (at && at > nowMs ? at : []))
    this.#wakeAt(minOf([this.#retries.atMs, ...times]))
    void this.#watchContact()
  }

  #wakeAt(atMs: number): void {
    this.#timer.abort()
    if (atMs === Infinity) return
    const { signal } = (this.#timer = new AbortController())
    const ms = Math.min(timerMsMax, Math.max(1, Math.ceil(atMs - this.#clock.now())))
    void this.#clock.pause(ms, signal).then(() => (signal.aborted ? undefined : this.wake()))
  }

  #tell(program: Program, choice: ValuesChoice): void {
    const isLogged = this.#isSearching || wasTried(harmIn(this.#choice)?.fault)
    this.#choice = choice
    const notices = noticesOf(choice, this.isWaiting)
    for (const { key, isTried, tell } of notices) {
      // What was given up in this run was logged when it failed.
      if (!this.#told.has(key) && !(isTried && isLogged)) tell(program)
    }
    this.#told = new Set(notices.map(({ key }) => key))
    this.#report()
  }

  async #watchContact(): Promise<void> {
    const { contact } = this.#options
    if (contact === undefined || this.#isWatchingContact) return
    this.#isWatchingContact = true
    this.#isCutOff = false
    const { signal } = this.#stop
    for (let open = this.#record.unconfirmed; open !== undefined; open = this.#record.unconfirmed) {
      await this.#clock.pause(Math.min(contact.afterMs / 4, 1_000), signal)
      const isDue = this.#clock.now() >= open.sinceMs + contact.afterMs
      const isReached = signal.aborted || (await contact.reach(signal))
      if (signal.aborted) return
      this.#isCutOff = !isReached
      if (!isReached) await this.wake()
      else if (isDue && open === this.#record.unconfirmed) this.#keep(recordContact(this.#record))
    }
    this.#isCutOff = false
    this.#isWatchingContact = false
  }

  async #wentBack(program: Program, revision: number): Promise<void> {
    const refusal = this.#record.refused.at(-1)
    // Until a node answers, the replica cannot know whether the change has been rolled back.
    this.#snapshot = undefined
    this.#isCutOff = false
    this.#isSearching = true
    if (refusal === undefined) return
    program.problem(revertedError(refusal.revision, revision))
    const isReached = await this.#options.contact?.reach(this.#stop.signal)
    if (this.#isStopped()) return
    const settleCutOff = isReached === true ? confirmCutOff : excuseCutOff
    this.#keep(settleCutOff(this.#record, refusal))
    await this.wake()
  }

  #keep(record: ReplicaRecord): void {
    if (record === this.#record) return
    this.#record = record
    this.#kept = this.#options.keep(record)
  }

  #position(): ProblemPosition {
    const { standIn } = this.#attempts?.state ?? {}
    return {
      choice: this.#choice,
      snapshot: this.#snapshot?.values,
      running: this.#record.running,
      used: this.#used,
      failure: standIn === undefined ? this.#failure : standIn.failure,
    }
  }

  #report(): void {
    const { reporter, restarts } = this.#options
    const state = stateOf(this.#position(), restarts)
    const early = earlyIn(this.#snapshot, state.revision)
    reporter?.set({
      ...state,
      ...(early.length > 0 && { early }),
      attempt: this.#attempts?.state.reported,
    })
  }
}
