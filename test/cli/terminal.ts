/** Runs the command line in this process, recording its output and answering its prompts. */
import { Readable } from 'node:stream'
import { connect, type ConnectOptions, type CountersignClient } from '../../src/client/api/index.js'
import { runCommandLine } from '../../src/cli/program.js'
import type { Screen, ScreenEvents } from '../../src/cli/top/screen.js'
import type { CliEnvironment } from '../../src/cli/environment.js'
import { repositoryRoot } from '../support/repository.js'

export interface TerminalOptions {
  /** Nodes that differ, by their addresses. */
  readonly clients?: ReadonlyMap<string, CountersignClient>
  readonly workingDirectory: string
  readonly environment?: Readonly<Record<string, string>>
  /** Replaces the network client. */
  readonly client?: CountersignClient
  readonly connectOptions?: Partial<ConnectOptions>
  /** Receives the options of each connection. */
  readonly connected?: (how: ConnectOptions) => void
  /** Makes the real client connect without TLS. */
  readonly plaintext?: true
  /** The lines that the user types, in order. If given, stdin is a terminal. A function runs while the prompt waits. */
  readonly answers?: readonly (string | (() => Promise<string>))[]
  /** Piped input. */
  readonly input?: AsyncIterable<Uint8Array>
  /** Receives each write to stdout. */
  readonly reader?: (text: string) => void
  /** Receives each write to stderr. */
  readonly listener?: (text: string) => void
  /** Makes stdout and stderr terminals, which turns on colours and progress. */
  readonly isTerminal?: boolean
  /** The width of the terminal; 80 if not given. */
  readonly columns?: number
  /** A fixed wall-clock time. */
  readonly wallMs?: number
  /** The screen for `top`. */
  readonly screen?: (events: ScreenEvents) => Screen
  /** Presses Ctrl-C as soon as the command listens for it. */
  readonly isInterrupted?: true
  /** Presses Ctrl-C when it is aborted. */
  readonly interrupt?: AbortSignal
}

export interface Ran {
  readonly exit: number
  readonly stdout: string
  readonly stderr: string
  readonly asked: readonly string[]
  /** The one line of `--json`. */
  readonly json: JsonLine
}

export interface JsonLine {
  readonly ok: boolean
  readonly command: string
  readonly result: Readonly<Record<string, unknown>>
  readonly error: {
    readonly code: string
    readonly message: string
    readonly details: Readonly<Record<string, unknown>>
    readonly retryable: boolean
  }
}

/** Runs one command line and returns its exit code and output. */
export async function run(argv: readonly string[], options: TerminalOptions): Promise<Ran> {
  let stdout = ''
  let stderr = ''
  const asked: string[] = []
  const answers = [...(options.answers ?? [])]
  const isTerminal = options.isTerminal === true
  const environment: CliEnvironment = {
    // Test folders lie in the repository, where `npm start` may have left a cluster.
    variables: { COUNTERSIGN_CEILING: repositoryRoot, ...options.environment },
    workingDirectory: options.workingDirectory,
    stdout: {
      write: (text) => {
        stdout += text
        options.reader?.(text)
      },
      isTerminal,
      columns: options.columns ?? 80,
    },
    stderr: {
      write: (text) => {
        stderr += text
        options.listener?.(text)
      },
      isTerminal,
      columns: options.columns ?? 80,
    },
    stdinIsTerminal: options.answers !== undefined,
    stdin: options.input ?? Readable.from([]),
    ask(question) {
      asked.push(question)
      const answer = answers.shift() ?? null
      return typeof answer === 'function' ? answer() : Promise.resolve(answer)
    },
    askSecret: (question) => environment.ask(question),
    openScreen: (events) =>
      options.screen === undefined
        ? Promise.reject(new Error('there is no screen'))
        : Promise.resolve(options.screen(events)),
    wallMs: () => options.wallMs ?? Date.now(),
    connect: (where) => {
      options.connected?.(where)
      return Promise.resolve(
        options.clients?.get(where.addresses[0] ?? '') ??
          options.client ??
          connect({ ...where, ...options.connectOptions, plaintext: options.plaintext === true }),
      )
    },
    onInterrupt: (listener) => {
      if (options.isInterrupted === true || options.interrupt?.aborted === true)
        setImmediate(listener)
      options.interrupt?.addEventListener('abort', listener)
      return () => options.interrupt?.removeEventListener('abort', listener)
    },
    runAs: () => undefined,
  }
  const exit = await runCommandLine(argv, environment)
  return {
    exit,
    stdout,
    stderr,
    asked,
    get json() {
      return JSON.parse(stdout) as JsonLine
    },
  }
}
