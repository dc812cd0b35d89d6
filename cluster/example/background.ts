/** Runs commands of `countersign` beside the example cluster, and ends them with it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { programPath, withoutOwnClusters } from '../testing/harness/program.js'

const preload = new URL('./end-with-parent.js', import.meta.url).href

interface RunOptions {
  readonly cwd?: string
  /** The exit code that is expected, if it is not 0. */
  readonly exitCode?: number
}

export class Background {
  readonly #logFile: string
  readonly #stop = new AbortController()
  readonly #runs: Promise<unknown>[] = []

  constructor(logFile: string) {
    this.#logFile = logFile
  }

  get signal(): AbortSignal {
    return this.#stop.signal
  }

  /** Returns the command's stdout, and rejects if it fails. Its stderr goes to the log. */
  run(words: readonly string[], options: RunOptions = {}): Promise<string> {
    const run = this.#run(words, options)
    this.#runs.push(Promise.allSettled([run]))
    return run
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await Promise.all(this.#runs)
  }

  async #run(words: readonly string[], { cwd, exitCode = 0 }: RunOptions): Promise<string> {
    this.signal.throwIfAborted()
    // The user's own variables could name another person or identity.
    const variables = Object.entries(process.env).filter(
      ([name]) => !name.startsWith('COUNTERSIGN_'),
    )
    const log = openSync(this.#logFile, 'a')
    // In its own process group it does not get Ctrl-C, so a stop is never mistaken for a failure.
    const child = spawn(process.execPath, ['--import', preload, programPath, ...words], {
      cwd,
      detached: process.platform !== 'win32',
      env: { ...Object.fromEntries(variables), ...withoutOwnClusters },
      stdio: ['ignore', 'pipe', log, 'ipc'],
    })
    closeSync(log)
    const kill = (): boolean => child.kill()
    this.signal.addEventListener('abort', kill)
    const [stdout] = await Promise.all([
      child.stdout ? text(child.stdout) : '',
      once(child, 'exit'),
    ])
    this.signal.removeEventListener('abort', kill)
    if (child.exitCode === exitCode) return stdout
    throw new Error(
      `\`countersign ${words[0] ?? ''}\` ended with ${child.signalCode ?? `exit code ${String(child.exitCode)}`}.`,
    )
  }
}
