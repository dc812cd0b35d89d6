/** Finds the changes that only go back to what all readers have had, and so need neither stages nor a promotion. */
import { predates } from '../../approval/bodies/features.js'
import { isRestrictedBy, restrictionsAgainst } from '../../approval/read-rights.js'
import type { Op, Path, ProposeBody } from '../../approval/types.js'
import type { Activation } from '../events.js'
import { positionOf } from '../readers/rewrites.js'
import { isUnderReview } from '../state/change-index.js'
import { isSame, contentAfter, type Parts, contentAt } from '../state/config-tree.js'
import { inOwnSlice, loadHistory } from '../state/large-change.js'
import { writeRowId, type ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { findUnfinishedBefore, findUnratifiedBefore, findTemporaryBefore } from './rests-on.js'

export function onlyGoesBack(state: State, body: ProposeBody, partsOf: () => Parts): boolean {
  const change = body.target && state.changes.get(body.target.changeId)
  if (predates(state.governance, 'lateRollbacks')) return isStillWatched(state, change)
  // `checkTarget` refuses a rollback that is not exact, or whose values never reached all readers.
  return change !== undefined || undoesRollback(state, body, partsOf)
}

/**
 * A pre-approved rollback is no change that another could name as its target, so an ordinary change undoes it. That
 * change must decline its own rollback, which would repeat the harmful one.
 */
function undoesRollback(state: State, body: ProposeBody, partsOf: () => Parts): boolean {
  const { kind, ops, rollback, stages, changeId } = body
  if (kind !== 'config' || stages !== undefined || rollback?.plan !== 'none') return false
  const back = findLastRollback(state, ops[0]?.path ?? '')
  const writer = back && state.changes.get(back.changeId)
  if (writer === undefined || back?.written.length !== ops.length) return false
  // A choice has had neither stages nor a promotion.
  if (writer.isChoice) return false
  // Otherwise the answer would tell the author whether they have guessed a value that they may not read.
  const hidden = restrictionsAgainst(state.governance, body.person)
  if (ops.some(({ path }) => isRestrictedBy(hidden, path))) return false
  loadHistory(state, writer)
  const parts = partsOf()
  const bringsBack = (op: Op, at: number): boolean => {
    const { path, previousModRevision = 0 } = back.written[at] ?? {}
    return (
      op.path === path &&
      state.writeIndex.lastRevision(path) === back.index &&
      findUnfinishedBefore(state, back, path) === undefined &&
      findUnratifiedBefore(state, path, back.index) === undefined &&
      findTemporaryBefore(state, path, back.index) === undefined &&
      isSame(contentAfter(op, parts), contentAt(state, path, previousModRevision))
    )
  }
  return inOwnSlice(state, `undoes rollback ${changeId}`, ops, () => ops.every(bringsBack))
}

/** Returns the activation that wrote the path last, if it is a rollback. */
function findLastRollback(state: State, path: Path): Activation | undefined {
  const write = state.writes.get(writeRowId(path, state.writeIndex.lastRevision(path) ?? 0))
  const last = write && state.activations.get(positionOf(state, write))
  const isProposed = state.changes.get(last?.changeId ?? '')?.kind === 'rollback'
  return isProposed || last?.mode === 'rollback' ? last : undefined
}

/** Below feature level 16, a rollback was exempt only during the review or the bake of its target. */
function isStillWatched(state: State, target: ChangeRow | undefined): boolean {
  if (target === undefined) return false
  if (isUnderReview(target)) return true
  return target.bake !== undefined && state.logTime < (target.bake.until ?? Infinity)
}
