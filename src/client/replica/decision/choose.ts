/** Chooses the values that a unit should run, whatever the turn. */
import { isAtOrBelow } from '../../../core/approval/index.js'
import { maxOf, minOf } from '../../../base/lists.js'
import { heldChangesMax } from '../limits.js'
import { checkOf, gapAfter } from './check.js'
import { isVague, type Fault } from './faults.js'
import { holdBack } from './hold-back.js'
import { isUndoing, withWrites, type Delivery, type Missed } from './missed.js'
import type { Asking } from './questions.js'
import { selectAll } from './record.js'
import type { Choice, Obstacle, Selection, Situation } from './types.js'
import { isSame, isUnset, type Values } from './values.js'

/**
 * Returns the first of these that the program can take:
 * 1. the snapshot;
 * 2. the snapshot without the changes that are at fault;
 * 3. the running values, with each missed delivery that passes the check.
 */
export function* choose(situation: Situation, snapshot: Values, missed: Missed): Asking<Choice> {
  const newest = selectAll(snapshot)
  const isAdded = missed.undoing.length === 0
  if (situation.traits.mayStop && isUnset(snapshot) && !isAdded) return { target: newest }
  const found = yield* acceptable(situation, newest, isAdded)
  return 'target' in found ? found : yield* advance(situation, snapshot, missed, found)
}

/** Returns these values without the changes that are at fault, or the fault if that does not help. */
export function* acceptable(
  situation: Situation,
  newest: Selection,
  isAdded = false,
  isLenient = false,
): Asking<Choice | Fault> {
  const check = checkOf(situation, isLenient)
  const fault = yield* check(newest.values)
  if (fault === null) return { target: newest }
  const search = { ...situation, newest, check, isAdded }
  const choice = situation.hasHistory ? yield* holdBack(search, fault) : undefined
  // A check that passes nothing must not keep a service from ever getting values.
  return choice ?? (isLenient ? fault : yield* acceptable(situation, newest, isAdded, true))
}

function* advance(
  situation: Situation,
  snapshot: Values,
  missed: Missed,
  fault: Fault,
): Asking<Choice> {
  const { record, health } = situation
  const { running } = record
  const check = checkOf(situation, true)
  if (running === undefined) return { target: undefined, obstacle: obstacleIn(snapshot, fault) }
  let refused: readonly (Delivery & Obstacle)[] = []
  const isDivisible = missed.isDivisible && !isUnset(running.values)
  // Without the history, a change that is held back may show only its harmless part, also through a later end.
  const held = situation.hasHistory ? [] : running.held
  // Once a temporary value is overwritten, no watch tells of its early end.
  const mayHaveEnded = ({ path, value, endsAt }: Delivery['writes'][number]): boolean =>
    endsAt !== undefined && !isSame(value, snapshot.get(path))
  const lacked = missed.deliveries.filter(
    ({ revision, writes }) =>
      !writes.some(mayHaveEnded) &&
      !held.some(
        (one) => revision <= running.upTo || [one.revision, one.deliveredAt].includes(revision),
      ),
  )
  // Rollbacks and ends go first, or a rejected attempt with an older delivery would bring back what is over.
  const undoing = isDivisible ? lacked.flatMap(({ writes }) => writes.filter(isUndoing)) : []
  const isUndone =
    undoing.length > 0 && (yield* check(withWrites(running, missed, undoing).values)) === null
  let taken = isUndone ? undoing : []
  for (const delivery of isDivisible ? lacked.slice(-heldChangesMax) : []) {
    const writes = [...taken, ...delivery.writes]
    const { values } = withWrites(running, missed, writes)
    const its = (yield* check(values)) ?? gapAfter(situation, delivery.writes, values)
    if (its === null) taken = writes
    const paths = new Set(delivery.writes.map(({ path }) => path))
    refused = refused.filter((one) => !one.writes.every(({ path }) => paths.has(path)))
    if (its !== null) refused = [...refused, { ...delivery, fault: its }]
  }
  const target = withWrites(running, missed, taken)
  const isUsable = health !== 'idle' || (yield* check(target.values)) === null
  if (held.length > 0 && isDivisible && isUsable && refused.length === 0) return { target }
  // The oldest is blamed, so that the nodes do not roll back a harmless change that waits behind it.
  const revision = missed.deliveries[0]?.revision ?? snapshot.revision
  return { target: isUsable ? target : undefined, obstacle: refused[0] ?? { revision, fault } }
}

function obstacleIn(snapshot: Values, fault: Fault): Obstacle {
  const revisions = [...snapshot]
    .filter(([path]) => fault.paths.some((blamed) => isAtOrBelow(path, blamed)))
    .map(([, { revision }]) => revision)
  if (revisions.length === 0) return { revision: snapshot.revision, fault }
  return { revision: isVague(fault) ? minOf(revisions) : maxOf(revisions), fault }
}
