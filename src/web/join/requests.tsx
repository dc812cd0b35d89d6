/** Requests to join that nobody has proposed yet, among what waits for a person. */
import { asksText, type JoinRequestRow } from '../../client/api/invitations/index.js'
import { escapeLine } from '../../domain/wording/review/index.js'
import { useAnswer } from '../http.js'
import { Notice } from '../parts/layout.js'
import { useBeat } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { useLive } from '../store.js'

export interface RequestsAnswer {
  readonly requests: readonly JoinRequestRow[]
}

/** A request is not in the log, so no event announces it. */
const askEveryMs = 5000

/** Returns the requests that this person may propose. */
export function useJoinRequests(person: string | undefined): readonly JoinRequestRow[] {
  const version = useLive(({ nodeState }) => nodeState?.version) ?? 0
  const round = useBeat(person === undefined ? null : askEveryMs)
  const path = person === undefined ? null : `/join-requests?person=${person}`
  const answer = useAnswer<RequestsAnswer>(path, `${version} ${round}`)
  return answer.kind === 'ready' ? answer.value.requests : []
}

export function JoinRequest({ row }: { readonly row: JoinRequestRow }) {
  const { adds, id, inviter, shortCode, isContested, email } = row
  return (
    <Notice tone={isContested ? 'warn' : undefined}>
      <div class="people-request">
        {email === undefined ? (
          <p>
            <strong>{id}</strong> {escapeLine(asksText(row))}, invited by {inviter}. Fingerprint{' '}
            <code>{shortCode}</code>.{' '}
            {isContested && 'There is another request for this id, and at most one is real.'}
          </p>
        ) : (
          <p>
            <strong>{id}</strong> asks to join after a login as <UserText of={email} />.{' '}
            {isContested && 'Another request has the same id or address.'}
          </p>
        )}
        {adds === 'node' ? (
          <p>
            Compare the fingerprint, then run <code>countersign node add {id}</code> where the CA's
            key is.
          </p>
        ) : (
          <a class="button" href={linkTo(['add'], { id, code: shortCode })}>
            {email === undefined ? 'Compare the fingerprint' : 'Choose the groups'} and propose it
          </a>
        )}
      </div>
    </Notice>
  )
}
