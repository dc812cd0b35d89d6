/** The invitations that are still open, and their withdrawal. */
import { useState } from 'preact/hooks'
import {
  areInvitedTogether,
  invitationIdOf,
  signWithdrawal,
  type SignedTerms,
} from '../../client/api/invitations/index.js'
import type { InvitationsAnswer } from '../../server/api/status-port/index.js'
import { isOpenInvitation, subjectText, verifyRecords } from '../../tasks/people/index.js'
import { postJson } from '../http.js'
import { signatureOf, useSigner, type PageSigner } from '../keys/signer.js'
import { nodeClient, readRoute } from '../node-client.js'
import { FailureNote } from '../parts/answered.js'
import { capitalised } from '../parts/phrases.js'
import { Age } from '../parts/time.js'
import { routeWith } from '../routes.js'
import { useAttempt, useSettled, valueIn } from '../settled.js'
import type { PeopleCluster } from './read-cluster.js'

export const readInvitations = (keyId: string): Promise<InvitationsAnswer> =>
  readRoute(routeWith('/invitations', { keyId }))

/** Returns the signer in the form that the client's code takes. */
export const asClientSigner = (signer: PageSigner): Parameters<typeof signWithdrawal>[1] => ({
  keyId: signer.keyId,
  sign: (bytes) => signatureOf(bytes, signer),
})

/** Renders nothing if these keys have no open invitation. */
export function InvitationsOf({
  cluster,
  keys,
  title,
}: {
  readonly cluster: PeopleCluster
  readonly keys: readonly { readonly keyId: string }[]
  readonly title: string
}) {
  const signer = useSigner()
  const [withdrawn, setWithdrawn] = useState(0)
  const { attempt, isBusy, failure } = useAttempt()
  const answer = useSettled(async () => {
    const lists = await Promise.all(
      keys.map(async ({ keyId }) =>
        verifyRecords(nodeClient, (await readInvitations(keyId)).records, { keyId }),
      ),
    )
    return lists
      .flatMap((found) => [...found.values()])
      .filter((record) => isOpenInvitation(record, cluster.found.governed))
  }, String(withdrawn))
  if (answer.kind === 'failed') return <FailureNote failure={answer.failure} />
  if (answer.kind === 'waiting' || answer.value.length + withdrawn === 0) return null
  const open = answer.value.map(({ terms }) => terms)
  const withdraw = (terms: SignedTerms, by: PageSigner): void => {
    attempt(async () => {
      // One line holds the invitations of all environments of a service, so none of them may stay valid.
      for (const one of open.filter((other) => areInvitedTogether(terms, other)))
        valueIn(await postJson('/invitations', await signWithdrawal(one, asClientSigner(by))))
      setWithdrawn(withdrawn + 1)
    })
  }
  return (
    <section class="people-invitations">
      <h2>{title}</h2>
      <ul class="people-lines">
        {answer.value.map(({ terms }) => (
          <li key={invitationIdOf(terms)}>
            <div>
              {capitalised(subjectText(terms))}
              <p class="quiet">
                Expires <Age ms={terms.notAfter} />
              </p>
            </div>
            {signer !== null && (
              <button
                type="button"
                disabled={isBusy}
                aria-label={`Withdraw the invitation for ${terms.id}`}
                onClick={() => withdraw(terms, signer)}
              >
                Withdraw
              </button>
            )}
          </li>
        ))}
      </ul>
      <p role="status">
        {withdrawn > 0 &&
          'Withdrawn. If its request was proposed already, withdraw that change too.'}
      </p>
      {failure !== null && <FailureNote failure={failure} />}
    </section>
  )
}
