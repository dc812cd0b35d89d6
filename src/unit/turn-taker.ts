/**
 * Makes a healthy unit wait for its turn before it takes a change or a rollback (docs/rollout-rules.md#turns). A node's
 * answer can only delay values that the unit has verified.
 */
import type { ReportedTurn } from '../approval/index.js'
import { errorTable } from '../base/error-table.js'
import { CountersignError } from '../base/errors.js'
import type { Turn, TurnQuestion } from '../incidents/index.js'
import { turnUnansweredMsMax } from './limits.js'
import { realClock, type Clock } from './time.js'

const askAgainMs = { min: 50, unanswered: 1000, max: 30_000 }

export interface TurnTakerOptions {
  readonly ask: (
    question: Pick<TurnQuestion, 'running' | 'revision' | 'waitedMs'> & {
      readonly wasStopped: boolean
    },
    signal: AbortSignal,
  ) => Promise<Turn>
  /** Sends a report, and resolves when a node has it or is slow to take it. */
  readonly announce: () => Promise<void>
  readonly note: (text: string) => void
  readonly clock?: Clock | undefined
}

/** New values that a unit would like to take. */
export interface Update {
  readonly running: number
  readonly revision: number
  readonly isRollback: boolean
  /** A failing unit does not wait, unless it knows that the values harm. */
  readonly isFailing: () => boolean
  /** How long a change waits if no node gives out turns. */
  readonly spreadMs?: number
  /** Called when {@link TurnTaker.mayTake} would say yes. */
  readonly wake: () => void
}

interface Wait {
  update: Update
  /** `announcing`: it is the unit's turn, and the nodes are being told. */
  phase: 'waiting' | 'announcing' | 'over'
  /** The update of which a node has said that it harms. */
  harmful?: Update | undefined
  readonly cancelled: AbortController
}

export class TurnTaker {
  readonly #options: TurnTakerOptions
  readonly #clock: Clock
  #wait: Wait | undefined
  #reported: ReportedTurn | undefined

  constructor(options: TurnTakerOptions) {
    this.#options = options
    this.#clock = options.clock ?? realClock
  }

  /** What the unit's reports say of its turn. */
  get reported(): ReportedTurn | undefined {
    return this.#reported
  }

  /** True from when the unit takes values in its turn until the verdict on them. */
  get isOnTrial(): boolean {
    return this.#reported?.state === 'taking' && (this.#wait?.phase ?? 'waiting') === 'waiting'
  }

  /** Returns false if the unit has to wait. After true, it must take the values. */
  mayTake(update: Update): boolean {
    if (isUrgent(update, this.#wait) || (update.isRollback && this.isOnTrial)) {
      this.cancel()
      void this.#announce('taking', update.revision)
      return true
    }
    if (this.#wait?.phase === 'over') {
      this.#wait = undefined
      return true
    }
    if (this.#wait === undefined) {
      this.#wait = { update, phase: 'waiting', cancelled: new AbortController() }
      void this.#awaitTurn(this.#wait)
    } else this.#wait.update = update
    return false
  }

  /** Call it when there is nothing to take any more. */
  cancel(): void {
    const isOnTrial = this.isOnTrial
    this.#wait?.cancelled.abort()
    this.#wait = undefined
    if (!isOnTrial) this.#reported = undefined
  }

  /** Ends the turn. Call it once it is known how the unit does with the values that it took last. */
  settle(): void {
    if (!this.isOnTrial) return
    this.#reported = undefined
    void this.#options.announce()
  }

  #announce(state: ReportedTurn['state'], revision: number): Promise<void> {
    this.#reported = { state, revision }
    return this.#options.announce()
  }

  async #awaitTurn(wait: Wait): Promise<void> {
    const { signal } = wait.cancelled
    const isWaiting = (): boolean => !signal.aborted && !isUrgent(wait.update, wait)
    // A failure in its last turn would otherwise count against the next change.
    while (isWaiting() && this.#reported !== undefined)
      await this.#clock.pause(askAgainMs.min, signal)
    const state = await this.#askUntilAllowed(wait, isWaiting)
    const untilMs = this.#clock.now() + (state === 'unknown' ? (wait.update.spreadMs ?? 0) : 0)
    while (isWaiting() && !wait.update.isRollback && this.#clock.now() < untilMs)
      await this.#clock.pause(askAgainMs.min, signal)
    wait.phase = 'announcing'
    // The nodes must know before, because the values may end this process.
    if (isWaiting() && (state === 'go' || this.#reported !== undefined))
      await this.#announce('taking', wait.update.revision)
    if (signal.aborted) return
    wait.phase = 'over'
    wait.update.wake()
  }

  async #askUntilAllowed(wait: Wait, isWaiting: () => boolean): Promise<Turn['state']> {
    const { signal } = wait.cancelled
    const sinceMs = this.#clock.now()
    let told: Turn['state'] | undefined
    while (isWaiting()) {
      const { running, revision } = wait.update
      const waitedMs = Math.max(0, Math.round(this.#clock.now() - sinceMs))
      const turn = await this.#options
        .ask({ running, revision, waitedMs, wasStopped: told === 'stopped' }, signal)
        .catch(turnAfterError)
      if (!isWaiting()) break
      if (turn?.state === 'go' || turn?.state === 'free') {
        if (revision === wait.update.revision || turn.state === 'go') return turn.state
        continue
      }
      // Without the cluster nobody could roll back, so a unit that has its place in a queue stays there.
      if (turn === undefined && told === undefined && waitedMs >= turnUnansweredMsMax) break
      if (turn?.state === 'unknown' && told !== 'stopped') break
      if (turn?.state === 'stopped' && told !== 'stopped') {
        this.#options.note(
          `Keeping the values of index ${running}, because newer ones have harmed another unit.`,
        )
      }
      if (turn?.state === 'stopped') wait.harmful ??= wait.update
      if (turn !== undefined && told !== 'stopped') told = turn.state
      if (this.#reported === undefined) void this.#announce('waiting', revision)
      const { min, unanswered, max } = askAgainMs
      await this.#clock.pause(Math.min(max, Math.max(min, turn?.askAgainMs ?? unanswered)), signal)
    }
    return 'unknown'
  }
}

/** A failure may pass, but not with values that are known to harm. Only a rollback that has come since is worth a try. */
function isUrgent({ isFailing, isRollback }: Update, wait: Wait | undefined): boolean {
  return isFailing() && (wait?.harmful === undefined || (isRollback && !wait.harmful.isRollback))
}

/** Returns undefined if another attempt may get an answer. An older node or edge never gives one. */
function turnAfterError(thrown: unknown): Turn | undefined {
  const { retryable } = errorTable[CountersignError.from(thrown).code]
  return retryable ? undefined : { state: 'unknown', askAgainMs: askAgainMs.unanswered }
}
