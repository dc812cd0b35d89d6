/**
 * What a command says: for people on stdout (results) and stderr (remarks, errors), or with
 * `--json` one line on stdout, always of the same shape:
 *   {"ok":true,"command":"get","result":{...}}
 *   {"ok":false,"command":"get","error":{"code":...,"message":...,"details":{...},"retryable":...}}
 * A command that goes on (watch) prints one such line for each thing that happens.
 */
import { errorTable, type CountersignError } from '../base/errors.js'
import type { CliEnvironment, TextSink } from './environment.js'
import { failureLines, type FailureContext } from './failure-text.js'
import { fitLines } from './layout/fit-lines.js'
import { plainStyle, styleFor, type Style } from './terminal-text.js'

export interface Output {
  readonly json: boolean
  /** Colours for stdout. */
  readonly style: Style
  /** Colours for remarks on stderr. */
  readonly remarkStyle: Style
  readonly columns: number
  /** The result, once a command (or once for each event of a stream). Lines are escaped already. */
  result(value: object, lines: () => readonly string[]): void
  /** A remark for people only: what will be signed, warnings, what to type next. */
  note(...lines: readonly string[]): void
  warn(line: string): void
  /** What is going on right now; only at a terminal, and gone when the next line comes. */
  progress(line: string): void
  failure(error: CountersignError): void
}

interface OutputOptions extends FailureContext {
  readonly json: boolean
  readonly command: () => string
  /** The result is data, such as a value or a file: it is not wrapped at a terminal either. */
  readonly printsData?: boolean
}

/** Kept by terminal, because a failure is printed by another `Output` than the progress of its command. */
const showsProgress = new WeakSet<TextSink>()

export function createOutput(environment: CliEnvironment, options: OutputOptions): Output {
  const { stdout, stderr } = environment
  const remarks = styleFor(stderr, environment.variables)
  const clearProgress = (): void => {
    if (showsProgress.delete(stderr)) stderr.write('\r\u001b[K')
  }
  return {
    json: options.json,
    style: options.json ? plainStyle : styleFor(stdout, environment.variables),
    remarkStyle: remarks,
    columns: stdout.columns,
    result(value, lines) {
      clearProgress()
      if (options.json) writeJson(stdout, { ok: true, command: options.command(), result: value })
      else writeLines(stdout, options.printsData === true ? lines() : fitted(stdout, lines()))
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
      // Only one line can be erased again.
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

/** Output for a pipe or a file is never wrapped. */
function fitted(sink: TextSink, lines: readonly string[]): readonly string[] {
  return sink.isTerminal ? fitLines(lines, sink.columns) : lines
}

function writeLines(sink: TextSink, lines: readonly string[]): void {
  for (const line of lines) sink.write(`${line}\n`)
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

/** JSON never carries a raw control character, so a line stays a line on any terminal. */
function writeJson(sink: TextSink, value: object): void {
  const text = JSON.stringify(value)
  sink.write(`${text.replace(invisible, jsonEscape)}\n`)
}

const invisible = /[\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g

function jsonEscape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
