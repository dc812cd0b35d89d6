/** Says whether a program can take some values, by the record and by its own check. */
import { CountersignError } from '../../base/errors.js'
import { ask, type Asking } from './questions.js'
import { covers, failedCheckIn, isInForce } from './record.js'
import type { Fault, Refusal, Situation } from './types.js'
import type { Values } from './values.js'

export type Check = (values: Values) => Asking<Fault | null>

/** With `isLenient`, a check counts only if it has shown that it works. */
export function checkOf({ record, health, nowMs, traits }: Situation, isLenient = false): Check {
  return function* (values) {
    const refusal = record.refused.findLast((one) => isInForce(one, nowMs) && covers(one, values))
    if (refusal !== undefined) return { ...faultOfRefusal(refusal), whole: traits.prefix }
    if (health !== 'idle' && values.equals(record.running?.values)) return null
    const fault = yield* ask('check', values)
    if (fault?.doubt === undefined || (fault.doubt === 'untested' && !isLenient)) return fault
    const paths = failedCheckIn(record, values)
    return paths.length === 0 ? null : { error: fault.error, paths }
  }
}

export function faultOfRefusal({ kind, why, paths }: Refusal): Fault {
  const error =
    kind === 'reverted'
      ? new CountersignError('VALUES_REVERTED', 'The cluster was lost with these values.', {
          details: { why },
        })
      : new CountersignError(
          'RELOAD_FAILED',
          'The last reload failed with these values, so the previous files stay.',
          {
            details: {
              why,
              next: 'Correct the values. An agent that reloads the service tries them again.',
            },
          },
        )
  return { error, paths, tried: kind }
}
