/** Runs a program of this build as a child process with a time limit. */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'

export interface ChildResult {
  /** Null if the process was killed by a signal. */
  readonly code: number | null
  readonly stdout: readonly string[]
  /** The last lines of stderr. */
  readonly stderrTail: readonly string[]
  readonly seconds: number
  readonly timedOut: boolean
}

export interface ChildOptions {
  /** The path under `dist/`, such as `cluster/testing/chaos/main.js`. */
  readonly program: string
  readonly parameters: readonly string[]
  readonly limitSeconds: number
  readonly signal: AbortSignal
  /** Called periodically with the elapsed time and the last line of stderr. */
  readonly progress: (seconds: number, stderrTail: string) => void
}

const progressEveryMs = 10_000
const stderrLinesMax = 30
/** The time between SIGTERM and SIGKILL, in which a program cleans up its own processes and folders. */
const graceMs = 90_000

/** Resolves when the program has ended, whether by itself, at its time limit, or because `signal` was aborted. */
export async function runChild(options: ChildOptions): Promise<ChildResult> {
  const startedMs = performance.now()
  const program = fileURLToPath(new URL(`../../../${options.program}`, import.meta.url))
  // The child gets its own process group, so that Ctrl-C reaches only this process, which then stops it in order.
  const child = spawn(process.execPath, [program, ...options.parameters], {
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  })
  const stdout = new Lines(Infinity)
  const stderr = new Lines(stderrLinesMax)
  child.stdout.setEncoding('utf8').on('data', (part: string) => {
    stdout.add(part)
  })
  child.stderr.setEncoding('utf8').on('data', (part: string) => {
    stderr.add(part)
  })
  const seconds = () => Math.round((performance.now() - startedMs) / 1000)
  const shown = setInterval(() => {
    options.progress(seconds(), stderr.last)
  }, progressEveryMs)
  let killed: NodeJS.Timeout | undefined
  const end = () => {
    child.kill('SIGTERM')
    killed ??= setTimeout(() => child.kill('SIGKILL'), graceMs)
  }
  let timedOut = false
  const limit = setTimeout(() => {
    timedOut = true
    end()
  }, options.limitSeconds * 1000)
  options.signal.addEventListener('abort', end, { once: true })
  if (options.signal.aborted) end()
  try {
    const code = await new Promise<number | null>((resolve, reject) => {
      child.once('error', reject)
      child.once('close', resolve)
    })
    return { code, stdout: stdout.all, stderrTail: stderr.all, seconds: seconds(), timedOut }
  } finally {
    clearInterval(shown)
    clearTimeout(limit)
    clearTimeout(killed)
    options.signal.removeEventListener('abort', end)
  }
}

/** Splits streamed text into lines, and keeps only the last `max`. */
class Lines {
  readonly #max: number
  #lines: string[] = []
  #rest = ''

  constructor(max: number) {
    this.#max = max
  }

  add(part: string): void {
    const pieces = (this.#rest + part).split('\n')
    this.#rest = pieces.pop() ?? ''
    this.#lines = [...this.#lines, ...pieces.filter((line) => line !== '')].slice(-this.#max)
  }

  get all(): readonly string[] {
    return this.#rest === '' ? this.#lines : [...this.#lines, this.#rest]
  }

  get last(): string {
    return this.#lines.at(-1) ?? ''
  }
}
