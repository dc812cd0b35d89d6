/** Takes the request of a colleague who has logged in from the nodes' mailboxes, and verifies it at the provider. */
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { tryParseJson } from '../../base/parse-json.js'
import {
  isLoginRequest,
  openLoginRequest,
  type OpenedLoginRequest,
} from '../../client/api/invitations/index.js'
import { loadLoginCheck } from '../../client/changes/index.js'
import type { Session } from '../session.js'
import { plainCode } from './invited.js'

export interface ConfirmedRequest extends OpenedLoginRequest {
  readonly email: string
}

/** Returns undefined if none waits. Throws INPUT_INVALID if several do and `code` does not choose one. */
export async function findLoggedIn(
  session: Session,
  id: string,
  code: string | undefined,
): Promise<ConfirmedRequest | undefined> {
  const waiting = (await requestsOf(session, id)).filter(
    ({ shortCode }) => code === undefined || plainCode(shortCode) === plainCode(code),
  )
  if (waiting.length === 0) return undefined
  const { verifyLogin } = await loadLoginCheck()
  const confirmed = new Map<string, ConfirmedRequest>()
  let refusal: CountersignError | undefined
  for (const request of waiting) {
    try {
      const { email } = await verifyLogin(session, request.signed.idToken, request)
      confirmed.set(`${request.keyId} ${email}`, { ...request, email })
    } catch (thrown) {
      // One node's forgery must not hide a true request.
      refusal = CountersignError.from(thrown)
      if (refusal.code !== 'LOGIN_REFUSED') throw refusal
    }
  }
  const found = [...confirmed.values()]
  if (found.length === 0 && refusal !== undefined) throw refusal
  if (found.length === 1) return found[0]
  const lines = found.map(({ shortCode, email }) => `  ${shortCode}  logged in as ${email}`)
  throw failure(
    'INPUT_INVALID',
    [`${found.length} requests ask to join as ${id}. Nothing was proposed.`, ...lines].join('\n'),
    `Ask ${id} which fingerprint the page shows. Then: countersign person add ${id} --fingerprint FINGERPRINT`,
    { shortCodes: found.map(({ shortCode }) => shortCode) },
  )
}

/** Asks every node, so that one node cannot hide a request. */
async function requestsOf(session: Session, id: string): Promise<readonly OpenedLoginRequest[]> {
  const [client, { clusterId }] = await Promise.all([session.client(), session.cluster()])
  const answers = await Promise.all(
    client.addresses.map((address) =>
      client.mailbox.list(address, { id }, { deadlineMs: session.eachNodeMs }).catch(() => []),
    ),
  )
  return [...new Set(answers.flat().map(({ json }) => json))]
    .flatMap((json) => loginRequestIn(json, clusterId))
    .filter(({ person }) => person === id)
}

/** A text that is no valid request of a login is left out. */
export function loginRequestIn(text: string, clusterId: string): readonly OpenedLoginRequest[] {
  const json = tryParseJson(text)
  try {
    return isLoginRequest(json) ? [openLoginRequest(json, clusterId)] : []
  } catch {
    return []
  }
}
