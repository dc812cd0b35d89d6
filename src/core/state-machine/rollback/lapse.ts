/** The end of an emergency that was not ratified in time. No freeze stops it, or it would outlast its approval. */
import { predates } from '../../approval/bodies/features.js'
import type { Path } from '../../approval/types.js'
import { refusal } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../../signing/json.js'
import { oneWayAmong } from '../after-state.js'
import type { ReadContext } from '../apply-context.js'
import { findMisfits } from '../check-values.js'
import { checkMayWrite } from '../epoch/earlier-changes.js'
import type { Activation } from '../events.js'
import { refuse } from '../refused.js'
import { isUnderReview } from '../state/change-index.js'
import { type Write, contentAt, restoringOp } from '../state/config-tree.js'
import { loadHistory } from '../state/large-change.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { coverRestored, withoutIdleDeletions, type Covered } from './covered.js'
import {
  findLapsedUnder,
  findUnfinishedBefore,
  unsettledBefore,
  stillRestsOn,
  withWhatTheyRestOn,
} from './rests-on.js'

/** Restores each path that still holds the emergency's value, and refuses only if there is none. */
export function findLapse(context: ReadContext, change: ChangeRow): Covered {
  const { state } = context
  const activation = state.activationOf(change)
  const isDue = isUnderReview(change) && (change.review.until ?? Infinity) <= state.logTime
  invariant(activation !== undefined && isDue, 'A change lapses whose review has not run out.')
  const ended = checkMayWrite(state, change)
  if (ended !== null) return refuse(ended)
  // Its other paths stay too, or a user could be left with another's password.
  if (change.review.retiresSecret) {
    const message = 'It has replaced a secret, and the old one may no longer work.'
    return refuse(refusal('ROLLBACK_CONFLICT', message))
  }
  loadHistory(state, change)
  const restored = withWhatTheyRestOn(state, activation, restoredByLapse(state, activation))
  if (predates(state.governance, 'lapseByPath'))
    return coverAllOrNone(context, change, activation, restored)
  const resting = restored.filter(({ op }) => stillRestsOn(state, activation, op.path))
  const left = findRuledOut(state, change, resting)
  const writes = resting.filter(({ op }) => !left.has(op.path))
  if (writes.length > 0) return { kind: 'covered', writes: withoutIdleDeletions(state, writes) }
  return coverAllOrNone(context, change, activation, restored)
}

/** Says why no path can go back. Below feature level 16, it decided every lapse. */
function coverAllOrNone(
  context: ReadContext,
  change: ChangeRow,
  activation: Activation,
  restored: readonly Write[],
): Covered {
  const oneWay = oneWayAmong(context.state, change.paths)
  if (oneWay.length === 0) return coverRestored(context, change, activation, restored)
  const message = machineText.oneWay({ list: oneWay.join(', ') })
  return refuse(refusal('ROLLBACK_CONFLICT', message, { paths: oneWay }))
}

/** Only a quorum can have made a path one-way since, or given it a schema that its old value fails. */
function findRuledOut(
  state: State,
  change: ChangeRow,
  writes: readonly Write[],
): ReadonlySet<Path> {
  const paths = writes.map(({ op }) => op.path)
  return new Set([
    ...oneWayAmong(state, paths),
    ...findMisfits(state, writes, state.activationOf(change)?.index ?? 0),
    // That emergency lapsed while one of these two reasons held.
    ...paths.filter((path) => findLapsedUnder(state, path, change) !== undefined),
  ])
}

/** Returns the paths that would keep the emergency's value. */
export function findLeftByLapse({ state }: ReadContext, change: ChangeRow): readonly Path[] {
  const activation = state.activationOf(change)
  if (activation === undefined) return []
  const resting = restoredByLapse(state, activation).filter(({ op }) =>
    stillRestsOn(state, activation, op.path),
  )
  return [...findRuledOut(state, change, resting)]
}

/**
 * Where the emergency has replaced a value that only some readers had, they all get the one before that. Otherwise any
 * unfinished rollout would let two people set a value for good.
 */
function restoredByLapse(state: State, activation: Activation): readonly Write[] {
  return activation.written.map((own) => {
    const staged = predates(state.governance, 'authorities')
      ? undefined
      : findUnfinishedBefore(state, activation, own.path)
    const { path, previousModRevision } = staged ?? own
    const content = contentAt(state, path, previousModRevision)
    return { op: restoringOp(path, content), content, ...(staged && { skips: staged.modRevision }) }
  })
}

/** Returns the topmost rollouts and emergencies under which a value of this one still lies, in changeId order. */
export function findUnsettledOver(
  state: State,
  { changeId, paths }: ChangeRow,
): readonly ChangeRow[] {
  if (predates(state.governance, 'lapseByPath')) return []
  const found = new Map<string, ChangeRow>()
  for (const path of paths) {
    const [top, ...under] = unsettledBefore(state, path, Infinity)
    if (top?.state === 'ACTIVE' && under.some((one) => one.changeId === changeId))
      found.set(top.changeId, top)
  }
  return [...found.values()].sort((a, b) => compareCodeUnits(a.changeId, b.changeId))
}
