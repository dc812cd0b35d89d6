/** The command line's access to its process, as an interface that tests can replace. */
import { hostname } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { version } from '../base/version.js'
import type { ConnectOptions, CountersignClient } from '../client/index.js'
import type { Tracing } from '../node/ports/index.js'
import { fitLines } from './layout/fit-lines.js'
import type { Screen, ScreenEvents } from './top/screen.js'

export interface TextSink {
  write(text: string): void
  readonly isTerminal: boolean
  /** Width of the terminal in columns; 80 when unknown. */
  readonly columns: number
  /** Bytes written but not yet consumed by a slow reader. */
  readonly waitingBytes?: number
}

export interface CliEnvironment {
  readonly variables: Readonly<Record<string, string | undefined>>
  readonly workingDirectory: string
  readonly stdout: TextSink
  readonly stderr: TextSink
  readonly stdinIsTerminal: boolean
  readonly stdin: AsyncIterable<Uint8Array>
  /** Prompts for one line, without echo if `hidden`. Resolves to null at the end of input. */
  ask(question: string, options?: { readonly hidden?: boolean }): Promise<string | null>
  /** Takes over the whole terminal until the screen is closed. Both stdin and stdout must be a terminal. */
  openScreen(events: ScreenEvents): Promise<Screen>
  wallMs(): number
  connect(options: ConnectOptions): Promise<CountersignClient>
  /** Calls back on SIGINT, SIGTERM or SIGHUP. Returns a function that removes the listeners. */
  onInterrupt(callback: () => void): () => void
  /**
   * Marks the command as long-running. A full or closed output then drops lines instead of ending the process, and
   * SIGHUP stops it only in a terminal.
   */
  outliveOutput(): void
}

interface ProcessEnvironment extends CliEnvironment {
  /** Flushes pending output, and the trace if its collector answers quickly. */
  finish(): Promise<void>
}

/** How long a long-running command waits at exit for a slow reader of its output. */
const lastLinesMs = 1000

export function processEnvironment(): ProcessEnvironment {
  let isServer = false
  ignoreClosedPipe(() => isServer)
  const traces = new Traces(process.env)
  return {
    variables: process.env,
    workingDirectory: process.cwd(),
    stdout: sinkOf(process.stdout),
    stderr: sinkOf(process.stderr),
    // A getter, because Node creates the stream on first access and most commands never read it.
    get stdinIsTerminal() {
      return process.stdin.isTTY
    },
    get stdin() {
      return process.stdin
    },
    async ask(question, options) {
      const { askOnTerminal } = await import('./ask.js')
      const { isTerminal, columns } = sinkOf(process.stderr)
      // A few columns stay free for the answer.
      const lines = isTerminal ? fitLines([question.trimEnd()], columns - 4) : [question.trimEnd()]
      return askOnTerminal(`${lines.join('\n')} `, options?.hidden ?? false)
    },
    async openScreen(events) {
      const { openScreen } = await import('./top/screen.js')
      return openScreen(process, events)
    },
    wallMs: () => Date.now(),
    async connect(options) {
      const { connect } = await import('../client/client.js')
      const tracing = await traces.begin()
      return connect({ ...options, ...(tracing && { tracing }) })
    },
    async finish() {
      await traces.finish()
      const written = Promise.all([process.stdout, process.stderr].map(emptied))
      await (isServer ? Promise.race([written, delay(lastLinesMs)]) : written)
    },
    onInterrupt(callback) {
      const hungUp = (): void => {
        if (!isServer || process.stdout.isTTY) callback()
      }
      const listeners = { SIGINT: callback, SIGTERM: callback, SIGHUP: hungUp }
      for (const [signal, listener] of Object.entries(listeners)) process.on(signal, listener)
      return () => {
        for (const [signal, listener] of Object.entries(listeners)) process.off(signal, listener)
      }
    },
    outliveOutput() {
      isServer = true
    },
  }
}

function sinkOf(stream: NodeJS.WriteStream): TextSink {
  return {
    write: (text) => {
      stream.write(text)
    },
    isTerminal: stream.isTTY,
    get waitingBytes() {
      return stream.writableLength
    },
    // A getter, because the window can be resized. A terminal without a size reports 0.
    get columns() {
      return stream.isTTY && stream.columns > 0 ? stream.columns : 80
    },
  }
}

/** A pipe that is closed early, as in `countersign list | head`, is not a failure. */
function ignoreClosedPipe(isServer: () => boolean): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (isServer()) return
    if (error.code !== 'EPIPE') throw error
    process.exit(0)
  })
  // There is nowhere left to report an error on stderr.
  process.stderr.on('error', () => undefined)
}

function emptied(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    stream.write('', () => {
      resolve()
    })
  })
}

/** Traces the command's RPCs if the standard OpenTelemetry variables name a collector. */
class Traces {
  readonly #url: string | undefined
  #tracing: Promise<Tracing> | undefined

  constructor(variables: Readonly<Record<string, string | undefined>>) {
    const { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: own, OTEL_EXPORTER_OTLP_ENDPOINT: base } = variables
    this.#url = own ?? (base && `${base.replace(/\/$/, '')}/v1/traces`)
  }

  /** Returns undefined, without loading the tracing code, if no collector is configured. */
  begin(): Promise<Tracing> | undefined {
    const url = this.#url
    if (url === undefined || url === '') return undefined
    this.#tracing ??= import('../node/tracing/index.js').then(({ startTracing }) =>
      startTracing({
        url,
        share: 100,
        version: version(),
        service: 'countersign-cli',
        instance: hostname(),
        onProblem: () => undefined,
      }),
    )
    return this.#tracing
  }

  async finish(): Promise<void> {
    const tracing = await this.#tracing
    await tracing?.stop()
  }
}
