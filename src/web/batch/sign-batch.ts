/** Approves the changes of a batch one after the other, each exactly as it was shown or not at all. */
import {
  consequenceOf,
  movedSince,
  planBatch,
  whyNotRoutine,
  type Consequence,
} from '../../domain/review/index.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { signShown, type Signed } from '../changes/sign-shown.js'
import type { PageSigner } from '../keys/signer.js'
import { momentText } from '../parts/moments.js'
import type { BatchEntry } from './load-batch.js'

interface BatchSigning {
  readonly signer: PageSigner
  readonly logTimeMs: number
  readonly notAfter: number
  readonly onResult: (changeId: string, result: Signed) => void
}

export async function signBatch(
  entries: readonly BatchEntry[],
  { onResult, ...signing }: BatchSigning,
): Promise<void> {
  for (const entry of entries) {
    for (const shown of entry) {
      const result = await signShown({
        ...signing,
        action: 'approve',
        shown,
        comment: '',
        isStillWanted: (now) => whyUnsigned(shown, now, signing.signer.person) === undefined,
      })
      onResult(shown.change.changeId, result)
      // Somebody who cancels their passkey wants no further prompts, and a silent node would fail the rest too.
      if (
        result.kind === 'failed' &&
        (result.failure.code === 'CANCELLED' || result.failure.retryable)
      )
        return
      // Production is not approved without its staging change.
      if (result.kind !== 'signed') break
    }
  }
}

/** Returns undefined if the change is still what was shown, and still belongs in a batch. */
export function whyUnsigned(
  shown: OpenedChange,
  now: OpenedChange,
  person: string,
): string | undefined {
  const moves = movedSince(shown, now, 'approve', momentText)
  if (moves.length > 0) return moves.map(({ text }) => text).join(' ')
  const { groups, leftOut } = planBatch([{ ...shown, ...now }], person, now.change.changeId)
  // A linked change is offered even if it needs attention. It must need no other than when it was shown.
  const known = whyNotRoutine(shown)
  const news = whyNotRoutine({ ...shown, ...now }).find((why) => !known.includes(why))
  if (news !== undefined) return news
  const wasWarned = leftOut.some(({ why }) => known.includes(why))
  if (groups.length === 0 && !wasWarned)
    return leftOut[0]?.why ?? 'It no longer needs an approval from you.'
  const was = consequenceOf('approve', shown, person, momentText)
  const is = consequenceOf('approve', now, person, momentText)
  // Only becoming the last approval counts, because an earlier one of the same batch can start or end a wait.
  return isLast(is) && !isLast(was)
    ? `Somebody else has approved while you were reading. ${is.text}`
    : undefined
}

const isLast = ({ effect }: Consequence): boolean => effect !== 'recorded'
