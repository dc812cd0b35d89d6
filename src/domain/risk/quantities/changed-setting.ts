/** A changed single value with the names that say what it is for, as the rules of this folder read it. */
import { isPinName, isSecretGroup, isSecretName } from '../../../base/secret-names.js'
import type { ChangedLeaf, DifferencePlace } from '../changes/differences.js'
import { shown, type RiskWording } from '../changes/wording.js'
import { memoized } from '../memoized.js'
import { wordsOf } from '../values/names.js'
import { readQuantity, type Quantity } from './read-quantity.js'

export interface ChangedSetting {
  readonly leaf: ChangedLeaf
  /** Undefined if the setting is new. */
  readonly before: string | undefined
  readonly after: string
  /**
   * The words of its name, joined by spaces. A name that says nothing alone has those of the enclosing names in front:
   * `backups enabled`.
   */
  readonly name: string
  /** The enclosing names in the same form, from the outermost to the setting's own. */
  readonly names: readonly string[]
  /** All of `names` as one text. */
  readonly context: string
  readonly from: Quantity | undefined
  readonly to: Quantity | undefined
}

/** Returns undefined for a value that is removed or blank, and for a secret. */
export function changedSetting(leaf: ChangedLeaf): ChangedSetting | undefined {
  const own = leaf.name.join('_')
  if (leaf.after == null || leaf.after === '' || isSecretName(own) || isPinName(own))
    return undefined
  const before = leaf.before == null || leaf.before === '' ? undefined : String(leaf.before).trim()
  const after = String(leaf.after).trim()
  const names = namesOf(leaf)
  const name = tellingName(names)
  if (isSecretGroup(names.at(-2) ?? '')) return undefined
  const words = name.split(' ')
  const from = readQuantity(before ?? '', words)
  const to = readQuantity(after, words)
  return { leaf, before, after, name, names, context: names.join(' '), from, to }
}

const namesMax = 6

function namesOf(leaf: DifferencePlace): readonly string[] {
  const names: string[] = []
  let place = leaf
  for (; place.parent !== undefined && names.length < namesMax; place = place.parent) {
    names.push(
      place.isItem ? phraseOf((place === leaf ? '' : place.item) ?? '') : place.name.join(' '),
    )
  }
  const segments = place.path.split('/').slice(-namesMax).map(phraseOf)
  return [...segments, ...names.reverse()].filter((name) => name !== '').slice(-namesMax)
}

export const phraseOf = memoized((key) => wordsOf(key.slice(0, 120)).join(' '))

function tellingName(names: readonly string[]): string {
  const lastTwo = names.slice(-2).join(' ')
  if (/(^| )(requests|pvc) (cpu|memory|storage)$/.test(lastTwo)) return lastTwo
  const at = names.findLastIndex((name) => !plainName.test(name))
  return names.slice(Math.max(at, 0)).join(' ')
}

const plainName =
  /^((is|value|default|enabled?|disabled?|active|on|mode|type|policy|strategy|level|state|min|max|minimum|maximum|limits?|requests?|guarantee|count|size|number|amount|ms|seconds|minutes|hours|days|percent|percentage|\d+)( |$))+$/

/** Returns a pattern that finds one of the alternatives as whole words. White space around a `|` is ignored. */
export function anyOf(alternatives: string): RegExp {
  return new RegExp(`(?:^| )(?:${alternatives.trim().replace(/\s*\|\s*/g, '|')})(?= |$)`)
}

/** Starts the message with the old and the new value. */
export function change(setting: ChangedSetting, wording: RiskWording): RiskWording {
  const { leaf, before, after, from, to } = setting
  // A lifetime of tokens is no token, so numbers are shown under any name that is not that of a secret itself.
  const old = from === undefined ? shown(leaf, leaf.before) : (before ?? '')
  const now = to === undefined ? shown(leaf, leaf.after) : after
  return { ...wording, what: `${old} -> ${now} ${wording.what}` }
}

export const rounded = (number: number): number =>
  number >= 100 ? Math.round(number) : Number(number.toPrecision(3))
