import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { parse, type ValueNode } from '@humanwhocodes/momoa'
import { isAlias, isMap, isScalar, isSeq, LineCounter, type Node, type YAMLMap } from 'yaml'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import type { Setting } from '../../risk/index.js'
import { badInput, readFailure } from '../../base/failures.js'
import { looksLikeJson } from '../documents/read-document.js'
import { parseErrorOf } from './read-json.js'
import { readTextFile } from '../documents/read-text.js'
import { inPlainWords, parseYamlDocuments } from './read-yaml.js'

/** Reads a file by its ending, or by what it looks like when it has none that says enough. */
export function readConfiguration(file: string, text: string): ConfigurationFile {
  if (/^\s*</.test(text)) return readHadoopXml(text)
  const ending = path.extname(file).toLowerCase()
  if (['.yaml', '.yml', '.json', '.jsonc'].includes(ending) || /^\s*\{/.test(text)) {
    const json = looksLikeJson(text) ? readJson(text) : undefined
    if (json === undefined || 'settings' in json) return json ?? readYaml(text)
    // Braces of YAML, or a mistake that its parser goes on after.
    const yaml = readYaml(text)
    const isMistake = ending.startsWith('.json') && yaml.odd.length === 0
    return isMistake ? { ...yaml, odd: [json] } : yaml
  }
  if (['.properties', '.ini', '.cnf', '.toml'].includes(ending)) return readLines(text)
  return looksLikeYaml(text) ? readYaml(text) : readLines(text)
}

/** Every line at the margin is `name:` with a blank or nothing behind it, a list item or a comment. */
function looksLikeYaml(text: string): boolean {
  const lines = text.split(/\r?\n/).filter((line) => /^[^\s#]/.test(line))
  return (
    lines.length > 0 &&
    lines.every((line) => /^(["']?[\w./-]+["']?\s*:(\s|$)|- |---|\.\.\.)/.test(line))
  )
}

interface FileSetting extends Setting {
  /** The first is 1. */
  readonly line: number
}

/** What a file says, and the lines of it that say nothing to its format. */
export interface ConfigurationFile {
  readonly settings: readonly FileSetting[]
  readonly odd: readonly OddLine[]
}

interface OddLine {
  readonly line: number
  readonly why: string
}

export interface KnownGood {
  readonly files: readonly (readonly FileSetting[])[]
  /** Names of those that say nothing, or only in part. */
  readonly odd: readonly string[]
}

/** Every file directly in a folder, but for hidden ones and the one that is judged. */
export async function readKnownGood(folder: string, checkedFile: string): Promise<KnownGood> {
  const files: (readonly FileSetting[])[] = []
  const odd: string[] = []
  for (const name of await filesIn(folder)) {
    const file = path.join(folder, name)
    if (file === checkedFile) continue
    const read = await readOne(file)
    if (read === undefined || read.odd.length > 0) odd.push(name)
    if (read !== undefined && read.settings.length > 0) files.push(read.settings)
  }
  if (files.length === 0) {
    throw badInput(`${folder} has no other readable configuration file.`)
  }
  return { files, odd }
}

async function filesIn(folder: string): Promise<readonly string[]> {
  try {
    const entries = await readdir(folder, { withFileTypes: true })
    return entries
      .filter((entry) => !entry.isDirectory() && !entry.name.startsWith('.'))
      .map(({ name }) => name)
      .sort()
  } catch (error) {
    if (error instanceof Error && 'code' in error) throw readFailure(folder, error)
    throw error
  }
}

/** Undefined: no text, or too large. One such file among many is no reason to judge nothing. */
async function readOne(file: string): Promise<ReturnType<typeof readConfiguration> | undefined> {
  try {
    return readConfiguration(file, await readTextFile(file))
  } catch (error) {
    if (error instanceof CountersignError) return undefined
    throw error
  }
}

/**
 * Files of one setting a line: `.properties`, INI, TOML's plain part, and those that write the value
 * after a blank. A value goes on over lines that end with `\`, or until its brackets are closed.
 */
function readLines(text: string): ConfigurationFile {
  const settings: FileSetting[] = []
  const odd: OddLine[] = []
  const lines = text.split(/\r?\n/)
  const assignment = assignmentIn(lines)
  const closing = closingLines(lines)
  let section = ''
  let comment: string[] = []
  for (let at = 0; at < lines.length; at++) {
    const first = at + 1
    const more = linesMore(lines, at, assignment, closing)
    const line = lines
      .slice(at, at + 1 + more)
      .map((part) => (goesOn(part) ? part.slice(0, -1) : part).trim())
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
        settings.push({ name: section + name, text: value.text, line: first, ...note })
      }
      comment = []
    }
  }
  return { settings, odd }
}

type Assignment = (line: string) => RegExpExecArray | null

/** Where most lines have a `=`, all before it is the name: `server role = standalone`. */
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

/** Two of them are one character of the value. */
const goesOn = (line: string): boolean => /(?<!\\)(?:\\\\)*\\$/.test(line)

/** How many lines the value of this one goes on for. */
function linesMore(
  lines: readonly string[],
  at: number,
  assignment: Assignment,
  closing: ReadonlyMap<number, number>,
): number {
  const first = (lines[at] ?? '').trim()
  if (/^([#;!]|\/\/)/.test(first)) return 0
  let more = 0
  while (more < linesMax && goesOn(lines[at + more] ?? '')) more++
  const value = assignment(first)?.[2] ?? ''
  if (more > 0) return more
  if (/^["']/.test(value)) return linesToQuote(lines, at, value)
  const toClosing = /^[[{(]/.test(value) ? (closing.get(at) ?? at) - at : 0
  return toClosing > linesMax ? 0 : toClosing
}

/**
 * By the line that opens brackets, the one that closes them. Brackets that nothing closes before the next
 * setting are no list. Found in one walk: to look ahead from each line takes too long where many stay open.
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

/** A quote that nothing closes before the next setting is a character. */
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

/** Longer values are no settings of one line any more. */
const linesMax = 1000

const depthOf = (text: string): number =>
  (text.match(/[[{(]/g)?.length ?? 0) - (text.match(/[\]})]/g)?.length ?? 0)

/** Without the quotes around it; what stands behind it is a comment. */
function valueOf(rest: string): { readonly text: string; readonly comment: string } {
  const [, , quoted, behind] = /^(["'])(.*?)\1\s*(?:[#;](.*))?$/.exec(rest) ?? []
  if (quoted !== undefined) return { text: quoted, comment: (behind ?? '').trim() }
  const [, text = rest, comment = ''] = /^(.*?)\s(?:[#;]|\/\/\s)(.*)$/.exec(rest) ?? []
  return { text: text.trim(), comment: comment.trim() }
}

/** With comments and trailing commas. Or the first line that is no JSON. */
function readJson(text: string): ConfigurationFile | OddLine {
  const settings: FileSetting[] = []
  try {
    collect(parse(text, { mode: 'jsonc', allowTrailingCommas: true }).body, '')
  } catch (error) {
    const { line = 1, message } = parseErrorOf(error)
    return { line, why: message }
  }
  return { settings, odd: [] }

  function collect(node: ValueNode, name: string): void {
    if (node.type === 'Object') {
      for (const { name: key, value } of node.members) {
        const part = key.type === 'String' ? key.value : key.name
        collect(value, name === '' ? part : `${name}.${part}`)
      }
      return
    }
    const items = node.type === 'Array' ? node.elements.map(({ value }) => value) : [node]
    if (items.some(({ type }) => type === 'Object' || type === 'Array')) {
      for (const [index, item] of items.entries()) collect(item, `${name}[${index}]`)
    } else {
      settings.push({ name, text: items.map(asWritten).join(','), line: node.loc.start.line })
    }
  }

  function asWritten(node: ValueNode): string {
    if (node.type === 'String') return node.value
    return node.type === 'Null' ? '' : text.slice(node.loc.start.offset, node.loc.end.offset)
  }
}

/** Names of nested maps are joined by dots, plain lists by commas. All documents of a file are one list. */
function readYaml(text: string): ConfigurationFile {
  const counter = new LineCounter()
  const settings: FileSetting[] = []
  const odd: OddLine[] = []
  const lineOf = (offset: number): number => counter.linePos(offset).line
  const documents = parseYamlDocuments(text, counter)
  // Aliases look back, and may repeat what repeats others.
  const anchors = new Map<string, Node>()
  let visited = 0
  for (const { contents, errors } of documents) {
    for (const error of errors) odd.push({ line: lineOf(error.pos[0]), why: inPlainWords(error) })
    anchors.clear()
    collect(contents, '', undefined, 0)
  }
  return { settings, odd: odd.sort((a, b) => a.line - b.line) }

  function isAllowed(): boolean {
    visited += 1
    if (visited === visitedMax) {
      odd.push({ line: 1, why: 'aliases expand to too much data, so only a part was read' })
    }
    return visited < visitedMax
  }

  function collect(given: unknown, name: string, note: string | undefined, depth: number): void {
    const node = isAlias(given) ? anchors.get(given.source) : given
    if (depth > depthMax || !isAllowed()) return
    const [from = 0, to = 0] = isMap(node) ? (node.range ?? []) : []
    if (isMap(node) && text.startsWith('{{', from)) {
      // To YAML a placeholder of a template is a map in a map.
      settings.push({ name, text: text.slice(from, to), line: lineOf(from) })
    } else if (isMap(node)) collectNames(node, name, depth)
    else if (isSeq(node) && !node.items.every(isScalar)) {
      for (const [index, item] of node.items.entries()) {
        collect(item, `${name}[${index}]`, note, depth + 1)
      }
    } else if (isSeq(node) || isScalar(node)) {
      settings.push({
        name,
        text: isSeq(node) ? node.items.map(textOf).join(',') : textOf(node),
        line: lineOf((node as Node).range?.[0] ?? 0),
        ...definedFields({ note }),
      })
    }
    if ((isMap(node) || isSeq(node) || isScalar(node)) && node.anchor !== undefined) {
      anchors.set(node.anchor, node)
    }
  }

  function collectNames({ items }: YAMLMap, name: string, depth: number, own = new Set<string>()) {
    const merged: unknown[] = []
    const seen = new Set<string>()
    for (const { key, value } of items) {
      const part = isScalar(key) ? String(key.value) : String(key)
      if (part === '<<') merged.push(...(isSeq(value) ? value.items : [value]))
      else {
        if (seen.has(part)) {
          const line = lineOf((key as Node).range?.[0] ?? 0)
          odd.push({ line, why: `${part} appears twice: keys must be unique` })
        }
        seen.add(part)
        if (own.has(part)) continue
        const said = isScalar(key) ? (key.commentBefore ?? undefined) : undefined
        collect(value ?? key, name === '' ? part : `${name}.${part}`, said?.trim(), depth + 1)
      }
    }
    // What stands in the mapping itself wins over what is merged into it.
    for (const each of merged) {
      const other = isAlias(each) ? anchors.get(each.source) : each
      if (isMap(other) && depth < depthMax && isAllowed()) {
        collectNames(other, name, depth + 1, new Set([...own, ...seen]))
      }
    }
  }
}

/** Deeper is no configuration that a system reads. */
const depthMax = 100
/** No file of 1 MiB has so many values, unless aliases repeat them. */
const visitedMax = 1_000_000

/** As it is written: `0700` stays what it is, and `off` too. */
function textOf(node: unknown): string {
  if (!isScalar<string | number | boolean | null>(node) || node.value === null) return ''
  return node.type === 'PLAIN' && node.source !== undefined ? node.source : String(node.value)
}

/**
 * `<configuration><property><name>..</name><value>..</value><description>..</description></property>`, as
 * Hadoop and its family write it. Nothing else of XML is read: no entities but the five, no DTD.
 */
function readHadoopXml(text: string): ConfigurationFile {
  const settings: FileSetting[] = []
  const odd: OddLine[] = []
  const lineAt = lineCounter(text)
  // Comments give way to blanks, so that places stay what they are.
  const bare = text.replace(/<!--[\s\S]*?(-->|$)/g, (comment) => comment.replace(/[^\n]/g, ' '))
  const end = bare.lastIndexOf('</property>')
  // Behind the last end each search would go through all the rest.
  const whole = bare.slice(0, end === -1 ? 0 : end + '</property>'.length)
  for (const { index, 1: inside = '' } of whole.matchAll(/<property>([\s\S]*?)<\/property>/g)) {
    const name = elementOf(inside, 'name')
    const value = elementOf(inside, 'value')
    if (name === undefined || name.text === '') {
      odd.push({ line: lineAt(index), why: 'a property without a name' })
      continue
    }
    const note = elementOf(inside, 'description')?.text
    settings.push({
      name: name.text,
      text: value?.text ?? '',
      line: lineAt(index + '<property>'.length + (value ?? name).index),
      ...definedFields({ note }),
    })
  }
  const open = bare.lastIndexOf('<property>')
  if (open > end) {
    odd.push({ line: lineAt(open), why: 'a property that is not closed' })
  }
  return { settings, odd }
}

function elementOf(inside: string, name: string): { text: string; index: number } | undefined {
  const index = inside.indexOf(`<${name}>`)
  const end = inside.indexOf(`</${name}>`, index)
  if (index === -1 || end === -1) return undefined
  return { text: unescape(inside.slice(index + name.length + 2, end)).trim(), index }
}

const entities: Readonly<Record<string, string>> = {
  lt: '<',
  gt: '>',
  amp: '&',
  quot: '"',
  apos: "'",
}

const unescape = (text: string): string =>
  text.replace(/&(lt|gt|amp|quot|apos);/g, (_, name: string) => entities[name] ?? '')

/** For places that only grow, so that a long file is read once. */
function lineCounter(text: string): (index: number) => number {
  let line = 1
  let seen = 0
  return (index) => {
    if (index < seen) {
      line = 1
      seen = 0
    }
    for (; seen < index; seen++) if (text.charCodeAt(seen) === 10) line++
    return line
  }
}
