/** Reads `.env`, `.properties` and INI. Each reader lists the lines that it cannot read. */
import { parseLines, Pair, type Node } from 'dot-properties'
import { isWellFormed } from '../../signing/index.js'
import { halfCharacter } from './raw-value.js'

export interface LineSetting {
  /** The INI section, or empty before the first one. */
  readonly section: string
  readonly name: string
  readonly text: string
  /** A quoted value is always a string. */
  readonly isQuoted: boolean
  /** The line number, from 1. */
  readonly line: number
  /** The comment after the value. Only `.env` has one. */
  readonly comment?: string
  /** Says how other programs would read the value differently. */
  readonly warning?: string
}

export interface OddLine {
  readonly line: number
  readonly why: string
}

export interface ReadLines {
  readonly settings: readonly LineSetting[]
  readonly odd: readonly OddLine[]
}

/**
 * Reads `.env` as shells and Compose do. The npm packages and Node's own parser are not used: they cut a value at any
 * `#`, drop lines that they cannot read, and differ between versions.
 */
function readEnv(text: string): ReadLines {
  const settings: LineSetting[] = []
  const odd: OddLine[] = []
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
          settings.push({
            section: '',
            name,
            line,
            text: value.text,
            isQuoted: value.isQuoted,
            comment: value.rest.replace(/^\s*#/, '').trim(),
          })
          next = value.end
        }
      }
    }
    for (let seen = at; seen <= next; seen++) if (text.charCodeAt(seen) === 10) line++
    at = next + 1
  }
  return { settings, odd }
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
  let line = 1
  let seen = 0
  const nodes: readonly Node[] = parseLines(text, true)
  const settings = nodes.flatMap((node): LineSetting[] => {
    if (!(node instanceof Pair)) return []
    const start = node.range?.[0] ?? 0
    for (; seen < start; seen++) if (text.charCodeAt(seen) === 10) line++
    return [{ section: '', name: node.key, text: node.value, isQuoted: false, line }]
  })
  const isWhole = ({ name, text }: LineSetting): boolean => isWellFormed(name) && isWellFormed(text)
  return {
    settings: settings.filter(isWhole),
    odd: settings
      .filter((each) => !isWhole(each))
      .map(({ line }) => ({ line, why: halfCharacter })),
  }
}

/**
 * Reads INI, which has no standard. The npm packages give no line numbers. A line on which INI parsers disagree (a
 * trailing comment, a continued value) is reported instead of guessed.
 */
function readIni(text: string): ReadLines {
  const settings: LineSetting[] = []
  const odd: OddLine[] = []
  let section = ''
  for (const [index, given] of text.split('\n').entries()) {
    const content = given.trim()
    const line = index + 1
    const header = /^\[([^[\]]+)\]\s*(?:[#;].*)?$/.exec(content)?.[1]
    if (header !== undefined) section = header.trim()
    if (content === '' || /^[#;]/.test(content) || header !== undefined) continue
    const separator = content.search(/[=:]/)
    if (separator < 1) {
      odd.push({ line, why: 'expected NAME=value. A comment begins with # or ;' })
      continue
    }
    const name = content.slice(0, separator).trim()
    const rest = content.slice(separator + 1).trim()
    // Grafana uses triple quotes to keep a # or ; in a value.
    const quoted = /^("{3}|["'])((?:(?!\1).)*)\1$/.exec(rest)?.[2]
    if (quoted === undefined && /\s[#;]|\\$|^["']/.test(rest)) {
      odd.push({
        line,
        why: 'INI parsers disagree about a comment, quote or \\ here: quote the whole value',
      })
    } else {
      settings.push({
        section,
        name,
        line,
        text: quoted ?? rest,
        isQuoted: quoted !== undefined,
      })
    }
  }
  return { settings, odd }
}

export const lineReaders = { env: readEnv, properties: readProperties, ini: readIni } as const
