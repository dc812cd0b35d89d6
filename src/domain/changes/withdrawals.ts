/** Reads why a job has withdrawn one of its changes. */
import type { Hex16 } from '../../core/approval/index.js'
import { replacementIn } from '../../base/stored-marks.js'
import type { ChangeView } from '../queries/index.js'
import { verifiedComment } from './objections.js'

/** The comment with which a job withdraws a second change that can never take effect. */
export const strandedComment = 'The change that it follows has ended.'

export function withdrawalComment({
  state,
  actions,
}: Pick<ChangeView, 'state' | 'actions'>): string | undefined {
  const withdrawal = actions.findLast(({ action }) => action === 'withdraw')
  return state === 'WITHDRAWN' && withdrawal !== undefined ? verifiedComment(withdrawal) : undefined
}

/** Returns the newer change for which this one was withdrawn. */
export function replacementOf(change: Pick<ChangeView, 'state' | 'actions'>): Hex16 | undefined {
  return replacementIn(withdrawalComment(change) ?? '')
}
