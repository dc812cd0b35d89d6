/** The end of an emergency that was not ratified in time. No freeze stops it, or it would outlast its approval. */
import { hasFeature } from '../../approval/bodies/features.js'
import type { Path, Revision } from '../../approval/types.js'
import { refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../../signing/json.js'
import { oneWayAmong } from '../after-state.js'
import type { ReadContext } from '../apply-context.js'
import { findMisfits } from '../check-values.js'
import { checkMayWrite } from '../epoch/earlier-changes.js'
import type { Activation } from '../events.js'
import { refuse } from '../refused.js'
import { isRollingOut, isUnderReview } from '../state/change-index.js'
import type { Write } from '../state/config-tree.js'
import { loadHistory } from '../state/large-change.js'
import { writeRowId, type ChangeRow, type Staged } from '../state/records.js'
import type { State } from '../state/state.js'
import { coverRestored, withoutIdleDeletions, type Covered } from './covered.js'
import { contentAt, restoringOp } from './plan.js'
import {
  findUnfinishedBefore,
  findUnratifiedBefore,
  stillRestsOn,
  withWhatTheyRestOn,
} from './rests-on.js'

/**
 * Restores each path that still holds the emergency's value, and refuses only if there is none. Below feature level 16,
 * it restores all paths or none.
 */
export function findLapse(context: ReadContext, change: ChangeRow): Covered {
  const { state } = context
  const activation = state.activationOf(change)
  const isDue = isUnderReview(change) && (change.review.until ?? Infinity) <= state.logTime
  invariant(activation !== undefined && isDue, 'A change lapses whose review has not run out.')
  const ended = checkMayWrite(state, change)
  if (ended !== null) return refuse(ended)
  loadHistory(state, change)
  const oneWay = oneWayAmong(state, change.paths)
  const restored = withWhatTheyRestOn(state, activation, restoredByLapse(state, activation))
  if (hasFeature(state.governance, 'lapseByPath')) {
    const held = restored.filter(({ op }) => stillRestsOn(state, activation, op.path))
    const left = findRuledOut(state, held)
    const writes = held.filter(({ op }) => !left.has(op.path))
    if (writes.length > 0) return { kind: 'covered', writes: withoutIdleDeletions(state, writes) }
  }
  if (oneWay.length === 0) return coverRestored(context, change, activation, restored)
  const message = machineText.oneWay({ list: oneWay.join(', ') })
  return refuse(refusal('ROLLBACK_CONFLICT', message, { paths: oneWay }))
}

/** Only a quorum can have made a path one-way since, or given it a schema that its old value fails. */
function findRuledOut(state: State, writes: readonly Write[]): ReadonlySet<Path> {
  const paths = writes.map(({ op }) => op.path)
  return new Set([...oneWayAmong(state, paths), ...findMisfits(state, writes)])
}

/** Returns the paths that would keep the emergency's value. */
export function findLeftByLapse({ state }: ReadContext, change: ChangeRow): readonly Path[] {
  const activation = state.activationOf(change)
  if (activation === undefined) return []
  const held = restoredByLapse(state, activation).filter(({ op }) =>
    stillRestsOn(state, activation, op.path),
  )
  return [...findRuledOut(state, held)]
}

function restoredByLapse(state: State, activation: Activation): readonly Write[] {
  return activation.written.map(({ path, previousModRevision }) => {
    const skips = findSkipped(state, path, activation.index)
    const skipped = skips === undefined ? undefined : state.writes.get(writeRowId(path, skips))
    const content = contentAt(state, path, skipped?.previousModRevision ?? previousModRevision)
    return { op: restoringOp(path, content), content, ...(skips !== undefined && { skips }) }
  })
}

/**
 * Returns the earliest write before `index` that must not come back: a value that only some readers had, or that of an
 * emergency which has lapsed. Otherwise either would let two people set a value for good.
 */
function findSkipped(state: State, path: Path, index: Revision): Revision | undefined {
  const { governance } = state
  if (!hasFeature(governance, 'authorities')) return undefined
  for (let skipped: Revision | undefined; ;) {
    const from: Revision = skipped ?? index
    const staged = findUnfinishedBefore(state, { index: from }, path)?.modRevision
    if (!hasFeature(governance, 'lapseByPath')) return staged
    const emergency = findUnratifiedBefore(state, path, from)
    const earlier = staged ?? (emergency?.closed && state.activationOf(emergency)?.index)
    if (earlier === undefined) return skipped
    skipped = earlier
  }
}

/** Returns the running rollouts whose other readers still get a value of this emergency, in changeId order. */
export function findRolloutsOver(state: State, { changeId, paths }: ChangeRow): readonly Staged[] {
  const found = new Map<string, Staged>()
  for (const path of state.stageIndex.rollingOut.size === 0 ? [] : paths) {
    const last = state.writeIndex.lastRevision(path) ?? 0
    const writer = state.changes.get(state.writes.get(writeRowId(path, last))?.changeId ?? '')
    if (isRollingOut(writer) && findUnratifiedBefore(state, path, last)?.changeId === changeId)
      found.set(writer.changeId, writer)
  }
  return [...found.values()].sort((a, b) => compareCodeUnits(a.changeId, b.changeId))
}
