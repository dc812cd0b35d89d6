/** The request of a colleague who has logged in (docs/operating/login.md#join-by-login). */
import { isId } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import { encodeCanonical, pae, sha256Hex, shortCode } from '../../../core/signing/index.js'
import type { LoginKey } from '../../../domain/logins/index.js'
import { provenKey, type LoginRequest } from './request.js'

export interface OpenedLoginRequest extends LoginKey {
  readonly shortCode: string
  readonly signed: LoginRequest
}

/** The provider signs the nonce into the ID token, which is then good for no other key, id or cluster. */
export function nonceOf({ clusterId, person, keyId }: LoginKey): string {
  const body = encodeCanonical({ clusterId, person, keyId })
  return sha256Hex(pae('application/vnd.countersign.login-key.v1+json', body))
}

export const isLoginRequest = (json: unknown): json is LoginRequest =>
  typeof membersOf(json)['idToken'] === 'string'

/** Checks the form and the proof of the key. The caller verifies the ID token. Throws BODY_INVALID. */
export function openLoginRequest(
  { idToken, key: given }: LoginRequest,
  clusterId: string,
): OpenedLoginRequest {
  // The token does not cover the accounts, so a node could add some.
  const { accounts: _unproven, ...key } = membersOf(given)
  const person = textOf(key['person'])
  if (!isId(person)) throw new CountersignError('BODY_INVALID', 'The request has no valid id.')
  const { keyId } = provenKey(key, { clusterId, id: person }, ['approve', 'propose'])
  return { clusterId, person, keyId, shortCode: shortCode(keyId), signed: { idToken, key } }
}
