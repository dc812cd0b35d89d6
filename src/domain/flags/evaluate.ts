/** Chooses a flag's value for one user. */
import { maxOf } from '../../base/lists.js'
import { sha256, type Json } from '../../core/signing/index.js'
import { hasVariants, readTargeted, type Rule, type Targeted } from './flag.js'

export type Evaluated =
  /** `variant` is null for a flag without variants. */
  | {
      readonly kind: 'value'
      readonly value: Json
      readonly variant: string | null
      readonly reason: 'STATIC' | 'TARGETING_MATCH' | 'SPLIT' | 'DEFAULT'
      /** False if all users get this value. */
      readonly hasRules: boolean
    }
  | {
      readonly kind: 'error'
      readonly code: 'PARSE_ERROR' | 'TARGETING_KEY_MISSING'
      readonly why: string
    }

/** The attributes of a user, including `targetingKey`. */
export type Context = Readonly<Record<string, unknown>>

/** A context whose attributes are read once, however many rules and flags ask for them. */
export class User {
  readonly targetingKey: unknown
  readonly #context: Context
  readonly #items = new Map<string, ReadonlySet<unknown>>()

  constructor(context: Context) {
    this.targetingKey = context['targetingKey']
    this.#context = context
  }

  /** An attribute that is a list, such as a user's roles, needs one accepted item. */
  has(attribute: string, accepted: ReadonlySet<unknown>): boolean {
    const given = this.#context[attribute]
    if (!Array.isArray(given)) return accepted.has(comparable(given))
    const items = this.#items.get(attribute) ?? new Set(given.map(comparable))
    this.#items.set(attribute, items)
    const [few, many] = items.size < accepted.size ? [items, accepted] : [accepted, items]
    return [...few].some((item) => many.has(item))
  }
}

export type Evaluator = (user: User) => Evaluated

export const evaluateFlag = (key: string, flag: Json, context: Context): Evaluated =>
  evaluatorOf(key, flag)(new User(context))

/** Reads the flag once, so that an evaluation takes no longer for a rule with many customers. */
export function evaluatorOf(key: string, flag: Json): Evaluator {
  if (!hasVariants(flag))
    return () => ({ kind: 'value', value: flag, variant: null, reason: 'STATIC', hasRules: false })
  const targeted = readTargeted(flag)
  if (typeof targeted === 'string')
    return () => ({ kind: 'error', code: 'PARSE_ERROR', why: targeted })
  const choose = ruleChooserOf(key, targeted)
  return (user) => outcomeOf(targeted, choose(user))
}

/** Returns the position of the rule that gives this user their value, or undefined if none does. */
export function decidingRuleOf(key: string, flag: Targeted, context: Context): number | undefined {
  const chosen = ruleChooserOf(key, flag)(new User(context))
  return typeof chosen === 'object' ? chosen.at : undefined
}

type PlacedRule = Rule & { readonly at: number }

type Chosen = PlacedRule | 'no rule' | 'no key'

function ruleChooserOf(key: string, targeted: Targeted): (user: User) => Chosen {
  const rules = targeted.rules.map((rule, at) => ({
    ...rule,
    at,
    conditions: rule.match.map(
      ([name, values]) => [name, new Set(values.map(comparable))] as const,
    ),
  }))
  return (user) => {
    const matching = rules.filter(({ conditions }) =>
      conditions.every(([name, accepted]) => user.has(name, accepted)),
    )
    return chooseRule(key, rules, matching, user)
  }
}

function chooseRule(
  key: string,
  rules: readonly Rule[],
  matching: readonly PlacedRule[],
  { targetingKey }: User,
): Chosen {
  let assignment: Assignment | undefined
  for (const rule of matching) {
    const { percent = 100, variant } = rule
    if (percent === 100) return rule
    if (percent === 0) continue
    if (typeof targetingKey !== 'string' || targetingKey === '') return 'no key'
    assignment ??= assign(`${key}\0${targetingKey}`, sharesOf(rules, matching))
    if (assignment.variant === variant && assignment.depth < percent * wholeHash) return rule
  }
  return 'no rule'
}

function outcomeOf({ variants, rules, otherwise }: Targeted, chosen: Chosen): Evaluated {
  if (chosen === 'no key') {
    const why = 'This flag has a percentage rule, so the context needs a targetingKey.'
    return { kind: 'error', code: 'TARGETING_KEY_MISSING', why }
  }
  const of = (variant: string, reason: 'TARGETING_MATCH' | 'SPLIT' | 'DEFAULT'): Evaluated => ({
    kind: 'value',
    value: variants[variant] ?? null,
    variant,
    reason,
    hasRules: rules.length > 0,
  })
  if (chosen === 'no rule') return of(otherwise, 'DEFAULT')
  return of(chosen.variant, (chosen.percent ?? 100) === 100 ? 'TARGETING_MATCH' : 'SPLIT')
}

/**
 * A number or boolean counts as its text, because a targeting key is always a string and YAML reads 4711 as a number.
 * A number beyond 2^53 has lost digits, so its text could be the id of another user.
 */
function comparable(value: unknown): unknown {
  const isExact = typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER
  return isExact || typeof value === 'boolean' || typeof value === 'bigint' ? String(value) : value
}

/** A user's variant and position (depth) in its share. When the share shrinks, users with the lowest depths stay. */
interface Assignment {
  readonly variant: string | null
  /** In percent, multiplied by {@link wholeHash}. */
  readonly depth: number
}

type Share = readonly [variant: string, percent: number]

const wholeHash = 2 ** 32
const utf8 = new TextEncoder()

/**
 * Returns each variant's share: the largest that a matching rule gives it. The order comes from all rules, so that a
 * variant keeps its users whichever other rules match.
 */
function sharesOf(rules: readonly Rule[], matching: readonly Rule[]): Share[] {
  const variants = new Set(
    rules.flatMap((rule) => (rule.percent === undefined ? [] : rule.variant)),
  )
  return [...variants].map((variant) => {
    const given = matching.filter((rule) => rule.variant === variant)
    return [variant, maxOf([0, ...given.map(({ percent = 0 }) => percent)])]
  })
}

/**
 * Assigns a user to a share, identically in every process and version (docs/reference/readers.md#flags has
 * the algorithm). Two shares grow from opposite ends of the hash range, so that neither takes users from the other
 * while there is room. Each further pair of variants divides the remaining users by a hash of its own.
 */
function assign(reader: string, shares: readonly Share[]): Assignment {
  let left = 100
  for (let pair = 0; 2 * pair < shares.length && left > 0; pair++) {
    const text = pair === 0 ? reader : `${reader}\0${pair}`
    const { buffer, byteOffset } = sha256(utf8.encode(text))
    const hash = new DataView(buffer, byteOffset).getUint32(0)
    const ends = [hash, wholeHash - 1 - hash]
    const two = shares.slice(2 * pair, 2 * pair + 2)
    for (const [end, [variant, percent]] of two.entries()) {
      const depth = (ends[end] ?? 0) * left
      if (depth < percent * wholeHash) return { variant, depth }
    }
    left -= two.reduce((sum, [, percent]) => sum + percent, 0)
  }
  return { variant: null, depth: 0 }
}
