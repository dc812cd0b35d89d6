/** Ends the switches of a flag that is deleted, so that they neither bring it back nor fit a later flag of its name. */
import { hasFeature } from '../../approval/bodies/features.js'
import type { StandingApproval } from '../../approval/documents/types.js'
import { sortedIds } from '../../approval/governed.js'
import { vitalPathOf } from '../../approval/rules/flag-steps.js'
import { flagPathsOf } from '../../approval/rules/standing.js'
import type { Hex16, Op, Path } from '../../approval/types.js'
import type { ApplyContext } from '../apply-context.js'
import type { State } from '../state/state.js'
import { findStanding } from './in-force.js'

/** Returns the paths of the approval whose flags go with these deleted paths. */
export function flagsDeletedBy(
  { writeIndex }: State,
  approval: StandingApproval,
  deleted: ReadonlySet<Path>,
): readonly Path[] {
  return flagPathsOf(approval).filter((path) => {
    const vital = vitalPathOf(path)
    return deleted.has(vital) || (deleted.has(path) && writeIndex.lastRevision(vital) === undefined)
  })
}

export const deletedBy = (ops: readonly Op[]): ReadonlySet<Path> =>
  new Set(ops.flatMap(({ action, path }) => (action === 'delete' ? path : [])))

/** Runs after all writes. `writer` is the change under whose id they were made. */
export function endSwitchesOfDeleted(
  { state, index }: ApplyContext,
  writer: Hex16,
  ops: readonly Op[],
): void {
  const { governance, changes } = state
  if (!hasFeature(governance, 'flagSwitches') || governance.standing.size === 0) return
  const deleted = deletedBy(ops)
  // A switch may set a flag that has no value. Undoing that deletes nothing that people have approved.
  if (deleted.size === 0 || changes.get(writer)?.isChoice) return
  const isOwn = state.activationOf(changes.get(writer))?.index === index
  for (const name of sortedIds(governance.standing.keys())) {
    const document = governance.standing.get(name)
    const paths = document ? flagsDeletedBy(state, document, deleted) : []
    const change = paths.length === 0 ? undefined : findStanding(state, name)?.change
    if (change === undefined) continue
    const added = paths.map((path) => (isOwn ? { path, changeId: writer } : { path }))
    const deletedFlags = [...(change.deletedFlags ?? []), ...added]
    changes.put(change.changeId, { ...change, deletedFlags, updatedIndex: index })
  }
}
