/** The calls that wait for news about the changes of their service. */
import type { Id } from '../../../core/approval/index.js'
import type { Clock } from '../../node/ports/index.js'

export class WaitingCalls {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'after'>
  /** By service and program. The argument says whether the call must end. */
  readonly #calls = new Map<Id, Map<string, (isOver: boolean) => void>>()

  constructor(clock: Pick<Clock, 'monotonicMs' | 'after'>) {
    this.#clock = clock
  }

  /** The number of services for which a call waits. */
  get services(): number {
    return this.#calls.size
  }

  /** Waits until the service is woken. Resolves with true if the call must end instead. */
  news(service: Id, program: string, untilMs: number): Promise<boolean> {
    const clock = this.#clock
    // One call waits for each program, so a key cannot fill the node with waiting calls.
    this.#calls.get(service)?.get(program)?.(true)
    return new Promise((resolve) => {
      const calls = this.#calls.get(service) ?? new Map<string, typeof wake>()
      const wake = (isOver: boolean): void => {
        cancel()
        calls.delete(program)
        if (calls.size === 0) this.#calls.delete(service)
        resolve(isOver)
      }
      const cancel = clock.after(Math.max(0, untilMs - clock.monotonicMs()), () => wake(true))
      this.#calls.set(service, calls.set(program, wake))
    })
  }

  wake(service: Id): void {
    for (const wake of this.#calls.get(service)?.values() ?? []) wake(false)
  }

  /** Ends all calls. */
  release(): void {
    for (const calls of this.#calls.values()) for (const wake of calls.values()) wake(true)
  }
}
