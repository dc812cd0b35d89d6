/** Approves the changes of a batch one after the other, each exactly as it was shown or not at all. */
import { consequenceOf, movedSince, type Consequence } from '../../client/review/index.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { signShown, type Signed } from '../changes/sign-shown.js'
import type { Signer } from '../keys/signer.js'
import { momentText } from '../parts/moments.js'
import type { Entry } from './load-batch.js'

interface BatchSigning {
  readonly signer: Signer
  readonly logTimeMs: number
  readonly notAfter: number
  readonly onResult: (changeId: string, result: Signed) => void
}

export async function signBatch(entries: readonly Entry[], { onResult, ...signing }: BatchSigning): Promise<void> {
  for (const entry of entries) {
    for (const shown of entry) {
      const { effect } = consequenceOf('approve', shown, signing.signer.person, momentText)
      const result = await signShown({ ...signing, action: 'approve', shown, comment: '', effect: alike(effect) })
      onResult(shown.change.changeId, result)
      // Somebody who cancels their passkey wants no further prompts, and a silent node would fail the rest too.
      if (result.kind === 'failed' && (result.failure.code === 'CANCELLED' || result.failure.retryable)) return
      // Production is not approved without its staging change.
      if (result.kind !== 'signed') break
    }
  }
}

/** An earlier approval of the same batch can start or end a wait. The person knew that theirs is the last one. */
function alike(effect: Consequence['effect']): readonly Consequence['effect'][] {
  return effect === 'approves' || effect === 'activates' ? ['approves', 'activates'] : [effect]
}

export function whyUnsigned(shown: OpenedChange, now: OpenedChange, person: string): string {
  const moves = movedSince(shown, now, 'approve', momentText)
  if (moves.length > 0) return moves.map(({ text }) => text).join(' ')
  return `The change has moved on while you were reading. ${consequenceOf('approve', now, person, momentText).text}`
}
