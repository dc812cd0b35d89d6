import type { HelpConfiguration, OutputConfiguration } from 'commander'
import type { TextSink } from '../environment.js'
import { blanks, joinWords, widthOf, wordsOf } from './width.js'
import { fill, isInQuotes, wrap } from './wrap.js'

/** Longer lines are hard to read, however wide the terminal is. */
const helpColumnsMax = 110

/** With less room next to an option, its description goes on the lines below. */
const descriptionColumnsMin = 32

export function helpLayout(stdout: TextSink): {
  readonly help: HelpConfiguration
  readonly output: OutputConfiguration
} {
  const columns = Math.min(stdout.columns, helpColumnsMax)
  const output: OutputConfiguration = {
    getOutHelpWidth: () => columns,
    // Commander writes its generated help in one call, then each `addHelpText` text in its own.
    writeOut: (text) => {
      if (!stdout.isTerminal) stdout.write(text)
      else if (text.startsWith('Usage:')) stdout.write(fitEach(text.split('\n'), columns))
      else stdout.write(fitEach(paragraphsOf(text), columns))
    },
  }
  const help: HelpConfiguration = {
    boxWrap: (text) => wrap(text, columns, 0).join('\n'),
    formatItem: (term, termWidth, description) =>
      itemLines(term, termWidth, description, columns).join('\n'),
  }
  // In a pipe Commander does the wrapping. Its default minimum width would turn that off for `init`'s long options.
  return { output, help: stdout.isTerminal ? help : { minWidthToWrap: descriptionColumnsMin } }
}

function itemLines(term: string, termWidth: number, text: string, columns: number): string[] {
  if (text === '') return [`  ${term}`]
  const start = termWidth + 4
  if (columns - start < descriptionColumnsMin) {
    return [`  ${term}`, ...wrap(blanks(6) + text, columns, 6)]
  }
  return wrap(`  ${term.padEnd(termWidth)}  ${text}`, columns, start)
}

function fitEach(lines: readonly string[], columns: number): string {
  return lines
    .flatMap((line) => {
      if (example.test(line)) return exampleLines(line, columns)
      return wrap(line, columns, /^[^ ]/.test(line) && !listItem.test(line) ? 0 : undefined)
    })
    .join('\n')
}

/** Matches a line that holds only a command. */
const example = /^ +countersign(?: [^ ]+)*$/

const listItem = /^ *(?:[-*]|\d+\.) |[^ ] {2}/

/** Wraps an example with backslashes, so that it can be pasted. An option stays on the line of its value. */
function exampleLines(line: string, columns: number): string[] {
  if (widthOf(line) <= columns) return [line]
  const words = joinWords(wordsOf(line), (_, before) => isInQuotes(before))
  const hang = (words[0]?.gap ?? 0) + 2
  const room = columns - ' \\'.length
  const pieces = joinWords(
    words,
    ({ text }, before) =>
      /^(?:--[a-z-]+|>)$/.test(before) &&
      !text.startsWith('--') &&
      hang + widthOf(`${before} ${text}`) <= room,
  )
  return fill(pieces, room, hang).map((part, at, all) =>
    at < all.length - 1 ? `${part} \\` : part,
  )
}

/** Joins lines that were broken in mid-sentence only to fit the source file. */
function paragraphsOf(text: string): string[] {
  const lines: string[] = []
  for (const line of text.split('\n')) {
    const before = lines.at(-1) ?? ''
    if (continues(before, line)) lines[lines.length - 1] = `${before} ${line.trimStart()}`
    else lines.push(line)
  }
  return lines
}

function continues(before: string, line: string): boolean {
  if (before === '' || line === '' || example.test(line) || listItem.test(line)) return false
  const indentBefore = before.search(/[^ ]/)
  const indent = line.search(/[^ ]/)
  if (before.endsWith(':')) return indent === 0 && /^[a-z]/.test(line)
  return (
    !before.endsWith('.') && !example.test(before) && (indentBefore === 0 || indent > indentBefore)
  )
}
