/**
 * Does the I/O of a replica's part in a comparison. It tells step.ts what happens, and does what that returns. The
 * replica's record never has the earlier values, so after a crash it starts with the approved ones.
 */
import { shortId } from '../../../base/short-id.js'
import { intervalMs } from '../../../domain/rollouts/index.js'
import type { Values } from '../decision/values.js'
import { attemptMsMax } from '../limits.js'
import type { Program } from '../program.js'
import type { AskForOrder, DatedProblem } from '../reporter.js'
import type { ReplicaClock } from '../time.js'
import type { EarlierValues } from './earlier-values.js'
import { OwnRequests } from './own-requests.js'
import {
  initialState,
  isAway,
  type Errand,
  type Happening,
  type ComparisonOrder,
  type ComparisonState,
  type Verified,
} from './states.js'
import { step } from './step.js'

interface AttemptsOptions {
  readonly program: Program
  readonly ask: AskForOrder
  readonly findEarlier: (changeId: string, running: Values) => Promise<EarlierValues | undefined>
  /** The approved values that the replica runs, and its failure with them. */
  readonly running: () => Values | undefined
  readonly failure: () => DatedProblem | undefined
  /** Called when the report or the values of the program are to change. */
  readonly changed: () => void
  readonly clock: ReplicaClock
  readonly signal: AbortSignal
}

export class ComparisonAttempts {
  readonly #options: AttemptsOptions
  readonly #requests = new OwnRequests()
  #state = initialState
  /** Aborted to call off the errand that is under way. */
  #errand = new AbortController()
  /** Set while `afterEnd` waits. */
  #resume: ((goesOn: boolean) => void) | undefined

  constructor(options: AttemptsOptions) {
    this.#options = options
    options.signal.addEventListener('abort', () => {
      this.#errand.abort()
      this.#take({ kind: 'stopped' })
    })
    if (options.program.requests !== undefined) void this.#countRequests()
  }

  get state(): ComparisonState {
    return this.#state
  }

  /** Call it whenever the program's health may have changed. */
  observe(): void {
    const health = this.#options.program.health()
    this.#take({ kind: 'observed', health, requests: this.#requests.finding })
  }

  /** Gives the program the values of the phase. The replica calls it when it has nothing newer to apply. */
  async carryOut(): Promise<void> {
    const { program, running, clock } = this.#options
    const { phase } = this.#state
    if (phase.kind !== 'switching' && phase.kind !== 'leaving') return
    const attempt = phase.kind === 'switching' ? phase.attempt : undefined
    const values = attempt?.kind === 'earlier' ? attempt.values : running()
    if (values === undefined) return
    const outcome = await program.apply({
      values,
      reason: 'comparison',
      fallback: attempt?.kind === 'earlier' ? undefined : values,
      wasRejected: false,
      isMakeshift: false,
      alternatives: () => [],
    })
    if (outcome === 'later' || phase !== this.#state.phase) return
    if (outcome !== 'taken') {
      program.problem(outcome.error)
      this.#take({ kind: 'rejected' })
      return
    }
    if (attempt !== undefined) this.#requests.beginAttempt(attempt.paths, clock.now())
    this.#take({ kind: 'taken' })
    program.probe(values)
  }

  /** The program has got newer approved values, which end any attempt. */
  overtake(values: Values): void {
    this.#requests.noteValues(values, this.#options.clock.now())
    this.#take({ kind: 'overtaken' })
  }

  /** The program has ended by itself. Resolves to true if it is to be started again. */
  afterEnd(isFailure: boolean): Promise<boolean> {
    return new Promise((resolve) => {
      this.#resume = resolve
      this.#take({ kind: 'ended', isFailure })
      if (this.#options.signal.aborted) this.#take({ kind: 'stopped' })
    })
  }

  #take(happening: Happening): void {
    const { program, clock, signal, changed } = this.#options
    const before = this.#state
    const { state, actions } = step(before, { ...happening, nowMs: clock.now() })
    const isReported = JSON.stringify(state.reported) === JSON.stringify(before.reported)
    // The reporter sends at once whenever it gets another object.
    this.#state = isReported ? { ...state, reported: before.reported } : state
    if (state.phase !== before.phase) {
      this.#errand.abort()
      if (before.phase.kind === 'trying') this.#requests.endAttempt(clock.now())
    }
    for (const action of actions) {
      if (action.kind === 'warn') program.warn(action.text)
      else if (action.kind === 'expectRestart') program.expectRestart(action.paths)
      else if (action.kind === 'apply') changed()
      else if (!signal.aborted) void this.#run(action)
    }
    if (!isReported || state.standIn !== before.standIn) changed()
    if (isAway(state.phase) || state.phase.kind === 'gone') {
      this.#resume?.(isAway(state.phase) && !signal.aborted)
      this.#resume = undefined
    }
  }

  async #run(errand: Errand): Promise<void> {
    const { signal } = (this.#errand = new AbortController())
    const result = await this.#resultOf(errand, signal)
    // The program's health may have changed without a word, and that may begin another phase.
    if (!signal.aborted) this.observe()
    if (!signal.aborted) this.#take(result)
  }

  async #resultOf(errand: Errand, signal: AbortSignal): Promise<Happening> {
    const { ask, clock } = this.#options
    switch (errand.kind) {
      case 'wait':
        await clock.pause(errand.ms, signal)
        return { kind: 'due' }
      case 'ask':
        return {
          kind: 'answered',
          turn: await ask(errand.deadlineMs, signal).catch(() => undefined),
        }
      case 'verify':
        return {
          kind: 'verified',
          result: await this.#verify(errand.order).catch(() => 'unanswered' as const),
        }
    }
  }

  async #verify(order: ComparisonOrder): Promise<Verified> {
    const { program, findEarlier, running, failure, clock } = this.#options
    const own = running()
    if (own === undefined) return 'unanswered'
    const earlier = await findEarlier(order.changeId, own)
    if (earlier === undefined) return 'declined'
    const paths = [...own.editsTo(earlier.values).keys()]
    if (order.symptom === 'requests' && !this.#requests.isRaisedBy(paths)) return 'declined'
    if (order.kind === 'earlier' && (await program.check(earlier.values)) !== null) return 'refused'
    const untilMs = Math.min(earlier.untilMs, clock.now() + attemptMsMax)
    const attempt = { ...order, values: earlier.values, untilMs, paths, failure: undefined }
    if (order.symptom === 'requests') return attempt
    const why = `it failed, and now tests whether change ${shortId(order.changeId)} is the cause`
    return { ...attempt, failure: { revision: own.revision, ...failure(), kind: 'failing', why } }
  }

  async #countRequests(): Promise<void> {
    const { program, clock, signal } = this.#options
    for (;;) {
      await clock.pause(intervalMs, signal)
      if (signal.aborted) return
      const counts = program.requests?.()
      if (counts === undefined) continue
      const { kind } = this.#state.phase
      const isServing = program.health() === 'healthy' && kind !== 'leaving' && kind !== 'switching'
      this.#requests.count(counts, isServing, clock.now())
      this.observe()
    }
  }
}
