/** Says what a person has just signed, and what it did. */
import { meaningOf, type ChangeAction } from '../../domain/changes/index.js'
import type { Consequence } from '../../domain/review/index.js'
import type { Submitted } from '../keys/signer.js'
import type { OpenedChange } from './open-answer.js'

interface Signature {
  readonly action: ChangeAction
  /** The change as it was just before the signature. */
  readonly before: OpenedChange
  /** What was predicted then. The answer has only the state, which many signatures leave as it is. */
  readonly effect: Consequence['effect']
}

export function signedText(signature: Signature, result: Submitted): string {
  return `Signed. ${whatItDid(signature, result)}`
}

function whatItDid({ action, before, effect }: Signature, { state }: Submitted): string {
  const isLast = effect !== 'recorded'
  switch (meaningOf(action, before.change)) {
    case 'approve':
      if (state === 'ACTIVE') return 'It took effect with your approval.'
      if (state === 'OPEN') return 'Your approval is recorded. The change needs more.'
      return state === 'APPROVED'
        ? 'Your approval is recorded. The change has enough, but is not active yet.'
        : 'Your approval is recorded.'
    case 'reject':
      return state === 'REJECTED'
        ? 'Your rejection has closed the change.'
        : 'Your rejection is recorded. It does not stop the change.'
    case 'revoke':
      return 'Your approval no longer counts.'
    case 'ratify':
      return isLast
        ? 'Your ratification was the last one needed.'
        : 'Your ratification is recorded. The emergency needs more.'
    case 'withdraw':
      return 'You have withdrawn the change.'
    case 'activate':
      return 'It took effect. You have activated the change.'
    case 'rollback':
      return state === 'ROLLED_BACK'
        ? 'It took effect. The change is rolled back.'
        : 'Your request for the rollback is recorded. The change stays active.'
    case 'end':
      return 'Your request to end the change is recorded.'
    case 'suspend':
      return 'You have suspended the standing approval.'
    case 'pause':
    case 'resume':
      return isLast
        ? `You have ${action}d the rollout.`
        : `Your request to ${action} the rollout is recorded. It needs more.`
    case 'waive':
      return isLast
        ? 'You have let the stage pass without reports.'
        : 'Your request to let the stage pass is recorded. It needs more.'
  }
}
