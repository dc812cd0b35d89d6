/**
 * A change depends on those that it names in `dependsOn`, and on those whose settings it asserts. Its approvers signed it
 * only on top of them. So it waits until they are there to stay, and then holds up their pre-approved rollback.
 */
import { hasFeature } from '../approval/bodies/features.js'
import { isDeploymentPath } from '../approval/deployment-path.js'
import { isSystemPath } from '../approval/forms/path.js'
import { isLayoutPath } from '../approval/layout-path.js'
import { limits } from '../approval/limits.js'
import type { Hex16, Path, ProposeBody } from '../approval/types.js'
import { refusal, type Refusal } from '../base/errors.js'
import { machineText } from '../base/refusals/machine-texts.js'
import { shortId } from '../base/short-id.js'
import type { ApplyContext, ReadContext } from './apply-context.js'
import { signerBefore } from './readers/rewrites.js'
import { isRollingOut, isUnderReview } from './state/change-index.js'
import { loadHistory } from './state/large-change.js'
import type { ChangeRow } from './state/records.js'
import type { State } from './state/state.js'

function findDependencies(state: State, { dependsOn = [], asserts = [] }: ProposeBody): Hex16[] {
  // Nothing may hold up the revocation of a right or of a deployment, which many changes assert as a matter of course.
  const asserted = asserts
    .filter(({ path }) => !isSystemPath(path) && !isDeploymentPath(path))
    .flatMap(({ path }) => findSigner(state, path) ?? [])
    .filter((change) => change.state === 'ACTIVE')
  return [...new Set([...dependsOn, ...asserted.map(({ changeId }) => changeId)])]
}

/** Returns the change that approved what the path had before this index, also if a rollback has brought that back. */
function findSigner(state: State, path: Path, index = Infinity): ChangeRow | undefined {
  const activation = state.activations.get(signerBefore(state, path, index))
  return activation && state.changes.get(activation.changeId)
}

/** Every dependency must be ACTIVE and fully rolled out. Only an emergency builds on one that may still lapse. */
export function dependencyObstacle(
  { state, reader }: ReadContext,
  change: ChangeRow,
): Refusal | null {
  const { changes } = state
  const body = reader.body(change)
  const isStrict = hasFeature(state.governance, 'dependents') && change.kind !== 'emergency'
  const mayLapse = (row: ChangeRow | undefined): boolean =>
    isStrict && row !== undefined && isUnderReview(row)
  const waitsFor = (isStrict ? findDependencies(state, body) : (body.dependsOn ?? [])).filter(
    (id) => {
      const row = changes.get(id)
      return row?.state !== 'ACTIVE' || isRollingOut(row) || mayLapse(row)
    },
  )
  if (waitsFor.length === 0) return null
  const isStaged = waitsFor.some((id) => isRollingOut(changes.get(id)))
  const text = isStaged ? machineText.dependencyNotRolledOut : machineText.dependencyNotActive
  const emergency = waitsFor.find((id) => mayLapse(changes.get(id)))
  const message =
    emergency === undefined
      ? text({ ids: waitsFor.join(', ') })
      : `It depends on the emergency ${emergency}, which must be ratified first.`
  return refusal('DEP_NOT_READY', message, {
    changes: waitsFor.map((id) => ({ changeId: id, state: changes.get(id)?.state ?? 'unknown' })),
  })
}

/** Runs at the activation of a change. `activation` is the key of its row. */
export function recordDependent(
  { state }: ApplyContext,
  body: ProposeBody,
  activation: string,
): void {
  if (!hasFeature(state.governance, 'dependents')) return
  for (const id of findDependencies(state, body)) {
    state.dependents.put(`${id}@${activation}`, { changeId: body.changeId })
  }
}

/** Yields the active changes that depend on this one, and of which readers still get a value. The newest comes first. */
export function* findDependents(
  state: State,
  { changeId }: Pick<ChangeRow, 'changeId'>,
): Generator<ChangeRow> {
  for (const id of state.dependents.lastIds(`${changeId}@`, limits.dependentsCheckedMax)) {
    const dependent = state.changes.get(state.dependents.get(id)?.changeId ?? '')
    if (dependent?.state === 'ACTIVE' && isInUse(state, dependent)) yield dependent
  }
}

function isInUse(state: State, change: ChangeRow): boolean {
  loadHistory(state, change)
  const settings = change.paths.filter((path) => !isLayoutPath(path))
  return (settings.length > 0 ? settings : change.paths).some((path) => {
    let signer = findSigner(state, path)
    // Under a rollout or an emergency, the earlier value is still in use, or may come back by itself.
    while (signer !== undefined && signer.changeId !== change.changeId) {
      const { index = 0 } = state.activationOf(signer) ?? {}
      if (!isRollingOut(signer) && !isUnderReview(signer)) return false
      signer = findSigner(state, path, index)
    }
    return signer !== undefined
  })
}

/** Refuses the pre-approved rollback of a change that others depend on. */
export function checkNoDependents(state: State, change: ChangeRow): Refusal | null {
  // A rollout or an emergency must be able to end, and a deployment to be revoked.
  if (isRollingOut(change) || isUnderReview(change) || change.paths.every(isDeploymentPath))
    return null
  const instead = `have the rollback approved: countersign rollback ${shortId(change.changeId)} --propose`
  for (const dependent of findDependents(state, change)) {
    // Otherwise two people could take the rollback away from any change, by an emergency or on a low-risk path.
    const signers = dependent.review
      ? dependent.review.ratified?.by
      : state.activationOf(dependent)?.counted
    if (signers === undefined || signers.length < 2) continue
    const { changeId } = dependent
    const message = `Change ${shortId(changeId)} is active and depends on this one. Roll that back first, or ${instead}`
    return refusal('DEPENDED_ON', message, { changeId })
  }
  const most = limits.dependentsCheckedMax
  if (state.dependents.lastIds(`${change.changeId}@`, most + 1).length <= most) return null
  return refusal(
    'DEPENDED_ON',
    `More than ${most} changes have depended on this one, so ${instead}`,
  )
}
