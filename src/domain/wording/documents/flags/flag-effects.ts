/** Says what running a flag shows, such as "40 % of users gain it". All texts are safe to print. */
import { canonicalText, type Json } from '../../../../core/signing/index.js'
import {
  findDoubtfulText,
  movesOf,
  readRuled,
  rulesToKeepUsers,
  shortfallsOf,
  unreachedRulesOf,
  type Move,
  type Rule,
  type Ruled,
  type Rules,
} from '../../../flags/index.js'
import { isSame, type Sides } from '../compare-fields.js'
import { listed } from '../sentence.js'
import { percentText, Speller } from './speller.js'

const audiencesMax = 8

/** Returns whole sentences. There are none for a value that is no flag. */
export function flagEffectsOf(path: string, { before, after }: Sides<Json>): readonly string[] {
  const was = readRuled(path, before)
  const is = readRuled(path, after)
  const earlier = rulesOf(before, was, is)
  const later = rulesOf(after, is, was)
  return [
    ...(earlier && later ? describeMoves(earlier, later) : []),
    ...(was && is ? adviseOnOrder(was, is) : []),
    ...(is ? describeFaults(is) : []),
  ]
}

/** A plain value counts as the variant that has it on the other side. */
function rulesOf(value: Json | undefined, own?: Ruled, other?: Ruled): Rules | undefined {
  if (own !== undefined) return { rules: own.rules, otherwise: own.flag?.otherwise ?? null }
  const [same, another] = Object.entries(other?.flag?.variants ?? {}).filter(([, one]) =>
    isSame(one, value),
  )
  return same && another === undefined ? { rules: [], otherwise: same[0] } : undefined
}

function describeMoves(before: Rules, after: Rules): readonly string[] {
  const audiences = movesOf(before, after)
  if (audiences === undefined)
    return ['Its rules combine in too many ways to say who gets another variant.']
  if (audiences.length === 0) {
    const hasConditions = [...before.rules, ...after.rules].some(({ match }) => match.length > 0)
    return [`No user ${hasConditions ? 'with one value per attribute ' : ''}gets another variant.`]
  }
  const spell = new Speller()
  const said = audiences.slice(0, audiencesMax).map(({ match, outcome }) => {
    const users = spell.users({ match })
    const [only, other] = outcome
    if (only === undefined || other !== undefined) {
      const moves = spell.few(outcome, (move) => `${shareText(move)} ${moveText(move, spell)}`)
      return `Of ${match.length === 0 ? 'all ' : ''}${users}, ${listed(moves)}.`
    }
    const share = only.percent === 100 ? 'All' : `${shareText(only)} of`
    return `${share} ${users} ${moveText(only, spell)}.`
  })
  const more = audiences.length - said.length
  return more === 0 ? said : [...said, `Further groups of users get another variant: ${more}.`]
}

/** Rounding must not make nobody of a few, or all of most. */
function shareText({ percent }: Pick<Move, 'percent'>): string {
  const rounded = Number(percent.toFixed(2))
  return percentText(rounded % 100 === 0 ? Number(percent.toFixed(5)) : rounded)
}

function moveText({ from, to }: Move, spell: Speller): string {
  if (from === 'off' && to === 'on') return 'gain it'
  if (from === 'on' && to === 'off') return 'lose it'
  const nameOf = (variant: string | null): string =>
    variant === null ? 'the variant for other users' : spell.name(variant)
  return `move from ${nameOf(from)} to ${nameOf(to)}`
}

/** An imported file is stored as it is, so its author must add the rules. */
function adviseOnOrder(before: Ruled, after: Ruled): readonly string[] {
  const spell = new Speller()
  const missing = rulesToKeepUsers(before, after)
  if (missing.length > 0) {
    const rules = spell.few(missing, (rule) => spell.value(rule))
    return [
      `The shares have another order. To keep users in their variants, begin the rules with ${listed(rules)}.`,
    ]
  }
  const isEmpty = ({ match, percent }: Rule): boolean => match.length === 0 && percent === 0
  const count = after.rules.findIndex((rule) => !isEmpty(rule))
  const rest = { ...after, rules: after.rules.slice(count) }
  const isNew =
    canonicalText(after.written.slice(0, count)) !== canonicalText(before.written.slice(0, count))
  if (count <= 0 || !isNew || rulesToKeepUsers(before, rest).length === 0) return []
  const first = count === 1 ? 'Rule 1 takes' : `Rules 1 to ${count} take`
  return [`${first} nobody, and ${count === 1 ? 'keeps' : 'keep'} users in their variants.`]
}

function describeFaults(ruled: Ruled): readonly string[] {
  const spell = new Speller()
  const unreached = spell.few(unreachedRulesOf(ruled.rules), (at) => String(at + 1))
  return [
    ...[refusalOfRules(ruled)?.why ?? []].flat(),
    ...(unreached.length === 0
      ? []
      : [`No user gets a variant by rule ${listed(unreached, 'or')}.`]),
  ]
}

interface RulesRefusal {
  readonly why: string
  readonly next: string
}

/** Returns what is wrong with rules that can be evaluated, but would not do what they say. */
export function refusalOfRules(ruled: Ruled): RulesRefusal | undefined {
  const spell = new Speller()
  const [short] = shortfallsOf(ruled.rules) ?? []
  if (short !== undefined) {
    const { total, variant, percent } = short.outcome
    const who = percent === 0 ? 'none' : `only ${shareText({ percent })}`
    const sum = percentText(Number(total.toFixed(5)))
    return {
      why: `For ${short.match.length === 0 ? 'all ' : ''}${spell.users(short)}, the shares add up to ${sum}, so ${who} of them get ${spell.name(variant)}.`,
      next: 'Each percentage is a share of all matching users. Lower them to 100 in all. A rule without "percent" takes the rest.',
    }
  }
  const doubtful = findDoubtfulText(ruled)
  if (doubtful === undefined) return undefined
  const attribute = spell.value(doubtful.attribute)
  const text = spell.value(doubtful.text)
  return {
    why: `Rule ${doubtful.at + 1} matches only users whose ${attribute} is exactly the text ${text}.`,
    next: `For a range or a part of a text, write a condition such as "match": [{"attribute": ${attribute}, "version": {"atLeast": "2.1.0"}}], or one with "number", "date", "startsWith", "endsWith" or "not". If you mean that text, write "match": [{"attribute": ${attribute}, "is": ${text}}].`,
  }
}
