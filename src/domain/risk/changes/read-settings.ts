/** Lenient readers for settings that are written as text. Each returns undefined for a text of another format. */
import { groupedBy } from '../../../base/grouped-by.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'

type Pair = readonly [name: string, value: Json]

/** A name that occurs several times gets the list of its values. */
export function recordOf(pairs: readonly Pair[]): JsonObject {
  return Object.fromEntries(
    [...groupedBy(pairs, ([name]) => name)].map(([name, same]) => {
      const values = same.map(([, value]) => value)
      return [name, values.length === 1 ? (values[0] ?? null) : values]
    }),
  )
}

/** Returns the trimmed lines that are neither empty nor comments. */
export function linesOf(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !/^(#|;|\/\/)/.test(line))
}

function unquoted(text: string): string {
  const [quote] = text
  const isQuoted = text.length > 1 && (quote === '"' || quote === "'") && text.endsWith(quote)
  return isQuoted ? text.slice(1, -1) : text
}

/** Reads `name=value` entries, as in `.env`, properties, INI and simple TOML files. */
export function readAssignments(entries: readonly string[]): JsonObject | undefined {
  const top: Pair[] = []
  const sections: (readonly [string, Pair[]])[] = []
  let strays = 0
  for (const entry of entries) {
    const section = /^\[\[?([^[\]]+)\]\]?$/.exec(entry)?.[1]
    const [, name, value = ''] = /^(?:export )?([A-Za-z_][\w./-]*)[ \t]*=(.*)$/s.exec(entry) ?? []
    const pairs = sections.at(-1)?.[1] ?? top
    if (section !== undefined) sections.push([section, []])
    else if (name !== undefined) pairs.push([name, unquoted(withoutComment(value))])
    else {
      // A line that is no assignment stays visible, as a name without a value.
      pairs.push([entry, true])
      strays++
    }
  }
  if (strays * 4 > entries.length || entries.length === sections.length) return undefined
  return recordOf([...top, ...sections.map(([name, pairs]): Pair => [name, recordOf(pairs)])])
}

function withoutComment(value: string): string {
  const at = /^\s*["']/.test(value) ? -1 : value.search(/\s#/)
  return (at < 0 ? value : value.slice(0, at)).trim()
}

/** Reads `name value` lines, as in the files of Redis, OpenSSH and HAProxy. Indented lines belong to the line above. */
export function readDirectives(text: string): JsonObject | undefined {
  const lines = text.split('\n').filter((line) => !/^\s*(#|$)/.test(line))
  if (!lines.every((line) => /^\s*[A-Za-z][\w.-]*(\s|$)/.test(line))) return undefined
  const isProse = (line: string): boolean => /^[A-Z][a-z]* [a-z]+ [a-z]|[a-z][.!?,]$/.test(line)
  if (lines.some(isProse)) return undefined
  const sections: (readonly [string, Pair[]])[] = []
  for (const line of lines) {
    const section = /^\s/.test(line) ? sections.at(-1) : undefined
    if (section === undefined) sections.push([line.trim(), []])
    else section[1].push(directiveOf(line.trim().split(/\s+/)))
  }
  const pairs = sections.map(([line, inner]): Pair =>
    inner.length > 0 ? [line, recordOf(inner)] : directiveOf(line.split(/\s+/)),
  )
  // One word on each line is a list, and so are lines that all start alike.
  const isList = pairs.every(([, value]) => value === true)
  return isList ? undefined : recordOf(pairs)
}

/** In `timeout connect 5s`, the name has two words. */
function directiveOf(words: readonly string[]): Pair {
  const [name = '', ...rest] = words.filter((word, at) => at !== 1 || word !== '=')
  if (name === 'timeout' && rest.length === 2) return [`${name} ${rest[0]}`, rest[1] ?? '']
  return [name, rest.length === 0 ? true : unquoted(rest.join(' '))]
}

const blockToken = /#.*|"[^"\n]*"|'[^'\n]*'|\$\{[\w.:-]*\}|[{};\n]|[^\s{};]+/g
const blockDepthMax = 32

/** Reads `name value;` statements and `name { ... }` blocks, as in the files of nginx, BIND and Terraform. */
export function readBlocks(text: string): JsonObject | undefined {
  const hasSemicolons = /;[ \t]*(\r?\n|\}|$)/.test(text)
  if (!hasSemicolons && !/\{[ \t]*\r?\n/.test(text)) return undefined
  const outer: (readonly [string, Pair[]])[] = []
  let pairs: Pair[] = []
  let words: string[] = []
  const endStatement = (): void => {
    if (words.length > 0) pairs.push(directiveOf(words))
    words = []
  }
  for (const [token] of text.matchAll(blockToken)) {
    if (token.startsWith('#') || (token === '\n' && hasSemicolons)) continue
    if (token === '{') {
      if (words.length === 0 || outer.length >= blockDepthMax) return undefined
      outer.push([words.filter((word) => word !== '=').join(' '), pairs])
      pairs = []
      words = []
    } else if (token === '}') {
      endStatement()
      const [name, above] = outer.pop() ?? []
      if (name === undefined || above === undefined) return undefined
      above.push([name, recordOf(pairs)])
      pairs = above
    } else if (token === ';' || token === '\n') endStatement()
    else words.push(token)
  }
  if (outer.length > 0 || (hasSemicolons && words.length > 0)) return undefined
  endStatement()
  return recordOf(pairs)
}

/** Reads the options of a command line. The other words are listed under `arguments`. */
export function readArguments(words: readonly string[]): JsonObject | undefined {
  if (!words.some((word) => /^(--[a-z]|-[XD][A-Za-z:])/.test(word))) return undefined
  const pairs: Pair[] = []
  const others: string[] = []
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? ''
    const next = words[at + 1]
    const [, name, value] =
      /^-(Xm[xsn]|Xss)(.+)$/.exec(word) ??
      /^(?:--|-D|-XX:|-)([A-Za-z][\w.-]*)(?:=(.*))?$/s.exec(word) ??
      []
    if (name === undefined) others.push(word)
    else if (value !== undefined) pairs.push([name, unquoted(value)])
    else if (next === undefined || /^-\D/.test(next)) pairs.push([name, true])
    else pairs.push([name, unquoted(words[++at] ?? '')])
  }
  // Without an option, the other words would be opened as arguments again without end.
  if (pairs.length === 0) return undefined
  return recordOf(others.length === 0 ? pairs : [...pairs, ['arguments', others]])
}
