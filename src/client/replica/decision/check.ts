/** Says whether a program can take some values, by the record and by its own check. */
import { CountersignError } from '../../../base/errors.js'
import type { ValueFault } from './faults.js'
import { isUndoing, type MissedWrite } from './missed.js'
import { ask, type Asking } from './questions.js'
import { covers, isInForce } from './refusals.js'
import type { RefusedValues, Situation } from './types.js'
import { twinsOf, type Values } from './values.js'

/** Returns why the program cannot take these values, or null. */
export function* checkValues(situation: Situation, values: Values): Asking<ValueFault | null> {
  const { record, health, nowMs, traits } = situation
  const refusal = record.refused.findLast((one) => isInForce(one, nowMs) && covers(one, values))
  if (refusal !== undefined) return { ...faultOfRefusal(refusal), whole: traits.prefix }
  if (health !== 'idle' && values.equals(record.running?.values)) return null
  const fault = yield* ask('check', values)
  return fault?.kind === 'broken check' && (yield* returnsToGood(situation, values)) ? null : fault
}

/**
 * A check that has broken must not keep a program on values that were rolled back. Those before them have passed it. If the
 * running ones are no longer in place as they were, the program's setup has changed, and that says nothing any more.
 */
function* returnsToGood({ record: { running, good } }: Situation, values: Values): Asking<boolean> {
  if (running === undefined || !values.equals(good?.values)) return false
  return (yield* ask('check', running.values)) === null
}

/** A delivery that is taken out of order must not delete a value whose move to another prefix the replica still lacks. */
export function checkForGap(
  { snapshot, traits }: Situation,
  writes: readonly MissedWrite[],
  values: Values,
): ValueFault | null {
  for (const { path } of writes.filter((one) => one.value === null && !isUndoing(one))) {
    const twins = twinsOf(traits, path)
    const moved = twins.find((one) => snapshot?.get(one) !== undefined)
    if (moved !== undefined && twins.every((one) => values.get(one) === undefined))
      return faultOfGap(path, moved)
  }
  return null
}

export function faultOfGap(deleted: string, moved: string): ValueFault {
  const why = `The deletion of ${deleted} waits for ${moved}, which is held back.`
  return { kind: 'gap', error: new CountersignError('VALUES_REFUSED', why), paths: [deleted] }
}

export function faultOfRefusal({ kind, why, paths }: RefusedValues): ValueFault {
  if (kind === 'reverted') {
    const message = 'The cluster was lost with these values.'
    const error = new CountersignError('VALUES_REVERTED', message, { details: { why } })
    return { kind, error, paths }
  }
  const message = 'The last reload failed with these values, so the previous files stay.'
  const next = 'Correct the values. An agent that reloads the service tries them again.'
  const error = new CountersignError('RELOAD_FAILED', message, { details: { why, next } })
  return { kind, error, paths }
}
