import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import path from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { CountersignError } from '../../../base/errors.js'
import { exitUnlessHandled, stopSignals } from '../../../base/process-signals.js'

/** The command line of this build. Tests that run the sources use the one in dist/. */
const programPath = fileURLToPath(
  new URL(
    import.meta.url.endsWith('.ts') ? '../../../../dist/src/cli/main.js' : '../../../cli/main.js',
    import.meta.url,
  ),
)

export interface NodeProcessOptions {
  readonly id: string
  readonly config: string
  /** The `host:port` of the node's status endpoint. */
  readonly status: string
  /** The file to which the node's JSON log lines are appended. */
  readonly logFile: string
  readonly environment?: Readonly<Record<string, string>>
  /** The `src/cli/main.js` to run. The default is this build's. */
  readonly program?: string
}

export interface NodeExit {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
}

/** A generous limit, to allow for a busy machine. */
const readyWithinMs = 120_000
const pollMs = 25
/** A starting node reports its readiness over IPC. It is still polled slowly, in case that message is lost. */
const startingPollMs = 250

/** glibc keeps freed memory in an arena for each thread. It reads this only at the start, so a node cannot set it itself. */
const fewArenas = { MALLOC_ARENA_MAX: '2' }

const running = new Set<ChildProcess>()

// Leave no orphaned nodes when this process exits.
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL')
})
// An unhandled signal would skip the `exit` event.
for (const signal of [...stopSignals, 'SIGHUP' as const]) exitUnlessHandled(signal)

/** Waits before the next poll. `starting` ends the wait early, even if it was aborted during the previous poll. */
function pause(starting: AbortSignal | undefined): Promise<void> {
  if (starting === undefined) return delay(pollMs)
  return delay(startingPollMs, undefined, { signal: starting }).catch(() => undefined)
}

export class NodeProcess {
  readonly id: string
  readonly #options: NodeProcessOptions
  #child: ChildProcess | undefined
  #exited: Promise<NodeExit> | undefined
  /** Aborted when the current process has reported that it is ready, or has exited. */
  #starting = new AbortController()

  constructor(options: NodeProcessOptions) {
    this.id = options.id
    this.#options = options
  }

  /** The node's configuration file, relative to the working directory. */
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
   * Starts the process and returns at once; see {@link ready}. `environment` and `other` apply only to this run. With a
   * closed pipe as `output`, the node's writes to stdout and stderr fail.
   */
  start(
    environment: Readonly<Record<string, string>> = {},
    otherProgram?: string,
    output: 'its log file' | 'a closed pipe' = 'its log file',
  ): void {
    const { config } = this.#options
    const program = otherProgram ?? this.#options.program ?? programPath
    if (this.#child !== undefined) throw new Error(`${this.id} is running already`)
    const log = openSync(this.#options.logFile, 'a')
    // In its own process group, the node does not get Ctrl-C. The launcher gets it and stops the nodes cleanly.
    const child = spawn(process.execPath, [program, 'node', '--config', config], {
      detached: true,
      // The IPC channel lets the node notice that this process has died, even after a SIGKILL.
      stdio:
        output === 'a closed pipe'
          ? ['ignore', 'pipe', 'pipe', 'ipc']
          : ['ignore', log, log, 'ipc'],
      env: { ...fewArenas, ...process.env, ...this.#options.environment, ...environment },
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

  exited(): Promise<NodeExit> {
    if (this.#exited === undefined) throw new Error(`${this.id} was never started`)
    return this.#exited
  }

  /** Waits until the node knows a leader and has caught up with the first commit index that it learned. */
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

  /** Returns the node's role, or undefined while it is not ready. It avoids `fetch`, which takes 0.2 s to load. */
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

  /** Sends SIGTERM. The node transfers leadership, closes its stores and exits with 0. */
  stop(): Promise<NodeExit> {
    return this.#end('SIGTERM')
  }

  kill(): Promise<NodeExit> {
    return this.#end('SIGKILL')
  }

  /** Sends SIGSTOP. The process keeps its connections but stops answering. */
  freeze(): void {
    this.#child?.kill('SIGSTOP')
  }

  thaw(): void {
    this.#child?.kill('SIGCONT')
  }

  /** Returns the node's log of all runs so far. */
  log(): string {
    return readFileSync(this.#options.logFile, 'utf8')
  }

  logTail(lines = 15): string {
    return this.log().trimEnd().split('\n').slice(-lines).join('\n')
  }

  async #end(signal: 'SIGTERM' | 'SIGKILL'): Promise<NodeExit> {
    this.#child?.kill(signal)
    return this.exited()
  }
}
