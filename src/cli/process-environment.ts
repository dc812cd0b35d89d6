/** The environment of a command that runs as a real process. */
import { hostname } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { systemCodeOf } from '../base/errors.js'
import { badInput, readFailure, toExitCode } from '../base/failures.js'
import { onStopSignal, runUnattended } from '../base/process-signals.js'
import { StandardStreams } from '../base/standard-streams.js'
import { version } from '../base/version.js'
import type { Tracing } from '../server/node/ports/index.js'
import type { CliEnvironment, EnvironmentRole } from './environment.js'
import { fitLines } from './layout/fit-lines.js'
import { createLog } from './output.js'

interface ProcessEnvironment extends CliEnvironment {
  /** Flushes pending output and the trace, and ends the process. Lost output turns a success into OUTPUT_FAILED. */
  exit(code: number): Promise<never>
}

/** How long a daemon waits at exit for a slow reader of its output. */
const lastLinesMs = 1000

export function processEnvironment(): ProcessEnvironment {
  let role: EnvironmentRole | undefined
  let exiting: Promise<never> | undefined
  const streams = new StandardStreams(() => {
    if (role === 'stream') void environment.exit(0)
  })
  const traces = new Traces(process.env)

  async function exit(code: number): Promise<never> {
    await traces.finish()
    await (role === 'daemon'
      ? Promise.race([streams.flush(), delay(lastLinesMs)])
      : streams.flush())
    const loss = role === 'daemon' ? undefined : streams.loss
    if (loss !== undefined) {
      createLog({ environment }).failure(loss)
      await streams.flush()
    }
    // Exit explicitly, because a connection to a hung node would keep the process alive.
    process.exit(code === 0 && loss !== undefined ? toExitCode(loss) : code)
  }

  const environment: ProcessEnvironment = {
    variables: process.env,
    // A getter, so that help and the version need no working directory.
    get workingDirectory() {
      return currentFolder()
    },
    stdout: streams.stdout,
    stderr: streams.stderr,
    // A getter, because Node creates the stream on first access and most commands never read it.
    get stdinIsTerminal() {
      return process.stdin.isTTY
    },
    stdin: { [Symbol.asyncIterator]: readStdin },
    async ask(question, options) {
      const { askOnTerminal } = await import('./ask.js')
      const { isTerminal, columns } = streams.stderr
      // A few columns stay free for the answer.
      const lines = isTerminal ? fitLines([question.trimEnd()], columns - 4) : [question.trimEnd()]
      return askOnTerminal(`${lines.join('\n')} `, options?.hidden ?? false)
    },
    async askSecret(question, lengthMax) {
      const { askSecretOnTerminal } = await import('./ask.js')
      return askSecretOnTerminal(question, lengthMax)
    },
    async openScreen(events) {
      const { openScreen } = await import('./top/screen.js')
      return openScreen(process, events)
    },
    wallMs: () => Date.now(),
    async connect(options) {
      const { connect } = await import('../client/api/client.js')
      const tracing = await traces.begin()
      return connect({ ...options, ...(tracing && { tracing }) })
    },
    exit: (code) => (exiting ??= exit(code)),
    onInterrupt: onStopSignal,
    runAs(chosen) {
      role = chosen
      if (role !== 'stream') runUnattended()
    },
  }
  return environment
}

async function* readStdin(): AsyncGenerator<Uint8Array> {
  try {
    yield* process.stdin
  } catch (thrown) {
    throw readFailure('The standard input', thrown)
  }
}

function currentFolder(): string {
  try {
    return process.cwd()
  } catch (thrown) {
    throw badInput(
      `The current folder was deleted, or cannot be read (${systemCodeOf(thrown) ?? 'unknown cause'}).`,
      'Change to a folder that exists, and run the command again.',
    )
  }
}

/** Traces the command's RPCs if the standard OpenTelemetry variables name a collector. */
class Traces {
  readonly #url: string | undefined
  #tracing: Promise<Tracing> | undefined

  constructor(variables: Readonly<Record<string, string | undefined>>) {
    const { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: own = '', OTEL_EXPORTER_OTLP_ENDPOINT: base = '' } =
      variables
    const url = own === '' && base !== '' ? `${base.replace(/\/$/, '')}/v1/traces` : own
    // The variables may be meant for another program, so an unusable one only turns tracing off.
    this.#url = /^https?:/i.test(url) && URL.canParse(url) ? url : undefined
  }

  /** Returns undefined, without loading the tracing code, if no collector is configured. */
  begin(): Promise<Tracing> | undefined {
    const url = this.#url
    if (url === undefined) return undefined
    this.#tracing ??= import('../server/node/tracing/index.js').then(({ startTracing }) =>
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
