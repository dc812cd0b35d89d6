/** A tolerant reader for line-based files that `import` does not read, such as TOML, `.cnf` and `name value` files. */
import type { OddLine } from './line-setting.js'
import type { ConfigurationFile, FileSetting } from './flat-settings.js'

/**
 * Reads one setting per line. A value continues after a line that ends in `\`, or until its brackets or quotes close.
 */
export function readLooseLines(text: string): ConfigurationFile {
  const settings: FileSetting[] = []
  const odd: OddLine[] = []
  const lines = text.split(/\r?\n/)
  const assignment = assignmentIn(lines)
  const closing = closingLines(lines)
  let section = ''
  let comment: string[] = []
  for (let at = 0; at < lines.length; at++) {
    const first = at + 1
    const more = continuationLines(lines, at, assignment, closing)
    const line = lines
      .slice(at, at + 1 + more)
      .map((part) => (isContinued(part) ? part.slice(0, -1) : part).trim())
      .join(' ')
    at += more
    if (line === '') comment = []
    else if (/^([#;!]|\/\/)/.test(line)) comment.push(line.replace(/^[#;!/\s]+/, ''))
    else if (/^\[\[?[^[\]]+\]\]?$/.test(line)) section = `${line.replace(/[[\]]/g, '').trim()}.`
    else {
      const [, name, rest = ''] = assignment(line) ?? []
      if (name === undefined) odd.push({ line: first, why: 'expected a name with a value' })
      else {
        const value = valueOf(rest)
        if (value.comment !== '') comment.push(value.comment)
        const note = comment.length === 0 ? {} : { note: comment.join(' ') }
        settings.push({
          name: section + name,
          text: value.text,
          line: first,
          ...note,
          ...(more > 0 && { lastLine: first + more }),
        })
      }
      comment = []
    }
  }
  return { settings, odd }
}

type Assignment = (line: string) => RegExpExecArray | null

/** Picks how to split a line. If most lines have a `=`, a name may contain spaces: `server role = standalone`. */
function assignmentIn(lines: readonly string[]): Assignment {
  const given = lines.filter((line) => /^\s*\w/.test(line))
  const count = given.filter((line) => namedByEquals.test(line.trim())).length
  const isByEquals = 2 * count > given.length
  return (line) => {
    const bare = line.replace(/^export\s+(?=[\w.-]+=)/, '')
    return (isByEquals ? namedByEquals.exec(bare) : null) ?? namedByFirst.exec(bare)
  }
}

const namedByEquals = /^(\w[\w.$\-/[\]]*(?: +[\w.\-/[\]]+)*)\s*=\s*(.*)$/

const namedByFirst = /^(\w[\w.$\-/[\]]*)(?:\s*[=:]\s*|\s+|$)(.*)$/

/** A line is continued by an odd number of trailing backslashes. A pair is one backslash of the value. */
const isContinued = (line: string): boolean => /(?<!\\)(?:\\\\)*\\$/.test(line)

/** Returns the number of further lines that belong to the value on this line. */
function continuationLines(
  lines: readonly string[],
  at: number,
  assignment: Assignment,
  closing: ReadonlyMap<number, number>,
): number {
  const first = (lines[at] ?? '').trim()
  if (/^([#;!]|\/\/)/.test(first)) return 0
  let more = 0
  while (more < linesMax && isContinued(lines[at + more] ?? '')) more++
  const value = assignment(first)?.[2] ?? ''
  if (more > 0) return more
  if (/^["']/.test(value)) return linesToQuote(lines, at, value)
  const toClosing = /^[[{(]/.test(value) ? (closing.get(at) ?? at) - at : 0
  return toClosing > linesMax ? 0 : toClosing
}

/**
 * Maps each line that opens brackets to the line that closes them. Brackets that are still open at the next setting are
 * not a list. One pass finds them all, because looking ahead from each line would be quadratic.
 */
function closingLines(lines: readonly string[]): ReadonlyMap<number, number> {
  const closing = new Map<number, number>()
  let open: { readonly at: number; readonly depth: number }[] = []
  let depth = 0
  for (const [at, line] of lines.entries()) {
    if (/^\w[\w.-]*\s*=/.test(line)) open = []
    const before = depth
    depth += depthOf(line)
    for (let last = open.at(-1); last !== undefined && last.depth >= depth; last = open.at(-1)) {
      closing.set(last.at, at)
      open.pop()
    }
    if (depth > before) open.push({ at, depth: before })
  }
  return closing
}

/** A quote that is not closed before the next setting is an ordinary character. */
function linesToQuote(lines: readonly string[], at: number, value: string): number {
  const quote = value.charAt(0)
  if (value.includes(quote, 1)) return 0
  for (let more = 1; more <= linesMax; more++) {
    const next = lines[at + more]
    if (next === undefined || /^\w[\w.-]*\s*=/.test(next)) return 0
    if (next.includes(quote)) return more
  }
  return 0
}

/** The most lines that one value can continue over. */
const linesMax = 1000

const depthOf = (text: string): number =>
  (text.match(/[[{(]/g)?.length ?? 0) - (text.match(/[\]})]/g)?.length ?? 0)

/** Splits the rest of a line into the unquoted value and a trailing comment. */
function valueOf(rest: string): { readonly text: string; readonly comment: string } {
  const [, , quoted, behind] = /^(["'])(.*?)\1\s*(?:[#;](.*))?$/.exec(rest) ?? []
  if (quoted !== undefined) return { text: quoted, comment: (behind ?? '').trim() }
  const [, text = rest, comment = ''] = /^(.*?)\s(?:[#;]|\/\/\s)(.*)$/.exec(rest) ?? []
  return { text: text.trim(), comment: comment.trim() }
}
