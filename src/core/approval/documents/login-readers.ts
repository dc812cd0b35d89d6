/** The field `login` of a read restriction (docs/operating/login.md). */
import {
  invalid,
  itself,
  object,
  optional,
  required,
  text,
  uniqueListOf,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { LoginReaders } from './types.js'

const name = text(limits.loginNameBytesMax, { min: 1 })

/** Plain HTTP cannot show who answers, so it is only for a provider on the node's own machine. */
const issuerForm =
  /^http(s:\/\/[a-z0-9.-]+|:\/\/(localhost|127\.0\.0\.1))(:\d{1,5})?(\/[\w.~%/-]*)?$/

const issuer: FormCheck = (value, at) =>
  typeof value === 'string' && issuerForm.test(value)
    ? name(value, at)
    : invalid(at, 'must be the https URL of the provider, without a query')

export const loginReaders = object<LoginReaders>({
  issuer: required(issuer),
  clientId: required(name),
  groups: required(uniqueListOf(name, itself, { min: 1, max: limits.namesMax })),
  groupsClaim: optional(name),
})

export const groupsClaimOf = ({ groupsClaim = 'groups' }: LoginReaders): string => groupsClaim

/** Reports whether a group means the same people in both. */
export function isSameProvider(one: LoginReaders, other: LoginReaders): boolean {
  return (
    one.issuer === other.issuer &&
    one.clientId === other.clientId &&
    groupsClaimOf(one) === groupsClaimOf(other)
  )
}

export function admitsNewLogins(
  before: LoginReaders | undefined,
  after: LoginReaders | undefined,
): boolean {
  if (after === undefined) return false
  if (before === undefined || !isSameProvider(before, after)) return true
  return after.groups.some((group) => !before.groups.includes(group))
}
