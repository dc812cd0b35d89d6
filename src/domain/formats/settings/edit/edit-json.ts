/** Edits JSON, which may have comments and trailing commas. */
import type { Node, ValueNode } from '@humanwhocodes/momoa'
import { isRawMap, type RawValue } from '../raw-value.js'
import { parseJsonWithTokens } from '../read-json.js'
import { joinLines } from '../write/places.js'
import { jsonLines, jsonText } from '../write/write-json.js'
import { arrangeBrackets, hasItemsOnOwnLines } from './arrange-brackets.js'
import { areOfOneKind, isCollection, isFilled, isSame } from './compare.js'
import { matchMembers } from './match.js'
import { applyEdits, replace, EditedSource, type LineSpan } from './source.js'

export function editJson(text: string, found: RawValue, wanted: RawValue): string {
  if (text.trim() === '') return joinLines(jsonLines(wanted))
  const { body, tokens = [] } = parseJsonWithTokens(text)
  const source = new EditedSource(
    text,
    tokens.filter(({ type }) => type.endsWith('Comment')).map(spanOf),
  )
  const [first] = itemsOf(body)
  const step = (first && source.lineAt(first.start).indent) || '  '
  const colon = tokens.find(({ type }) => type === 'Colon')
  const space = colon === undefined || /\s/.test(text.charAt(colon.loc.end.offset)) ? ' ' : ''
  return applyEdits(text, [replace(spanOf(body), edit(body, found, wanted, true))])

  function edit(node: ValueNode, old: RawValue, value: RawValue, hasOwnLine: boolean): string {
    const span = spanOf(node)
    if (isSame(old, value)) return source.slice(span)
    if (
      !isCollection(old) ||
      !isCollection(value) ||
      !areOfOneKind(old, value) ||
      span.end - span.start === 2
    ) {
      return write(value, hasOwnLine).replaceAll('\n', `\n${source.lineAt(span.start).indent}`)
    }
    const brackets = { ...span, items: itemsOf(node) }
    const hasLines = hasItemsOnOwnLines(source, brackets)
    const before = [...old.values()]
    // A new item of a list of one-line items is one line too.
    const opens =
      hasLines &&
      (isRawMap(old) || brackets.items.some(({ start, end }) => source.lineAt(start).end < end))
    const entries = matchMembers(old, value).map(({ step: name, value: member, from }) => {
      const item = brackets.items[from ?? -1]
      if (item === undefined) return { from, text: label(name) + write(member, opens) }
      const edited = edit(item.value, before[from ?? -1] ?? null, member, hasLines)
      return { from, text: source.slice(item, [replace(spanOf(item.value), edited)]) }
    })
    return arrangeBrackets(source, brackets, entries, { step, space })
  }

  function label(name: string | number): string {
    return typeof name === 'string' ? `${JSON.stringify(name)}:${space}` : ''
  }

  function write(value: RawValue, hasLines: boolean): string {
    if (!isCollection(value) || !isFilled(value)) return jsonText(value)
    const members = [...value.entries()].map(([name, item]) => label(name) + write(item, hasLines))
    const inside = hasLines
      ? `\n${members.join(',\n')}`.replaceAll('\n', `\n${step}`) + '\n'
      : members.join(`,${space}`)
    return isRawMap(value) ? `{${inside}}` : `[${inside}]`
  }
}

const spanOf = ({ loc }: Pick<Node, 'loc'>): LineSpan => ({
  start: loc.start.offset,
  end: loc.end.offset,
})

function itemsOf(node: ValueNode): readonly (LineSpan & { readonly value: ValueNode })[] {
  const items = node.type === 'Object' ? node.members : node.type === 'Array' ? node.elements : []
  return items.map((item) => ({ ...spanOf(item), value: item.value }))
}
