/** The change that adds the person, the key or the recipient of a request, as the page proposes it. */
import { accountsOfLogin, type LoginHolder } from '../../../domain/logins/index.js'
import {
  readsOfDefaultPrefixes,
  serviceScopeOf,
  type Group,
  type Person,
  type Service,
} from '../../../core/approval/index.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import { copyKeyDescription, type Json, type KeyDescription } from '../../../core/signing/index.js'
import type { ProposedOp } from '../messages.js'
import type { InvitationTerms } from './invitation.js'
import { invitedPerson, addsOnlyTrialKey, addsScopedService } from './program.js'
import type { OpenedLoginRequest } from './login-request.js'
import type { OpenedRequest } from './request.js'

export const servicePath = (name: string): string => `/sys/services/${name}`

/** `before` is the service's present document, if it has one. */
export function withRecipient(name: string, before: unknown, recipient: string): Json {
  return { name, reads: [], calls: [], ...membersOf(before), recipient }
}

/** The globs in `reads` stay, because the nodes count their removal as a weakening. */
export function withDefaultPrefixes(
  name: string,
  before: Service | undefined,
  prefixes: readonly string[],
): Service {
  const globs = before?.reads.filter((read) => read.includes('*')) ?? []
  return { name, calls: [], ...before, reads: [...readsOfDefaultPrefixes(prefixes), ...globs] }
}

/**
 * Returns the write of the service's document that goes with its first key, if the request has a recipient. The prefixes
 * of the invitation become its defaults, unless the proposer has given `person` a scope that lacks one.
 */
export function serviceOps(
  { terms: { id, program }, recipient }: OpenedRequest,
  person: Person,
  before: unknown,
): readonly ProposedOp[] {
  if (recipient === undefined) return []
  const prefixes = serviceScopeOf(program) ?? []
  const shares =
    prefixes.length > 1 && prefixes.every((one) => serviceScopeOf(person)?.includes(one))
  const document = shares
    ? withDefaultPrefixes(id, before as Service | undefined, prefixes)
    : before
  return [{ action: 'put', path: servicePath(id), value: withRecipient(id, document, recipient) }]
}

export function trialKeyOps({ terms, trialKey }: OpenedRequest): readonly ProposedOp[] {
  return trialKey === undefined ? [] : [putKey(terms.id, trialKey)]
}

/** The request must not be a node's, which needs the CA's key. `documentAt` returns a document as it is now. */
export function proposalOfRequest(
  request: OpenedRequest,
  documentAt: (path: string) => unknown,
): { readonly ops: readonly ProposedOp[]; readonly title: string } {
  const { terms, key, recipient } = request
  const { id, groups } = terms
  if (key === undefined && recipient !== undefined) {
    const path = servicePath(id)
    const value = withRecipient(id, documentAt(path), recipient)
    return { ops: [{ action: 'put', path, value }], title: `Seal values for ${id}` }
  }
  const { accounts } = membersOf(key)
  const keyOps = [putKey(id, key), ...trialKeyOps(request)]
  if (terms.adds === 'key') return { ops: keyOps, title: newKeyTitle(terms) }
  const person = invitedPerson(terms)
  return {
    ops: [
      put(`people/${id}`, listOf(accounts).length === 0 ? person : { ...person, accounts }),
      ...keyOps,
      ...(addsScopedService(terms) ? serviceOps(request, person, documentAt(servicePath(id))) : []),
      ...groups.map((name) => joining(documentAt(`/sys/groups/${name}`) as Group, id)),
    ],
    title: addTitle(person, groups),
  }
}

/** Like `proposalOfRequest`, for what `gatherEnvironments` returns. */
export function proposalOfRequests(
  requests: readonly OpenedRequest[],
  documentAt: (path: string) => unknown,
): { readonly ops: readonly ProposedOp[]; readonly title: string } {
  const parts = requests.map((one) => proposalOfRequest(one, documentAt))
  const where = parts.length > 1 ? ` in ${parts.length} environments` : ''
  return { ops: parts.flatMap(({ ops }) => ops), title: `${parts[0]?.title ?? ''}${where}` }
}

/** The proposer chooses the groups. */
export function proposalOfLogin(
  { person: id, signed }: OpenedLoginRequest,
  holder: LoginHolder,
  groups: readonly Group[],
): { readonly ops: readonly ProposedOp[]; readonly title: string } {
  const person = { ...invitedPerson({ id }), accounts: accountsOfLogin(holder) }
  const names = groups.map(({ name }) => name)
  return {
    ops: [
      put(`people/${id}`, person),
      putKey(id, signed.key),
      ...groups.map((one) => joining(one, id)),
    ],
    title: addTitle(person, names),
  }
}

function joining(group: Group, id: string): ProposedOp {
  const members = [...new Set([...group.members, id])].sort()
  return put(`groups/${group.name}`, { ...group, members })
}

function addTitle({ id, kind }: Person, groups: readonly string[]): string {
  return `Add ${id} (${kind})${groups.length === 0 ? '' : ` to ${groups.join(', ')}`}`
}

export function newKeyTitle(terms: Pick<InvitationTerms, 'id' | 'program'>): string {
  return `New ${addsOnlyTrialKey(terms) ? 'trial ' : ''}key of ${terms.id}`
}

function putKey(person: string, request: unknown): ProposedOp {
  const { keyId, uses, proof } = membersOf(request)
  return put(`keys/${textOf(keyId)}`, {
    keyId,
    person,
    algorithm: 'ed25519',
    ...copyKeyDescription(request as KeyDescription),
    uses,
    proof,
    status: 'active',
  })
}

function put(path: string, value: object): ProposedOp {
  return { action: 'put', path: `/sys/${path}`, value: value as Json }
}
