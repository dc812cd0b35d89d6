/** Chooses the command that works now, to undo an active change or to move its rollout on. */
import { machineText, blockedText } from '../../base/refusals/machine-texts.js'
import { isText } from '../../base/refusals/read-texts.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeView, RolloutNeed } from '../queries/index.js'
import { isDependedOn, isRollbackFrozen, levelStaysText, raisesLevel } from './rollback-texts.js'

const commands: Readonly<Record<RolloutNeed, string>> = {
  rollback: 'rollback',
  pause: 'stage pause',
  resume: 'stage resume',
  waiver: 'stage resume',
}

const aims: Readonly<Record<RolloutNeed, string>> = {
  rollback: 'To roll it back',
  pause: 'To pause it',
  resume: 'To let it go on',
  waiver: 'To let its stage pass without reports',
}

export function rolloutCommand(needs: RolloutNeed, changeId: string): string {
  return `countersign ${commands[needs]} ${shortId(changeId)}`
}

export function rolloutAdvice(needs: RolloutNeed, changeId: string): string {
  return `${aims[needs]}: ${rolloutCommand(needs, changeId)}`
}

/** Undefined unless the change is paused, cannot go on, or has requests that lack signatures. */
export function steeringAdvice(change: ChangeView): string | undefined {
  const { changeId, state, rollout, explanation, wayBack: rollback } = change
  if (state !== 'ACTIVE') return undefined
  const isStuck = explanation.blocked.some(({ message }) =>
    isText(blockedText.templates.noFurtherStage, message),
  )
  if (isStuck) return undoAdvice(change)
  if (rollout?.state === 'paused') return rolloutAdvice('resume', changeId)
  if (rollback?.state === 'open' && rollback.asked.length > 0) return undoAdvice(change)
  return (rollout?.asked.length ?? 0) > 0 ? rolloutAdvice('pause', changeId) : undefined
}

export function undoAdvice(change: Pick<ChangeView, 'changeId' | 'wayBack'>): string {
  const command = rolloutCommand('rollback', change.changeId)
  if (change.wayBack?.state === 'open') return `To undo it: ${command}`
  return blockedUndoAdvice(change) ?? `To undo it with new approvals: ${command} --propose`
}

/** Says what to do if a proposed rollback would not help either. */
export function blockedUndoAdvice({
  wayBack: rollback,
}: Pick<ChangeView, 'wayBack'>): string | undefined {
  if (rollback === undefined) return undefined
  if (raisesLevel(rollback)) return levelStaysText
  if (isRollbackFrozen(rollback)) return 'A freeze stops its rollback. See: countersign freeze list'
  const instead = 'To undo it, propose a new change with the values that you want.'
  const [latest] = rollback.first
  if (latest !== undefined && isDependedOn(rollback)) {
    return `See the dependent change: countersign show ${shortId(latest)}`
  }
  if (latest !== undefined) {
    return `${instead} Or first undo the later change: countersign show ${shortId(latest)}`
  }
  return isText(machineText.templates.previousNotRolledOut, rollback.why) ? instead : undefined
}

/** For an active change. Undefined unless it is an emergency that people have not ratified yet. */
export function ratifyAdvice({
  changeId,
  review,
}: Pick<ChangeView, 'changeId' | 'review'>): string | undefined {
  if (review === undefined || review.state === 'ratified') return undefined
  return `As an emergency, it must still be ratified: countersign ratify ${shortId(changeId)}`
}
