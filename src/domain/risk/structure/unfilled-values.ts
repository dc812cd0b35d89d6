/** Reports values that a template or a script failed to fill in. */
import type { Json } from '../../../core/signing/index.js'
import {
  isRecord,
  isScalar,
  memberOf,
  type ChangedLeaf,
  type Differences,
  type DifferencePlace,
} from '../changes/differences.js'
import { findingAt, shown } from '../changes/wording.js'
import type { RiskEdit, Finding } from '../subject.js'
import { isDispensable, isEssential, isProse, vocabulary, wordsIn } from './meanings.js'
import { isMoved } from './moves.js'

export function findUnfilledValues(
  differences: Differences,
  edits: readonly RiskEdit[],
): readonly Finding[] {
  const templated = syntaxesInUse(edits)
  return [
    ...differences.leaves.flatMap(
      (leaf) => blank(differences, leaf) ?? placeholder(leaf, templated) ?? [],
    ),
    ...differences.types
      .filter(({ after }) => isBlank(after))
      .flatMap((type) => blanked(differences, type, type.before, type.after)),
  ]
}

export function isBlank(value: Json | undefined): boolean {
  return value === null || (typeof value === 'string' && value.trim() === '')
}

function blank(differences: Differences, leaf: ChangedLeaf): Finding | undefined {
  const { before, after } = leaf
  if (before === undefined || isBlank(before) || after === undefined || !isBlank(after))
    return undefined
  return blanked(differences, leaf, before, after)
}

const isOptional = vocabulary('suffix extra optional additional custom proxy')

function blanked(
  differences: Differences,
  place: DifferencePlace,
  before: Json,
  after: Json,
): Finding {
  const isSpare =
    isProse(place) ||
    isDispensable([...wordsIn(place.path.split('/').slice(3).join()), ...place.words.slice(-8)]) ||
    isOptional(place.name) ||
    before === false ||
    (typeof before === 'string' && reminder.test(before))
  // A block that loses its indentation leaves its name behind, without a value.
  const isOutdented =
    isRecord(before) &&
    Object.keys(before).some((key) => memberOf(place.record.after, key) !== undefined)
  // Null is how a chart's values unset a bound that they inherit.
  const isUnset = after === null && /^(cpu|memory)$/.test(place.key)
  const isGrave =
    !isSpare &&
    !isUnset &&
    (isScalar(before) || isOutdented || !isMoved(differences, [{ key: place.key, before }]))
  return findingAt(place, {
    ruleId: 'content.blank',
    severity: isGrave ? 'medium' : 'low',
    what: `${shown(place, before)} -> ${shown(place, after)} leaves it blank`,
    advice: 'Give it a value, or remove it if the default is meant.',
  })
}

/** What programs print in the place of a value that they do not have. */
const missingValue =
  /\[object Object\]|<no value>|<nil>|%!\w\(|(^|[/:@=._-])(undefined|NaN)($|[/:@._-])|^(null|nil)$|[/:@.-](null|None)[/:@.-]|\w[:-](null|None)$|^#(REF!|N\/A|VALUE!)|System\.Object|\bobject at 0x/
/** What people write in the place of a value that they will add later. */
const reminder =
  /(?<![a-z])(change[_ -]?me|replace[_ -]?(me|this|with)|fill[_ -]?(me|in)|your[_-]\w{1,20}[_-](here|host|key|url|id)|placeholder)(?![a-z])|^(todo|tbd|fixme|x{3,}|\*{3,}|<?redacted>?|\[redacted\])$|^<[a-z][\w -]{2,40}>$|[/:=@.]<[a-z][\w-]{2,40}>/i

const syntaxes: readonly RegExp[] = [
  /\{\{.{1,100}?\}\}|\{%.{1,100}?%\}/,
  /\$\{[^{}]{1,100}\}|\$\(\w{1,60}\)|(^|[/:@.-])\$[A-Z][A-Z_]{2}/,
  /<%.{1,100}?%>|%\{\w{1,60}\}|%\(\w{1,60}\)s|#\{[\w.]{1,60}\}/,
  /__[A-Z][A-Z_]{1,60}__|@@?[A-Z][A-Z_]{1,60}@|%[A-Z][A-Z_]{2,60}%/,
]

/** Returns the template syntaxes that the old values use. Their readers evidently fill those in. */
function syntaxesInUse(edits: readonly RiskEdit[]): (syntax: RegExp) => boolean {
  const known = new Map<RegExp, boolean>()
  const uses = (syntax: RegExp, value: Json | undefined): boolean =>
    typeof value === 'object' && value !== null
      ? Object.values<Json>(value).some((inner) => uses(syntax, inner))
      : typeof value === 'string' && syntax.test(value)
  return (syntax) => {
    const isUsed = known.get(syntax) ?? edits.some(({ before }) => uses(syntax, before))
    known.set(syntax, isUsed)
    return isUsed
  }
}

const isTemplate = vocabulary(
  'template tpl format pattern expr command cmd script arg argument query password secret token key credential',
)

function placeholder(leaf: ChangedLeaf, isInUse: (syntax: RegExp) => boolean): Finding | undefined {
  const { before, after } = leaf
  if (typeof after !== 'string') return undefined
  const isNew = (pattern: RegExp): boolean =>
    pattern.test(after) && !pattern.test(String(before ?? ''))
  const report = (what: string, isGrave: boolean): Finding =>
    findingAt(leaf, {
      ruleId: 'content.placeholder',
      severity: isGrave ? 'medium' : 'low',
      what: `${shown(leaf, after)} ${what}`,
      advice: 'Fill in the real value, and check the step that should have done it.',
    })
  if (isNew(missingValue) && !after.includes('/dev/null'))
    return report('contains what a program prints for a missing value', true)
  if (isProse(leaf)) return undefined
  if (isNew(reminder))
    return report('looks like a placeholder', before !== undefined || isEssential(leaf.name))
  if (
    isTemplate(leaf.name) ||
    String(before).includes('{') ||
    !syntaxes.some((syntax) => isNew(syntax) && !isInUse(syntax))
  )
    return undefined
  return report(
    'has a template expression that is not filled in',
    before !== undefined || (leaf.isItem && leaf.within === 'kept' && !after.includes('%{')),
  )
}
