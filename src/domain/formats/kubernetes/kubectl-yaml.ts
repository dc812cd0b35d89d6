/**
 * Reads YAML and JSON as kubectl does, so that approvers sign what Kubernetes gets. That is YAML 1.1 with Go's numbers:
 * `0644` is 420, `yes` and `on` are true, `1:30` and dates are strings, and the last of two equal keys wins.
 */
import { isAlias, isMap, isScalar, isSeq, LineCounter, parseAllDocuments, Scalar } from 'yaml'
import type { ParsedNode, YAMLMap } from 'yaml'
import { isYamlTooDeep } from '../../../base/yaml-depth.js'
import { isObject } from '../../../base/unknown-json.js'
import { measureDepth, type Json } from '../../../core/signing/index.js'
import { documentBytesMax } from '../documents/read-text.js'
import { ParseError } from '../settings/raw-value.js'
import { inPlainWords, isMergeKey } from '../settings/read-yaml.js'

export interface ManifestDocument {
  readonly value: Json
  readonly line: number
}

/** Far more than any object has, and far less than overflows the stack. */
const nestingMax = 128

/** Leaves out empty documents. `text` has LF line ends. Throws a ParseError that quotes no value: it may be a secret. */
export function readManifestDocuments(text: string): readonly ManifestDocument[] {
  const documents = jsonDocuments(text) ?? yamlDocuments(text)
  return documents.filter(({ value }) => value !== null)
}

/** kubectl reads JSON objects that follow each other, as `jq` prints them. Returns null for any other text. */
function jsonDocuments(text: string): ManifestDocument[] | null {
  if (!/^\s*\{/.test(text)) return null
  const documents: ManifestDocument[] = []
  let depth = 0
  let start = 0
  let line = 1
  let isInText = false
  let firstLine = 1
  for (let at = 0; at < text.length; at += 1) {
    const character = text.charAt(at)
    if (character === '\n') line += 1
    else if (isInText && character === '\\') at += 1
    else if (character === '"') isInText = !isInText
    else if (isInText) continue
    else if (character === '{' || character === '[') {
      if (depth === 0) firstLine = line
      depth += 1
      if (depth > nestingMax) throw tooDeep(line)
    } else if ((character === '}' || character === ']') && --depth === 0) {
      try {
        documents.push({ value: JSON.parse(text.slice(start, at + 1)) as Json, line: firstLine })
      } catch {
        return null
      }
      start = at + 1
    }
  }
  return text.slice(start).trim() === '' ? documents : null
}

function yamlDocuments(text: string): ManifestDocument[] {
  // kubectl ends a line or a comment at these characters, so it would read keys that nobody was shown.
  const unseen = text.search(/[\u0085\u2028\u2029]/)
  if (unseen >= 0) {
    const message = 'an invisible line break. Remove it, or escape it in double quotes'
    throw new ParseError(message, text.slice(0, unseen).split('\n').length)
  }
  const budget = { repeated: documentBytesMax }
  let linesBefore = 0
  // kubectl cuts the text at each `---` before it parses, and ends the last line.
  return (text.endsWith('\n') ? text : `${text}\n`).split(/^(?=---)/m).map((part) => {
    const document = yamlDocument(part, linesBefore, budget)
    linesBefore += part.split('\n').length - 1
    return document
  })
}

function yamlDocument(text: string, linesBefore: number, budget: Budget): ManifestDocument {
  if (/^---(?![ \t]*[#\n])/.test(text)) {
    throw new ParseError('only a comment may follow --- in its line', linesBefore + 1)
  }
  if (isYamlTooDeep(text)) throw tooDeep(linesBefore + 1)
  const lineCounter = new LineCounter()
  const lineOf = (offset: number): number => linesBefore + lineCounter.linePos(offset).line
  const [document, second] = parseAllDocuments(text.replace(/^---#/, '#'), {
    schema: 'failsafe',
    uniqueKeys: false,
    prettyErrors: false,
    logLevel: 'error',
    resolveKnownTags: false,
    lineCounter,
  })
  if (document === undefined) return { value: null, line: linesBefore + 1 }
  // kubectl takes a comment that follows a quote without a space.
  // eslint-disable-next-line local/no-sentence-matching -- The YAML parser wrote it.
  const problem = document.errors.find(({ message }) => !message.startsWith('Comments must be'))
  if (problem !== undefined) {
    const message = inPlainWords(problem).replace(/(?<=^[^":]*): .*| \\.*/s, '')
    // kubectl forgives missing indentation there, but this parser cannot go on after it.
    // eslint-disable-next-line local/no-sentence-matching -- The YAML parser wrote it.
    const isOpen = /^(Missing closing|Flow \w+ in block collection)/.test(message)
    const unclosed = 'a quote or a bracket is not closed, or its further lines are not indented'
    throw new ParseError(isOpen ? unclosed : message, lineOf(problem.pos[0]))
  }
  if (second !== undefined) {
    throw new ParseError(
      'kubectl ignores what follows "...". Put --- before it',
      lineOf(second.range[0]),
    )
  }
  const { contents } = document
  return {
    value: new Reader(lineOf, budget).read(contents, 0),
    line: lineOf(contents?.range[0] ?? 0),
  }
}

/** The characters that aliases may still repeat, in all documents together. */
interface Budget {
  repeated: number
}

class Reader {
  readonly #lineOf: (offset: number) => number
  readonly #budget: Budget
  readonly #anchors = new Map<string, Json>()

  constructor(lineOf: (offset: number) => number, budget: Budget) {
    this.#lineOf = lineOf
    this.#budget = budget
  }

  read(node: ParsedNode | null, depth: number): Json {
    if (node === null) return null
    if (depth > nestingMax) throw tooDeep(this.#lineOf(node.range[0]))
    if (isAlias(node)) return this.#repeat(node, node.source, depth)
    const tag = node.tag?.replace('tag:yaml.org,2002:', '!!')
    if (tag !== undefined && !/^!(!(str|int|float|bool|null|map|seq))?$/.test(tag)) {
      throw this.#error(node, 'a tag that is not supported. Quote a string that begins with !')
    }
    const value = isMap(node)
      ? this.#members(node, depth)
      : isSeq(node)
        ? node.items.map((item) => this.read(item, depth + 1))
        : this.#scalar(node, tag)
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, value)
    return value
  }

  #repeat(node: ParsedNode, anchor: string, depth: number): Json {
    const value = this.#anchors.get(anchor)
    if (value === undefined) {
      throw this.#error(node, 'an alias without an anchor. Quote a string that begins with *')
    }
    this.#budget.repeated -= JSON.stringify(value).length
    if (this.#budget.repeated < 0) {
      throw this.#error(node, `aliases expand to more than ${documentBytesMax} characters`)
    }
    if (depth + measureDepth(value) > nestingMax) throw tooDeep(this.#lineOf(node.range[0]))
    return value
  }

  #scalar(node: Scalar.Parsed, tag: string | undefined): Json {
    const isText = tag === undefined ? node.type !== Scalar.PLAIN : tag === '!' || tag === '!!str'
    if (isText) return node.source
    const value = plainValue(node.source)
    if (value === undefined) throw this.#error(node, 'JSON has no .inf and no .nan. Quote it')
    return value
  }

  #members({ items }: YAMLMap.Parsed, depth: number): Json {
    const members = new Map<string, Json>()
    for (const { key, value } of items) {
      const read = (): Json => this.read(value, depth + 1)
      if (!isMergeKey(key)) {
        members.set(this.#name(key, depth), read())
        continue
      }
      // Unlike in the YAML specification, a merge also replaces the keys that stand before it.
      for (const merged of [read()].flat().reverse()) {
        if (!isObject(merged)) throw this.#error(key, '<< needs a mapping, or a list of mappings')
        for (const [name, member] of Object.entries(merged)) members.set(name, member)
      }
    }
    return Object.fromEntries(members)
  }

  #name(key: ParsedNode, depth: number): string {
    const name = this.read(key, depth + 1)
    if (typeof name === 'string') return name
    const isFraction = isScalar(key) && typeof name === 'number' && !integerForm.test(key.source)
    if (typeof name === 'object' || isFraction) {
      throw this.#error(key, 'a key is not a string: put it in quotes')
    }
    return String(name)
  }

  #error(node: ParsedNode, message: string): ParseError {
    return new ParseError(message, this.#lineOf(node.range[0]))
  }
}

const integerForm = /^([-+]?)(0x[\da-f]+|0o?[0-7]+|0b[01]+|[1-9]\d*|0)$/i
const floatForm = /^[-+]?(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?$/i

/** Returns what an unquoted scalar means, or undefined for a number that JSON does not have. */
function plainValue(text: string): Json | undefined {
  if (/^(|~|null|Null|NULL)$/.test(text)) return null
  if (/^(y|Y|yes|Yes|YES|true|True|TRUE|on|On|ON)$/.test(text)) return true
  if (/^(n|N|no|No|NO|false|False|FALSE|off|Off|OFF)$/.test(text)) return false
  if (/^([-+]?\.(inf|Inf|INF)|\.(nan|NaN|NAN))$/.test(text)) return undefined
  if (!/^([-+\d]|\.\d)/.test(text)) return text
  const digits = text.replaceAll('_', '')
  const [, sign, whole] = integerForm.exec(digits) ?? []
  if (whole !== undefined) {
    const size = Number(whole.replace(/^0(?=\d)/, '0o'))
    if (size <= 2 ** 64) return sign === '-' ? 0 - size : size
  }
  return floatForm.test(digits) && Number.isFinite(Number(digits)) ? Number(digits) : text
}

function tooDeep(line: number): ParseError {
  return new ParseError(`it is nested deeper than ${nestingMax}`, line)
}
