/**
 * A failing replica's part in a comparison (docs/reference/rollout-rules.md#comparisons). When a node asks, it tries the
 * values from before a change, or restarts with the approved ones.
 *
 *   none ─► earlier ─► returning ─► none
 *     └────────┴─────► approved ──► none
 *
 * The replica's record never has the earlier values, so after a crash it starts with the approved ones.
 */
import type { ReportedAttempt } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import type { Turn } from '../../../domain/rollouts/index.js'
import type { Values } from '../decision/values.js'
import { attemptMsMax, failingMsMin, heartbeatMsMin, lookUpMsMax } from '../limits.js'
import type { Program } from '../program.js'
import type { AskForOrder, DatedProblem } from '../reporter.js'
import type { Clock } from '../time.js'
import type { EarlierValues } from './earlier-values.js'

const askAgainMs = { min: 500, max: 5000 }
/** A replica whose program has ended stays this long, so that every node hears of it and can give an order. */
const lingerMs = 2500

interface AttemptsOptions {
  readonly program: Program
  readonly ask: AskForOrder
  readonly findEarlier: (changeId: string, running: Values) => Promise<EarlierValues | undefined>
  /** The approved values that the replica runs, and its failure with them. */
  readonly running: () => Values | undefined
  readonly failure: () => DatedProblem | undefined
  /** Called when the report or the values of the program are to change. */
  readonly changed: () => void
  readonly clock: Clock
  readonly signal: AbortSignal
}

type Phase =
  | { readonly kind: 'none' | 'returning' }
  | { readonly kind: 'approved'; readonly changeId: string }
  | ({ readonly kind: 'earlier'; readonly changeId: string } & EarlierValues)

export class Attempts {
  /** What the reports say. The failure of an attempt stays in them for a while. */
  reported: ReportedAttempt | undefined
  /** Stands in for the program's health until that is known again with the approved values. */
  failure: DatedProblem | undefined
  readonly #options: AttemptsOptions
  #phase: Phase = { kind: 'none' }
  /** True until the program has got the values of the phase. */
  #isPending = false
  /** When the phase or the failure began. */
  #sinceMs = 0
  #isFollowing = false
  #hasEnded = false
  /** True from when an attempt stops a running program until that is healthy with the approved values. */
  #owesStart = false

  constructor(options: AttemptsOptions) {
    this.#options = options
  }

  /** True while the program may have other values than those of the record. */
  get isAway(): boolean {
    return this.#phase.kind === 'earlier' || this.#isPending
  }

  /** Call it whenever the program's health may have changed. */
  observe(): void {
    const { program, clock } = this.#options
    const [phase, health] = [this.#phase, program.health()]
    if (this.#hasEnded || this.#isPending || (health !== 'healthy' && health !== 'failing')) return
    if (phase.kind !== 'earlier') this.failure = undefined
    if (phase.kind !== 'earlier' && health === 'healthy') this.#owesStart = false
    if (phase.kind === 'returning') this.#enter({ kind: 'none' })
    if ('changeId' in phase) {
      // A program that takes values in place gets some time to recover.
      const isDue =
        this.reported?.health !== 'starting' || clock.now() >= this.#sinceMs + failingMsMin
      if (health === 'healthy' || isDue) this.#noteOutcome(health)
    } else if (health === 'healthy') {
      this.#sinceMs = Infinity
      this.#say(undefined)
    } else if (this.#sinceMs === Infinity || !this.#isFollowing) this.#sinceMs = clock.now()
    if (health === 'failing') void this.#follow()
  }

  /** Gives the program the values of the phase. The replica calls it when it has nothing newer to apply. */
  async carryOut(): Promise<void> {
    const { program, running, clock } = this.#options
    const phase = this.#phase
    const values = phase.kind === 'earlier' ? phase.values : running()
    if (!this.#isPending || values === undefined) return
    const outcome = await program.apply({
      values,
      reason: 'comparison',
      fallback: phase.kind === 'earlier' ? undefined : values,
      wasRejected: false,
      isMakeshift: false,
      alternatives: () => [],
    })
    if (outcome === 'later' || phase !== this.#phase) return
    if (outcome === 'taken') {
      this.#isPending = false
      this.#sinceMs = clock.now()
      program.probe(values)
    } else {
      program.problem(outcome.error)
      if (phase.kind === 'earlier') this.#noteOutcome('failing')
    }
  }

  /** The program has got newer approved values, which end any attempt. */
  overtake(): void {
    this.#isPending = this.#owesStart = false
    if (this.#phase.kind === 'none') return
    this.#enter({ kind: 'returning' })
    this.#say(undefined)
  }

  /** The program has ended by itself. Resolves to true if it is to be started again. */
  async afterEnd(isFailure: boolean): Promise<boolean> {
    this.#hasEnded = true
    const goesOn = await this.#decideAfterEnd(isFailure)
    if (!goesOn || this.#options.signal.aborted) {
      this.failure = undefined
      if (this.reported?.kind === 'offer') this.#say({ kind: 'ended' })
      return false
    }
    this.#hasEnded = false
    void this.#follow()
    return true
  }

  async #decideAfterEnd(isFailure: boolean): Promise<boolean> {
    const { clock, signal } = this.#options
    const { kind } = this.#phase
    // A worker that has only done its work shows nothing.
    if (!this.#isPending && isFailure) this.#noteOutcome('failing')
    else if (!this.#isPending && kind !== 'none') this.#finish()
    if (this.#isPending) return true
    if (kind !== 'none') await clock.pause(lingerMs, signal)
    this.#enter({ kind: 'none' })
    for (const untilMs = clock.now() + lingerMs; isFailure && !signal.aborted;) {
      const turn = await this.#consult(heartbeatMsMin)
      if (this.isAway) return true
      if (turn?.state !== 'wait' || clock.now() >= untilMs) break
      await clock.pause(askAgainMs.min, signal)
    }
    // A program may outlast an outage, and yet be unable to start during one. No supervisor need be there to restart it.
    if (this.#owesStart) this.#switchTo({ kind: 'returning' })
    return this.#owesStart
  }

  async #follow(): Promise<void> {
    const { program, clock, signal, changed } = this.#options
    if (this.#isFollowing) return
    this.#isFollowing = true
    while (!signal.aborted && (this.#phase.kind !== 'none' || program.health() === 'failing')) {
      const phase = this.#phase
      if (phase.kind === 'earlier' && clock.now() >= phase.untilMs) this.#finish()
      const turn = this.#mayAsk() ? await this.#consult(lookUpMsMax) : undefined
      const { min, max } = askAgainMs
      await clock.pause(Math.min(max, Math.max(min, turn?.askAgainMs ?? heartbeatMsMin)), signal)
      if (this.#isPending) changed()
      this.observe()
    }
    this.#isFollowing = false
    if (!this.#hasEnded) this.#say(undefined)
  }

  #mayAsk(): boolean {
    return !this.#hasEnded && ('changeId' in this.#phase || this.#mayOffer())
  }

  /** Whatever a node says, only a replica that is itself failing makes an attempt. */
  #mayOffer(): boolean {
    const { program, clock } = this.#options
    if (this.#phase.kind !== 'none') return false
    return (
      this.#hasEnded ||
      (program.health() === 'failing' && clock.now() >= this.#sinceMs + failingMsMin)
    )
  }

  /** Asks a node, and does what it says. While none answers, all stays as it is. */
  async #consult(deadlineMs: number): Promise<Turn | undefined> {
    const { ask, signal } = this.#options
    const phase = this.#phase
    const turn = await ask(deadlineMs, signal).catch(() => undefined)
    if (turn === undefined || phase !== this.#phase) return turn
    const { state, compared, triesEarlier = false } = turn
    if ('changeId' in phase) {
      if (state === 'stopped' || state === 'free') this.#finish()
      else if (phase.kind === 'earlier' && compared === phase.changeId && !triesEarlier)
        this.#switchTo({ kind: 'approved', changeId: compared })
    } else if (this.#mayOffer()) {
      // If the question is refused, no order will come, and the nodes must not wait for an attempt.
      this.#say(state === 'free' ? undefined : { kind: 'offer' })
      if (compared !== undefined)
        await this.#begin(triesEarlier ? 'earlier' : 'approved', compared).catch(() => undefined)
    }
    return turn
  }

  async #begin(kind: 'earlier' | 'approved', changeId: string): Promise<void> {
    const { program, findEarlier, running, failure, clock } = this.#options
    const own = running()
    if (own === undefined) return
    const earlier = await findEarlier(changeId, own)
    const fault = earlier && kind === 'earlier' ? await program.check(earlier.values) : null
    if (!this.#mayOffer() || own !== running()) return
    if (earlier === undefined || fault !== null) {
      this.#enter({ kind: 'none' })
      this.#say({ kind: 'earlier', changeId, health: earlier ? 'failing' : 'declined' })
    } else {
      const why = `it failed, and now tests whether change ${shortId(changeId)} is the cause`
      this.failure = { revision: own.revision, ...failure(), kind: 'failing', why }
      this.#owesStart ||= !this.#hasEnded
      const untilMs = Math.min(earlier.untilMs, clock.now() + attemptMsMax)
      if (kind === 'approved') program.expectRestart([...own.editsTo(earlier.values).keys()])
      this.#switchTo({ kind, changeId, ...earlier, untilMs })
    }
  }

  #noteOutcome(health: 'healthy' | 'failing'): void {
    const phase = this.#phase
    if (!('changeId' in phase)) return
    this.#say({ kind: phase.kind, changeId: phase.changeId, health })
    if (phase.kind === 'earlier' && health === 'failing') this.#switchTo({ kind: 'returning' })
  }

  #finish(): void {
    if (this.#phase.kind === 'earlier') this.#switchTo({ kind: 'returning' })
    else this.#enter({ kind: 'returning' })
    this.#say(undefined)
  }

  #switchTo(phase: Phase): void {
    const { program, changed } = this.#options
    this.#isPending = true
    program.warn(textOf(phase))
    this.#enter(phase)
    if ('changeId' in phase)
      this.reported = { kind: phase.kind, changeId: phase.changeId, health: 'starting' }
    changed()
  }

  #enter(phase: Phase): void {
    this.#phase = phase
    this.#sinceMs = this.#options.clock.now()
  }

  #say(attempt: ReportedAttempt | undefined): void {
    if (JSON.stringify(attempt) === JSON.stringify(this.reported)) return
    this.reported = attempt
    this.#options.changed()
  }
}

function textOf(phase: Phase): string {
  if (!('changeId' in phase)) return 'Going back to the approved values.'
  const id = shortId(phase.changeId)
  return phase.kind === 'earlier'
    ? `Trying the values from before change ${id}, to see whether it causes the failure.`
    : `Trying the approved values again, to see whether change ${id} causes the failure.`
}
