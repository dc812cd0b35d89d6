/** One run of the program. It shares our standard streams and process group, so it can use the terminal. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { systemCodeOf } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import type { Environment } from './environments.js'

export type Ending = { readonly code: number } | { readonly signal: NodeJS.Signals }

export class Program {
  readonly ended: Promise<Ending>
  readonly #child: ChildProcess

  private constructor(child: ChildProcess) {
    this.#child = child
    this.ended = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        resolve(signal === null ? { code: code ?? 0 } : { signal })
      })
    })
    // A signal that cannot be delivered is an `error` event, which must not end this process.
    child.on('error', () => undefined)
  }

  /** Throws INPUT_INVALID. */
  static async start(
    [name = '', ...parameters]: readonly string[],
    environment: Environment,
    cwd: string,
  ): Promise<Program> {
    try {
      const env = Object.fromEntries(environment)
      const program = new Program(spawn(name, parameters, { cwd, env, stdio: 'inherit' }))
      await once(program.#child, 'spawn')
      return program
    } catch (thrown) {
      throw badInput(
        `The program "${name}" cannot be started (${systemCodeOf(thrown) ?? 'unknown cause'}).`,
        'Check its name, and that it may be executed.',
      )
    }
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  /** Asks the program to end, and kills it after `withinMs`. */
  async stop(withinMs: number, killing: () => void): Promise<void> {
    this.signal('SIGTERM')
    const late = setTimeout(() => {
      killing()
      this.signal('SIGKILL')
    }, withinMs)
    await this.ended
    clearTimeout(late)
  }
}
