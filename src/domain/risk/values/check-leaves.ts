/**
 * Checks each single value that a change sets, also inside lists and texts. Unlike a folder of known-good files, a
 * cluster often has one earlier value of a key or none, so a finding needs more than a difference from that value.
 */
import { differencesOf } from '../changes/compare.js'
import type { ChangedLeaf, DifferencePlace } from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import type { Finding, Subject } from '../subject.js'
import { acceptedValues, leafName, scalarText } from './accepted-values.js'
import { choiceMismatch, rangeMismatch } from './check-value.js'
import { brokenPath, fits, mismatchOf, type ValueForm, type Mismatch } from './forms.js'
import { formByValues, isFreeText, isQualifier, suggestedForm } from './known-values.js'
import { readValue } from './read-value.js'
import { isSecret, shownValue, type RiskSetting } from './setting.js'

export function checkLeaves(subject: Subject): readonly Finding[] {
  const acceptedAt = acceptedValues(subject.edits, subject.history)
  return differencesOf(subject).leaves.flatMap((leaf) => {
    if (leaf.after === undefined || leaf.path.startsWith('/sys/')) return []
    const setting = { name: leafName(leaf), text: scalarText(leaf.after) }
    const accepted = acceptedAt(leaf)
    const found = accepted.includes(setting.text) ? undefined : mismatchAt(leaf, setting, accepted)
    if (found === undefined) return []
    return findingAt(leaf, {
      ruleId: `values.${found.rule}`,
      severity: found.isGuess === true ? 'low' : 'medium',
      what: `${shownValue(setting)} ${found.why}`,
      advice: found.advice,
    })
  })
}

function mismatchAt(
  leaf: ChangedLeaf,
  setting: RiskSetting,
  accepted: readonly string[],
): Mismatch | undefined {
  const own = { name: meaningfulName(leaf), text: setting.text }
  const named = suggestedForm(own)
  const isNamed = named !== undefined && accepted.every((text) => fits(named, text))
  // A value that does what the name says corrects the earlier ones.
  if (!isNamed && named !== undefined && fits(named, own.text)) return undefined
  // Only the name of a list says that its items are of one kind. The words of a command are not.
  if (!isNamed && leaf.isItem) return undefined
  const form = isNamed ? named : loosened(own, formByValues(accepted))
  const found = form === undefined ? undefined : mismatchOf(form, own.text)
  if (form !== undefined && found !== undefined) {
    if (isNamed && accepted.length === 0)
      return isFaultOfNewKey(form, own, found) && !isFineFraction(form, own) ? found : undefined
    // Many settings take either a switch or a value, as in `cache: false` and `cache: redis`.
    if (!isNamed && form === 'switch') return { ...found, isGuess: true }
    return isFineFraction(form, own) ? undefined : found
  }
  const isChoice = form !== 'switch' && !leaf.isItem && !isSecret(setting)
  return (
    brokenPath(own.text) ??
    rangeMismatch(own, accepted, form) ??
    (isChoice ? choiceMismatch(own, accepted, 'history') : undefined)
  )
}

/** Returns the key, after the key above it if it needs that to mean something: `threads.max`, `log.level`. */
function meaningfulName(place: DifferencePlace): string {
  const needsMore = place.name.every((word) => isQualifier(word) || parts.includes(word))
  if (!needsMore) return place.key
  let above = place.parent
  while (above?.key === place.key) above = above.parent
  const segments = place.path.split('/')
  return `${above?.key ?? segments.at(-2) ?? ''}.${place.key}`
}

const parts = ['level', 'port', 'protocol', 'protocols']

/** Earlier whole numbers do not exclude a fraction or a unit: a CPU limit of 1 may become 0.25 or 500m. */
function loosened({ name }: RiskSetting, form: ValueForm | undefined): ValueForm | undefined {
  if (isFreeText(name)) return undefined
  return form === 'count' || form === 'number' ? 'amount' : form
}

/** Many programs take half a second or one and a half gigabytes, but none takes half a millisecond or half a byte. */
function isFineFraction(form: ValueForm, { name, text }: RiskSetting): boolean {
  const isDivisible = form === 'duration' || form === 'size' || /\bcores\b/.test(name)
  if (readValue(text).kind !== 'fraction' || !isDivisible) return false
  return !/(?:[^a-z]ms|[a-z]Ms|millis|milliseconds|bytes)$/.test(name)
}

/**
 * Only the name says what a new key takes, and names mislead: `workers` may be the URL that the workers use. So a value
 * counts only if it is a failed attempt at that form, or a word where a port or a count belongs.
 */
function isFaultOfNewKey(form: ValueForm, setting: RiskSetting, { rule }: Mismatch): boolean {
  const { kind } = readValue(setting.text)
  switch (rule) {
    case 'type':
      if (form === 'switch') return kind === 'int' && /(en|dis)abled?$/i.test(setting.name)
      if (form === 'port') return kind === 'word' || kind === 'fraction' || kind === 'url'
      return form === 'count' && (kind === 'word' || kind === 'fraction')
    case 'address':
      return /^[\d.:]+$|^[a-z]+:\/\/\S+$|^https?\W/.test(setting.text)
    case 'range':
      return kind === 'int' || form === 'port mappings' || form === 'host' || form === 'url'
    case 'choice':
      return kind === 'word'
    case 'unit':
    case 'path':
      return true
  }
}
