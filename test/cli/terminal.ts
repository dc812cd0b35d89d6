/** A process for the command line to live in: what it prints is kept, what it asks is answered. */
import { Readable } from 'node:stream'
import { connect, type CountersignClient } from '../../src/client/index.js'
import { runCommandLine } from '../../src/cli/program.js'
import type { Screen, ScreenEvents } from '../../src/cli/top/screen.js'
import type { CliEnvironment } from '../../src/cli/environment.js'

export interface TerminalOptions {
  readonly workingDirectory: string
  readonly environment?: Readonly<Record<string, string>>
  /** Stands in for the network; without it the real client dials. */
  readonly client?: CountersignClient
  /** The real client dials without TLS. */
  readonly plaintext?: true
  /** Lines that a person types, in order. Given: stdin is a terminal. A function is what happens while they read. */
  readonly answers?: readonly (string | (() => Promise<string>))[]
  /** What another program writes to stdin. */
  readonly input?: AsyncIterable<Uint8Array>
  /** The program that reads stdout, piece by piece. */
  readonly reader?: (text: string) => void
  /** Colours and progress are for terminals. */
  readonly isTerminal?: boolean
  /** The width of the terminal; 80 if not given. */
  readonly columns?: number
  /** What the clock of the machine shows, if not the time. */
  readonly wallMs?: number
  /** What `top` draws on. */
  readonly screen?: (events: ScreenEvents) => Screen
  /** Ctrl-C is pressed as soon as the command listens for it. */
  readonly isInterrupted?: true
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

/** Runs one command line and hands back everything that it said. */
export async function run(argv: readonly string[], options: TerminalOptions): Promise<Ran> {
  let stdout = ''
  let stderr = ''
  const asked: string[] = []
  const answers = [...(options.answers ?? [])]
  const isTerminal = options.isTerminal === true
  const environment: CliEnvironment = {
    variables: options.environment ?? {},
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
    openScreen: (events) =>
      options.screen === undefined
        ? Promise.reject(new Error('there is no screen'))
        : Promise.resolve(options.screen(events)),
    wallMs: () => options.wallMs ?? Date.now(),
    connect: (where) =>
      Promise.resolve(
        options.client ?? connect({ ...where, plaintext: options.plaintext === true }),
      ),
    onInterrupt: (listener) => {
      if (options.isInterrupted === true) setImmediate(listener)
      return () => undefined
    },
    outliveOutput: () => undefined,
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
