/** Asks the nodes for a turn, and holds what the replica's reports say of it. decision/pace.ts says what follows from an answer. */
import type { ReportedTurn } from '../../core/approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import type { Turn, TurnQuestion } from '../../domain/rollouts/index.js'
import type { Apply, AskForTurn, TurnState } from './decision/types.js'
import { turnUnansweredMsMax } from './limits.js'
import type { ReplicaClock } from './time.js'

const askAgainMs = { min: 50, unanswered: 1000, max: 30_000 }

export type AskNodeForTurn = (
  question: Pick<TurnQuestion, 'running' | 'revision' | 'waitedMs'> & {
    readonly wasStopped: boolean
  },
  signal: AbortSignal,
) => Promise<Turn>

interface TurnsOptions {
  /** Undefined for a replica that takes no turns. */
  readonly ask: AskNodeForTurn | undefined
  /** Sends a report, and resolves when a node has it or is slow to take it. */
  readonly announce: (turn: ReportedTurn | undefined) => Promise<void> | undefined
  readonly answered: () => void
  readonly warn: (text: string) => void
  readonly clock: ReplicaClock
}

interface Asked {
  question: AskForTurn & { readonly running: number }
  sinceMs: number
  readonly cancelled: AbortController
}

export class Turns {
  readonly #options: TurnsOptions
  #state: TurnState = {}
  #reported: ReportedTurn | undefined
  #asked: Asked | undefined

  constructor(options: TurnsOptions) {
    this.#options = options
  }

  get state(): TurnState {
    return this.#state
  }

  /** True from when the replica takes values in its turn until the verdict on them. */
  get isTaking(): boolean {
    return this.#reported?.state === 'taking'
  }

  wait(nowMs: number): void {
    this.#state = { sinceMs: nowMs, ...this.#state }
  }

  ask(question: Asked['question']): void {
    const { ask, clock } = this.#options
    if (ask === undefined) return
    const before = this.#asked
    const asked = before ?? { question, sinceMs: clock.now(), cancelled: new AbortController() }
    // A delivery that passes a stop has a queue of its own, in which nobody has waited yet.
    if (question.alone.some((one) => !asked.question.alone.includes(one)))
      asked.sinceMs = clock.now()
    asked.question = question
    this.#asked = asked
    if (this.#state.answer?.state === 'stopped') this.#sayWaiting(question)
    if (before === undefined) void this.#poll(asked, ask)
  }

  /** Tells the nodes before the program gets the values, because those may end this process. */
  async begin({ target, isTurn = false, alone }: Apply, awaitsReport: boolean): Promise<void> {
    this.stopAsking()
    const { answer } = this.#state
    const hasQueued =
      this.#reported?.state === 'waiting' &&
      (answer?.state === 'free' || answer?.state === 'unknown')
    if (this.#options.ask === undefined || !(isTurn || hasQueued)) return
    const revision = alone ?? target.values.revision
    const sent = this.#say({ state: 'taking', revision, alone: alone === undefined ? [] : [alone] })
    if (awaitsReport) await sent
  }

  /** The answer is used up, or there is nothing to take any more. With `isStopped`, the replica stays behind its stop. */
  leave(isStopped = false): void {
    this.stopAsking()
    const { answer } = this.#state
    this.#state = isStopped && answer ? { answer: { ...answer, passes: undefined } } : {}
    if (!this.isTaking) void this.#say(undefined)
  }

  /** It is known how the replica does with the values that it took last. */
  end(): void {
    if (this.isTaking) void this.#say(undefined)
  }

  stopAsking(): void {
    this.#asked?.cancelled.abort()
    this.#asked = undefined
  }

  #say(turn: ReportedTurn | undefined): Promise<void> | undefined {
    if (JSON.stringify(turn) === JSON.stringify(this.#reported)) return undefined
    this.#reported = turn
    return this.#options.announce(turn)
  }

  /** The report keeps the first revision, by which the nodes know for what the replica has waited longest. */
  #sayWaiting({ revision, alone }: AskForTurn): void {
    const isStopped = this.#state.answer?.state === 'stopped'
    void this.#say({
      state: 'waiting',
      revision: this.#reported?.revision ?? revision,
      alone,
      isStopped,
    })
  }

  async #poll(asked: Asked, ask: AskNodeForTurn): Promise<void> {
    const { clock, answered, warn } = this.#options
    const { signal } = asked.cancelled
    while (this.#asked === asked) {
      const { running, revision } = asked.question
      const told = this.#state.answer?.state
      const waitedMs = Math.max(0, Math.round(clock.now() - asked.sinceMs))
      const question = { running, revision, waitedMs, wasStopped: told === 'stopped' }
      const turn = await ask(question, signal).catch(turnAfterError)
      if (signal.aborted) return
      const state = stateAfter(told, turn?.state, waitedMs)
      const passes = asked.question.alone.find((one) => one === turn?.passes)
      if (state !== undefined)
        this.#state = { ...this.#state, answer: { state, revision, passes, atMs: clock.now() } }
      if (passes !== undefined || state === 'go' || state === 'free' || state === 'unknown') {
        this.stopAsking()
        answered()
        return
      }
      this.#sayWaiting(asked.question)
      if (state === 'stopped' && told !== 'stopped') {
        warn(
          `Keeping the values of index ${running}, because newer ones have harmed another replica.`,
        )
        answered()
      }
      const { min, unanswered, max } = askAgainMs
      await clock.pause(Math.min(max, Math.max(min, turn?.askAgainMs ?? unanswered)), signal)
    }
  }
}

type State = Turn['state'] | undefined

function stateAfter(told: State, said: State, waitedMs: number): State {
  if (said === 'go' || said === 'free') return said
  if (told === 'stopped') return told
  // Without the cluster nobody could roll back, so a replica that has its place in a queue stays there.
  if (said !== undefined || told === 'wait') return said ?? told
  return waitedMs >= turnUnansweredMsMax ? 'unknown' : undefined
}

/** Returns undefined if another attempt may get an answer. */
function turnAfterError(thrown: unknown): Turn | undefined {
  const { retryable } = errorTable[CountersignError.from(thrown).code]
  return retryable ? undefined : { state: 'unknown', askAgainMs: askAgainMs.unanswered }
}
