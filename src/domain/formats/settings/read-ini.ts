/**
 * Reads INI, which has no standard. The npm packages give no line numbers. Indented lines continue a value as in
 * Python's configparser, and a name may stand alone as in MySQL. A line on which parsers disagree is reported.
 */
import type { Quote } from '../../../core/approval/index.js'
import type { EmptySection, LineSetting, OddLine, ReadLines } from './line-setting.js'

/** A line, with the lines that continue it. */
interface Entry {
  readonly line: number
  readonly content: string
  readonly more: string[]
  /** The offsets of its first character, and after its last one. */
  readonly start: number
  end: number
}

export function readIni(text: string): ReadLines {
  const settings: LineSetting[] = []
  const odd: OddLine[] = []
  const warnings: OddLine[] = []
  const repeatedSections: OddLine[] = []
  const headers = new Map<string, number>()
  let section = ''
  for (const { line, content, more, start, end } of entriesIn(text)) {
    const header = headerIn(content)
    if (header !== undefined) {
      const first = headers.get(header)
      if (first !== undefined) {
        const why = `[${header}] appears twice, first in line ${first}. If both are one section, join them. If not, store the file as a text`
        repeatedSections.push({ line, why })
      }
      section = header
      headers.set(section, line)
      continue
    }
    const read = settingIn(content, more, section !== '')
    if (typeof read === 'string') {
      odd.push({ line, why: read })
      continue
    }
    const beforeValue = /^[^=:]*[=:]\s*/.exec(content)?.[0] ?? content
    settings.push({ section, line, span: { start: start + beforeValue.length, end }, ...read })
    const mayBeSetting = (each: string): boolean =>
      headerIn(each) !== undefined ||
      (!read.text.startsWith('\n') && /^[\w.-]+\s*=(?!=)/.test(each))
    if (more.some(mayBeSetting)) {
      const why = `the indented lines after ${read.name} are part of its value. If they are settings, indent them as ${read.name} is`
      warnings.push({ line, why })
    }
  }
  const filled = new Set(settings.map((setting) => setting.section))
  const emptySections: EmptySection[] = []
  for (const [name, line] of headers) {
    if (name !== '' && !filled.has(name)) emptySections.push({ section: name, line })
    else if (name === 'DEFAULT' && headers.size > 1) {
      warnings.push({
        line,
        why: '[DEFAULT] is stored as a section, and not copied into the others',
      })
    }
  }
  return { settings, odd, warnings, headers, emptySections, repeatedSections }
}

const headerIn = (content: string): string | undefined =>
  /^\[([^[\]]+)\]\s*(?:[#;].*)?$/.exec(content)?.[1]?.trim()

/** Drops comments. Empty lines count only between the lines of a value. */
function entriesIn(text: string): readonly Entry[] {
  const entries: Entry[] = []
  let openIndent = Infinity
  let emptyLines = 0
  let lineEnd = -1
  for (const [index, given] of text.split('\n').entries()) {
    lineEnd += given.length + 1
    const content = given.trim()
    if (content === '') emptyLines++
    if (content === '' || /^[#;]/.test(content)) continue
    const indent = given.search(/\S/)
    const start = lineEnd - given.length + indent
    const end = start + content.length
    const open = entries.at(-1)
    if (open !== undefined && indent > openIndent) {
      open.more.push('\n'.repeat(emptyLines) + content)
      open.end = end
    } else {
      entries.push({ line: index + 1, content, more: [], start, end })
      openIndent = headerIn(content) === undefined && /[=:]/.test(content) ? indent : Infinity
    }
    emptyLines = 0
  }
  return entries
}

/** Returns the reason if the line is not a setting. */
function settingIn(
  content: string,
  more: readonly string[],
  isInSection: boolean,
): Omit<LineSetting, 'section' | 'line' | 'span'> | string {
  if (/^!include(dir)?\s/.test(content)) return 'included files are not read'
  if (isInSection && /^\w[\w.-]*$/.test(content)) {
    return { name: content, text: '', isQuoted: false, isAlone: true }
  }
  const separator = content.search(/[=:]/)
  if (separator < 1) return 'expected NAME=value. A comment begins with # or ;'
  const name = content.slice(0, separator).trim()
  const rest = content.slice(separator + 1).trim()
  if (more.length > 0 && !rest.endsWith('\\')) {
    return { name, text: [rest, ...more].join('\n'), isQuoted: true }
  }
  // Grafana uses triple quotes to keep a # or ; in a value.
  const [, quote, quoted] = /^("{3}|["'])((?:(?!\1).)*)\1$/.exec(rest) ?? []
  if (quoted === undefined && /\s[#;]|\\$|^["']/.test(rest)) {
    return 'INI parsers disagree about a comment, quote or \\ here: quote the whole value'
  }
  if (quoted === undefined) return { name, text: rest, isQuoted: false }
  return { name, text: quoted, isQuoted: true, quote: quote as Quote }
}
