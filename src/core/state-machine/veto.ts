/** Decides when rejections close a change. */
import { predates } from '../approval/bodies/features.js'
import { isDeploymentPath } from '../approval/deployment-path.js'
import { isVetoed } from '../approval/rules/quorum.js'
import type { Id, Path } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { compareCodeUnits } from '../signing/json.js'
import type { ReadContext } from './apply-context.js'
import { whyRejectFails } from './counted-approvals.js'
import type { ChangeRow } from './state/records.js'

export interface Veto {
  readonly change: ChangeRow
  readonly reason: Refusal
}

/**
 * Returns the changes that this change's rejections close: itself, then its twins. Empty if they are not a veto. A twin
 * is an open change that approves one of the same deployments, and whose own rules give the same people a veto.
 */
export function vetoesBy(context: ReadContext, change: ChangeRow): readonly Veto[] {
  const rejectedBy = countedRejecters(context, change)
  if (!fillVeto(context, change, rejectedBy)) return []
  const names = rejectedBy.join(', ')
  const own = { change, reason: refusal('NOT_APPROVED', `Rejected by ${names}.`, { rejectedBy }) }
  if (predates(context.state.governance, 'safeguards')) return [own]
  const { changeId } = change
  const message = `Rejected by ${names} in change ${changeId}, which asks for the same deployment.`
  const reason = refusal('NOT_APPROVED', message, { rejectedBy, rejectedIn: changeId })
  const twins = findTwins(context, change).filter((twin) => fillVeto(context, twin, rejectedBy))
  return [own, ...twins.map((twin) => ({ change: twin, reason }))]
}

function countedRejecters(context: ReadContext, change: ChangeRow): readonly Id[] {
  const rejecters: Id[] = []
  for (const [person, row] of context.state.decisionIndex.latest(change.changeId)) {
    if (row.word !== 'reject') continue
    if (whyRejectFails(context, change, row) === null) rejecters.push(person)
  }
  return rejecters.sort(compareCodeUnits)
}

function fillVeto(context: ReadContext, change: ChangeRow, rejecters: readonly Id[]): boolean {
  if (rejecters.length === 0) return false
  return isVetoed(context.reader.binding(change).rules, context.state.governance, rejecters)
}

function findTwins(context: ReadContext, change: ChangeRow): readonly ChangeRow[] {
  const { changeIndex, changes } = context.state
  const vetoed = new Set(deploymentsApprovedBy(context, change))
  return [...changeIndex.openOn(vetoed)]
    .filter((id) => id !== change.changeId)
    .sort(compareCodeUnits)
    .flatMap((id) => changes.get(id) ?? [])
    .filter((other) => deploymentsApprovedBy(context, other).some((path) => vetoed.has(path)))
}

function deploymentsApprovedBy({ reader }: ReadContext, change: ChangeRow): readonly Path[] {
  return reader
    .body(change)
    .ops.filter(({ action, path }) => action === 'put' && isDeploymentPath(path))
    .map(({ path }) => path)
}
