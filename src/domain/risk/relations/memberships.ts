/** Finds a value that leaves the last pattern or range that held it, or that falls into one from which it was apart. */
import type { Node, DifferenceSides } from '../changes/differences.js'
import { isChanged } from '../changes/tree.js'
import { newPatternBudget } from '../quantities/patterns.js'
import { isDenial, isDestructive, wordsIn } from '../structure/meanings.js'
import { relatedName, shownAt, weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import {
  areInSimilarEntries,
  siblingsOf,
  fieldPathOf,
  isInSameService,
  sharedWords,
  placeText,
  wordsAt,
} from './places.js'
import { readSet, type ValueSet } from './sets.js'

type Side = 'before' | 'after'

/** A value that stands for many, such as `api-*` or `8000-8080` (sets.ts). */
interface SetValue extends DifferenceSides<ValueSet> {
  readonly node: Node
}

/** These bound the work for one report. */
const setValuesMax = 40
const valuesMax = 400

export function findBrokenMemberships(index: Occurrences): readonly Break[] {
  const budget = newPatternBudget()
  const setValues: SetValue[] = []
  for (const node of index.values) {
    const old = writtenAt(index, node, 'before')
    const now = writtenAt(index, node, 'after')
    const before = readSet(old, budget)
    const after = old === now ? before : readSet(now, budget)
    if ((before ?? after) && setValues.push({ node, before, after }) === setValuesMax) break
  }
  const values = index.values.slice(0, valuesMax)
  const found = setValues.flatMap((setValue) => [
    ...setValues.flatMap((other) => overlap(setValue, other) ?? []),
    ...(setValue.before === setValue.after ? values.filter(isChanged) : values)
      .filter((node) => node.before !== undefined && node.after !== undefined)
      .filter(
        (node) => isInSameService(node, setValue.node) && !/^(from|to).?port$/i.test(node.key),
      )
      .flatMap((node) => crossing(index, setValues, setValue, node) ?? []),
  ])
  // A match that ran out of steps proves nothing.
  return budget.steps < 0 ? found.map((each) => ({ ...each, weight: weights.possible })) : found
}

/** A range may be two settings (`fromPort` and `toPort`, `start` and `end`), or a lower end alone (`minVersion`). */
function writtenAt({ tree }: Occurrences, node: Node, side: Side): string {
  const text = placeText(node[side])
  if (/min.*version/i.test(node.key) && /^v?\d/.test(text)) return `>=${text}`
  if (!/^from|start$/i.test(node.key)) return text
  const name = node.key
    .toLowerCase()
    .replace(/^from/, 'to')
    .replace(/start$/, 'end')
  const last = siblingsOf(tree, node).find(({ key }) => key.toLowerCase() === name)
  return last === undefined ? text : `${text}-${placeText(last[side])}`
}

/** Returns a node's terms, and its value if that is one word without credentials, such as `eu/orders.v2`. */
function partsOf(index: Occurrences, node: Node, side: Side): readonly string[] {
  const terms = index
    .at(node)
    .filter(({ state }) => state !== (side === 'after' ? 'removed' : 'added'))
  const whole = /^[\w./:-]{1,200}$/.exec(placeText(node[side]))?.[0] ?? []
  return [
    ...new Set(
      terms
        .filter(({ usage }) => usage !== 'key')
        .map(({ value }) => value)
        .concat(whole),
    ),
  ]
}

/** Returns true if what falls under the node is dropped or deleted. */
function refuses({ tree }: Occurrences, node: Node): boolean {
  const fields = siblingsOf(tree, node.isItem ? (node.parent ?? node) : node)
  const action = fields.find(({ key }) => /^(action|effect)$/i.test(key))
  const words = [...wordsAt(node, 2), ...wordsIn(placeText(action?.after ?? action?.before))]
  return isDenial(words) || isDestructive(words)
}

function crossing(
  index: Occurrences,
  all: readonly SetValue[],
  setValue: SetValue,
  node: Node,
): Break | undefined {
  const fieldPath = fieldPathOf(setValue.node)
  const kind = (setValue.before ?? setValue.after)?.kind
  if (
    fieldPathOf(node) === fieldPath ||
    (kind !== 'pattern' && kind !== 'version' && node.parent === setValue.node.parent)
  )
    return undefined
  // The range of one platform says nothing about the version of another.
  if (kind === 'version' && areInSimilarEntries(index.tree, node, setValue.node)) return undefined
  const old = partsOf(index, node, 'before')
  const now = partsOf(index, node, 'after')
  const was = old.find((part) => setValue.before?.has(part))
  const is = now.find((part) => setValue.after?.has(part))
  if ((was === undefined) === (is === undefined)) return undefined
  const isRefusal = refuses(index, setValue.node)
  if (is === undefined ? isRefusal : !isRefusal && kind !== 'address') return undefined
  // Another entry of the same list may hold the value instead, or have held it all along.
  const [side, parts] = is === undefined ? (['after', now] as const) : (['before', old] as const)
  const isContained =
    all.some(
      (each) => fieldPathOf(each.node) === fieldPath && parts.some((part) => each[side]?.has(part)),
    ) ||
    index.values
      .slice(0, valuesMax)
      .some((each) => parts.includes(placeText(each[side])) && fieldPathOf(each) === fieldPath)
  if (isContained) return undefined
  const [own, other] = isChanged(node) ? [node, setValue.node] : [setValue.node, node]
  const value = shownAt(was ?? is ?? '', node)
  const set = shownAt(writtenAt(index, setValue.node, 'after'), setValue.node)
  // Any number lies in some range.
  const isTyped =
    (kind !== 'number' && kind !== 'version') ||
    sharedWords(own, other, kind === 'number' ? 1 : 2) > 0 ||
    index.at(node).some((term) => term.kind === 'port')
  return {
    ruleId: is === undefined ? 'reference.dangling' : 'reference.same-target',
    node: own,
    other,
    weight: isTyped ? weights.sure : weights.possible,
    what:
      own === node
        ? `${is === undefined ? 'no longer falls' : 'now falls'} under ${set} of ${relatedName(other, own)}`
        : `${is === undefined ? 'no longer covers' : 'now covers'} ${value} of ${relatedName(other, own)}`,
    advice: 'Check what the pattern or range has to cover.',
  }
}

/** Returns undefined unless both are ranges of one kind. One window may end when the next begins. */
function meet(one: ValueSet | undefined, other: ValueSet | undefined): boolean | undefined {
  if (!one?.ends || !other?.ends || one.kind !== other.kind) return undefined
  return Math.max(one.ends[0], other.ends[0]) < Math.min(one.ends[1], other.ends[1])
}

function overlap({ node, before, after }: SetValue, other: SetValue): Break | undefined {
  if (before === after || other.before === undefined || !isInSameService(node, other.node))
    return undefined
  if (meet(after, other.after) !== true || meet(before, other.before) === true) return undefined
  return {
    ruleId: after?.kind === 'address' ? 'network.overlap' : 'quantity.relation',
    node,
    other: other.node,
    weight:
      node.key === other.node.key || sharedWords(node, other.node, 1) > 0
        ? weights.sure
        : weights.likely,
    what: `now overlaps the range of ${relatedName(other.node, node)}`,
    advice: 'Keep the two apart, as they were.',
  }
}
