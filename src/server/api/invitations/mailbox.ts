/**
 * One node's requests to join. They are kept in memory only: `join` hands its request to every node, and repeats it while
 * it waits. A request is never replaced, so the thief of an invitation can only cause a conflict that everybody sees.
 */
import type { X509Certificate } from 'node:crypto'
import { openStates, type PersonKey } from '../../../core/approval/index.js'
import { certificatesIn, issuerOf, certificatesOrNone } from '../../../base/certificates.js'
import { CountersignError } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import {
  invitationLimits as limits,
  invitationIdOf,
  isSignedBy,
  isWithdrawnBy,
  openRecord,
  openRequest,
  servicePath,
  whyMayNotAdd,
  type HandedIn,
  type InvitationRecord,
  type JoinRequestRow,
  type OpenedRequest,
  type SignedTerms,
} from '../../../client/api/invitations/index.js'
import { nodeCode } from '../../../domain/review/index.js'
import type { ConfigReads, NodePort } from '../../node/ports/index.js'
import { governedIn, type GovernedNow } from './governed.js'
import type { InvitationRegister } from './register.js'

export interface MailboxOptions {
  readonly node: Pick<NodePort, 'present' | 'read'>
  readonly register: InvitationRegister
  readonly wallMs: () => number
  /** Returns the CAs that this node trusts now, in PEM. */
  readonly ca: () => string
}

export interface RequestsQuery {
  /** All requests for this person or node. Without it, those that nobody has proposed yet. */
  readonly id?: string | undefined
  /** Only the requests that this person may propose. */
  readonly person?: string | undefined
}

/** What the ports need of a mailbox. */
export interface JoinRequests {
  handIn(json: unknown): HandedIn | Promise<HandedIn>
  list(query: RequestsQuery): Promise<readonly JoinRequestRow[]>
}

interface Kept extends OpenedRequest {
  readonly inviter: string
  certificate?: string
}

/** The longest JSON text of a request: its content, and room for its invitation. */
export const requestTextMax = 2 * limits.requestBytesMax

/** The inviter's clock may be ahead of this node's. */
const clockSlackMs = 3_600_000

export class Mailbox {
  readonly #options: MailboxOptions
  /** In order of arrival. */
  #kept: Kept[] = []

  constructor(options: MailboxOptions) {
    this.#options = options
  }

  /** Throws unless the request was made with a valid invitation by a person who may propose it. */
  handIn(json: unknown): HandedIn {
    const request = openRequest(json)
    const governed = governedIn(this.#options.node.present)
    const inviter = this.#checkInviter(request.terms, governed)
    if (this.#options.register.isWithdrawn(request.invitationId)) {
      throw refused('TOKEN_REFUSED', 'The invitation was withdrawn.')
    }
    const same = this.#current(governed).filter((one) => one.invitationId === request.invitationId)
    const own = same.find(({ fingerprint }) => fingerprint === request.fingerprint)
    if (own === undefined) {
      this.#makeRoom(same, inviter, governed)
      this.#kept.push({ ...request, inviter })
    }
    const rivals = same.filter((one) => one !== own).map(({ shortCode }) => shortCode)
    // A certificate lets its holder pose as a node, so it is given out only after the quorum has added that node.
    const certificate = own !== undefined && isAdded(own, governed) ? own.certificate : undefined
    return { rivals, ...(certificate !== undefined && { certificate }) }
  }

  async list({ id, person }: RequestsQuery): Promise<readonly JoinRequestRow[]> {
    const { node } = this.#options
    if (this.#kept.length === 0) return []
    const { value: proposed } = await node.read('local', proposedPaths)
    const governed = governedIn(node.present)
    const asker = person === undefined ? undefined : governed.person(person)
    const kept = this.#current(governed)
    return kept
      .filter((one) =>
        id === undefined
          ? !isSettled(one, governed) && !proposed.has(pathOf(one))
          : one.terms.id === id,
      )
      .slice(0, limits.listedMax)
      .filter(
        ({ terms }) =>
          person === undefined ||
          (asker?.status === 'active' && whyMayNotAdd(governed, asker, terms) === null),
      )
      .map((one) => {
        const { terms, inviter, shortCode, signed } = one
        const isContested = kept.some((other) => areRivals(one, other, governed))
        const { adds, groups, notAfter, program } = terms
        const asked = { adds, id: terms.id, groups, notAfter, ...(program && { program }) }
        return { ...asked, inviter, shortCode, isContested, signed }
      })
  }

  /** Remembers an invitation or its withdrawal. Anybody who could have made an invitation may withdraw it. */
  async record(json: unknown): Promise<void> {
    const { node, register } = this.#options
    const record = openRecord(json)
    const { terms, withdrawal } = record
    if (register.isWithdrawn(invitationIdOf(terms))) return
    const governed = governedIn(node.present)
    if (withdrawal === undefined) this.#checkInviter(terms, governed)
    else {
      // The inviter need not be active: the invitation of a suspended person would work again later.
      this.#checkTerms(terms, governed)
      const key = governed.key(withdrawal.keyId)
      const why =
        key && isWithdrawnBy(record, key)
          ? this.#whyMayNotInvite(key, terms, governed)
          : 'No registered key has signed the withdrawal.'
      if (why !== null)
        throw failure('TOKEN_REFUSED', why, 'Ask a member who may invite to withdraw it.')
    }
    await register.add(record)
  }

  /** Includes the invitations that this node knows only from a request. */
  records({
    id,
    keyId,
  }: {
    readonly id?: string | undefined
    readonly keyId?: string | undefined
  }): readonly InvitationRecord[] {
    const { node, register } = this.#options
    const used = this.#current(governedIn(node.present)).map(
      ({ invitationId, terms }) => [invitationId, { terms }] as const,
    )
    const all = new Map<string, InvitationRecord>([...used, ...register.current()])
    return [...all.values()].filter(({ terms }) => terms.id === id || terms.keyId === keyId)
  }

  /** Needs no signature of the caller: only the CA can make a certificate that fits. */
  leaveCertificate(pem: string): void {
    const certificate = pem.length > limits.requestBytesMax ? undefined : certificatesOrNone(pem)[0]
    const authorities = certificatesIn(this.#options.ca())
    const isIssued = certificate !== undefined && issuerOf(certificate, authorities) !== undefined
    const fitting = isIssued ? this.#kept.filter((one) => isCertificateOf(one, certificate)) : []
    if (certificate === undefined || fitting.length === 0) {
      const message = 'The certificate is not by the CA of this cluster, or fits no request here.'
      throw new CountersignError('INPUT_INVALID', message)
    }
    for (const one of fitting) one.certificate = certificate.toString()
  }

  /** Returns the inviter's id. */
  #checkInviter(terms: SignedTerms, governed: GovernedNow): string {
    const key = this.#checkTerms(terms, governed)
    const why = this.#whyMayNotInvite(key, terms, governed)
    if (why !== null) throw refused('TOKEN_REFUSED', why)
    return key.person
  }

  /** Returns the key that signed them. */
  #checkTerms(terms: SignedTerms, governed: GovernedNow): PersonKey {
    const { present } = this.#options.node
    if (terms.clusterId !== present.clusterId()) {
      throw refused('WRONG_CLUSTER', 'The invitation is for another cluster.')
    }
    if (Buffer.byteLength(JSON.stringify(terms)) > limits.requestBytesMax) {
      throw refused('TOO_LARGE', `The invitation has more than ${limits.requestBytesMax} bytes.`)
    }
    const key = governed.key(terms.keyId)
    if (key === undefined) {
      throw refused('UNKNOWN_KEY', 'The key that signed the invitation is not registered.')
    }
    if (!isSignedBy(terms, key)) {
      throw refused('BAD_SIGNATURE', `The invitation was not signed by ${key.person}.`)
    }
    const leftMs = terms.notAfter - this.#options.wallMs()
    if (leftMs <= 0) throw refused('EXPIRED', 'The invitation has expired.')
    if (leftMs > limits.lifeMsMax + clockSlackMs) {
      throw refused('BODY_INVALID', 'The invitation is valid for more than 7 days.')
    }
    return key
  }

  #whyMayNotInvite(key: PersonKey, terms: SignedTerms, governed: GovernedNow): string | null {
    const { present } = this.#options.node
    const person = governed.person(key.person)
    const isPending = present.get(`/sys/keys/${key.keyId}`, 'tree')?.key?.state === 'pending'
    const canPropose = key.status === 'active' && !isPending && key.uses.includes('propose')
    if (person?.status !== 'active' || !canPropose) {
      return `The key of ${key.person} that signed it cannot invite now.`
    }
    if (whyMayNotAdd(governed, person, terms) === null) return null
    return `${person.id} may not propose what the invitation is for.`
  }

  /** Drops what has expired or was withdrawn, and what was invited with a key that no longer counts. */
  #current(governed: GovernedNow): readonly Kept[] {
    const nowMs = this.#options.wallMs()
    this.#kept = this.#kept.filter(
      ({ terms, invitationId }) =>
        terms.notAfter > nowMs &&
        !this.#options.register.isWithdrawn(invitationId) &&
        isInviterActive(terms, governed),
    )
    return this.#kept
  }

  /** Throws QUOTA_EXCEEDED. The limits are for each inviter, so that nobody can fill the mailbox for the others. */
  #makeRoom(same: readonly Kept[], inviter: string, governed: GovernedNow): void {
    if (same.length >= limits.requestsPerInvitationMax) {
      const message = `${same.length} other requests were made with this invitation, so somebody else has it.`
      throw refused('QUOTA_EXCEEDED', message)
    }
    const own = this.#kept.filter((one) => one.inviter === inviter)
    const count = new Set(own.map(({ invitationId }) => invitationId)).size
    if (same.length > 0 || count < limits.invitationsPerInviterMax) return
    const done = own.find((one) => isSettled(one, governed))
    if (done === undefined) {
      const message = `${count} requests that ${inviter} invited already wait on this node.`
      const next = 'Try again when one of them is approved or has expired.'
      throw failure('QUOTA_EXCEEDED', message, next)
    }
    this.#kept = this.#kept.filter(({ invitationId }) => invitationId !== done.invitationId)
  }
}

function refused(code: CountersignError['code'], message: string): CountersignError {
  return failure(code, message, 'Ask for a new invitation.')
}

function isInviterActive({ keyId }: SignedTerms, governed: GovernedNow): boolean {
  const key = governed.key(keyId)
  return key?.status === 'active' && governed.person(key.person)?.status === 'active'
}

function keyIdIn({ key }: OpenedRequest): string {
  return textOf(membersOf(key)['keyId'])
}

function pathOf(request: OpenedRequest): string {
  const { adds, id } = request.terms
  if (adds === 'recipient') return servicePath(id)
  return adds === 'node' ? `/sys/nodes/${id}` : `/sys/keys/${keyIdIn(request)}`
}

export function proposedPaths(reads: ConfigReads): ReadonlySet<string> {
  const open = ['/sys/keys/', '/sys/nodes/', '/sys/services/'].flatMap((prefix) =>
    reads.changes({ states: openStates, prefix, limit: limits.listedMax }),
  )
  return new Set(open.flatMap(({ changeId }) => reads.pathsOf(changeId)))
}

function isAdded(request: OpenedRequest, governed: GovernedNow): boolean {
  if (request.terms.adds !== 'node') return governed.key(keyIdIn(request)) !== undefined
  const node = governed.node(request.terms.id)
  return node !== undefined && nodeCode(node) === request.shortCode
}

/** True if nobody can propose the request any more: it was added, or another has taken its id. */
function isSettled(request: OpenedRequest, governed: GovernedNow): boolean {
  const { adds, id, replaces } = request.terms
  if (adds === 'node') return governed.node(id) !== undefined
  if (adds === 'recipient') return governed.recipient(id) !== replaces
  return isAdded(request, governed) || (adds === 'person' && governed.person(id) !== undefined)
}

/** A key that an earlier invitation added is no rival, because a person may get several. */
function areRivals(one: Kept, other: Kept, governed: GovernedNow): boolean {
  const hasSameGroups = one.terms.groups.join() === other.terms.groups.join()
  if (one.fingerprint === other.fingerprint && hasSameGroups) return false
  if (one.invitationId === other.invitationId) return true
  const isSameSubject = one.terms.adds === other.terms.adds && one.terms.id === other.terms.id
  return isSameSubject && !isSettled(other, governed)
}

function isCertificateOf({ terms, node }: OpenedRequest, certificate: X509Certificate): boolean {
  const certified = certificate.publicKey.export({ type: 'spki', format: 'der' }).toString('base64')
  const asked = membersOf(membersOf(node)['keys'])['tls']
  return certified === asked && certificate.checkHost(`${terms.id}.node`) !== undefined
}
