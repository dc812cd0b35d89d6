/** Requests to join that nobody has proposed yet, among what waits for a person. */
import { useMemo } from 'preact/hooks'
import {
  asksText,
  groupRequests,
  isLoginRequest,
  openRequest,
  togetherText,
  type JoinRequestRow,
  type OpenedRequest,
} from '../../client/api/invitations/index.js'
import { escapeLine } from '../../domain/wording/index.js'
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

/** The requests that one change adds. */
type RequestGroup = readonly [JoinRequestRow, ...JoinRequestRow[]]

/** Returns the requests that this person may propose. */
export function useJoinRequests(person: string | undefined): readonly RequestGroup[] {
  const version = useLive(({ nodeState }) => nodeState?.version) ?? 0
  const round = useBeat(person === undefined ? null : askEveryMs)
  const path = person === undefined ? null : `/join-requests?person=${person}`
  const answer = useAnswer<RequestsAnswer>(path, `${version} ${round}`)
  return useGrouped(answer.kind === 'ready' ? answer.value.requests : undefined)
}

export function useGrouped(rows: readonly JoinRequestRow[] | undefined): readonly RequestGroup[] {
  return useMemo(() => groupRequests(rows ?? [], environmentIn), [rows])
}

/** Opens only the request for one of several environments. One that is not valid gets a row of its own. */
function environmentIn({ signed }: JoinRequestRow): OpenedRequest | undefined {
  if (isLoginRequest(signed) || signed.content.together === undefined) return undefined
  try {
    return openRequest(signed)
  } catch {
    return undefined
  }
}

export function JoinRequest({ rows }: { readonly rows: RequestGroup }) {
  const [first] = rows
  const { adds, id, shortCode, login } = first
  const isContested = rows.some((row) => row.isContested)
  const ids = useMemo(() => environmentIn(first)?.together?.map((one) => one.id), [first])
  const together = togetherText(
    rows.map((row) => row.id),
    ids,
  )
  return (
    <Notice tone={isContested ? 'warn' : undefined}>
      <div class="people-request">
        {login === undefined ? (
          <div>
            {rows.map((row) => (
              <p key={row.id}>
                <strong>{row.id}</strong> {escapeLine(asksText(row))}, invited by {row.inviter}.
                Fingerprint <code>{row.shortCode}</code>.{' '}
                {row.isContested &&
                  'There is another request for this id, and at most one is real.'}
              </p>
            ))}
            {together !== undefined && <p>{together}</p>}
          </div>
        ) : (
          <p>
            <strong>{id}</strong> asks to join after a login as <UserText of={login.email} />.{' '}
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
            {rows.length > 1
              ? 'Compare the fingerprints and propose them'
              : `${login?.isVerified === true ? 'Choose the groups' : 'Compare the fingerprint'} and propose it`}
          </a>
        )}
      </div>
    </Notice>
  )
}
