import path from 'node:path'
import { styleText } from 'node:util'
import type { CliEnvironment, TextSink } from './environment.js'

export { escapeLine, escapeLines, escapeSentence } from '../domain/wording/index.js'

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
  bold: styled('bold'),
  dim: styled('dim'),
  red: styled('red'),
  green: styled('green'),
  yellow: styled('yellow'),
  cyan: styled('cyan'),
}

/** `styleFor` has decided for the sink. Node would ask the process's own stdout. */
function styled(format: keyof Style): (text: string) => string {
  return (text) => styleText(format, text, { validateStream: false })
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
