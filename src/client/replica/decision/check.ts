/** Says whether a program can take some values, by the record and by its own check. */
import { CountersignError } from '../../../base/errors.js'
import { findFailedPaths } from './failed-checks.js'
import type { Fault } from './faults.js'
import { isUndoing, type Write } from './missed.js'
import { ask, type Asking } from './questions.js'
import { covers, isInForce } from './refusals.js'
import type { Refusal, Situation } from './types.js'
import { isSame, twinsOf, type Values } from './values.js'

/** Returns why the program cannot take these values, or null. Its check counts unless that is known to be broken. */
export function* checkStrictly(situation: Situation, values: Values): Asking<Fault | null> {
  const { record, health, nowMs, traits } = situation
  const refusal = record.refused.findLast((one) => isInForce(one, nowMs) && covers(one, values))
  if (refusal !== undefined) return { ...faultOfRefusal(refusal), whole: traits.prefix }
  if (health !== 'idle' && values.equals(record.running?.values)) return null
  const fault = yield* ask('check', values)
  return fault?.kind === 'broken check' ? recallFailedCheck(situation, values, fault) : fault
}

/** Like `checkStrictly`, but the program's check counts only if it has shown that it works. */
export function* checkLeniently(situation: Situation, values: Values): Asking<Fault | null> {
  const fault = yield* checkStrictly(situation, values)
  return fault?.kind === 'untested check' ? recallFailedCheck(situation, values, fault) : fault
}

/** Answers for a check that cannot be trusted now: what it refused while it worked stays out, and the rest passes. */
function recallFailedCheck(
  { snapshot, record }: Situation,
  values: Values,
  { error }: Fault,
): Fault | null {
  // The values between the running one and a refused one may have been refused too.
  const unchecked = findFailedPaths(record, snapshot ?? values).filter(
    (path) => !isSame(values.get(path), record.running?.values.get(path)),
  )
  const paths = [...findFailedPaths(record, values), ...unchecked]
  return paths.length === 0 ? null : { kind: 'named', error, paths }
}

/** A delivery that is taken out of order must not delete a value whose move to another prefix the unit still lacks. */
export function checkForGap(
  { snapshot, traits }: Situation,
  writes: readonly Write[],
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
