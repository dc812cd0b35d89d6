/** Finds out when a program has started, and whether it stays healthy. `exec` and the file agent share this. */
import { pause } from '../base/backoff.js'
import { systemCodeOf } from '../base/errors.js'
import { steadyNow } from '../base/steady-time.js'
import { probeAgent, type DatedProblem } from '../client/replica/index.js'
import { runCommand, type TakeOutput, type TimedCommand } from './run-command.js'

/** Time for one health check. Exceeded: the check has failed. See docs/reference/limits.md#exec. Unlisted. */
export const checkMsMax = 5_000
/** Time for which the health checks of a started program may fail. Exceeded: the replica is `failing`. Unlisted. */
const failingMsMax = 2_000
/** Default time for the first program to become healthy. Exceeded: the replica is `failing`. */
const firstStartMs = 300_000
/** The same at a restart or reload, or three times the last start if that is longer. Exceeded: the same. */
const restartMs = 30_000
// Without a check, a program has started when it has run this long.
const checkEveryMs = 1_000

export type HealthCheck = URL | TimedCommand

interface WatchOptions {
  /** Resolves with null if the program is healthy, and otherwise with the reason. */
  readonly ask: (() => Promise<string | null>) | undefined
  /** The revision of the program's values. It grows with each change that does not concern the program. */
  readonly revision: () => number
  readonly signal: AbortSignal
  /** Gets each failure before the first verdict, and null when that comes or the watch ends. */
  readonly setUnready: (failure: string | null) => void
}

const realTime = { pause, steadyMs: steadyNow }

/** The health of one program, over all its restarts and reloads. */
export class DaemonHealth {
  readonly #startMs: number | undefined
  readonly #time: typeof realTime
  #startedInMs: number | undefined
  #downSince: number | undefined
  /** The revision with which a check first failed. A later change that does not help is not to blame. */
  #suspect: number | undefined
  #stopsByMs = -Infinity

  constructor(startMs: number | undefined, time = realTime) {
    this.#startMs = startMs
    this.#time = time
  }

  /** How long the latest successful start took. */
  get startedInMs(): number | undefined {
    return this.#startedInMs
  }

  /** When the program stopped being healthy, by the steady clock. */
  get downSince(): number | undefined {
    return this.#downSince
  }

  /** True if a check has failed since the program was last healthy. */
  get hasFailed(): boolean {
    return this.#suspect !== undefined
  }

  /** True while failing checks may only mean that the program finishes its last requests. */
  get mayBeStopping(): boolean {
    return this.hasFailed && this.#time.steadyMs() < this.#stopsByMs
  }

  /** Puts off the verdict on checks that begin to fail from now on. Further signals cannot hide a failure for longer. */
  allowStop(withinMs: number): void {
    if (!this.hasFailed) this.#stopsByMs = this.#time.steadyMs() + withinMs
  }

  /** Call this before a stop or a reload. If the program does not become healthy again, the harm began here. */
  interrupt(): void {
    this.#downSince ??= this.#time.steadyMs()
  }

  /** Ends the harm, because the program is healthy or is no longer meant to run. */
  clear(): void {
    this.#downSince = undefined
    this.#suspect = undefined
  }

  /** Follows one start or reload. Yields undefined when the program becomes healthy, and a problem when it fails. */
  async *watch({
    ask,
    revision,
    signal,
    setUnready,
  }: WatchOptions): AsyncGenerator<DatedProblem | undefined> {
    const { pause, steadyMs } = this.#time
    const beganMs = steadyMs()
    const beganWith = revision()
    const startMs = this.#patienceMs()
    let dueMs = beganMs + startMs
    let startedInMs: number | undefined
    let wasHealthy: boolean | undefined
    this.#stopsByMs = -Infinity
    this.interrupt()
    signal.addEventListener('abort', () => setUnready(null))
    do {
      await pause(checkEveryMs, signal)
      const failure = ask === undefined || signal.aborted ? null : await ask()
      if (signal.aborted) return
      if (failure === null) {
        this.#startedInMs = startedInMs ??= steadyMs() - beganMs
        this.clear()
        setUnready(null)
        dueMs = steadyMs() + checkEveryMs + failingMsMax
        if (wasHealthy !== true) yield undefined
        wasHealthy = true
        continue
      }
      const isStart = wasHealthy === undefined
      this.interrupt()
      this.#suspect ??= isStart ? beganWith : revision()
      // What follows a colon is an error's own text, which may hold a secret.
      if (isStart) setUnready(failure.replace(/:.*/s, ''))
      if (wasHealthy === false || steadyMs() < dueMs || this.mayBeStopping) continue
      setUnready(null)
      const when = isStart ? `, ${Math.round(startMs / 1000)} s after the start` : ''
      const why = `the health check ${failure}${when}`
      yield { kind: 'failing', revision: this.#suspect, why, since: this.#downSince }
      wasHealthy = false
    } while (ask !== undefined)
  }

  #patienceMs(): number {
    const lastMs = this.#startedInMs
    return this.#startMs ?? (lastMs === undefined ? firstStartMs : Math.max(restartMs, 3 * lastMs))
  }
}

export function parseHealthUrl(text: string): URL | undefined {
  return /^https?:\/\//i.test(text) && URL.canParse(text) ? new URL(text) : undefined
}

/** Returns null, or a failure that names neither the arguments nor the URL, which may hold a secret. */
export async function askHealth(
  check: HealthCheck,
  variables: Readonly<NodeJS.ProcessEnv>,
  output?: 'ignore' | TakeOutput,
): Promise<string | null> {
  if (!(check instanceof URL)) return (await runCommand(check, variables, output))?.how ?? null
  const { get } = await (check.protocol === 'https:' ? import('node:https') : import('node:http'))
  const signal = AbortSignal.timeout(checkMsMax)
  return new Promise((resolve) => {
    const fail = (error: Error): void => {
      resolve(signal.aborted ? 'timed out' : `got no answer (${systemCodeOf(error) ?? error.name})`)
    }
    const headers = { 'user-agent': probeAgent }
    // As a kubelet does: the program is asked by an address that its certificate rarely names.
    get(check, { agent: false, signal, headers, rejectUnauthorized: false }, (response) => {
      const { statusCode = 0 } = response.resume()
      if (statusCode >= 400) resolve(`got the status ${statusCode}`)
      else if (typeof output !== 'function') resolve(null)
      else {
        response.setEncoding('utf8').on('data', output).on('error', fail)
        response.on('end', () => resolve(null))
      }
    }).on('error', fail)
  })
}
