/** What the steps of a decision share, and the message that they sign. */
import type { CountersignError } from '../../base/errors.js'
import {
  composeAction,
  composeDecision,
  composeStage,
  type ActionInput,
  type Composed,
  type CountersignClient,
  type DecisionInput,
} from '../../client/api/index.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import type { Author, OpenChange } from '../../client/changes/index.js'
import type { ReviewWord } from '../present/review.js'
import type { Session } from '../session.js'

export interface Decider {
  readonly session: Session
  readonly client: CountersignClient
  readonly word: ReviewWord
  readonly author: Author
  readonly signer: AsyncSigner
  /** True if several changes are named for approval. One that colleagues have made active is then no failure. */
  readonly skipsActive: boolean
}

/** An active emergency is not skipped, because it may still need this person's ratification. */
export function isSkipped(
  { skipsActive }: Decider,
  { change }: OpenChange,
  error?: CountersignError,
): boolean {
  if (!skipsActive || change.kind === 'emergency') return false
  if (error === undefined) return change.state === 'ACTIVE'
  return error.code === 'NOT_OPEN' && error.details['state'] === 'ACTIVE'
}

export type MessageInput = Omit<DecisionInput, 'decision'>

/** Returns the message of a decision, and the call of the client that takes it. */
export function compose(
  word: ReviewWord,
  input: MessageInput,
): readonly [Composed<{ readonly keyId: string }>, 'decide' | 'stage' | ActionInput['action']] {
  switch (word) {
    case 'approve':
    case 'reject':
    case 'revoke':
    case 'ratify':
      return [composeDecision({ ...input, decision: word }), 'decide']
    case 'withdraw':
    case 'activate':
    case 'rollback':
      return [composeAction({ ...input, action: word }), word]
    case 'pause':
    case 'resume':
    case 'waive':
      return [composeStage({ ...input, action: word }), 'stage']
  }
}
