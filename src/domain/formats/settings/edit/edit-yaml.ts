/**
 * Edits YAML. It visits every node in the order of the new text, and notes what each anchor now holds. So an alias or a
 * merge key stays wherever it still gives the wanted value, and no edit reaches another place through one.
 */
import { isAlias, isCollection as isCollectionNode, isScalar, isSeq, type ParsedNode } from 'yaml'
import { isRawMap, PlainValue, type RawMap, type RawValue } from '../raw-value.js'
import { isMergeKey, readYamlNodes, type YamlNodes } from '../read-yaml.js'
import { isBare } from '../write/write-yaml.js'
import { arrangeBrackets } from './arrange-brackets.js'
import { arrangeLines, type LineEntry } from './arrange-lines.js'
import { areOfOneKind, isCollection, isFilled, isSame, type EditedCollection } from './compare.js'
import { matchMembers, type MatchedMember } from './match.js'
import {
  applyEdits,
  insert,
  replace,
  type SourceEdit,
  type EditedSource,
  type LineSpan,
} from './source.js'
import {
  blockScalarOf,
  isBlockCollection,
  outlineYaml,
  slotsOf,
  spanOf,
  type CollectionNode,
  type YamlOutline,
  type YamlSlot,
} from './yaml-outline.js'
import {
  blockEntry,
  blockScalar,
  blockValue,
  closeBlocks,
  endOfBlock,
  inlineValue,
  joinBlock,
  keyIn,
  type Block,
} from './yaml-values.js'

export function editYaml(text: string, wanted: RawValue): string {
  const { top, values } = readYamlNodes(text)
  if (top === undefined) return closeBlocks(text + documentOf(wanted))
  const outline = outlineYaml(text, top)
  const edits = new YamlEditor(outline, values).editTop(top, wanted)
  return closeBlocks(applyEdits(outline.source.text, edits))
}

function documentOf(value: RawValue): string {
  if (!isFilled(value)) return `${inlineValue(value, false)}\n`
  return blockValue(value, -2, true, { mapping: 2, list: 2 }).body
}

class YamlEditor {
  readonly #outline: YamlOutline
  readonly #source: EditedSource
  readonly #values: YamlNodes['values']
  readonly #anchors = new Map<string, RawValue>()

  constructor(outline: YamlOutline, values: YamlNodes['values']) {
    this.#outline = outline
    this.#source = outline.source
    this.#values = values
  }

  editTop(top: ParsedNode, wanted: RawValue): readonly SourceEdit[] {
    const lines = this.#source.linesOf(spanOf(top))
    const comment = this.#source.commentAfter(lines.start).trimStart()
    const kept = isBlockCollection(top) || comment === '' ? '' : `${comment}\n`
    return (
      this.#editInside(top, wanted, 0, false) ?? [
        replace(lines, kept + this.#source.commentLinesIn(lines) + documentOf(wanted)),
      ]
    )
  }

  /** Returns undefined if the node must be replaced. Comments before `limit` belong to an outer entry. */
  #editInside(
    node: ParsedNode,
    wanted: RawValue,
    limit: number,
    isInFlow: boolean,
  ): readonly SourceEdit[] | undefined {
    const old = this.#valueOf(node)
    if (!isCollectionNode(node)) {
      if (!isSame(old, wanted)) return undefined
      const block = blockScalarOf(node)
      return block ? [insert(block.end, endOfBlock(block.indent, block.header.includes('+')))] : []
    }
    if (!isCollection(wanted) || !areOfOneKind(old ?? null, wanted)) return undefined
    if (isBlockCollection(node))
      return isFilled(wanted) ? this.#editBlock(node, wanted, limit) : undefined
    // Block style has no other way to write an empty collection, so `{}` and `[]` show no liking for brackets.
    if (node.items.length === 0 && isFilled(wanted) && !isInFlow) return undefined
    return [replace(spanOf(node), this.#editFlow(node, wanted))]
  }

  #editBlock(node: CollectionNode, wanted: EditedCollection, limit: number): readonly SourceEdit[] {
    const slots = slotsOf(node)
    const column = this.#columnOf(slots[0]?.start ?? 0)
    const spans = slots.map((slot) => this.#linesOf(slot, column))
    const entries = Array.from(
      this.#members(node, slots, wanted),
      ({ step, value, from }): LineEntry => {
        const slot = slots[from ?? -1]
        const span = spans[from ?? -1]
        if (slot === undefined || span === undefined) {
          const label = isRawMap(wanted) ? `${keyIn(wanted, String(step), false)}:` : '-'
          return {
            from,
            text: blockEntry(label, value, column, this.#outline.steps, this.#quoteOfItems(node)),
          }
        }
        const text = this.#source.slice(span, this.#editSlot(slot, wanted, value, false))
        return {
          from,
          text: this.#outline.blankedDashes.has(slot.start) ? withDash(text, column) : text,
        }
      },
    )
    return arrangeLines(this.#source, spans, entries, { start: limit })
  }

  #editFlow(node: CollectionNode, wanted: EditedCollection): string {
    const items = slotsOf(node)
    const entries = Array.from(
      this.#members(node, items, wanted),
      ({ step, value, from }): LineEntry => {
        const slot = items[from ?? -1]
        if (slot !== undefined)
          return { from, text: this.#source.slice(slot, this.#editSlot(slot, wanted, value, true)) }
        const label = isRawMap(wanted) ? `${keyIn(wanted, String(step), true)}: ` : ''
        return { from, text: label + inlineValue(value, true, this.#quoteOfItems(node)) }
      },
    )
    if (node.srcToken !== undefined)
      return arrangeBrackets(this.#source, { ...spanOf(node), items }, entries)
    // In `[a: 1]`, a mapping of one member has no braces.
    const inside = entries.map(({ text }) => text).join(', ')
    return entries.length === 1 ? inside : `{${inside}}`
  }

  /** Yields one member after the other, because a merge key may use an anchor of a member before it. */
  *#members(
    node: CollectionNode,
    slots: readonly YamlSlot[],
    wanted: EditedCollection,
  ): Generator<MatchedMember> {
    if (!isRawMap(wanted)) {
      yield* matchMembers(this.#values.get(node) as EditedCollection, wanted)
      return
    }
    const mergeAt = slots.findIndex(({ key }) => isMergeKey(key))
    const positions = new Map(
      slots.map(({ key }, at) => [key && at !== mergeAt && nameOf(this.#values.get(key)), at]),
    )
    const members = Array.from(wanted, ([step, value]) => ({
      step,
      value,
      from: positions.get(step),
    }))
    const merge = slots[mergeAt]?.node
    const ahead =
      merge === undefined
        ? members.length
        : members.findLastIndex(({ from = Infinity }) => from < mergeAt) + 1
    const old = this.#values.get(node) as RawMap
    const isAhead = ({ step, from }: (typeof members)[number], at: number): boolean =>
      at < ahead && (from !== undefined || !old.has(step))
    yield* members.filter(isAhead)
    if (merge === undefined) return
    const sources = (isSeq(merge) ? merge.items : [merge]).map(
      (each) => this.#valueOf(each) ?? null,
    )
    const inherited = inheritedFrom(isSeq(merge) ? sources : sources.flat(), wanted)
    if (inherited !== undefined)
      yield { step: '<<', value: isSeq(merge) ? sources : (sources[0] ?? null), from: mergeAt }
    yield* members.filter(
      (each, at) =>
        !isAhead(each, at) &&
        (each.from !== undefined || !isSame(inherited?.get(each.step), each.value)),
    )
  }

  #editSlot(
    slot: YamlSlot,
    outer: EditedCollection,
    wanted: RawValue,
    isInFlow: boolean,
  ): readonly SourceEdit[] {
    const { key, node } = slot
    const ofKey = key !== undefined && isRawMap(outer) ? this.#editKey(key, outer) : []
    const limit = this.#source.lineAt(slot.start).start
    const edits = this.#editInside(node, wanted, limit, isInFlow) ?? [
      isInFlow ? this.#replaceInFlow(slot, wanted) : this.#replaceInBlock(slot, wanted),
    ]
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, wanted)
    return [...ofKey, ...edits]
  }

  #editKey(key: ParsedNode, mapping: RawMap): readonly SourceEdit[] {
    const old = this.#values.get(key) ?? null
    const name = nameOf(old)
    if (key.anchor !== undefined) this.#anchors.set(key.anchor, old)
    const stays =
      isSame(this.#valueOf(key), old) && (old instanceof PlainValue || !isBare(mapping, name))
    return stays ? [] : [replace(spanOf(key), keyIn(mapping, name, true))]
  }

  #replaceInFlow({ key, node, afterSign, end }: YamlSlot, wanted: RawValue): SourceEdit {
    const text = inlineValue(wanted, true, this.#quoteOf(node))
    const [start] = node.range
    if (
      node.tag === undefined &&
      (key === undefined || /\s/.test(this.#source.text.charAt(start - 1)))
    )
      return { start, end, text }
    return {
      start: afterSign,
      end,
      text: `${anchorOf(node)} ${text}`.slice(key === undefined ? 1 : 0),
    }
  }

  #replaceInBlock(slot: YamlSlot, wanted: RawValue): SourceEdit {
    const source = this.#source
    const { node, afterSign } = slot
    const { head, body } = this.#spell(slot, wanted)
    const span = spanOf(node)
    const first = source.lineAt(afterSign)
    const last = source.lineAt(span.end)
    const isInline = !isBlockCollection(node) && blockScalarOf(node) === undefined
    const isWord =
      isInline && span.start < span.end && span.end < first.end && node.tag === undefined
    if (isWord && body === '') return replace(span, head.trimStart())
    const comment =
      source.commentAfter(afterSign) || (isInline ? source.commentAfter(span.end) : '')
    const lines = joinBlock({ head: anchorOf(node) + head + comment, body }, slot.key === undefined)
    // The dash is written again, in case it was blanked.
    const sign = slot.key === undefined ? '-' : ':'
    return {
      start: afterSign - 1,
      end: last.end,
      text: sign + lines + source.commentLinesIn({ start: first.end, end: last.end }),
    }
  }

  #spell({ key, node, start }: YamlSlot, wanted: RawValue): Block {
    const { steps } = this.#outline
    const column = this.#columnOf(start)
    const old = blockScalarOf(node)
    if (old !== undefined && typeof wanted === 'string') {
      const block = blockScalar(
        wanted,
        Math.max(old.indent, column + 1),
        old.header.startsWith('>') ? old.lines : undefined,
      )
      if (block !== undefined) return block
    }
    if (isAlias(node) && isRawMap(wanted)) {
      // An alias of a mapping becomes a merge key, so that the members that did not change still follow the anchor.
      const inherited = inheritedFrom([this.#valueOf(node) ?? null], wanted)
      const own = [...wanted].filter(([name, value]) => !isSame(inherited?.get(name), value))
      const inner = column + (key === undefined ? 2 : steps.mapping)
      if (own.length > 0 && own.length < wanted.size) {
        const lines = own.map(([name, value]) =>
          blockEntry(`${keyIn(wanted, name, false)}:`, value, inner, steps),
        )
        return { head: '', body: `${' '.repeat(inner)}<<: *${node.source}\n${lines.join('')}` }
      }
    }
    // After `? key`, the value is in a later line, where the reader refuses an unquoted `a:b`.
    const quote = this.#source.text.startsWith('? ', start) ? '"' : this.#quoteOf(node)
    return blockValue(wanted, column, key === undefined, steps, quote)
  }

  /** An entry includes the comments right below it that are indented deeper, such as members that are commented out. */
  #linesOf(slot: YamlSlot, column: number): LineSpan {
    const { start, end } = this.#source.linesOf(slot)
    let next = this.#source.lineAt(end)
    while (next.kind === 'comment' && next.indent.length > column)
      next = this.#source.lineAt(next.end)
    return { start, end: next.start }
  }

  /** An alias gives what its anchor holds in the new text, and undefined if the anchor no longer comes before it. */
  #valueOf(node: ParsedNode): RawValue | undefined {
    return isAlias(node) ? this.#anchors.get(node.source) : this.#values.get(node)
  }

  #columnOf(offset: number): number {
    return offset - this.#source.lineAt(offset).start
  }

  #quoteOf(node: ParsedNode | undefined): string {
    return isScalar(node) ? this.#source.text.charAt(node.range[0]) : ''
  }

  #quoteOfItems(node: CollectionNode): string {
    return isSeq(node) ? this.#quoteOf(node.items[0]) : ''
  }
}

const nameOf = (key: RawValue | undefined): string =>
  key instanceof PlainValue ? key.text : typeof key === 'string' ? key : ''

const anchorOf = ({ anchor }: ParsedNode): string => (anchor === undefined ? '' : ` &${anchor}`)

/** Returns what merging gives, or undefined if it would bring a name that is not wanted: nothing can remove one. */
function inheritedFrom(sources: readonly RawValue[], wanted: RawMap): RawMap | undefined {
  if (!sources.every(isRawMap) || sources.some(({ size }) => size > wanted.size)) return undefined
  const inherited = new Map(sources.toReversed().flatMap((each) => [...each]))
  return [...inherited.keys()].every((name) => wanted.has(name)) ? inherited : undefined
}

/** Puts the dash of an item before whichever entry now comes first in it. */
function withDash(lines: string, column: number): string {
  const at = lines.search(/(?<![^\n]) *[^\s#]/) + column
  return `${lines.slice(0, at)}-${lines.slice(at + 1)}`
}
