/** Finds where the entries and comments of a YAML text are, from the parser's nodes and tokens. */
import {
  isCollection,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type CST,
  type ParsedNode,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml'
import { parseYamlDocuments } from '../read-yaml.js'
import { EditedSource, spansOf, withBlanks, type LineSpan } from './source.js'
import type { YamlSteps } from './yaml-values.js'

export type CollectionNode = YAMLMap.Parsed | YAMLSeq.Parsed

/** A member of a mapping or an item of a list, from its first character to the last one of its value. */
export interface YamlSlot extends LineSpan {
  readonly key: ParsedNode | undefined
  readonly node: ParsedNode
  /** The offset after its `:` or `-`. The value's anchor and tag come after this. */
  readonly afterSign: number
}

export interface YamlOutline {
  /** A dash before a mapping or list in the same line is a blank here, so that each entry has its lines to itself. */
  readonly source: EditedSource
  readonly blankedDashes: ReadonlySet<number>
  readonly steps: YamlSteps
}

export const isBlockCollection = (node: ParsedNode): boolean =>
  isCollection(node) && node.flow !== true

export function outlineYaml(text: string, top: ParsedNode): YamlOutline {
  const scalars: LineSpan[] = []
  const dashes: LineSpan[] = []
  const steps: { mapping?: number; list?: number } = {}
  const columnOf = (offset: number): number => offset - text.lastIndexOf('\n', offset) - 1
  visit(top)
  const comments = spansOf(withBlanks(text, scalars), /(?<!\S)#[^\n]*/g)
  const { mapping = 2, list = mapping } = steps
  return {
    source: new EditedSource(withBlanks(text, dashes), comments),
    blankedDashes: new Set(dashes.map(({ start }) => start)),
    steps: { mapping, list },
  }

  function visit(outer: ParsedNode): void {
    if (isScalar(outer)) {
      const start = blockScalarOf(outer)?.bodyStart ?? outer.range[0]
      scalars.push({ start, end: Math.max(start, spanOf(outer).end) })
    }
    if (!isCollection(outer)) return
    for (const { key, node, start, afterSign } of slotsOf(outer)) {
      if (key !== undefined) visit(key)
      if (isCollection(node) && isBlockCollection(node)) {
        const inner = slotsOf(node)[0]?.start ?? start
        if (key !== undefined)
          steps[isMap(node) ? 'mapping' : 'list'] ??= columnOf(inner) - columnOf(start)
        else if (!text.slice(start, inner).includes('\n')) dashes.push({ start, end: afterSign })
      }
      visit(node)
    }
  }
}

const opensEntry = ({ type }: CST.SourceToken): boolean =>
  ['seq-item-ind', 'explicit-key-ind', 'anchor', 'tag'].includes(type)

export function slotsOf(collection: CollectionNode): readonly YamlSlot[] {
  if (isMap(collection)) {
    return collection.items.map(({ key, value, srcToken }) => {
      const node = value ?? key
      const start = srcToken?.start.find(opensEntry)?.offset ?? key.range[0]
      const colon = srcToken?.sep?.find(({ type }) => type === 'map-value-ind')?.offset ?? start
      return { start, end: spanOf(node).end, key, node, afterSign: colon + 1 }
    })
  }
  const tokens: readonly CST.CollectionItem[] = collection.srcToken?.items ?? []
  const isFlow = collection.flow === true
  const openers = tokens
    .map(({ start }) => start.find(opensEntry))
    .filter((token) => isFlow || token !== undefined)
  return collection.items.map((node, at) => {
    const start = openers[at]?.offset ?? node.range[0]
    return {
      start,
      end: spanOf(node).end,
      key: undefined,
      node,
      afterSign: isFlow ? start : start + 1,
    }
  })
}

/** The parser's ranges include some comments and line breaks after a value. This span does not. */
export function spanOf(node: ParsedNode): LineSpan {
  const [start, end] = node.range
  const hasBrackets = node.srcToken?.type === 'flow-collection'
  const last = lastIn(node)
  if (last != null && !hasBrackets) return { start, end: spanOf(last).end }
  return { start, end: blockScalarOf(node)?.end ?? end }
}

const lastIn = (node: ParsedNode): ParsedNode | null | undefined =>
  isMap(node) ? node.items.at(-1)?.value : isSeq(node) ? node.items.at(-1) : undefined

/** True if the last line break of the text is a part of a block scalar's value. */
export function endsInBlock(text: string): boolean {
  let node: ParsedNode | null | undefined = parseYamlDocuments(text, new LineCounter()).at(
    -1,
  )?.contents
  while (node != null && isCollection(node)) node = lastIn(node)
  return isScalar(node) && node.range[1] === text.length && node.source.endsWith('\n')
}

export interface BlockScalar {
  readonly header: string
  readonly bodyStart: number
  readonly end: number
  readonly indent: number
  /** Its lines without their indentation. */
  readonly lines: readonly string[]
}

export function blockScalarOf({ srcToken: token }: ParsedNode): BlockScalar | undefined {
  if (token?.type !== 'block-scalar') return undefined
  const props = token.props.map((prop) => ('source' in prop ? prop.source : ''))
  const [header = ''] = props
  const bodyStart = token.offset + props.join('').length
  const lines = token.source.split('\n').slice(0, -1)
  const stated = /\d/.exec(header)?.[0]
  const seen = lines.find((line) => /[^ ]/.test(line))?.search(/[^ ]/)
  const indent = stated === undefined ? (seen ?? token.indent + 1) : token.indent + Number(stated)
  const end = bodyStart + token.source.length - 1
  return { header, bodyStart, end, indent, lines: lines.map((line) => line.slice(indent)) }
}
