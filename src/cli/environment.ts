/** What the command line touches of the process around it, so that a test can stand in for it. */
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
  /** Written, and not yet taken by a slow reader. */
  readonly waitingBytes?: number
}

export interface CliEnvironment {
  /** Variables of the process. */
  readonly variables: Readonly<Record<string, string | undefined>>
  readonly workingDirectory: string
  readonly stdout: TextSink
  readonly stderr: TextSink
  readonly stdinIsTerminal: boolean
  /** What another program writes to this one. */
  readonly stdin: AsyncIterable<Uint8Array>
  /** One line typed by a person, without echo when `hidden`; null at the end of input. */
  ask(question: string, options?: { readonly hidden?: boolean }): Promise<string | null>
  /** The whole terminal, until it is closed. Only where stdin and stdout are one. */
  openScreen(events: ScreenEvents): Promise<Screen>
  wallMs(): number
  connect(options: ConnectOptions): Promise<CountersignClient>
  /** Calls back on SIGINT, SIGTERM, or when the terminal is closed; returns the way to stop listening. */
  onInterrupt(callback: () => void): () => void
  /**
   * For a command that serves until it is stopped: an output that is full or closed costs it lines, and SIGHUP ends
   * it only in a terminal.
   */
  outliveOutput(): void
}

interface ProcessEnvironment extends CliEnvironment {
  /** Sends what is left of the trace, if there is one and its collector is quick, and the last lines. */
  finish(): Promise<void>
}

/** A reader of a server's output that takes nothing for so long at the end keeps the process no longer. */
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
    // Node makes the stream when it is first asked for, and most commands read nothing.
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
      const { connect } = await import('../client/index.js')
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
    // Read each time, since a window can be resized. A terminal without a size says 0.
    get columns() {
      return stream.isTTY && stream.columns > 0 ? stream.columns : 80
    },
  }
}

/** `countersign list | head` closes the pipe early: that is no failure of ours. */
function ignoreClosedPipe(isServer: () => boolean): void {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (isServer()) return
    if (error.code !== 'EPIPE') throw error
    process.exit(0)
  })
  // Nobody is left to be told.
  process.stderr.on('error', () => undefined)
}

function emptied(stream: NodeJS.WriteStream): Promise<void> {
  return new Promise((resolve) => {
    stream.write('', () => {
      resolve()
    })
  })
}

/** Traces of the command line's own calls, where the environment names a collector as OpenTelemetry has it. */
class Traces {
  readonly #url: string | undefined
  #tracing: Promise<Tracing> | undefined

  constructor(variables: Readonly<Record<string, string | undefined>>) {
    const { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: own, OTEL_EXPORTER_OTLP_ENDPOINT: base } = variables
    this.#url = own ?? (base && `${base.replace(/\/$/, '')}/v1/traces`)
  }

  /** Undefined where nobody collects them; then nothing is loaded either. */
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
