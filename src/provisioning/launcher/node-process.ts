/**
 * One real node as a process: start it, wait until it serves, stop it, kill it, freeze it, start
 * it again on the same data. The launcher, the demo and test/system/process/ use it.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import path from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { CountersignError } from '../../base/errors.js'

/** The command line of this build. Tests that run the sources use the one in dist/. */
const programPath = fileURLToPath(
  new URL(
    import.meta.url.endsWith('.ts') ? '../../../dist/src/cli/main.js' : '../../cli/main.js',
    import.meta.url,
  ),
)

export interface NodeProcessOptions {
  readonly id: string
  /** Path of the node's configuration file. */
  readonly config: string
  /** `host:port` of its status endpoint. */
  readonly status: string
  /** Its log is appended here, one JSON object a line. */
  readonly logFile: string
  /** Joined with this process's environment. */
  readonly environment?: Readonly<Record<string, string>>
  /** `src/cli/main.js` of its build; absent: of this one. */
  readonly program?: string
}

export interface OtherBuild {
  /** Its `src/cli/main.js`. */
  readonly program: string
  readonly config: string
}

export interface NodeExit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** Long enough for a machine that is busy with other work; what is ready earlier returns earlier. */
const readyWithinMs = 120_000
const pollMs = 25
/** A starting node says when it is ready. It is asked all the same: an older build says nothing. */
const startingPollMs = 250

const running = new Set<ChildProcess>()

// Whatever ends this program, it leaves no node behind that nobody knows of.
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})
// A signal ends a program without `exit`, unless somebody listens; whoever does ends it in order.
for (const [signal, number] of Object.entries({ SIGINT: 2, SIGTERM: 15, SIGHUP: 1 })) {
  process.on(signal, () => {
    if (process.listenerCount(signal) === 1) process.exit(128 + number)
  })
}

/** `starting`: ends the pause, also when it was aborted during the question before. */
function pause(starting: AbortSignal | undefined): Promise<void> {
  if (starting === undefined) return delay(pollMs)
  return delay(startingPollMs, undefined, { signal: starting }).catch(() => undefined)
}

export class NodeProcess {
  readonly id: string
  readonly #options: NodeProcessOptions
  #child: ChildProcess | undefined
  #exited: Promise<NodeExit> | undefined
  /** Aborted when this run has said that it is ready, or has ended. */
  #starting = new AbortController()

  constructor(options: NodeProcessOptions) {
    this.id = options.id
    this.#options = options
  }

  /** Its configuration file, as seen from the working directory. */
  get config(): string {
    return path.relative(process.cwd(), this.#options.config)
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  get isRunning(): boolean {
    return this.#child !== undefined
  }

  /**
   * Starts the process; `environment`, and another build with a configuration that it knows, only
   * for this run. With a closed pipe nobody hears what it says. Resolves at once, see {@link ready}.
   */
  start(
    environment: Readonly<Record<string, string>> = {},
    other?: OtherBuild,
    output: 'its log file' | 'a closed pipe' = 'its log file',
  ): void {
    const { program = programPath, config } = other ?? this.#options
    if (this.#child !== undefined) throw new Error(`${this.id} is running already`)
    const log = openSync(this.#options.logFile, 'a')
    // A process group of its own: Ctrl-C reaches the launcher, which stops its nodes in order.
    const child = spawn(process.execPath, [program, 'node', '--config', config], {
      detached: true,
      // The channel tells the node when this program is gone, also when nothing could end the node any more.
      stdio:
        output === 'a closed pipe'
          ? ['ignore', 'pipe', 'pipe', 'ipc']
          : ['ignore', log, log, 'ipc'],
      env: { ...process.env, ...this.#options.environment, ...environment },
    })
    closeSync(log)
    for (const reader of [child.stdout, child.stderr]) reader?.destroy()
    running.add(child)
    this.#child = child
    const starting = (this.#starting = new AbortController())
    for (const event of ['message', 'exit']) child.once(event, () => starting.abort())
    this.#exited = new Promise((resolve, reject) => {
      child.once('error', reject)
      child.once('exit', (code, signal) => {
        running.delete(child)
        this.#child = undefined
        resolve({ code, signal })
      })
    })
  }

  /** How the last run ended; pending while it lasts. */
  exited(): Promise<NodeExit> {
    if (this.#exited === undefined) throw new Error(`${this.id} was never started`)
    return this.#exited
  }

  /** Waits until the node knows a leader and has caught up with what it first heard of. */
  async ready(withinMs = readyWithinMs): Promise<void> {
    const deadline = performance.now() + withinMs
    for (;;) {
      const starting = this.#starting.signal.aborted ? undefined : this.#starting.signal
      if (await this.isReady()) return
      if (this.#child === undefined) {
        const { code, signal } = await this.exited()
        throw new CountersignError(
          'NODES_ENDED',
          `${this.id} ended (${signal ?? `exit code ${code ?? '?'}`}) before it was ready:\n${this.logTail()}`,
        )
      }
      if (performance.now() > deadline) {
        throw new CountersignError(
          'NODE_STARTING',
          `${this.id} was not ready within ${withinMs} ms:\n${this.logTail()}`,
        )
      }
      await pause(starting)
    }
  }

  async isReady(): Promise<boolean> {
    return (await this.readyAs()) !== undefined
  }

  /** Its role; undefined while it is not ready. Not by `fetch`, which takes a fifth of a second to load. */
  async readyAs(): Promise<string | undefined> {
    try {
      const how = { agent: false, signal: AbortSignal.timeout(5000) }
      const answer = await new Promise<IncomingMessage>((resolve, reject) => {
        get(`http://${this.#options.status}/readyz`, how, resolve).on('error', reject)
      })
      const { role = '' } = (await json(answer)) as { readonly role?: string }
      return answer.statusCode === 200 ? role : undefined
    } catch {
      return undefined
    }
  }

  /** SIGTERM: the node hands leadership over, closes its stores and exits with 0. */
  stop(): Promise<NodeExit> {
    return this.#end('SIGTERM')
  }

  /** SIGKILL: what was not synced is lost with the process. */
  kill(): Promise<NodeExit> {
    return this.#end('SIGKILL')
  }

  /** SIGSTOP: the process keeps its connections and answers nobody. */
  freeze(): void {
    this.#child?.kill('SIGSTOP')
  }

  /** SIGCONT. */
  thaw(): void {
    this.#child?.kill('SIGCONT')
  }

  /** What the node has logged so far, over all its runs. */
  log(): string {
    return readFileSync(this.#options.logFile, 'utf8')
  }

  /** The last lines of the node's log. */
  logTail(lines = 15): string {
    return this.log().trimEnd().split('\n').slice(-lines).join('\n')
  }

  async #end(signal: 'SIGTERM' | 'SIGKILL'): Promise<NodeExit> {
    this.#child?.kill(signal)
    return this.exited()
  }
}
