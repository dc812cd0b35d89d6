import type { Logger } from 'pino'
import { CountersignError } from '../base/errors.js'

/** All that a start of a node sets going, in the order in which it ends. */
export const order = [
  // Background work first, so that nothing new begins.
  ...['certificates', 'scrub', 'replacedNodes', 'detector', 'signals', 'notifier'],
  // Leadership is handed over while clients are still answered.
  ...['drain', 'status', 'client', 'api'],
  // It closes its stores, too. What it used comes after it.
  ...['node', 'setBackRecord', 'ownClock', 'analysis', 'tracing'],
  // Only of a start that failed before there was a node.
  'stores',
] as const

type Part = (typeof order)[number]
type End = () => Promise<void> | void

/** What is undone when a node stops, and when its start fails: the same list for both. */
export class StopOrder {
  readonly #ends = new Map<Part, readonly End[]>()
  readonly #log: Pick<Logger, 'warn'>

  constructor(log: Pick<Logger, 'warn'>) {
    this.#log = log
  }

  /** Called as soon as the part is there. */
  set(part: Part, ...ends: readonly End[]): void {
    this.#ends.set(part, ends)
  }

  /** Somebody else ends it from now on. */
  release(part: Part): void {
    this.#ends.delete(part)
  }

  /** A part that cannot be ended keeps no other one open. Rejects at last with the first failure. */
  async run(): Promise<void> {
    const failures: Error[] = []
    for (const part of order) {
      for (const end of this.#ends.get(part) ?? []) {
        try {
          await end()
        } catch (thrown) {
          const error = CountersignError.from(thrown)
          failures.push(thrown instanceof Error ? thrown : error)
          const { code, message } = error
          this.#log.warn({ part, code, reason: message }, 'a part of the node could not be closed')
        }
      }
    }
    const [first] = failures
    if (first !== undefined) throw first
  }
}
