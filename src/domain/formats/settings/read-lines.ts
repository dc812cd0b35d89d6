/** Reads `.env`, `.properties` and INI. Each reader lists the lines that it cannot read. */
import { parseLines, Pair, type Node } from 'dot-properties'
import { fenceAdvice, retypeAdvice, specialSpaceIn } from '../../../base/pasted-text.js'
import { isWellFormed } from '../../../core/signing/index.js'
import { expandedIn, expansionsIn } from './expansions.js'
import type { LineSetting, OddLine, ReadLines } from './line-setting.js'
import { halfCharacter, secondDocument } from './raw-value.js'
import { readIni } from './read-ini.js'

/**
 * Reads `.env` as shells and Compose do. The npm packages and Node's own parser are not used: they cut a value at any
 * `#`, drop lines that they cannot read, and differ between versions.
 */
function readEnv(text: string): ReadLines {
  const settings: LineSetting[] = []
  const odd: OddLine[] = []
  const warnings: OddLine[] = []
  let line = 1
  for (let at = 0; at < text.length;) {
    const end = endOfLine(text, at)
    const content = text.slice(at, end)
    let next = end
    if (!/^\s*(#|$)/.test(content)) {
      const [start, name] = /^\s*(?:export\s+)?([^\s=#'"]+)\s*=[^\S\n]*/.exec(content) ?? []
      if (start === undefined || name === undefined) {
        odd.push({ line, why: 'expected NAME=value. A comment begins with #' })
      } else {
        const value = envValue(text, at + start.length, end, start.length - start.trimEnd().length)
        if ('why' in value) odd.push({ line, why: value.why })
        else {
          const from = at + start.length
          const source = text.slice(from, value.end - value.rest.length)
          settings.push({
            section: '',
            name,
            line,
            span: { start: from, end: from + source.trimEnd().length },
            text: value.text,
            isQuoted: value.isQuoted,
            ...(expansionsIn(value.text).length > 0 && { expands: expandedIn(source) }),
            comment: value.rest.replace(/^\s*#/, '').trim(),
          })
          next = value.end
          const why = shellWarning(name, source)
          if (why !== undefined) warnings.push({ line, why })
        }
      }
    }
    for (let seen = at; seen <= next; seen++) if (text.charCodeAt(seen) === 10) line++
    at = next + 1
  }
  return { settings, odd, warnings }
}

/** Says where a shell would read something else from this value, which still has its quotes. An import refuses expansions. */
function shellWarning(name: string, source: string): string | undefined {
  if (source.startsWith("'") || !/^`|^[^"\\]*\\ /.test(source)) return undefined
  return `${name} has a \` or \\ that a shell would read differently. Put the value that you mean in '...'`
}

type EnvValue =
  /** `rest` is the text after the value, up to the line's `end`. */
  | {
      readonly text: string
      readonly isQuoted: boolean
      readonly rest: string
      readonly end: number
    }
  | { readonly why: string }

function envValue(text: string, start: number, end: number, blanks: number): EnvValue {
  const quote = text[start] ?? ''
  const quoted = start < end ? quotedForms[quote] : undefined
  if (quoted === undefined) return unquoted(text.slice(start - blanks, end), end)
  quoted.lastIndex = start
  const [whole, inside = ''] = quoted.exec(text) ?? []
  if (whole === undefined) return { why: `the quote ${quote} is not closed` }
  const lineEnd = endOfLine(text, start + whole.length)
  const behind = text.slice(start + whole.length, lineEnd)
  if (!/^\s*$|^\s+#/.test(behind)) {
    const advice =
      quote === '"'
        ? 'Write \\" for a quote inside "..."'
        : 'To use this quote in the value, put the value in "..."'
    return { why: `there is text after the closing ${quote}. ${advice}` }
  }
  const value = quote === '"' ? inside.replace(/\\([\s\S])/g, unescaped) : inside
  return { text: value, isQuoted: true, rest: behind, end: lineEnd }
}

/** The patterns are sticky, so that each character is read once. */
const quotedForms: Readonly<Record<string, RegExp>> = {
  '"': /"([^"\\]*(?:\\[\s\S][^"\\]*)*)"/y,
  "'": /'([^']*)'/y,
  '`': /`([^`]*)`/y,
}

function unescaped(whole: string, character: string): string {
  return escapes[character] ?? whole
}

const escapes: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  '\n': '',
  '"': '"',
  '\\': '\\',
  $: '$',
  '`': '`',
}

/** An unquoted value ends at a `#` that follows white space. */
function unquoted(rest: string, end: number): EnvValue {
  const comment = rest.search(/\s#/)
  const text = (comment === -1 ? rest : rest.slice(0, comment)).trim()
  // A shell keeps a `#` inside such quotes, but other readers end the value there.
  const isInQuotes = [...rest.matchAll(innerQuotes)].some(
    ({ index, 0: { length } }) => index < comment && comment < index + length,
  )
  if (isInQuotes)
    return { why: `a # inside quotes that start in the middle of the value: ${wholeQuoted(rest)}` }
  return text.endsWith('\\')
    ? { why: `the value ends in \\. To keep the backslash, ${wholeQuoted(text)}` }
    : { text, isQuoted: false, rest: comment === -1 ? '' : rest.slice(comment), end }
}

/** An unpaired ' is an apostrophe, not a quote. */
const innerQuotes = /"[^"]*(?:"|$)|'[^']*'|`[^`]*`/g

const wholeQuoted = (text: string): string =>
  text.includes("'")
    ? 'put the whole value in "...", and write " as \\" and \\ as \\\\'
    : "put the whole value in '...'"

function endOfLine(text: string, from: number): number {
  const end = text.indexOf('\n', from)
  return end === -1 ? text.length : end
}

/** Reads `.properties` as Java does. */
function readProperties(given: string): ReadLines {
  // Java keeps trailing blanks in a value. They are invisible, so they are dropped.
  const text = given.replace(/(?<![\\ \t])[ \t]+$/gm, '')
  const lines = text.split('\n')
  const givenLines = given.split('\n')
  const settings: LineSetting[] = []
  const odd: OddLine[] = []
  const warnings: OddLine[] = []
  let line = 1
  let seen = 0
  let lastLine = 0
  const inGiven = offsetsIn(given, text)
  const nodes: readonly Node[] = parseLines(text, true)
  for (const node of nodes) {
    if (!(node instanceof Pair)) continue
    const [start = 0, , valueStart = 0, end = 0] = node.range ?? []
    const span = { start: inGiven(valueStart), end: inGiven(end) }
    for (; seen < start; seen++) if (text.charCodeAt(seen) === 10) line++
    for (let at = lastLine; lastLine > 0 && at < line - 1; at++) {
      if (isDocumentBreak(lines, at)) odd.push({ line: at + 1, why: secondDocument })
    }
    const source = text.slice(start, end)
    lastLine = line + source.split('\n').length - 1
    const { key: name, value } = node
    // Pairs of backslashes and continued lines are taken out, so that each backslash that is left starts an escape.
    const escaped = source.replace(/\\\\|\\\n[ \t\f]*/g, '')
    const fence = fenceAdvice(source)
    if (fence !== undefined) odd.push({ line, why: fence })
    else if (/\\u(?![\da-fA-F]{4})/.test(escaped)) {
      odd.push({ line, why: 'Java refuses \\u without four hex digits. Write a backslash as \\\\' })
    } else if (lines[line - 1]?.trim() === '\\') {
      odd.push({ line, why: 'a \\ alone continues nothing. Remove the line' })
    } else if (!isWellFormed(name) || !isWellFormed(value)) odd.push({ line, why: halfCharacter })
    else settings.push({ section: '', name, text: value, isQuoted: false, line, span })
    if (/\\(?![tnrfu])[a-zA-Z\d]/.test(escaped)) {
      warnings.push({ line, why: `${name} loses a backslash, as in Java. To keep it, write \\\\` })
    }
    if (value !== '' && lines[lastLine - 1] !== givenLines[lastLine - 1]) {
      const why = `${name} loses the blanks at its end, which Java keeps. To keep one, write "\\ "`
      warnings.push({ line, why })
    }
  }
  return { settings, odd, warnings }
}

/** Translates rising offsets in `trimmed`, which is `given` without the blanks at the ends of its lines. */
function offsetsIn(given: string, trimmed: string): (offset: number) => number {
  let inGiven = 0
  let inTrimmed = 0
  return (offset) => {
    for (; inTrimmed < offset && inGiven < given.length; inGiven++) {
      if (given[inGiven] === trimmed[inTrimmed]) inTrimmed++
    }
    return inGiven
  }
}

/** Spring starts a new document at `#---` or `!---`, unless a comment of the same kind is next to it. */
function isDocumentBreak(lines: readonly string[], at: number): boolean {
  const sign = /^([#!])---$/.exec(lines[at] ?? '')?.[1]
  return (
    sign !== undefined && ![lines[at - 1], lines[at + 1]].some((each) => each?.startsWith(sign))
  )
}

/** Reads a file as `docker --env-file` does: everything after the first `=` is the value, also quotes and `#`. */
function readDockerEnv(text: string): ReadLines {
  const settings: LineSetting[] = []
  const odd: OddLine[] = []
  let end = -1
  for (const [at, content] of text.split('\n').entries()) {
    end += content.length + 1
    if (/^\s*(#|$)/.test(content)) continue
    const [, name, value = ''] = /^\s*([^\s=]+)=(.*)$/s.exec(content) ?? []
    const span = { start: end - value.length, end }
    if (name === undefined)
      odd.push({ line: at + 1, why: 'expected NAME=value, with no space before the =' })
    else settings.push({ section: '', name, text: value, isQuoted: false, line: at + 1, span })
  }
  return { settings, odd, warnings: [] }
}

/** These formats take almost any character, so a special space would become a part of a name or a value unseen. */
function checkingSpaces(read: (text: string) => ReadLines): (text: string) => ReadLines {
  return (fileText) => {
    const found = read(fileText)
    if (specialSpaceIn(fileText) === undefined) return found
    const lines = fileText.split('\n')
    const odd = [...found.odd]
    const warnings = [...found.warnings]
    for (const { name, text, line, isQuoted } of found.settings) {
      // One that is written as an escape is meant.
      if (specialSpaceIn(lines[line - 1] ?? '') === undefined) continue
      const inName = specialSpaceIn(name)
      const atEdge = isQuoted ? undefined : specialSpaceIn(text.charAt(0) + text.slice(-1))
      if (inName !== undefined)
        odd.push({ line, why: `the name has ${inName}. ${retypeAdvice}`, namesSpace: true })
      else if (atEdge !== undefined)
        warnings.push({
          line,
          why: `the value of ${name} begins or ends with ${atEdge}, which is kept`,
        })
    }
    return { ...found, odd, warnings }
  }
}

export const lineReaders = {
  env: checkingSpaces(readEnv),
  'docker-env': checkingSpaces(readDockerEnv),
  properties: checkingSpaces(readProperties),
  ini: checkingSpaces(readIni),
} as const
