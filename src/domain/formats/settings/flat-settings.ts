/** Flattens JSON and YAML into settings with dotted names, and keeps going after a mistake in YAML. */
import { pushAll } from '../../../base/lists.js'
import type { RiskSetting } from '../../risk/index.js'
import type { OddLine } from './line-setting.js'
import type { ValueNode } from '@humanwhocodes/momoa'
import { isAlias, isMap, isNode, isScalar, isSeq, LineCounter, type Node, type YAMLMap } from 'yaml'
import { isYamlTooDeep } from '../../../base/yaml-depth.js'
import { definedFields } from '../../../base/defined-fields.js'
import { parseErrorOf, parseJsonTree } from './read-json.js'
import { inPlainWords, isMergeKey, parseYamlDocuments } from './read-yaml.js'

export interface FileSetting extends RiskSetting {
  /** The line number, from 1. */
  readonly line: number
  /** Set if a reader has joined several lines into the text without knowing their format. */
  readonly lastLine?: number
}

/** Lines that a reader has passed over, although they may matter to the program. */
export interface Unread {
  readonly line: number
  readonly lastLine?: number
  readonly what: string
}

export interface ConfigurationFile {
  readonly settings: readonly FileSetting[]
  readonly odd: readonly OddLine[]
  readonly unread?: readonly Unread[]
}

/** Allows comments and trailing commas. If the text is not JSON, returns the first bad line. */
export function flattenJson(text: string): ConfigurationFile | OddLine {
  const settings: FileSetting[] = []
  try {
    collect(parseJsonTree(text), '')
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

/** Nested names are joined by dots, and lists of scalars by commas. All documents of a file go into one list. */
export function flattenYaml(text: string): ConfigurationFile {
  if (isYamlTooDeep(text))
    return { settings: [], odd: [{ line: 1, why: 'it is nested too deeply' }] }
  const counter = new LineCounter()
  const settings: FileSetting[] = []
  const odd: OddLine[] = []
  const unread = new Map<number, Unread>()
  const lineOf = (offset: number): number => counter.linePos(offset).line
  const documents = parseYamlDocuments(text, counter)
  // An alias refers to the latest anchor before it. Aliases of aliases multiply, so `visited` limits the work.
  const anchors = new Map<string, Node>()
  let visited = 0
  for (const { contents, errors } of documents) {
    for (const error of errors) odd.push({ line: lineOf(error.pos[0]), why: inPlainWords(error) })
    anchors.clear()
    collect(contents, '', undefined, 0)
  }
  return { settings, odd: odd.sort((a, b) => a.line - b.line), unread: [...unread.values()] }

  function skip(node: unknown, what: string): void {
    const line = lineOf(isNode(node) ? (node.range?.[0] ?? 0) : 0)
    unread.set(line, { line, what })
  }

  function resolve(given: unknown): unknown {
    if (!isAlias(given)) return given
    if (!anchors.has(given.source)) skip(given, 'aliases whose anchor was not found')
    return anchors.get(given.source)
  }

  function isAllowed(): boolean {
    visited += 1
    if (visited === visitedMax) {
      odd.push({ line: 1, why: 'aliases expand to too much data, so only a part was read' })
    }
    return visited < visitedMax
  }

  function collect(given: unknown, name: string, note: string | undefined, depth: number): void {
    const node = resolve(given)
    if (depth > depthMax) skip(given, 'values that are nested too deeply')
    if (isNode(node) && node.tag?.startsWith('!') === true) skip(node, 'the meaning of tags')
    if (depth > depthMax || !isAllowed()) return
    const [from = 0, to = 0] = isMap(node) ? (node.range ?? []) : []
    if (isMap(node) && text.startsWith('{{', from)) {
      // YAML parses a template placeholder such as `{{ size }}` as a map in a map.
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

  function collectNames(
    { items }: YAMLMap,
    name: string,
    depth: number,
    taken = new Set<string>(),
  ) {
    const merged: unknown[] = []
    const seen = new Set<string>()
    for (const { key, value } of items) {
      const keyNode = isAlias(key) ? anchors.get(key.source) : key
      const part = isScalar(keyNode) ? (keyNode.source ?? textOf(keyNode)) : String(key)
      if (isMergeKey(key)) pushAll(merged, isSeq(value) ? value.items : [value])
      else {
        if (seen.has(part)) {
          const line = lineOf((key as Node).range?.[0] ?? 0)
          odd.push({ line, why: `${part} appears twice: keys must be unique` })
        }
        seen.add(part)
        if (taken.has(part)) continue
        const said = isScalar(key) ? (key.commentBefore ?? undefined) : undefined
        collect(value ?? key, name === '' ? part : `${name}.${part}`, said?.trim(), depth + 1)
      }
    }
    // The mapping's own keys win, then those of the first merged mapping.
    for (const part of seen) taken.add(part)
    for (const each of merged) {
      const other = resolve(each)
      if (other !== undefined && (!isMap(other) || depth >= depthMax)) skip(each, 'merged values')
      if (isMap(other) && depth < depthMax && isAllowed()) {
        collectNames(other, name, depth + 1, taken)
      }
    }
  }
}

/** No real configuration is nested deeper. */
const depthMax = 100

/** A file of 1 MiB has this many values only if aliases repeat them. */
const visitedMax = 1_000_000

/** Returns a scalar as it was written, so `0700` and `off` stay unchanged. */
function textOf(node: unknown): string {
  if (!isScalar<string | number | boolean | null>(node) || node.value === null) return ''
  return node.type === 'PLAIN' && node.source !== undefined ? node.source : String(node.value)
}
