/** Starts a process with many readers of one server, and receives its reports. */
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'

/** The times at which readers received a change, by {@link nowMs}. */
export interface ArrivalTimes {
  readonly first: number
  readonly p99: number
  readonly last: number
}

/** Reads a clock that all processes of a machine share. */
export function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6
}

export class ReaderPool {
  readonly #child: ChildProcess

  private constructor(child: ChildProcess) {
    this.#child = child
  }

  /** Resolves when all readers are connected. `program` is readers-process.ts, or one that sends the same messages. */
  static async open(program: string, parameters: readonly string[]): Promise<ReaderPool> {
    const pool = new ReaderPool(fork(program, parameters))
    await pool.#next()
    return pool
  }

  /** Resolves when all readers have the next change. Call it before making the change. */
  received(): Promise<ArrivalTimes> {
    return this.#next() as Promise<ArrivalTimes>
  }

  async close(): Promise<void> {
    this.#child.removeAllListeners('exit')
    this.#child.kill()
    await once(this.#child, 'exit')
  }

  async #next(): Promise<unknown> {
    const stop = new AbortController()
    const ended = once(this.#child, 'exit', { signal: stop.signal }).then(() => {
      throw new Error('the readers ended')
    })
    try {
      const [message] = (await Promise.race([once(this.#child, 'message'), ended])) as [unknown]
      return message
    } finally {
      stop.abort()
      ended.catch(() => undefined)
    }
  }
}
