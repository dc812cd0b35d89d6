import path from 'node:path'
import type { CliEnvironment, TextSink } from './environment.js'

export { escapeLine, escapeLines, escapeSentence } from '../domain/wording/review/index.js'

/** Text colours. They do nothing if the output is piped or NO_COLOR is set. */
export interface Style {
  readonly bold: (text: string) => string
  readonly dim: (text: string) => string
  readonly red: (text: string) => string
  readonly green: (text: string) => string
  readonly yellow: (text: string) => string
  readonly cyan: (text: string) => string
}

export function styleFor(
  sink: TextSink,
  variables: Readonly<Record<string, string | undefined>>,
): Style {
  const isColoured =
    sink.isTerminal && (variables['NO_COLOR'] ?? '') === '' && variables['TERM'] !== 'dumb'
  return isColoured ? coloured : plainStyle
}

export const plainStyle: Style = {
  bold: same,
  dim: same,
  red: same,
  green: same,
  yellow: same,
  cyan: same,
}

const coloured: Style = {
  bold: wrap(1, 22),
  dim: wrap(2, 22),
  red: wrap(31, 39),
  green: wrap(32, 39),
  yellow: wrap(33, 39),
  cyan: wrap(36, 39),
}

/** SGR codes of ECMA-48. */
function wrap(open: number, close: number): (text: string) => string {
  return (text) => `\u001b[${open}m${text}\u001b[${close}m`
}

function same(text: string): string {
  return text
}

export { shellWord } from '../base/shell-word.js'

/** Returns a relative path if the file is under the working directory. */
export function shortPath({ workingDirectory }: CliEnvironment, file: string): string {
  const relative = path.relative(workingDirectory, file)
  const isBelow = relative !== '' && !relative.startsWith('..') && !path.isAbsolute(relative)
  return isBelow ? relative : file
}

/** Lines at any depth. A condition that does not hold stands for no line. */
export type Lines = string | false | undefined | readonly Lines[]

export function flatLines(lines: Lines): string[] {
  if (typeof lines === 'string') return [lines]
  return lines ? lines.flatMap(flatLines) : []
}
