/** The last resort, if holding changes back finds nothing: a replica keeps its own values, and adds each delivery that passes. */
import { heldChangesMax } from '../limits.js'
import { checkForGap, checkValues } from './check.js'
import type { ValueFault } from './faults.js'
import {
  applyWrites,
  isUndoing,
  type MissedDelivery,
  type Missed,
  type MissedWrite,
} from './missed.js'
import type { Asking } from './questions.js'
import type {
  ValuesChoice,
  HeldChange,
  ReplicaObstacle,
  ValuesSelection,
  Situation,
} from './types.js'
import { isSame, isUnset, type Values } from './values.js'

interface RefusedSnapshot {
  readonly snapshot: Values
  readonly missed: Missed
  readonly fault: ValueFault
}

interface Progress {
  readonly target: ValuesSelection
  /** The deliveries that did not pass, and that no later one has overwritten. The oldest comes first. */
  readonly refused: readonly ReplicaObstacle[]
}

export function* advanceRunning(
  situation: Situation,
  running: ValuesSelection,
  { snapshot, missed, fault }: RefusedSnapshot,
): Asking<ValuesChoice> {
  // First values are taken all together or not at all.
  const isDivisible = missed.isDivisible && !isUnset(running.values)
  // Without the history, a change that is held back may show only its harmless part, also through a later end.
  const stillHeld = situation.hasHistory ? [] : running.held
  const candidates = (isDivisible ? missed.deliveries : []).filter(
    (delivery) =>
      !mayHaveEnded(delivery, snapshot) &&
      !stillHeld.some((change) => mayBelongTo(delivery, change, running)),
  )
  const { target, refused } = yield* tryDeliveries(situation, running, missed, candidates)

  // The oldest is blamed, so that the nodes do not roll back a harmless change that waits behind it.
  const oldest = missed.deliveries[0]?.revision ?? snapshot.revision
  const obstacle = refused[0] ?? { revision: oldest, fault }
  if (situation.health === 'idle' && (yield* checkValues(situation, target.values)) !== null) {
    return { target: undefined, obstacle }
  }
  const lacksOnlyHeld = stillHeld.length > 0 && isDivisible && refused.length === 0
  return lacksOnlyHeld ? { target } : { target, obstacle }
}

function* tryDeliveries(
  situation: Situation,
  running: ValuesSelection,
  missed: Missed,
  deliveries: readonly MissedDelivery[],
): Asking<Progress> {
  let taken: readonly MissedWrite[] = []
  // Rollbacks and ends go first, or a rejected attempt with an older delivery would bring back what is over.
  const undoing = deliveries.flatMap(({ writes }) => writes.filter(isUndoing))
  if (undoing.length > 0) {
    const { values } = applyWrites(running, missed, undoing)
    if ((yield* checkValues(situation, values)) === null) taken = undoing
  }

  let refused: (MissedDelivery & ReplicaObstacle)[] = []
  for (const delivery of deliveries.slice(-heldChangesMax)) {
    const paths = new Set(delivery.writes.map(({ path }) => path))
    refused = refused.filter((older) => older.writes.some(({ path }) => !paths.has(path)))
    const writes = [...taken, ...delivery.writes]
    const { values } = applyWrites(running, missed, writes)
    const fault =
      (yield* checkValues(situation, values)) ?? checkForGap(situation, delivery.writes, values)
    if (fault === null) taken = writes
    else refused.push({ ...delivery, fault })
  }
  return { target: applyWrites(running, missed, taken), refused }
}

/** Once a temporary value is overwritten, no watch tells of its early end. */
function mayHaveEnded({ writes }: MissedDelivery, snapshot: Values): boolean {
  return writes.some(
    ({ path, value, endsAt }) => endsAt !== undefined && !isSame(value, snapshot.get(path)),
  )
}

function mayBelongTo(
  { revision }: MissedDelivery,
  change: HeldChange,
  running: ValuesSelection,
): boolean {
  return revision <= running.upTo || revision === change.revision || revision === change.deliveredAt
}
