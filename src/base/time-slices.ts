/**
 * Shares the event loop among long-running tasks. Followers start an election when the leader is silent for 300 ms, so
 * any work that grows with the state runs in small steps:
 *
 *     for (const row of rows) {
 *       ...
 *       if (timeSlices.isSpent(row.length)) await timeSlices.next()
 *     }
 *
 * All tasks share one budget, the time slice, in each iteration of the event loop. So a thousand long requests block the
 * loop no longer than one. The state may change during a pause.
 */
import { performance } from 'node:perf_hooks'
import type { Steps } from './steps.js'

const sliceMs = 5
/** The byte budget of an iteration. It also bounds pending socket writes, and is the only budget in simulated time. */
const sliceBytes = 1024 * 1024
/** The fixed cost of a step, added to its bytes. */
const stepBytes = 256

export class TimeSlices {
  readonly #defer: (callback: () => void) => void
  readonly #nowMs: () => number
  readonly #waiting: (() => void)[] = []
  /** Null until work is counted in this iteration. */
  #slice: { beganMs: number; bytes: number; hasWoken?: true } | null = null

  /** `defer` must run its callbacks in a later iteration, in FIFO order. */
  constructor(defer: (callback: () => void) => void, nowMs: () => number) {
    this.#defer = defer
    this.#nowMs = nowMs
  }

  /** Charges one step that handled `bytes`. If this returns true, the caller must await {@link next}. */
  isSpent(bytes = 0): boolean {
    const nowMs = this.#nowMs()
    if (this.#slice === null) {
      this.#slice = { beganMs: nowMs, bytes: 0 }
      this.#defer(() => {
        this.#slice = null
      })
    }
    this.#slice.bytes += bytes + stepBytes
    return this.#slice.bytes >= sliceBytes || nowMs - this.#slice.beganMs >= sliceMs
  }

  /** Resolves in a later iteration that has budget left; first come, first served. */
  next(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve)
      this.#defer(this.#wakeOne)
    })
  }

  /** Runs all steps, pausing whenever the budget is used up. */
  async run<T>(steps: Steps<T>): Promise<T> {
    for (let bytes = 0; ;) {
      if (this.isSpent(bytes)) await this.next()
      const step = steps.next()
      if (step.done === true) return step.value
      bytes = step.value
    }
  }

  /** This is deferred once per waiter, so each waiter's work is charged before the next one wakes. */
  readonly #wakeOne = (): void => {
    const isSpent = this.isSpent()
    const slice = this.#slice
    if (slice === null || (isSpent && slice.hasWoken === true)) {
      this.#defer(this.#wakeOne)
      return
    }
    // New requests run first. If they use up every iteration, the waiters get a fresh budget so that they do not starve.
    if (isSpent) Object.assign(slice, { beganMs: this.#nowMs(), bytes: 0 })
    slice.hasWoken = true
    this.#waiting.shift()?.()
  }
}

const newBudget = (): TimeSlices =>
  new TimeSlices(
    (callback) => setImmediate(callback),
    () => performance.now(),
  )

/** The process-wide budget. Code in node/ takes `timeSlices` from its options, so that the simulator can replace it. */
export const timeSlices: TimeSlices = newBudget()

/**
 * The budgets for beginning what has just arrived. Each kind has its own, so that an operator who connects or asks for
 * the status does not queue behind hundreds of long reads.
 */
export const arrivals: Readonly<Record<'handshakes' | 'http' | 'reads', TimeSlices>> = {
  handshakes: newBudget(),
  http: newBudget(),
  reads: newBudget(),
}

/** A budget that never pauses, for a node that is not serving yet. */
export const noPauses: TimeSlices = new (class extends TimeSlices {
  override isSpent(): boolean {
    return false
  }
})(queueMicrotask, () => 0)

/** Reports the busy time of each event-loop iteration. Returns a function that stops the reports. */
export function afterEachIteration(ended: (ms: number) => void): () => void {
  const busyMs = (): number => performance.now() - performance.nodeTiming.idleTime
  let beforeMs = busyMs()
  // An unref'd immediate runs in every iteration but causes none, so an idle node stays asleep.
  let next = setImmediate(onIteration).unref()
  function onIteration(): void {
    next = setImmediate(onIteration).unref()
    const untilMs = busyMs()
    ended(untilMs - beforeMs)
    beforeMs = untilMs
  }
  return () => {
    clearImmediate(next)
  }
}
