/** Words a flag's results as OFREP does. A flag has few, so each is written as JSON only once. */
import type { Json } from '../../core/signing/index.js'
import type { Evaluated, Evaluator, User } from '../../domain/flags/index.js'

export interface Answer {
  readonly isError: boolean
  /** The members of its JSON after `key`, with the closing brace. */
  readonly members: string
}

export interface ServedFlag {
  /** What stands before the members, in the answer for all flags. */
  readonly opening: string
  answerFor(user: User): Answer
}

export interface Wording {
  /** Its numbers are floats, also the whole ones. Java and Python take no `1` for a float, and no `1.0` for an integer. */
  readonly isFloat: boolean
  /** Replaces a result that the caller must not see. */
  readonly shown: (found: Evaluated) => Evaluated
}

export const openingOf = (key: string): string => `{"key":${JSON.stringify(key)},`

export function servedFlagOf(key: string, evaluate: Evaluator, wording: Wording): ServedFlag {
  const known: Partial<Record<string, Map<string | null, Answer>>> = {}
  return {
    opening: openingOf(key),
    answerFor(user) {
      const found = evaluate(user)
      const byVariant = (known[found.kind === 'value' ? found.reason : found.code] ??= new Map<
        string | null,
        Answer
      >())
      const variant = found.kind === 'value' ? found.variant : null
      const earlier = byVariant.get(variant)
      if (earlier !== undefined) return earlier
      const answer = answerOf(wording.shown(found), wording.isFloat)
      byVariant.set(variant, answer)
      return answer
    },
  }
}

const membersOf = (fields: object): string => JSON.stringify(fields).slice(1)

function answerOf(found: Evaluated, isFloat: boolean): Answer {
  if (found.kind === 'error')
    return { isError: true, members: membersOf({ errorCode: found.code, errorDetails: found.why }) }
  const { value, variant } = found
  // Python's provider fails without a variant, and would so ignore a kill switch.
  const rest = membersOf({ reason: reasonOf(found), variant: variant ?? 'default' })
  // OFREP has no null. Without a value, the program gets its own default.
  const members = value === null ? rest : `"value":${jsonOf(value, isFloat)},${rest}`
  return { isError: false, members }
}

function reasonOf({ value, reason, hasRules }: Extract<Evaluated, { kind: 'value' }>): string {
  // With any other reason, Go's provider takes a missing value for an error.
  if (value === null) return 'DISABLED'
  // OFREP has no reason DEFAULT. STATIC would let a provider keep one user's result for all.
  return !hasRules ? 'STATIC' : reason === 'DEFAULT' ? 'UNKNOWN' : reason
}

function jsonOf(value: Json, isFloat: boolean): string {
  const text = JSON.stringify(value)
  return isFloat && Number.isInteger(value) ? `${text}.0` : text
}
