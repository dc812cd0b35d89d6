/** Says whether the detectors could roll a change back now, so that nobody is told to wait for a rollback in vain. */
import { replicaReportsTrigger, type Hex16, type Ms } from '../../../core/approval/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { findRollback } from '../../../core/state-machine/rollback/covered.js'
import { checkDetector, isAutomationOn } from '../../../core/state-machine/rollback/detect.js'
import { filledBy, grantUntil, usableGrant } from '../../../core/state-machine/rollback/grant.js'
import type { RollbackObstacle } from '../../rollouts/index.js'
import { actingTriggers } from './acting-triggers.js'

/** Log time stands still on an idle cluster, so the caller gives the time. */
export function findRollbackObstacle(
  context: ReadContext,
  changeId: Hex16,
  nowMs: Ms,
): RollbackObstacle | undefined {
  const change = context.state.changes.get(changeId)
  const found = change && usableGrant(context, change)
  if (change === undefined || found?.kind !== 'granted') return 'no-rollback'
  const { grant, activation } = found
  if (nowMs >= (grantUntil(change, grant) ?? Infinity)) return 'no-rollback'
  const triggers = actingTriggers(
    context.state,
    { ...activation, paths: change.paths },
    grant.triggers,
  )
  if (activation.reports === undefined)
    return { withoutReports: grant.by.map(({ policy, rule }) => ({ policy, rule })) }
  if (!triggers.includes(replicaReportsTrigger)) return 'no-reports'
  if (!isAutomationOn(context)) return 'turned-off'
  if (filledBy(context, grant, requestsOfAllDetectors(context)) === null) return 'no-detectors'
  return findRollback(context, change).kind === 'refused' ? 'blocked' : undefined
}

function requestsOfAllDetectors(context: ReadContext): Parameters<typeof filledBy>[2] {
  const { governance } = context.state
  const requests = [...governance.keys()].flatMap(({ status, uses, person }) => {
    const holder = status === 'active' && uses.includes('detect') && governance.person(person)
    const counts = holder && holder.status === 'active' && checkDetector(context, holder) === null
    return counts ? [[person, { keyId: '', messageDigest: '' }] as const] : []
  })
  return new Map(requests)
}
