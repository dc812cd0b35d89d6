/** Says whether a program can take some values, by the record and by its own check. */
import { CountersignError } from '../../../base/errors.js'
import type { Fault } from './faults.js'
import { isUndoing, type Delivery } from './missed.js'
import { ask, type Asking } from './questions.js'
import { covers, isInForce } from './refusals.js'
import { findFailedPaths } from './failed-checks.js'
import type { Refusal, Situation } from './types.js'
import { isSame, twinsOf, type Values } from './values.js'

export type Check = (values: Values) => Asking<Fault | null>

/** With `isLenient`, a check counts only if it has shown that it works. */
export function checkOf(situation: Situation, isLenient = false): Check {
  const { snapshot, record, health, nowMs, traits } = situation
  return function* (values) {
    const refusal = record.refused.findLast((one) => isInForce(one, nowMs) && covers(one, values))
    if (refusal !== undefined) return { ...faultOfRefusal(refusal), whole: traits.prefix }
    if (health !== 'idle' && values.equals(record.running?.values)) return null
    const fault = yield* ask('check', values)
    if (fault?.kind !== 'broken check' && !(fault?.kind === 'untested check' && isLenient))
      return fault
    // The values between the running one and a refused one may have been refused too.
    const unchecked = findFailedPaths(record, snapshot ?? values).filter(
      (path) => !isSame(values.get(path), record.running?.values.get(path)),
    )
    const paths = [...findFailedPaths(record, values), ...unchecked]
    return paths.length === 0 ? null : { kind: 'named', error: fault.error, paths }
  }
}

/** A delivery that is taken out of order must not delete a value whose move to another prefix the unit still lacks. */
export function gapAfter(
  { snapshot, traits }: Situation,
  writes: Delivery['writes'],
  values: Values,
): Fault | null {
  for (const { path } of writes.filter((one) => one.value === null && !isUndoing(one))) {
    const twins = twinsOf(traits, path)
    const moved = twins.find((one) => snapshot?.get(one) !== undefined)
    if (moved !== undefined && twins.every((one) => values.get(one) === undefined))
      return faultOfGap(path, moved)
  }
  return null
}

export function faultOfGap(deleted: string, moved: string): Fault {
  const why = `The deletion of ${deleted} waits for ${moved}, which is held back.`
  return { kind: 'gap', error: new CountersignError('VALUES_REFUSED', why), paths: [deleted] }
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
  return { error, paths, kind }
}
