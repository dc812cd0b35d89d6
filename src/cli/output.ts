/**
 * The output of a command. For people, results go to stdout, and notes and errors to stderr. With `--json` there is one
 * line on stdout, in one of two shapes:
 * - `{"ok":true,"command":"get","result":{...}}`
 * - `{"ok":false,"command":"get","error":{"code":...,"message":...,"details":{...},"retryable":...}}`
 *
 * A streaming command such as `watch` prints one line per event.
 */
import { errorTable } from '../base/error-table.js'
import type { CountersignError } from '../base/errors.js'
import type { CliEnvironment, TextSink } from './environment.js'
import { failureLines, type FailureContext } from './failure-text.js'
import { fitLines } from './layout/fit-lines.js'
import { nameCluster } from './printed-commands.js'
import { flatLines, plainStyle, styleFor, type Lines, type Style } from './terminal-text.js'

/** `brief` leaves out what is the same for most changes. `--verbose` asks for `whole`. */
export type Detail = 'brief' | 'whole'

export interface Output {
  readonly json: boolean
  readonly detail: Detail
  readonly style: Style
  /** Colours for remarks on stderr. */
  readonly remarkStyle: Style
  readonly columns: number
  /** Returns the option that printed commands get, such as `--cluster 3f2a91bc`, or nothing. */
  readonly clusterOption: () => string
  /** Prints the result: once per command, or once per event of a stream. `lines` must already be escaped. */
  result(value: object, lines: () => Lines): void
  /** Prints a note on stderr, such as what will be signed or what to run next. Omitted with `--json`. */
  note(...lines: readonly Lines[]): void
  readonly warn: (line: string) => void
  /** Shows a transient status line, only at a terminal. The next output erases it. */
  readonly progress: (line: string) => void
  failure(error: CountersignError): void
}

interface OutputOptions extends FailureContext {
  readonly json: boolean
  readonly verbose?: boolean
  readonly command: () => string
  /** The result is data, such as a value or a file, and is not wrapped even at a terminal. */
  readonly printsData?: boolean
  readonly clusterOption?: Output['clusterOption'] | undefined
}

/** Tracked per stream, because a command's failure and its progress are printed by different `Output` objects. */
const showsProgress = new WeakSet<TextSink>()

export function createOutput(environment: CliEnvironment, options: OutputOptions): Output {
  const { stdout, stderr } = environment
  const remarks = styleFor(stderr, environment.variables)
  const { clusterOption = () => '' } = options
  /** Output for a pipe or a file is never wrapped. */
  const fitted = (sink: TextSink, given: Lines): readonly string[] => {
    const lines = nameCluster(flatLines(given), clusterOption)
    return sink.isTerminal ? fitLines(lines, sink.columns) : lines
  }
  const clearProgress = (): void => {
    if (showsProgress.delete(stderr)) stderr.write('\r\u001b[K')
  }
  return {
    json: options.json,
    detail: options.verbose === true ? 'whole' : 'brief',
    style: options.json ? plainStyle : styleFor(stdout, environment.variables),
    remarkStyle: remarks,
    columns: stdout.columns,
    clusterOption,
    result(value, lines) {
      clearProgress()
      if (options.json) writeJson(stdout, { ok: true, command: options.command(), result: value })
      else
        writeLines(
          stdout,
          options.printsData === true ? flatLines(lines()) : fitted(stdout, lines()),
        )
    },
    note(...lines) {
      if (options.json) return
      clearProgress()
      writeLines(stderr, fitted(stderr, lines))
    },
    warn(line) {
      if (options.json) return
      clearProgress()
      writeLines(stderr, fitted(stderr, [`${remarks.yellow('warning')}: ${line}`]))
    },
    progress(line) {
      if (options.json || !stderr.isTerminal) return
      clearProgress()
      // Only a single line can be erased.
      const [first = ''] = fitLines([line], stderr.columns - 1)
      stderr.write(remarks.dim(first))
      showsProgress.add(stderr)
    },
    failure(error) {
      clearProgress()
      if (options.json) {
        writeJson(stdout, { ok: false, command: options.command(), error: failureJson(error) })
        return
      }
      const how = { ...options, isTerminal: stderr.isTerminal, style: remarks }
      writeLines(stderr, fitted(stderr, failureLines(error, how)))
    },
  }
}

/** For progress and warnings that go to stderr even beside `--json`. */
export function createLog({
  environment,
  output,
}: {
  readonly environment: CliEnvironment
  readonly output?: Output
}): Output {
  const clusterOption = output?.clusterOption
  return createOutput(environment, { json: false, command: () => '', clusterOption })
}

function writeLines(sink: TextSink, lines: readonly string[]): void {
  if (lines.length > 0) sink.write(`${lines.join('\n')}\n`)
}

interface FailureJson {
  readonly code: string
  readonly message: string
  readonly details: Readonly<Record<string, unknown>>
  readonly retryable: boolean
}

export function failureJson(error: CountersignError): FailureJson {
  return {
    code: error.code,
    message: error.message,
    details: error.details,
    retryable: errorTable[error.code].retryable,
  }
}

/** Writes one line of JSON. Control and invisible characters are escaped, so it stays one line on any terminal. */
function writeJson(sink: TextSink, value: object): void {
  const text = JSON.stringify(value)
  sink.write(`${text.replace(invisible, jsonEscape)}\n`)
}

const invisible = /[\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g

function jsonEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
