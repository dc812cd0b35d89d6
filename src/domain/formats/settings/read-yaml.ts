/** Reads YAML with anchors, aliases and merge keys, and keeps each unquoted scalar as it was typed. */
import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  parseAllDocuments,
  Scalar,
  type Document,
  type Node,
  type ParsedNode,
  type YAMLMap,
} from 'yaml'
import { isYamlTooDeep } from '../../../base/yaml-depth.js'
import { pushAll } from '../../../base/lists.js'
import { depthMax, documentBytesMax } from '../documents/read-text.js'
import { isAmbiguousName } from '../../../core/approval/index.js'
import { findLookAlike } from './look-alikes.js'
import {
  ParseError,
  PlainValue,
  plainNumber,
  secondDocument,
  wholeText,
  type RawValue,
  type RawMap,
} from './raw-value.js'
import { setMember, spellingOf } from './spelling.js'

export function readYaml(text: string): RawValue {
  const counter = new LineCounter()
  const documents = parseYamlDocuments(text, counter)
  const [document, second] = documents.filter(({ contents }) => !isEmpty(contents))
  const lineOf = (offset: number): number => counter.linePos(offset).line
  const problem = documents.flatMap(({ errors }) => errors)[0]
  if (problem !== undefined) throw new ParseError(inPlainWords(problem), lineOf(problem.pos[0]))
  if (document === undefined) return null
  if (second !== undefined) {
    const line = lineOf(second.contents?.range[0] ?? 0)
    throw new ParseError(secondDocument, line)
  }
  const written = new Reader(lineOf).read(document)
  const unseen = findLookAlike(document)
  if (unseen !== undefined) {
    const namesSpace = unseen.code === 'SPECIAL_SPACE'
    throw new ParseError(unseen.message, lineOf(unseen.pos[0]), { namesSpace })
  }
  return written
}

export interface YamlNodes {
  /** Undefined if the text has no value. */
  readonly top: ParsedNode | undefined
  readonly values: ReadonlyMap<Node, RawValue>
}

/** Returns the nodes of a text that `readYaml` accepts, with their tokens, and what each was read as. */
export function readYamlNodes(text: string): YamlNodes {
  const documents = parseYamlDocuments(text, new LineCounter(), { keepSourceTokens: true })
  const document = documents.find(({ contents }) => !isEmpty(contents))
  const values = new Map<Node, RawValue>()
  if (document !== undefined) new Reader(() => 0, values).read(document)
  return { top: document?.contents ?? undefined, values }
}

/** The parser's `uniqueKeys` check is quadratic, so it is off. The caller checks for repeated keys. */
export function parseYamlDocuments(
  text: string,
  lineCounter: LineCounter,
  { keepSourceTokens = false } = {},
): readonly Document.Parsed[] {
  if (isYamlTooDeep(text)) throw new ParseError(`it is nested deeper than ${depthMax}`)
  const documents = parseAllDocuments(text, {
    version: '1.2',
    schema: 'core',
    uniqueKeys: false,
    prettyErrors: false,
    logLevel: 'error',
    lineCounter,
    keepSourceTokens,
  })
  return Array.isArray(documents) ? documents : []
}

/** A quoted `"<<"` is an ordinary key. */
export function isMergeKey(key: unknown): boolean {
  return isScalar(key) && key.type === Scalar.PLAIN && key.value === '<<'
}

function isEmpty(node: Node | null): boolean {
  return node === null || (isScalar(node) && node.value === null && (node.source ?? '') === '')
}

interface Problem {
  readonly code: string
  readonly message: string
}

/** Replaces a parser message about an obscure YAML rule with advice. */
export function inPlainWords({ code, message }: Problem): string {
  // eslint-disable-next-line local/no-sentence-matching -- The YAML parser wrote it.
  if (message.startsWith('Implicit')) return advice['MULTILINE_IMPLICIT_KEY'] ?? message
  return (
    advice[code] ?? message.split('\n')[0]?.replace(/ at line \d+, column \d+:?$/, '') ?? message
  )
}

const advice: Readonly<Record<string, string>> = {
  MULTILINE_IMPLICIT_KEY: 'a key without ": " after it. Put a space after the colon',
  BLOCK_AS_IMPLICIT_KEY: 'a second ": " in one line. Put the string in quotes',
  TAB_AS_INDENT: 'a tab at the beginning of a line. Use spaces',
  MULTIPLE_DOCS: 'a second document begins. Use one file for each document',
  RESOURCE_EXHAUSTION: 'it is nested too deep',
  BAD_SCALAR_START: 'a string cannot begin with this character. Put it in quotes',
}

const tagPrefix = 'tag:yaml.org,2002:'

interface Anchored {
  readonly written: RawValue
  readonly size: number
  /** The nesting depth of the anchored value. */
  readonly height: number
}

class Reader {
  readonly #lineOf: (offset: number) => number
  readonly #values: Map<Node, RawValue> | undefined
  readonly #anchors = new Map<string, Anchored>()
  /** The number of values and characters read, including those that aliases repeat. */
  #size = 0
  #repeated = 0
  /** The greatest depth within the current value, with aliases expanded. */
  #deepest = 0

  constructor(lineOf: (offset: number) => number, values?: Map<Node, RawValue>) {
    this.#values = values
    this.#lineOf = lineOf
  }

  read(document: Document.Parsed): RawValue {
    // A `%YAML` directive can change the version, despite its declared type.
    const version: string = document.directives.yaml.version
    if (version !== '1.2') throw new ParseError('only YAML 1.2 is supported', 1)
    const written = this.#written(document.contents, 0)
    const [warning] = document.warnings
    if (warning !== undefined) {
      throw new ParseError(inPlainWords(warning), this.#lineOf(warning.pos[0]))
    }
    return written
  }

  #written(node: Node | null, depth: number): RawValue {
    if (node === null) return null
    const anchored = isAlias(node) ? this.#anchored(node, node.source) : undefined
    const reached = depth + (anchored?.height ?? 0)
    if (reached > depthMax) throw this.#error(node, `nested deeper than ${depthMax}`)
    const deepest = Math.max(this.#deepest, reached)
    this.#deepest = anchored === undefined ? depth : deepest
    if (anchored !== undefined) return anchored.written
    const before = this.#size
    this.#size += 1
    const written = this.#content(node, depth)
    this.#values?.set(node, written)
    if ('anchor' in node && typeof node.anchor === 'string') {
      const height = this.#deepest - depth
      this.#anchors.set(node.anchor, { written, size: this.#size - before, height })
    }
    this.#deepest = Math.max(this.#deepest, deepest)
    return written
  }

  #content(node: Node, depth: number): RawValue {
    const tag = 'tag' in node ? node.tag : undefined
    if (isScalar(node)) return this.#scalar(node, tag)
    if (tag !== undefined && tag !== `${tagPrefix}map` && tag !== `${tagPrefix}seq`) {
      throw this.#error(node, `the tag ${tag.replace(tagPrefix, '!!')} is not supported`)
    }
    if (isMap(node)) return this.#names(node, depth)
    const { items } = node as unknown as { readonly items: readonly Node[] }
    return items.map((item) => this.#written(item, depth + 1))
  }

  #scalar(node: Scalar, tag: string | undefined): RawValue {
    const { value, source = '' } = node
    this.#size += source.length
    if (typeof value === 'string') wholeText(value, () => this.#lineOfNode(node))
    const isText = tag === '!' || tag === `${tagPrefix}str`
    if (isText || (node.type !== Scalar.PLAIN && tag === undefined))
      return typeof value === 'string' ? value : source
    if (
      tag !== undefined &&
      !['int', 'float', 'bool', 'null'].includes(tag.replace(tagPrefix, ''))
    ) {
      throw this.#error(node, `the tag ${tag.replace(tagPrefix, '!!')} is not supported`)
    }
    const text = typeof value === 'string' ? value : source
    if (/^\/[/*](\s|$)/.test(text)) {
      throw this.#error(
        node,
        'a comment begins with # in YAML, not with //. Quote it if it is a string',
      )
    }
    if (/^[\w.-]+:\p{Zs}/u.test(text)) throw this.#error(node, noBlank(text))
    if (typeof value === 'boolean' || value === null) return new PlainValue(text, value)
    return new PlainValue(text, plainNumber(text), value as string | number)
  }

  #names(node: YAMLMap, depth: number): RawMap {
    const names = new Map<string, RawValue>()
    const merged: RawMap[] = []
    let hasMerge = false
    for (const { key, value } of node.items as { key: Node | null; value: Node | null }[]) {
      const written = this.#name(key, node)
      const name = written instanceof PlainValue ? written.text : written
      // YAML reads `{hosts: a,b}` as two keys, but the author meant one string.
      if (value === null) {
        const advice = 'Put a string with a comma in quotes'
        throw this.#error(key ?? node, `a key without ": " and a value. ${advice}`)
      }
      const isMerge = isMergeKey(key)
      if (names.has(name) || (isMerge && hasMerge)) {
        throw this.#error(key ?? node, `"${name}" appears twice: keys must be unique`)
      }
      if (isMerge) {
        hasMerge = true
        pushAll(merged, this.#merged(value, depth))
        continue
      }
      this.#refuseTextOfNames(key ?? node, value)
      const isBareName = written instanceof PlainValue && isAmbiguousName(name)
      setMember(
        names,
        name,
        this.#written(value, depth + 1),
        isBareName ? { isBareName } : undefined,
      )
    }
    // The mapping's own keys win, then those of the first merged mapping.
    for (const each of merged) {
      for (const [name, written] of each) {
        if (!names.has(name))
          setMember(names, name, written, { ...spellingOf(each, name), isMerged: true })
      }
    }
    return names
  }

  #name(key: Node | null, node: Node): PlainValue | string {
    if (key !== null && isAlias(key)) {
      const { written } = this.#anchored(key, key.source)
      if (typeof written === 'string' || written instanceof PlainValue) return written
    }
    if (!isScalar(key) || isEmpty(key)) {
      throw this.#error(key ?? node, 'a key is not a string: put it in quotes')
    }
    return this.#written(key, 0) as PlainValue | string
  }

  #merged(value: Node, depth: number): readonly RawMap[] {
    // Merged keys join the mapping itself, so a chain of merges adds no depth.
    const levels = isAlias(value) ? 0 : isSeq(value) && value.items.every(isAlias) ? -1 : 1
    const written = this.#written(value, depth + levels)
    const all = Array.isArray(written) ? (written as readonly RawValue[]) : [written]
    return all.map((each) => {
      if (each instanceof Map) return each as RawMap
      throw this.#error(value, '<< needs a mapping, or a list of mappings')
    })
  }

  #anchored(node: Node, name: string): Anchored {
    const anchored = this.#anchors.get(name)
    if (anchored === undefined) {
      throw this.#error(node, `the alias *${name} has no anchor before it`)
    }
    this.#values?.set(node, anchored.written)
    this.#size += anchored.size
    this.#repeated += anchored.size
    if (this.#repeated > documentBytesMax) {
      const most = `more than ${documentBytesMax} characters`
      throw this.#error(node, `aliases expand to ${most}. Use fewer or smaller aliases`)
    }
    return anchored
  }

  /** YAML reads `rate:5` on the line below `limits:` as one string, but the author meant a nested key. */
  #refuseTextOfNames(key: Node, value: Node | null): void {
    if (!isScalar(value) || value.type !== Scalar.PLAIN || typeof value.value !== 'string') return
    const isBelow = this.#lineOfNode(value) > this.#lineOfNode(key)
    if (isBelow && /^[\w.-]+:(?!\/\/)\S/.test(value.value)) {
      throw this.#error(value, noBlank(value.value))
    }
  }

  #lineOfNode(node: Node): number {
    return this.#lineOf(node.range?.[0] ?? 0)
  }

  #error(node: Node, message: string): ParseError {
    return new ParseError(message, this.#lineOfNode(node))
  }
}

const noBlank = (text: string): string =>
  `a normal space is missing after "${text.slice(0, text.indexOf(':') + 1)}". If all of it is one string, quote it`
