/** Words a flag's results as OFREP does. A flag has few, so each is written as JSON only once. */
import type { Json } from '../../core/signing/index.js'
import type { Evaluated, Evaluator, User } from '../../domain/flags/index.js'

export interface OfrepAnswer {
  readonly isError: boolean
  readonly json: string
}

export type ServedFlag = (user: User) => OfrepAnswer

export interface OfrepWording {
  /** Its numbers are floats, also the whole ones. Java and Python take no `1` for a float, and no `1.0` for an integer. */
  readonly isFloat: boolean
  /** Replaces a result that the caller must not see. */
  readonly shown: (found: Evaluated) => Evaluated
}

const openingOf = (key: string): string => `{"key":${JSON.stringify(key)},`

export function servedFlagOf(key: string, evaluate: Evaluator, wording: OfrepWording): ServedFlag {
  const known = new Map<string, Map<string | null, OfrepAnswer>>()
  return (user) => {
    const found = evaluate(user)
    const cause = found.kind === 'value' ? found.reason : found.code
    const variant = found.kind === 'value' ? found.variant : null
    const earlier = known.get(cause)?.get(variant)
    if (earlier !== undefined) return earlier
    const answer = answerOf(key, wording.shown(found), wording.isFloat)
    known.set(
      cause,
      (known.get(cause) ?? new Map<string | null, OfrepAnswer>()).set(variant, answer),
    )
    return answer
  }
}

/** A provider gets the key back as it has spelled it. */
export function spelledAs(spelled: string, key: string, flag: ServedFlag): ServedFlag {
  if (spelled === key) return flag
  return (user) => {
    const { isError, json } = flag(user)
    return { isError, json: openingOf(spelled) + json.slice(openingOf(key).length) }
  }
}

function answerOf(key: string, found: Evaluated, isFloat: boolean): OfrepAnswer {
  if (found.kind === 'error') {
    const json = JSON.stringify({ key, errorCode: found.code, errorDetails: found.why })
    return { isError: true, json }
  }
  const { value, variant } = found
  // OFREP has no null. Without a value, the program gets its own default.
  const member = value === null ? '' : `"value":${jsonOf(value, isFloat)},`
  // Python's provider fails without a variant, and would so ignore a kill switch.
  const rest = JSON.stringify({ reason: reasonOf(found), variant: variant ?? 'default' }).slice(1)
  // With `+`, V8 would keep the pieces apart, and copy each of them for every request.
  return { isError: false, json: [openingOf(key), member, rest].join('') }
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
