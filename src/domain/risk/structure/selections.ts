/** Reports a change that makes something apply to far more than before. */
import {
  contentOf,
  isScalar,
  memberOf,
  type ChangedLeaf,
  type ChangedRecord,
  type Differences,
  type DifferencePlace,
} from '../changes/differences.js'
import { findingAt, shown } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import {
  isDenial,
  isDestructive,
  isDispensable,
  isInDestructiveJob,
  isProse,
  isSentence,
  isSelector,
  isWildcard,
  lastWord,
  nearWords,
  vocabulary,
  wordsIn,
} from './meanings.js'
import { isMoved } from './moves.js'
import { rewrittenTexts, type RewrittenText } from './rewritten-texts.js'

export function findBroaderSelections(differences: Differences): readonly Finding[] {
  return [
    ...differences.leaves.flatMap((leaf) => matchesEverything(leaf) ?? inverted(leaf) ?? []),
    ...differences.records.flatMap((record) => droppedConditions(differences, record)),
    ...rewrittenTexts(differences).flatMap((text) => broaderQuery(text) ?? []),
  ]
}

/** The security rules report what lets more people in. */
const isAccess = vocabulary(
  'allow allowed allowlist whitelist permit trusted origin cors principal role grant',
)
const isScope = vocabulary(`
  target host namespace tenant account customer cluster region environment service app node table bucket key
  pattern regex regexp glob prefix path include resource topic name id site queue index branch
  export announce advertise`)

/** A wildcard can also be one of several alternatives, an empty one, or the operand of a matcher. */
const openEnded =
  /\w\|(\.[*+])?\)?"?$|^\(?(\.[*+])?\|\w|\w\|(\.[*+])?\|\w|^\w+ ?=?~ ?"?\.[*+]"?$|^~"?\.[*+]"?$/

function isOpen({ name }: ChangedLeaf, value: unknown): boolean {
  if (typeof value !== 'string' || value.length > 2000) return false
  const isAlwaysTrue = /^(true|1 ?==? ?1)$/i.test(value) && isExpression(name.slice(-1))
  return isWildcard(value) || isAlwaysTrue || (!value.includes('||') && openEnded.test(value))
}

const isExpression = vocabulary('expr expression condition when if where filter match')

function matchesEverything(leaf: ChangedLeaf): Finding | undefined {
  const { before, after, isItem, within } = leaf
  if (typeof after !== 'string' || isOpen(leaf, before) || before === 'false' || isProse(leaf))
    return undefined
  const isRefusal = isDenial(leaf.words.slice(-5)) || (!isItem && hasRefusingAction(leaf))
  const isWholeDomain = isItem && isRefusal && /^(\*?\.(com|net|org)|com|\.|)$/.test(after)
  if (!isOpen(leaf, after) && !isWholeDomain) return undefined
  const isHarmful = isRefusal || isInDestructiveJob(leaf)
  const isSelecting = isSelector(nearWords(leaf)) || isScope(lastWord(leaf))
  const isNarrowBefore = before !== undefined || (isItem && within === 'kept')
  // A new last rule that refuses the rest is the usual end of a list of rules.
  const isNewRefusal = isHarmful && (isItem || isSelecting) && !hasRefusingAction(leaf)
  const isWidened = isNarrowBefore && (isHarmful || (isSelecting && after !== '/'))
  if (!(isNewRefusal || isWidened) || (!isHarmful && isAccess(leaf.words))) return undefined
  if (/^all$/i.test(after) && leaf.words.includes('capabilities')) return undefined
  const entry = shown(leaf, after)
  return findingAt(leaf, {
    ruleId: 'selection.everything',
    severity: isHarmful && isNarrowBefore ? 'high' : 'medium',
    what: `${before === undefined ? entry : `${shown(leaf, before)} -> ${entry}`} matches everything`,
    advice: 'Name only what is meant.',
  })
}

/** The words that an edit removes and those that it adds, or the reverse. */
const negation = /^(\/not|if\/unless|drop\/keep|include\/exclude)$/

function inverted(leaf: ChangedLeaf): Finding | undefined {
  const { before, after } = leaf
  if (typeof before !== 'string' || typeof after !== 'string') return undefined
  if (isProse(leaf) || isSentence(before)) return undefined
  const [old = [], now = []] = [before, after].map((text) =>
    wordsIn(text.replace(/!(?=[=~])/g, ' not ')),
  )
  const gone = old.filter((word) => !now.includes(word)).join()
  const come = now.filter((word) => !old.includes(word)).join()
  if (!negation.test(`${gone}/${come}`) && !negation.test(`${come}/${gone}`)) return undefined
  return findingAt(leaf, {
    ruleId: 'selection.inverted',
    severity: 'medium',
    what: `${shown(leaf, before)} -> ${shown(leaf, after)} selects the opposite`,
    advice: 'List what it matches before you approve.',
  })
}

function hasRefusingAction({ record }: DifferencePlace): boolean {
  return ['action', 'then', 'effect', 'verdict', 'policy', 'Effect'].some((key) => {
    const action = memberOf(record.after, key)
    return typeof action === 'string' && isDenial(wordsIn(action))
  })
}

const isNarrowing = vocabulary(
  'prefix tag label namespace tenant status state age older before exclude except keep include id pattern',
)

function droppedConditions(differences: Differences, record: ChangedRecord): readonly Finding[] {
  if (record.before === undefined || record.after === undefined) return []
  const isCondition = isSelector(lastWord(record)) || isSelector(record.name.slice(0, 1))
  const isJob =
    record.removed.length > 0 && isInDestructiveJob({ ...record, record, parent: record })
  const isReplaced = record.added.length >= record.removed.length
  return record.removed.flatMap((member) => {
    const words = wordsIn(member.key)
    const value = member.before
    const isOne =
      (isSelector(words.slice(-1)) && words.at(-1) !== 'only') || isSelector(words.slice(0, 1))
    const isDropped = isCondition || isOne || (isJob && isNarrowing(words))
    if (!isDropped || isReplaced || isDispensable(words) || isMoved(differences, [member]))
      return []
    // A login asks for scopes. Without them it gets less.
    if (/auth|oidc/.test(record.words.join()) && /scopes?$/i.test(member.key)) return []
    if (!isCondition && /^"?(true|false|yes|no)"?$/.test(contentOf(value))) return []
    if (!isScalar(value) && contentOf(value).length <= 2) return []
    // Without a node selector, a pod may run on more machines, which harms nothing by itself.
    const isPlacement = [...record.name, ...words].includes('node') && !isDestructive(record.words)
    return findingAt(member, {
      ruleId: 'selection.broader',
      severity: isPlacement ? 'low' : 'medium',
      what: 'this condition is removed, so the rest applies to more',
      advice: 'List what it matches before you approve.',
    })
  })
}

const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0

const limitingOption =
  /\s(-mtime|-mmin|-i?name|-l|--(selector|filter|prefix|older-than|exclude|include|limit|namespace))\b/g

function broaderQuery(text: RewrittenText): Finding | undefined {
  const { before, after } = text
  if (before === undefined) return undefined
  const isSql = /\b(select\s[^;]{1,400}\sfrom|delete\s+from|update\s+\S{1,80}\s+set)\s/i.test(
    before,
  )
  if (!isSql && isProse(text)) return undefined
  const lost = (pattern: RegExp): boolean => count(after, pattern) < count(before, pattern)
  // A program of many lines has conditions of every sort.
  if (!isSql && before.split('\n', 12).length > 11) return undefined
  const isCondition = isSql || isSelector(text.name) || /query|expr/i.test(text.key)
  const isDeleting = /\b(delete|update|rm)\b/i.test(after) || isInDestructiveJob(text)
  const losesFilter = isSql ? lost(/\bwhere\b/gi) : isDeleting && lost(limitingOption)
  const losesPart = isCondition && lost(/\band\b|&&/gi) && (isDeleting || !isSql)
  if (!losesFilter && !losesPart) return undefined
  return findingAt(text, {
    ruleId: 'selection.broader',
    severity: isDeleting ? 'high' : 'medium',
    what: 'loses a condition, so it applies to more',
    advice: 'List what it matches before you approve.',
  })
}
