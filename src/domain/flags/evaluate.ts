/** Chooses a flag's value for one user. */
import { maxOf } from '../../base/lists.js'
import { sha256, type Json } from '../../core/signing/index.js'
import { hasVariants, readTargeted, type Rule } from './flag.js'

export type Evaluated =
  /** `variant` is null for a flag without variants. */
  | {
      readonly kind: 'value'
      readonly value: Json
      readonly variant: string | null
      readonly reason: 'STATIC' | 'TARGETING_MATCH' | 'SPLIT' | 'DEFAULT'
    }
  | {
      readonly kind: 'error'
      readonly code: 'PARSE_ERROR' | 'TARGETING_KEY_MISSING'
      readonly why: string
    }

/** `context` has the attributes of the user, including `targetingKey`. */
export function evaluateFlag(
  key: string,
  flag: Json,
  context: Readonly<Record<string, unknown>>,
): Evaluated {
  if (!hasVariants(flag)) return { kind: 'value', value: flag, variant: null, reason: 'STATIC' }
  const targeted = readTargeted(flag)
  if (typeof targeted === 'string') return { kind: 'error', code: 'PARSE_ERROR', why: targeted }
  const { variants, rules, otherwise } = targeted
  const of = (variant: string, reason: 'TARGETING_MATCH' | 'SPLIT' | 'DEFAULT'): Evaluated => ({
    kind: 'value',
    value: variants[variant] ?? null,
    variant,
    reason,
  })
  const matching = rules.filter(({ match }) =>
    match.every(([attribute, accepted]) => isAccepted(context[attribute], accepted)),
  )
  let assignment: Assignment | undefined
  for (const { percent = 100, variant } of matching) {
    if (percent === 100) return of(variant, 'TARGETING_MATCH')
    if (percent === 0) continue
    const { targetingKey } = context
    if (typeof targetingKey !== 'string' || targetingKey === '') {
      const why = 'This flag has a percentage rule, so the context needs a targetingKey.'
      return { kind: 'error', code: 'TARGETING_KEY_MISSING', why }
    }
    assignment ??= assign(`${key}\0${targetingKey}`, sharesOf(rules, matching))
    if (assignment.variant === variant && assignment.depth < percent * wholeHash)
      return of(variant, 'SPLIT')
  }
  return of(otherwise, 'DEFAULT')
}

/** An attribute that is a list, such as a user's roles, needs one accepted item. */
function isAccepted(attribute: unknown, accepted: readonly unknown[]): boolean {
  const given: readonly unknown[] = Array.isArray(attribute) ? attribute : [attribute]
  return given.map(comparable).some((item) => accepted.some((one) => comparable(one) === item))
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
