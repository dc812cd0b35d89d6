/** Waits for the request that `join` makes with an invitation. */
import { pause } from '../../base/backoff.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import {
  invitationIdOf,
  signedTermsOf,
  splitInvitation,
  type MemberInvitation,
} from '../../client/api/invitations/index.js'
import type { Session } from '../session.js'
import { findInvited } from './invited.js'

const askEveryMs = 1000

/** False if nobody would confirm the proposal that follows the wait. */
export function canConfirm({ options, environment, output, isDryRun }: Session): boolean {
  return options.yes === true || isDryRun || (environment.stdinIsTerminal && !output.json)
}

/** Returns false if the user stops waiting. */
export async function arrives(session: Session, invitation: MemberInvitation): Promise<boolean> {
  const parts = splitInvitation(invitation).map(signedTermsOf)
  const ids = parts.map(({ id }) => id).join(' and ')
  session.output.note(`Waiting for the request of ${ids}. You can leave with Ctrl-C.`)
  const { stop, done } = session.abortOnInterrupt()
  try {
    while (!stop.signal.aborted) {
      if (session.environment.wallMs() >= invitation.terms.notAfter) {
        throw failure('EXPIRED', 'The invitation expired unused.', 'Make a new one.')
      }
      const requests = await Promise.all(
        parts.map((terms) =>
          findInvited(session, terms, {
            invitationId: invitationIdOf(terms),
            replaces: terms.replaces,
          }),
        ),
      ).catch((thrown: unknown) => {
        // An election must not end the wait.
        if (!errorTable[CountersignError.from(thrown).code].retryable) throw thrown
      })
      const [first] = requests ?? []
      if (first && (first.together ?? [first.terms]).map(({ id }) => id).join(' and ') !== ids) {
        throw failure(
          'INPUT_INVALID',
          `The request of ${first.terms.id} is not for ${ids}. Somebody else may have the invitation. Nothing was proposed.`,
          `Run \`countersign invite ${first.terms.id} --withdraw\`, and make a new one.`,
        )
      }
      if (requests?.every((one) => one !== undefined) === true) return true
      await pause(askEveryMs, stop.signal)
    }
    return false
  } finally {
    done()
  }
}
