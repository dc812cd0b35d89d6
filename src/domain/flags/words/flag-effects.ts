/** Says what running a flag shows, such as "40 % of users gain it". All texts are safe to print. */
import { maxOf } from '../../../base/lists.js'
import type { Json } from '../../../core/signing/index.js'
import {
  findDoubtfulText,
  movesOf,
  newlySplitOf,
  readRuled,
  rulesToKeepUsers,
  shortfallsOf,
  unreachedRulesOf,
  type FlagMove,
  type FlagRule,
  type Ruled,
  type FlagRules,
} from '../index.js'
import { isSame, listed, type Sides } from '../../wording/index.js'
import { percentText, Speller } from './speller.js'

const audiencesMax = 8

/** Returns whole sentences. There are none for a value that is no flag. */
export function flagEffectsOf(path: string, { before, after }: Sides<Json>): readonly string[] {
  const was = readRuled(path, before)
  const is = readRuled(path, after)
  const earlier = rulesOf(before, was, is)
  const later = rulesOf(after, is, was)
  return [
    ...(earlier && later
      ? [
          ...describeMoves(earlier, later, [was, is].every(isOnOff)),
          ...describeKeys(earlier, later),
        ]
      : []),
    ...(was && is ? adviseOnOrder(was, is) : []),
    ...(is ? describeFaults(is, was) : []),
  ]
}

/** A plain value counts as the variant that has it on the other side. */
function rulesOf(value: Json | undefined, own?: Ruled, other?: Ruled): FlagRules | undefined {
  if (own !== undefined) return { rules: own.rules, otherwise: own.flag?.otherwise ?? null }
  const [same, another] = Object.entries(other?.flag?.variants ?? {}).filter(([, one]) =>
    isSame(one, value),
  )
  return same && another === undefined ? { rules: [], otherwise: same[0] } : undefined
}

/** The author chooses the names, so `on` could be false. The variants of a folder are not known here. */
const isOnOff = (ruled: Ruled | undefined): boolean =>
  ruled?.flag === undefined ||
  (ruled.flag.variants['on'] === true && ruled.flag.variants['off'] === false)

function describeMoves(before: FlagRules, after: FlagRules, isSwitch: boolean): readonly string[] {
  const audiences = movesOf(before, after)
  if (audiences === undefined)
    return [
      'Who gets another variant is not known, because the rules are too many or have a secret.',
    ]
  if (audiences.length === 0)
    return [`${noUser([...before.rules, ...after.rules])} gets another variant.`]
  const spell = new Speller()
  const said = audiences.slice(0, audiencesMax).map(({ match, outcome }) => {
    const users = spell.users({ match })
    const [only, other] = outcome
    if (only === undefined || other !== undefined) {
      const moves = spell.few(
        outcome,
        (move) => `${shareText(move)} ${moveText(move, spell, isSwitch)}`,
      )
      return `Of ${match.length === 0 ? 'all ' : ''}${users}, ${listed(moves)}.`
    }
    const share = only.percent === 100 ? 'All' : `${shareText(only)} of`
    return `${share} ${users} ${moveText(only, spell, isSwitch)}.`
  })
  const more = audiences.length - said.length
  return more === 0 ? said : [...said, `Further groups of users get another variant: ${more}.`]
}

/** Rounding must not make nobody of a few, or all of most. */
function shareText({ percent }: Pick<FlagMove, 'percent'>): string {
  const rounded = Number(percent.toFixed(2))
  return percentText(rounded % 100 === 0 ? Number(percent.toFixed(5)) : rounded)
}

function moveText({ from, to }: FlagMove, spell: Speller, isSwitch: boolean): string {
  if (isSwitch && from === 'off' && to === 'on') return 'gain it'
  if (isSwitch && from === 'on' && to === 'off') return 'lose it'
  const nameOf = (variant: string | null): string =>
    variant === null ? 'the variant for other users' : spell.name(variant)
  return `move from ${nameOf(from)} to ${nameOf(to)}`
}

/** An imported file is stored as it is, so its author must add the rules. */
function adviseOnOrder(before: Ruled, after: Ruled): readonly string[] {
  const spell = new Speller()
  const rules = spell.few(rulesToKeepUsers(before, after), (rule) => spell.value(rule))
  if (rules.length === 0) return []
  return [
    `The shares have another order. To keep users in their variants, begin the rules with ${listed(rules)}.`,
  ]
}

function describeKeys(before: FlagRules, after: FlagRules): readonly string[] {
  const [first, other] = newlySplitOf(before, after)
  if (first === undefined) return []
  const users = `${new Speller().users(first)}${other === undefined ? '' : ', among others,'}`
  return [`All ${users} now need a targeting key, or they get the program's default.`]
}

/** A user whose attribute is a list can meet conditions that no single value does. */
const noUser = (rules: readonly FlagRule[]): string =>
  rules.some(({ match }) => match.length > 0) ? 'No user with one value per attribute' : 'No user'

function describeFaults(ruled: Ruled, before: Ruled | undefined): readonly string[] {
  const { rules } = ruled
  const unreached = new Speller().few(unreachedRulesOf(rules), (at) => String(at + 1))
  const faults = [describeShortfall(ruled), describeDoubt(ruled, before)]
  return [
    ...faults.flatMap((fault) => fault?.why ?? []),
    ...(unreached.length === 0
      ? []
      : [`${noUser(rules)} gets a variant by rule ${listed(unreached, 'or')}.`]),
  ]
}

interface RulesRefusal {
  readonly why: string
  readonly next: string
}

/**
 * Returns what is wrong with rules that can be evaluated, but would not do what they say. A fault that the flag had
 * `before` must not stop an edit that makes it no worse.
 */
export function refusalOfRules(ruled: Ruled, before?: Ruled): RulesRefusal | undefined {
  const totalOf = (one: Ruled | undefined): number =>
    maxOf([0, ...(shortfallsOf(one?.rules ?? []) ?? []).map(({ outcome }) => outcome.total)])
  const shortfall = totalOf(ruled) > totalOf(before) ? describeShortfall(ruled) : undefined
  return shortfall ?? describeDoubt(ruled, before)
}

function describeShortfall({ rules }: Ruled): RulesRefusal | undefined {
  const [short] = shortfallsOf(rules) ?? []
  if (short === undefined) return undefined
  const spell = new Speller()
  const { total, variant, percent } = short.outcome
  const who = percent === 0 ? 'none' : `only ${shareText({ percent })}`
  const sum = percentText(Number(total.toFixed(5)))
  return {
    why: `For ${short.match.length === 0 ? 'all ' : ''}${spell.users(short)}, the shares add up to ${sum}, so ${who} of them get ${spell.name(variant)}.`,
    next: 'Each percentage is a share of all matching users. Lower them to 100 in all. A rule without "percent" takes the rest.',
  }
}

function describeDoubt(ruled: Ruled, before: Ruled | undefined): RulesRefusal | undefined {
  const doubtful = findDoubtfulText(ruled, before)
  if (doubtful === undefined) return undefined
  const spell = new Speller()
  const attribute = spell.value(doubtful.attribute)
  const text = spell.value(doubtful.text)
  return {
    why: `Rule ${doubtful.at + 1} matches only users whose ${attribute} is exactly the text ${text}.`,
    next: `For a range or a part of a text, write a condition such as "match": [{"attribute": ${attribute}, "version": {"atLeast": "2.1.0"}}], or one with "number", "date", "startsWith", "endsWith" or "not". If you mean that text, write "match": [{"attribute": ${attribute}, "is": ${text}}].`,
  }
}
