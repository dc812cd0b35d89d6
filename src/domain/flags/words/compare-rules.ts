/** Words what differs between two lists of rules. Rules are numbered as in the new list. */
import { groupedBy } from '../../../base/grouped-by.js'
import { canonicalText, compareCodeUnits, type Json } from '../../../core/signing/index.js'
import { isShort, type FlagRule, type Ruled } from '../index.js'
import { isPlainOn, percentText, type Speller } from './speller.js'

export function compareRules(before: Ruled, after: Ruled, spell: Speller): readonly string[] {
  const partners = findPartners(before, after)
  const kept = partners.filter((at) => at !== undefined)
  const isReordered = kept.some((at, n) => at < (kept[n - 1] ?? 0))
  const stays = new Set(kept)
  const removed = [...before.rules.entries()].filter(([at]) => !stays.has(at))
  const edited = [...after.rules.entries()].filter(
    ([at]) => textAt(before, partners[at]) !== textAt(after, at),
  )
  return [
    ...spell.few(edited, ([at, rule]) => {
      const earlier = before.rules[partners[at] ?? -1]
      return earlier === undefined
        ? `adds rule ${at + 1}, by which ${spell.rule(rule)}`
        : compareRule(earlier, rule, { at, ruled: after }, spell)
    }),
    ...spell.few(
      removed,
      ([at, rule]) => `removes the earlier rule ${at + 1}, by which ${spell.rule(rule, true)}`,
    ),
    ...(isReordered
      ? [spell.omit('reorders the rules, of which the first that matches wins')]
      : []),
  ]
}

const textAt = ({ written }: Ruled, at = -1): string => canonicalText(written[at] ?? null)

const attributesOf = ({ match }: FlagRule): readonly string[] =>
  match.map(({ attribute }) => attribute).sort(compareCodeUnits)

/** Returns the values that the rule accepts for each attribute, or undefined if it has conditions of another kind. */
function acceptedBy({ match }: FlagRule): ReadonlyMap<string, readonly Json[]> | undefined {
  const accepted = new Map(
    match.flatMap((one) => (isShort(one) && 'values' in one ? [[one.attribute, one.values]] : [])),
  )
  return accepted.size === match.length ? accepted : undefined
}

const conditionsOf = ({ match }: FlagRule): string =>
  match.map(jsonOf).sort(compareCodeUnits).join()

/** Returns the earlier position of each rule: that of an equal one, or else of one with the same variant and attributes. */
function findPartners(before: Ruled, after: Ruled): readonly (number | undefined)[] {
  const kindAt = ({ rules }: Ruled, at: number): string =>
    canonicalText(rules.slice(at, at + 1).map((rule) => [rule.variant, ...attributesOf(rule)]))
  const partners: (number | undefined)[] = after.rules.map(() => undefined)
  const free = new Set(before.rules.keys())
  for (const keyAt of [textAt, kindAt]) {
    const groups = groupedBy(free, (at) => keyAt(before, at))
    const queues = new Map([...groups].map(([key, group]) => [key, group.values()]))
    for (const at of after.rules.keys()) {
      partners[at] ??= queues.get(keyAt(after, at))?.next().value
      free.delete(partners[at] ?? -1)
    }
  }
  return partners
}

interface Place {
  readonly at: number
  readonly ruled: Ruled
}

/** The two rules have the same variant and attributes. The rule is named wherever another could be meant. */
function compareRule(
  before: FlagRule,
  after: FlagRule,
  { at, ruled }: Place,
  spell: Speller,
): string {
  const others = ruled.rules.filter((_, n) => n !== at)
  const place = (isClear: boolean): string =>
    isClear && isPlainOn(after, ruled)
      ? ''
      : ` in rule ${at + 1}, which gives ${spell.name(after.variant)}`
  const said: string[] = []
  if (before.percent !== after.percent) {
    const [was, is] = [before, after].map(({ percent }) =>
      percent === undefined ? 'all' : percentText(percent),
    )
    const isClear = others.every((other) => conditionsOf(other) !== conditionsOf(after))
    said.push(`${was} to ${is} of ${spell.users(after)}${place(isClear)}`)
  }
  const earlier = acceptedBy(before)
  const later = acceptedBy(after)
  if (
    (earlier === undefined || later === undefined) &&
    conditionsOf(before) !== conditionsOf(after)
  )
    said.push(`rule ${at + 1} is for ${spell.users(after)} instead of ${spell.users(before)}`)
  const edited = [...((earlier && later) ?? [])].filter(
    ([attribute, accepted]) => jsonOf(earlier?.get(attribute)) !== jsonOf(accepted),
  )
  const ofValues = spell.few(edited, ([attribute, accepted]) => {
    const isClear =
      after.match.length === 1 && others.every((other) => !attributesOf(other).includes(attribute))
    return (
      compareAccepted(attribute, earlier?.get(attribute) ?? [], accepted, spell) + place(isClear)
    )
  })
  return [...said, ...ofValues].join('; ') || spell.omit(`writes rule ${at + 1} differently`)
}

const jsonOf = (value: unknown): string => canonicalText(value as Json)

function compareAccepted(
  attribute: string,
  before: readonly unknown[],
  after: readonly unknown[],
  spell: Speller,
): string {
  const onlyIn = (verb: string, one: readonly unknown[], other: readonly unknown[]): string[] => {
    const known = new Set(other.map(jsonOf))
    const values = one.filter((value) => !known.has(jsonOf(value)))
    if (values.length === 0) return []
    return [`${verb} the ${spell.name(attribute)} ${spell.names(values, 'and')}`]
  }
  const said = [...onlyIn('adds', after, before), ...onlyIn('removes', before, after)]
  return said.join(' and ') || spell.omit(`lists the same ${spell.name(attribute)} differently`)
}
