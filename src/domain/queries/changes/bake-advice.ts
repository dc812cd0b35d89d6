/** Says what can be done about an earlier change on the same paths, and what each way does to the waiting change. */
import { atPath } from '../../../core/approval/forms/path-list.js'
import type { Refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { bakesUnder } from '../../../core/state-machine/guard.js'
import { findRollback } from '../../../core/state-machine/rollback/covered.js'
import { findReplaced } from '../../../core/state-machine/stages/replacement.js'
import { isRollingOut } from '../../../core/state-machine/state/change-index.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'

export function withBakeAdvice(
  context: ReadContext,
  change: ChangeRow,
  obstacle: Refusal,
): Refusal {
  const { state, reader } = context
  const replaced = findReplaced(state, reader.body(change))
  if (replaced !== undefined && obstacle.details?.['replaces'] !== undefined) {
    return { ...obstacle, message: replacementText(context, change, replaced) }
  }
  const bakes = bakesUnder(context, change)
  const which = bakes.map((bake) => `change ${shortId(bake.change)} wrote ${bake.path}`)
  const earlier = [...new Set(bakes.map((bake) => bake.change))].map((id) => state.changes.get(id))
  const rollout = earlier.find(isRollingOut)
  const replaceable =
    replaced === undefined && rollout && mayReplace(context, change, rollout) && rollout.changeId
  const sentences = [
    `An earlier change is still ${rollout ? 'being rolled out' : 'in its bake time'}: ${which.join(', ')}.`,
    'Wait until that is over. Changes to other paths do not have to wait.',
    'Its rollback would make this change stale, so that it must be proposed and approved again.',
    replaceable &&
      `To replace the rollout instead${change.state === 'APPROVED' ? ', with new approvals' : ''}: countersign revise ${shortId(change.changeId)} --replace ${shortId(replaceable)}`,
  ]
  return {
    ...obstacle,
    message: sentences.filter(Boolean).join(' '),
    details: { ...obstacle.details, bakes, ...(replaceable && { replaceable }) },
  }
}

function mayReplace(
  { state, reader }: ReadContext,
  change: ChangeRow,
  rollout: ChangeRow,
): boolean {
  if (change.kind !== 'config') return false
  const { grant, written = [] } = state.activationOf(rollout) ?? {}
  const { ops } = reader.body(change)
  return (
    grant?.plan === 'inverse' &&
    written.every(
      ({ path, modRevision, previousModRevision }) =>
        state.writeIndex.lastRevision(path) === modRevision &&
        (previousModRevision > 0 || atPath(ops, path)?.action !== 'delete'),
    )
  )
}

function replacementText(context: ReadContext, change: ChangeRow, replaced: ChangeRow): string {
  const id = shortId(replaced.changeId)
  const found = findRollback(context, replaced)
  const rollBack = `To roll it back now, which keeps the approvals of this change: countersign rollback ${id}`
  if (!isRollingOut(replaced)) {
    const buildOn = `To build on it instead, with new approvals: countersign revise ${shortId(change.changeId)}`
    const ways = found.kind === 'refused' ? buildOn : `${rollBack}. ${buildOn}`
    return `It replaces change ${id}, which has reached all replicas meanwhile. ${ways}`
  }
  if (found.kind === 'refused') {
    return `It replaces change ${id}, which cannot be rolled back now. See why: countersign show ${id}`
  }
  const isAutomatic = change.state === 'OPEN' && context.reader.body(change).activate !== 'manual'
  const when = isAutomatic ? ' The approvals do that, if the approvers may roll it back.' : ''
  return `It replaces change ${id}, which must be rolled back first.${when} ${rollBack}`
}
