/** Reads who has logged in from the claims of a verified ID token. */
import { groupsClaimOf, isAccount, type LoginReaders } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { firstFew } from '../../base/wording.js'
import { membersOf } from '../../base/unknown-json.js'
import { sha256Hex } from '../../core/signing/index.js'
import { accountOfEmail, type LoginHolder } from '../../domain/logins/index.js'

export interface LoginIdentity extends LoginHolder {
  /** True if the provider says that it has not verified the address, as some do once its holder has edited it. */
  readonly isDoubted: boolean
  /** All groups that the provider names. */
  readonly groups: readonly string[]
  readonly issuedAtMs: number
}

type Claims = Readonly<Record<string, unknown>>

/** Throws LOGIN_REFUSED unless the claims have a subject, an address, and a group that `login` names. */
export function identityIn(claims: Claims, login: LoginReaders): LoginIdentity {
  const email = emailIn(claims)
  // Entra sends no `email_verified`. Its optional `xms_edov` says that the owner of the address's domain is verified.
  const isVerified = (claims['email_verified'] ?? claims['xms_edov']) === true
  if (!isVerified && groupsClaimOf(login) === 'email')
    throw refused(`The provider has not verified the address ${email}, so it admits nobody.`)
  return {
    email,
    isVerified,
    isDoubted: !isVerified && claims['email_verified'] !== undefined,
    account: accountIn(claims, login),
    groups: groupsIn(claims, login, email),
    issuedAtMs: Number(claims['iat']) * 1000,
  }
}

function emailIn({ email }: Claims): string {
  if (typeof email !== 'string') throw refused('The ID token has no claim "email".')
  // Other letters could make one address look like another.
  const plain = /^[!-?A-~]+@[\w.-]+$/.test(email) ? email.toLowerCase() : ''
  if (!isAccount(accountOfEmail(plain)))
    throw refused('The address in the ID token is too long, or not in plain ASCII.')
  return plain
}

/** It is a hash, because a subject can be longer than an account, and its case counts. */
function accountIn({ sub }: Claims, { issuer }: LoginReaders): string {
  if (typeof sub !== 'string' || sub === '') throw refused('The ID token has no claim "sub".')
  return `login:${sha256Hex(new TextEncoder().encode(`${issuer} ${sub}`)).slice(0, 20)}`
}

function groupsIn(claims: Claims, login: LoginReaders, email: string): readonly string[] {
  const claim = groupsClaimOf(login)
  const given = Object.hasOwn(claims, claim) ? claims[claim] : undefined
  if (given === undefined && Object.hasOwn(membersOf(claims['_claim_names']), claim)) {
    throw refused(
      `${email} is in too many groups, so the provider has left them out of the ID token. It must send only those that are assigned to this application.`,
    )
  }
  if (given === undefined) {
    throw refused(
      `The ID token of ${email} has no claim "${claim}". Either the provider is not set up to send it, or they are not a direct member of any group that it sends.`,
    )
  }
  const groups = [given].flat().filter((one) => typeof one === 'string')
  if (login.groups.some((group) => groups.includes(group))) return groups
  const named = groups.length === 0 ? 'none' : firstFew(groups, 5, (one) => JSON.stringify(one))
  const message = `${email} is in no group that may read this cluster. The provider names ${named}. A group within another may not count as that one.`
  throw failure('LOGIN_REFUSED', message, 'Ask a member of the cluster for access.')
}

function refused(message: string): CountersignError {
  return failure(
    'LOGIN_REFUSED',
    message,
    "Ask the provider's administrator (docs/operating/login.md).",
  )
}
