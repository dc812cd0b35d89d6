/**
 * How long work shares the event loop. Followers give up a leader that is silent for 300 ms, so whatever grows with
 * the state goes in small steps:
 *
 *     for (const row of rows) {
 *       ...
 *       if (turns.isSpent(row.length)) await turns.next()
 *     }
 *
 * All work draws on one budget for each turn, so a thousand long requests hold the loop no longer than one. The
 * state may change during a pause.
 */
import { performance } from 'node:perf_hooks'
import type { Steps } from './steps.js'

const turnMs = 5
/** Also bounds what a turn leaves for the sockets to write, and is the only bound where time is simulated. */
const turnBytes = 1024 * 1024
/** What a step counts beside its bytes. */
const stepBytes = 256

export class Turns {
  readonly #defer: (callback: () => void) => void
  readonly #nowMs: () => number
  readonly #waiting: (() => void)[] = []
  /** Null until work is counted in this turn. */
  #turn: { beganMs: number; bytes: number; hasWoken?: true } | null = null

  /** `defer` calls back in a later turn, in the order of the calls. */
  constructor(defer: (callback: () => void) => void, nowMs: () => number) {
    this.#defer = defer
    this.#nowMs = nowMs
  }

  /** Counts one step that has handled so many bytes. True: the caller is to wait for {@link next}. */
  isSpent(bytes = 0): boolean {
    const nowMs = this.#nowMs()
    if (this.#turn === null) {
      this.#turn = { beganMs: nowMs, bytes: 0 }
      this.#defer(() => {
        this.#turn = null
      })
    }
    this.#turn.bytes += bytes + stepBytes
    return this.#turn.bytes >= turnBytes || nowMs - this.#turn.beganMs >= turnMs
  }

  /** Resolves in a later turn that has budget left; first come, first served. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
      this.#defer(this.#wakeOne)
    })
  }

  /** Takes all steps, with pauses where they are due. */
  async run<T>(steps: Steps<T>): Promise<T> {
    for (let bytes = 0; ;) {
      if (this.isSpent(bytes)) await this.next()
      const step = steps.next()
      if (step.done === true) return step.value
      bytes = step.value
    }
  }

  /** One call is deferred for each that waits, so the work of one is counted before the next is woken. */
  readonly #wakeOne = (): void => {
    const isSpent = this.isSpent()
    const turn = this.#turn
    if (turn === null || (isSpent && turn.hasWoken === true)) {
      this.#defer(this.#wakeOne)
      return
    }
    // Requests that arrive are worked on first. If they spend every turn, those that wait get a budget of their own.
    if (isSpent) Object.assign(turn, { beganMs: this.#nowMs(), bytes: 0 })
    turn.hasWoken = true
    this.#waiting.shift()?.()
  }
}

/** The budget of this process. Code in node/ takes `turns` from its options instead, so that the simulator can give its own. */
export const turns: Turns = new Turns(
  (callback) => setImmediate(callback),
  () => performance.now(),
)

/** For work that holds nobody up: of a node that does not serve yet. */
export const noPauses: Turns = new (class extends Turns {
  override isSpent(): boolean {
    return false
  }
})(queueMicrotask, () => 0)

/** Calls back at the end of each turn with its length, without the wait for events. Returns the cancel. */
export function afterEachTurn(ended: (ms: number) => void): () => void {
  const busyMs = (): number => performance.now() - performance.nodeTiming.idleTime
  let beforeMs = busyMs()
  // An immediate without a reference runs in every turn, and causes none: a node at rest stays asleep.
  let next = setImmediate(look).unref()
  function look(): void {
    next = setImmediate(look).unref()
    const untilMs = busyMs()
    ended(untilMs - beforeMs)
    beforeMs = untilMs
  }
  return () => {
    clearImmediate(next)
  }
}
