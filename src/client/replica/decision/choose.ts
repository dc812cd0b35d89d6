/** Chooses the values that a replica should run. pace.ts says when it may take them. */
import { isAtOrBelow } from '../../../core/approval/index.js'
import { maxOf, minOf } from '../../../base/lists.js'
import { advanceRunning } from './advance.js'
import { checkValues } from './check.js'
import { isVague, type ValueFault } from './faults.js'
import { holdBack } from './hold-back/search.js'
import type { HoldBackSearch, ValidValues } from './hold-back/types.js'
import type { Missed } from './missed.js'
import type { Asking } from './questions.js'
import { selectAll } from './record.js'
import type { ValuesChoice, ReplicaObstacle, ValuesSelection, Situation } from './types.js'
import { isUnset, type Values } from './values.js'

type Finding = ValidValues | { readonly target: undefined; readonly fault: ValueFault }

/**
 * Returns the first of these that the program can take:
 * 1. the snapshot;
 * 2. the snapshot without the changes that are at fault;
 * 3. the running values, with each missed delivery that passes the check.
 */
export function* chooseTarget(
  situation: Situation,
  snapshot: Values,
  missed: Missed,
): Asking<ValuesChoice> {
  const { record, traits } = situation
  const newest = { ...selectAll(snapshot), isWhole: situation.isAheadOfStages !== true }
  const isUndone = missed.undoing.length > 0
  // The first values are over. The program will be stopped, so there is nothing to check.
  if (traits.mayStop && isUndone && isUnset(snapshot)) return { target: newest }

  const found = yield* findValidValues(situation, newest, isUndone ? 'any value' : 'new values')
  if (found.target !== undefined) return found
  if (record.running === undefined) {
    return { target: undefined, obstacle: locateFault(snapshot, found.fault) }
  }
  return yield* advanceRunning(situation, record.running, { snapshot, missed, fault: found.fault })
}

/** Returns these values without the changes that are at fault, or the fault if that does not help. */
export function* findValidValues(
  situation: Situation,
  newest: ValuesSelection,
  suspects: HoldBackSearch['suspects'] = 'any value',
): Asking<Finding> {
  const check: HoldBackSearch['check'] = (values) => checkValues(situation, values)
  const fault = yield* check(newest.values)
  if (fault === null) return { target: newest }
  const search: HoldBackSearch = { ...situation, newest, check, suspects }
  const found = situation.hasHistory ? yield* holdBack(search, fault) : undefined
  return found ?? { target: undefined, fault }
}

/** Blames the newest of the values that a fault names. A vague fault has refused the older ones too, so it gets the oldest. */
function locateFault(snapshot: Values, fault: ValueFault): ReplicaObstacle {
  const revisions = [...snapshot]
    .filter(([path]) => fault.paths.some((blamed) => isAtOrBelow(path, blamed)))
    .map(([, { revision }]) => revision)
  if (revisions.length === 0) return { revision: snapshot.revision, fault }
  return { revision: isVague(fault) ? minOf(revisions) : maxOf(revisions), fault }
}
