/** Reads who has logged in from the claims of a verified ID token. */
import { groupsClaimOf, isAccount, type LoginReaders } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { accountOfEmail } from '../../domain/wording/review/index.js'

export interface Identity {
  /** In lower case. */
  readonly email: string
  /** All groups that the provider names. */
  readonly groups: readonly string[]
  readonly issuedAtMs: number
}

type Claims = Readonly<Record<string, unknown>>

/** Throws LOGIN_REFUSED unless the claims have an address, and a group that `login` names. */
export function identityIn(claims: Claims, login: LoginReaders): Identity {
  const email = emailIn(claims)
  const claim = groupsClaimOf(login)
  const given = Object.hasOwn(claims, claim) ? claims[claim] : undefined
  if (given === undefined) throw refused(`The ID token of ${email} has no claim "${claim}".`)
  const groups = [given].flat().filter((one) => typeof one === 'string')
  if (!login.groups.some((group) => groups.includes(group))) {
    const message = `${email} is in no group that may read this cluster.`
    throw failure('LOGIN_REFUSED', message, 'Ask a member of the cluster for access.')
  }
  return { email, groups, issuedAtMs: Number(claims['iat']) * 1000 }
}

/** Entra sends no `email_verified`. So, as in Kubernetes, the claim must be true only if it is there. */
function emailIn({ email, email_verified: isVerified = true }: Claims): string {
  if (typeof email !== 'string') throw refused('The ID token has no claim "email".')
  // Other letters could make one address look like another.
  const plain = /^[!-?A-~]+@[\w.-]+$/.test(email) ? email.toLowerCase() : ''
  if (!isAccount(accountOfEmail(plain)))
    throw refused('The address in the ID token is too long, or not in plain ASCII.')
  if (isVerified !== true) throw refused(`The provider has not verified the address ${plain}.`)
  return plain
}

function refused(message: string): CountersignError {
  return failure(
    'LOGIN_REFUSED',
    message,
    "Ask the provider's administrator (docs/operating/login.md).",
  )
}
