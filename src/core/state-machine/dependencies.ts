/**
 * A change depends on those that it names in `dependsOn`, and on those whose settings it asserts. Its approvers signed it
 * only on top of them. So it waits until they are there to stay, and then holds up their pre-approved rollback.
 */
import { predates } from '../approval/bodies/features.js'
import { isDeploymentPath } from '../approval/deployment-path.js'
import { isSystemPath } from '../approval/forms/path.js'
import { limits } from '../approval/limits.js'
import type { Hex16, Path, ProposeBody } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText, blockedText } from '../../base/refusals/machine-texts.js'
import { shortId } from '../../base/short-id.js'
import type { ApplyContext, ReadContext } from './apply-context.js'
import { findFollowed } from './promotion/links.js'
import { signerBefore } from './readers/rewrites.js'
import { writeBefore } from './rollback/rests-on.js'
import { isRollingOut, isUnderReview } from './state/change-index.js'
import { indexOfActivationRowId, type ChangeRow } from './state/records.js'
import type { State } from './state/state.js'

/** Nothing may hold up the revocation of a right or of a deployment. */
export const isRevocable = (path: Path): boolean => isSystemPath(path) || isDeploymentPath(path)

export function findDependencies(
  state: State,
  { dependsOn = [], asserts = [] }: ProposeBody,
  index = Infinity,
): Hex16[] {
  const asserted = asserts
    .filter(({ path }) => !isRevocable(path))
    .flatMap(({ path }) => findSigners(state, path, index))
    .filter((change) => change.state === 'ACTIVE')
  return [...new Set([...dependsOn, ...asserted.map(({ changeId }) => changeId)])]
}

/**
 * Returns the change that approved what the path had before this index, also if a rollback has brought that back. What a
 * proposed rollback restores still ends with the emergency or temporary change that it came from, so that counts too.
 */
function findSigners(state: State, path: Path, index: number): readonly ChangeRow[] {
  const signer = state.activations.get(signerBefore(state, path, index))?.changeId
  const origin = writeBefore(state, path, index)?.restsOn
  return [signer, origin].flatMap((id) => (id === undefined ? [] : (state.changes.get(id) ?? [])))
}

/** Every dependency must be ACTIVE and fully rolled out. Only an emergency builds on one that may still lapse. */
export function dependencyObstacle(
  { state, reader }: ReadContext,
  change: ChangeRow,
): Refusal | null {
  const body = reader.body(change)
  if (predates(state.governance, 'dependents')) return checkNamedDependencies(state, body)
  if (change.kind === 'emergency') return checkNamedDependencies(state, body)
  const mayLapse = (id: Hex16): boolean => {
    const row = state.changes.get(id)
    return row !== undefined && isUnderReview(row)
  }
  const waitsFor = findDependencies(state, body).filter(
    (id) => isAwaited(state, id) || mayLapse(id),
  )
  if (waitsFor.length === 0) return checkBuildsOnLasting(state, body)
  return notReady(state, waitsFor, waitsFor.find(mayLapse))
}

/** Looks only at `dependsOn`, and lets a dependency count that may still lapse or end. */
function checkNamedDependencies(state: State, { dependsOn = [] }: ProposeBody): Refusal | null {
  const waitsFor = dependsOn.filter((id) => isAwaited(state, id))
  return waitsFor.length === 0 ? null : notReady(state, waitsFor)
}

function isAwaited({ changes }: State, id: Hex16): boolean {
  const row = changes.get(id)
  return row?.state !== 'ACTIVE' || isRollingOut(row)
}

function notReady({ changes }: State, waitsFor: readonly Hex16[], emergency?: Hex16): Refusal {
  const isStaged = waitsFor.some((id) => isRollingOut(changes.get(id)))
  const text = isStaged ? machineText.dependencyNotRolledOut : machineText.dependencyNotActive
  const message =
    emergency === undefined
      ? text({ ids: waitsFor.join(', ') })
      : `It depends on the emergency ${emergency}, which must be ratified first.`
  return refusal('DEP_NOT_READY', message, {
    changes: waitsFor.map((id) => ({ changeId: id, state: changes.get(id)?.state ?? 'unknown' })),
  })
}

/** Nothing holds up the end of a temporary change, so a lasting one cannot rely on it. */
function checkBuildsOnLasting(state: State, body: ProposeBody): Refusal | null {
  if (body.lasts !== undefined) return null
  const changeId = findDependencies(state, body).find((id) => {
    const { end } = state.changes.get(id) ?? {}
    return end !== undefined && end.kept === undefined
  })
  if (changeId === undefined) return null
  const message = `It depends on the temporary change ${changeId}. Give it an end too, or propose it with those values.`
  return refusal('DEP_NOT_READY', message, { changes: [{ changeId, state: 'ACTIVE' }] })
}

/** A weak dependent holds nothing up, or two people could take any rollback away by an emergency or a low-risk path. */
type Weight = 'firm' | 'weak'

/** Runs when a change is activated or ratified. `approvals` are those that make it last. */
export function recordDependent(
  { state, reader }: ApplyContext,
  change: ChangeRow,
  approvals: number,
): void {
  if (predates(state.governance, 'dependents')) return
  const { changeId, activation = '' } = change
  const weight: Weight = approvals < 2 ? 'weak' : 'firm'
  // A dependency can have been activated earlier in the same entry.
  const index = indexOfActivationRowId(activation) + 1
  const body = reader.body(change)
  const followed = new Set(findFollowed(state, body).map((one) => one.changeId))
  for (const id of findDependencies(state, body, index)) {
    if (followed.has(id)) continue
    state.dependents.put(`${id}@${weight}@${activation}`, { changeId })
  }
}

/** Returns the latest active changes that depend on this one, the newest of each weight first. */
export function findDependents(
  { dependents, changes }: State,
  { changeId }: Pick<ChangeRow, 'changeId'>,
  weights: readonly Weight[] = ['firm', 'weak'],
): readonly Hex16[] {
  const ids = weights
    .flatMap((weight) => dependents.lastIds(`${changeId}@${weight}@`, limits.dependentsCheckedMax))
    .flatMap((id) => dependents.get(id)?.changeId ?? [])
  return [...new Set(ids)].filter((id) => changes.get(id)?.state === 'ACTIVE')
}

/** Refuses the pre-approved rollback of a change that others depend on. One that is overwritten counts, since it may come back. */
export function checkNoDependents(state: State, change: ChangeRow): Refusal | null {
  // A rollout or an emergency must be able to end.
  if (isRollingOut(change) || isUnderReview(change) || change.paths.every(isRevocable)) return null
  const own = shortId(change.changeId)
  const [changeId] = findDependents(state, change, ['firm'])
  if (changeId !== undefined) {
    const message = blockedText.dependedOn({ dependent: shortId(changeId), change: own })
    return refusal('DEPENDED_ON', message, { changeId })
  }
  const most = limits.dependentsCheckedMax
  if (state.dependents.lastIds(`${change.changeId}@firm@`, most + 1).length <= most) return null
  return refusal('DEPENDED_ON', blockedText.tooManyDependents({ most, change: own }))
}
