/** What approvers are told about a change that adds somebody who has logged in (docs/operating/login.md). */
import {
  documentPutBy,
  type Hex32,
  type Id,
  type Person,
  type ProposeBody,
} from '../../core/approval/index.js'
import { timeText } from '../../base/time-text.js'
import { firstFew } from '../../base/wording.js'
import { escapeLine } from '../wording/index.js'

/** What the nonce of an ID token must commit to. */
export interface LoginKey {
  readonly clusterId: Hex32
  readonly person: Id
  readonly keyId: Hex32
}

/** Who has logged in. */
export interface LoginHolder {
  /** In lower case. */
  readonly email: string
  /** False unless the provider says that it has verified the address. Its holder may have chosen it freely. */
  readonly isVerified: boolean
  /** Names the holder at the provider, and stays when the address changes. */
  readonly account: string
}

/** What a verified ID token says. */
export interface ConfirmedLogin extends LoginHolder {
  readonly issuer: string
  /** The people who have this address or account already. */
  readonly owners: readonly Id[]
  /** The members whose address the cluster does not know. One of them may be asking for a second vote. */
  readonly unlinked: readonly Id[]
  /** The day of the login in UTC, such as 2026-03-09. */
  readonly day: string
}

export interface LoginVerdict {
  /** Absent unless the provider confirms it, which saves comparing its fingerprint. */
  readonly keyId?: Hex32
  /** Safe to print. */
  readonly text: string
}

/** Links a person to their login, so that it ends when they are removed. */
export const accountOfEmail = (email: string): string => `email:${email}`

export const ownersOfEmail = (people: Iterable<Person>, email: string): readonly Person[] =>
  ownersOfLogin(people, { email })

/** A session of an earlier release has no `account`. */
type Known = Pick<LoginHolder, 'email'> & Partial<Pick<LoginHolder, 'account'>>

/** What somebody who joins by login gets. Sorted. */
export const accountsOfLogin = ({ email, account }: Known): readonly string[] =>
  account === undefined ? [accountOfEmail(email)] : [accountOfEmail(email), account]

export function ownersOfLogin(people: Iterable<Person>, holder: Known): readonly Person[] {
  const own = accountsOfLogin(holder)
  return [...people].filter(({ accounts }) => accounts?.some((one) => own.includes(one)))
}

export const hasEmail = ({ accounts = [] }: Person): boolean =>
  accounts.some((one) => one.startsWith(accountOfEmail('')))

/** True for somebody who has joined by login. */
export const hasLogin = ({ accounts = [] }: Person): boolean =>
  accounts.some((one) => one.startsWith('login:'))

export function confirmedBy(
  issuer: string,
  { email, isVerified, account, issuedAtMs }: LoginHolder & { readonly issuedAtMs: number },
  people: readonly Person[],
): ConfirmedLogin {
  const humans = people.filter(({ kind, status }) => kind === 'human' && status !== 'removed')
  return {
    issuer,
    email,
    isVerified,
    account,
    owners: ownersOfLogin(people, { email, account }).map(({ id }) => id),
    unlinked: humans.filter((one) => !hasEmail(one)).map(({ id }) => id),
    day: timeText(issuedAtMs).slice(0, 10),
  }
}

/**
 * Returns undefined unless the change adds one person with one key. A login must give no key to an existing person, whose
 * vote would then be the provider's, and must not cover for a second key.
 */
export function loginKeyIn({ clusterId, ops, base }: ProposeBody): LoginKey | undefined {
  const [personOp, keyOp, ...others] = ['/sys/people/', '/sys/keys/'].flatMap((folder) =>
    ops.filter(({ path }) => path.startsWith(folder)),
  )
  if (personOp === undefined || keyOp === undefined || others.length > 0) return undefined
  const person = documentPutBy('person', personOp)
  const key = documentPutBy('key', keyOp)
  const isNew = base.some(({ path, modRevision }) => path === personOp.path && modRevision === 0)
  if (!isNew || person?.kind !== 'human' || key?.person !== person.id) return undefined
  return { clusterId, person: person.id, keyId: key.keyId }
}

const compareText = "Approve only after you have compared the key's fingerprint with its holder."

export function confirmedVerdict(
  { ops }: ProposeBody,
  { person, keyId }: LoginKey,
  { issuer, email, isVerified, account, owners, unlinked, day }: ConfirmedLogin,
): LoginVerdict {
  if (owners.some((id) => id !== person)) {
    return unconfirmedVerdict(`${email} belongs to ${owners.join(' and ')}, who would count twice`)
  }
  const added = ops.flatMap((op) => documentPutBy('person', op) ?? [])
  const given = added.flatMap(({ accounts = [] }) => accounts)
  const missing = accountsOfLogin({ email, account }).find((one) => !given.includes(one))
  if (missing !== undefined)
    return unconfirmedVerdict(`${person} would not get the account ${missing}`)
  const doubt =
    unlinked.length === 0
      ? ''
      : ` It could belong to a member who wants a second vote, because these have no address in the cluster: ${firstFew(unlinked, 5)}.`
  if (!isVerified) {
    const text = `Somebody logged in at ${issuer} on ${day} to add the key of ${person}, but the provider has not verified their address ${email}. ${compareText}${doubt}`
    return { text: escapeLine(text) }
  }
  const text = `${issuer} confirms that ${email} logged in on ${day} to add the key of ${person}. Approve only if that is the address of a new colleague whom you expect.${doubt}`
  return { keyId, text: escapeLine(text) }
}

export function unconfirmedVerdict(
  why = 'the change does not add one new person with one key',
): LoginVerdict {
  const text = `The login that comes with this change proves nothing: ${why.replace(/\.$/, '')}. ${compareText}`
  return { text: escapeLine(text) }
}
