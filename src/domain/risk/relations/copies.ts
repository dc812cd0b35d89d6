/** Compares a setting with equal values elsewhere: an edit reaches one of several copies, or repeats what was unique. */
import { groupedBy } from '../../../base/grouped-by.js'
import { isScalar, type Node } from '../changes/differences.js'
import { isChanged } from '../changes/tree.js'
import { isTuned } from '../quantities/purposes.js'
import { wordsOf } from '../values/names.js'
import { relatedName, shownAt, weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import {
  areInSimilarEntries,
  areSameSetting,
  siblingsOf,
  fieldPathOf,
  divergingAncestors,
  isInSameService,
  sharedWords,
  placeText,
  wordsAt,
} from './places.js'
import { isDistinctive } from './terms.js'

const changedMax = 200
/** A value with more copies is too common to tie any two of them together. */
const copiesMax = 8

/** Programs spell one choice differently, as in `TLSv1.2`, `TLSV1_2` and `1.2`. */
const spellingOf = (value: Node['before']): string =>
  isScalar(value)
    ? String(value ?? '')
        .toLowerCase()
        .replace(/^tlsv?(?=\d)|(?<=\w)[-_.]/g, '')
    : ''

/** Labels have rules of their own, and tuned amounts are equal by chance. */
function isSetting({ key, parent, after }: Node): boolean {
  return (
    !/(labels|selector)$/i.test(parent?.key ?? '') &&
    !(isTuned(key) && /^[\d.]/.test(placeText(after)))
  )
}

export function findBrokenCopies(index: Occurrences): readonly Break[] {
  const settings = index.values.filter(isSetting)
  const byOld = groupedBy(settings, ({ before }) => spellingOf(before))
  const edited = settings.filter((node) => isChanged(node) && !node.isItem).slice(0, changedMax)
  return edited.flatMap((node) => {
    const old = spellingOf(node.before)
    const now = spellingOf(node.after)
    const had = (text: string): readonly Node[] => {
      const nodes = byOld.get(text) ?? []
      // A longer text, or one such as `bob@db` or `key=1`, may hold credentials.
      const isFree = nodes.length > copiesMax || !/^[^\s@?=]{1,100}$/.test(text)
      return isFree ? [] : nodes.filter((other) => isInSameService(node, other))
    }
    if (old === now || now === '') return []
    const copies = had(old)
    const [duplicate, ...more] = had(now).filter(({ key }) => key === node.key)
    return [
      ...copies.flatMap((other) =>
        isChanged(other) ? [] : leftBehind(index, node, other, copies),
      ),
      ...(duplicate && more.length === 0 && !isChanged(duplicate)
        ? repeated(index, node, duplicate)
        : []),
    ]
  })
}

function leftBehind(index: Occurrences, node: Node, other: Node, copies: readonly Node[]): Break {
  const [was, is] = [node.before, node.after].map((value) =>
    shownAt(isScalar(value) ? String(value) : '', node, other),
  )
  return {
    ruleId: 'reference.mismatch',
    node,
    other,
    weight: weightOf(index, node, other, copies),
    what: `${was} -> ${is}, but ${relatedName(other, node)} still has ${was}`,
    holds: (own, its) => spellingOf(own) === spellingOf(its),
  }
}

/** Each release and each instance has its own of these, and ports have rules of their own. */
const isOwn =
  /(image|tag|level|port|enabled?|schedule)$|^(name|type|kind|key|value|path|version|app)$/i

const isOfLog = (node: Node): boolean => /\blog(s|ging)?\b/.test(wordsAt(node, 2).join())

function weightOf(index: Occurrences, node: Node, other: Node, copies: readonly Node[]): number {
  const { tree } = index
  const old = spellingOf(node.before)
  const now = spellingOf(node.after)
  const fieldPath = fieldPathOf(other)
  const isOffered = other.isItem
    ? siblingsOf(tree, other).some(({ after }) => spellingOf(after) === now)
    : fieldPath !== fieldPathOf(node) &&
      index.values.some(
        (each) =>
          each.key === other.key &&
          each !== node &&
          spellingOf(each.after) === now &&
          fieldPathOf(each) === fieldPath,
      )
  if (isOffered || isOwn.test(node.key) || node.parent === other.parent) return weights.none
  if (isOfLog(node) !== isOfLog(other) && /format$/i.test(node.key)) return weights.possible
  // A rare value is a name such as `orders-db`, or a number such as `1337` that is long and not round.
  const isRare =
    typeof node.before === 'string' ? isDistinctive(node.before) : /\d{3}[1-9]/.test(old)
  if (areSameSetting(tree, node, other) || areInSimilarEntries(tree, node, other)) {
    // One entry of a kind may go its own way. If all but one are edited alike, that one was overlooked.
    const edited = copies.filter(({ after }) => spellingOf(after) === now).length
    if (edited > 1 && edited === copies.length - 1) return isRare ? weights.sure : weights.likely
    return isRare && copies.length > 2 ? weights.likely : weights.possible
  }
  const shared = sharedWords(node, other, 1)
  if (/^(true|false|yes|no|on|off|0|1)$/.test(old)) return shared > 1 ? weights.sure : weights.none
  // The links know more about a value that names something.
  if (
    index
      .at(node)
      .some(
        (term) =>
          term.state === 'added' &&
          (index.isDefined(term) || (other.isItem && term.kind !== 'name')),
      )
  )
    return weights.none
  if (shared > 0 || (isRare && /^\d+$/.test(old))) return weights.sure
  return /^\d/.test(old) ? weights.none : weights.possible + Number(other.isItem)
}

/** These last words of a key, as in `node_id` or `dataDir`, say that the value tells entries apart. */
const identifies =
  /^(u?id|gid|name|ip|address|mac|vlan|priority|number|index|slot|path|prefix|group|key|dir|file|lock|db|database|bucket|port|host|zone|rack)$/

/** Each entry of a kind had a value of its own, and one gets that of another, as a pasted entry does. */
function repeated({ tree, values }: Occurrences, node: Node, other: Node): readonly Break[] {
  // A further member has to share a zone once each zone has one.
  const isFurther = node.before === undefined && /(zone|rack)$/i.test(node.key)
  if (isFurther || !areSameSetting(tree, node, other)) return []
  const [own, its] = divergingAncestors(node, other)
  const earlier = values
    .filter(
      (each) => each.key === node.key && each.depth === node.depth && each.before !== undefined,
    )
    .filter((each) => each === node || divergingAncestors(node, each)[0] === own)
    .map(({ before }) => before)
  if (new Set(earlier).size < earlier.length) return []
  const text = isScalar(node.after) ? String(node.after) : ''
  const isNamedAfter = ({ identity, key }: Node): boolean =>
    wordsOf(identity ?? key).every((word) => wordsOf(text).includes(word))
  const isTelling = earlier.length > 1 && node.depth - own.depth < 3
  const isCopied = isNamedAfter(its) && !isNamedAfter(own)
  // Entries share code and servers on purpose, but not what identifies them or their data.
  const signs = [identifies.test(wordsOf(node.key).at(-1) ?? ''), isTelling || isCopied]
  return [
    {
      ruleId: isCopied ? 'reference.same-target' : 'collection.duplicates',
      node,
      other,
      weight: signs.every(Boolean) ? weights.sure : weights.possible,
      what: `${shownAt(text, node, other)} is also the value of ${relatedName(other, node)}, and each entry had its own`,
      advice: 'Give each entry its own value.',
    },
  ]
}
