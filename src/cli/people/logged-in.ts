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
import { accountsOfLogin, type ConfirmedLogin } from '../../domain/logins/index.js'
import type { Session } from '../session.js'
import { plainCode } from './invited.js'

export interface LoggedInRequest extends OpenedLoginRequest {
  /** Empty if the provider can no longer confirm the login. */
  readonly accounts: readonly string[]
}

/** Returns undefined if none waits. Throws INPUT_INVALID without a `code` if several do, or one can no longer be confirmed. */
export async function findLoggedIn(
  session: Session,
  id: string,
  code: string | undefined,
): Promise<LoggedInRequest | undefined> {
  const waiting = (await requestsOf(session, id)).filter(
    ({ shortCode }) => code === undefined || plainCode(shortCode) === plainCode(code),
  )
  if (waiting.length === 0) return undefined
  const { verifyLogin } = await loadLoginCheck()
  const confirmed = new Map<string, OpenedLoginRequest & ConfirmedLogin>()
  const expired: OpenedLoginRequest[] = []
  let refusal: CountersignError | undefined
  for (const request of waiting) {
    try {
      const login = await verifyLogin(session, request.signed.idToken, request)
      confirmed.set(`${request.keyId} ${login.account}`, { ...request, ...login })
    } catch (thrown) {
      // One node's forgery must not hide a true request.
      refusal = CountersignError.from(thrown)
      if (refusal.code === 'EXPIRED') expired.push(request)
      else if (refusal.code !== 'LOGIN_REFUSED') throw refusal
    }
  }
  const found = [...confirmed.values()]
  const [first] = found
  const outdated = expired.find(({ keyId }) => found.every((one) => one.keyId !== keyId))
  // Its token is no better than a node's forgery, so only the fingerprint counts, and nothing that the token says.
  if (outdated !== undefined && code === undefined) throw fingerprintNeeded(id)
  if (first === undefined && outdated !== undefined) return { ...outdated, accounts: [] }
  if (first === undefined) throw CountersignError.from(refusal)
  if (found.length === 1) return { ...first, accounts: accountsOfLogin(first) }
  const lines = found.map(({ shortCode, email }) => `  ${shortCode}  logged in as ${email}`)
  throw failure(
    'INPUT_INVALID',
    [`${found.length} requests ask to join as ${id}. Nothing was proposed.`, ...lines].join('\n'),
    `Ask ${id} which fingerprint the page shows. Then: countersign person add ${id} --fingerprint FINGERPRINT`,
    { shortCodes: found.map(({ shortCode }) => shortCode) },
  )
}

function fingerprintNeeded(id: string): CountersignError {
  return failure(
    'INPUT_INVALID',
    `The provider can no longer confirm a request of ${id}, because it does not have the key that signed the login. Nothing was proposed.`,
    `Ask ${id} for their address, and which fingerprint the page shows. Then: countersign person add ${id} --fingerprint FINGERPRINT --account email:ADDRESS`,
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
