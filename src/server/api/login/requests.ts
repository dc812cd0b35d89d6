/** The requests to join of people who have logged in. Like those of invitations, they are kept in memory and repeated. */
import { CountersignError } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import {
  invitationLimits as limits,
  isLoginRequest,
  openLoginRequest,
  whyMayNotAdd,
  type HandedIn,
  type JoinRequestRow,
  type LoginRequest,
  type OpenedLoginRequest,
} from '../../../client/api/invitations/index.js'
import { accountsOfLogin, type LoginHolder } from '../../../domain/logins/index.js'
import type { NodePort } from '../../node/ports/index.js'
import {
  governedIn,
  proposedPaths,
  type JoinRequests,
  type RequestsQuery,
} from '../invitations/index.js'
import type { Logins } from './logins.js'

interface Options {
  readonly node: Pick<NodePort, 'present' | 'read'>
  readonly logins: Logins
  readonly wallMs: () => number
}

interface Kept extends OpenedLoginRequest {
  readonly issuer: string
  readonly login: LoginHolder
  readonly notAfter: number
}

/** Returns one mailbox for both kinds of request. */
export function withLoginRequests(invited: JoinRequests, options: Options): JoinRequests {
  const loggedIn = new LoginRequests(options)
  return {
    handIn: (json) => (isLoginRequest(json) ? loggedIn.handIn(json) : invited.handIn(json)),
    list: async (query) => [...(await invited.list(query)), ...(await loggedIn.list(query))],
  }
}

class LoginRequests {
  readonly #options: Options
  /** In order of arrival. */
  #kept: readonly Kept[] = []

  constructor(options: Options) {
    this.#options = options
  }

  async handIn(json: LoginRequest): Promise<HandedIn> {
    const request = openLoginRequest(json, this.#options.node.present.clusterId())
    const rejected = await this.#rejectedOf([request, ...this.#kept])
    if (rejected.has(keyPathOf(request))) {
      const details = { isRejected: true }
      throw failure('LOGIN_REFUSED', 'Your request to join was rejected.', undefined, details)
    }
    const isSame = ({ keyId, person }: Kept): boolean =>
      keyId === request.keyId && person === request.person
    // A repetition asks the provider nothing, so a request stays while the provider is down.
    const repeated = this.#current(rejected).find(
      (one) => isSame(one) && one.signed.idToken === json.idToken,
    )
    const own = repeated ?? (await this.#verified(request))
    // A later login replaces the request for that key, so that its holder can choose another id.
    const earlier = this.#kept.find(({ keyId }) => keyId === own.keyId)
    if (earlier === undefined) this.#keep(own)
    else if (earlier.login.account === own.login.account && earlier.notAfter <= own.notAfter)
      this.#kept = this.#kept.map((one) => (one === earlier ? own : one))
    return { rivals: this.#rivalsOf(own).map(({ shortCode }) => shortCode) }
  }

  async list({ id, person }: RequestsQuery): Promise<readonly JoinRequestRow[]> {
    const { node } = this.#options
    if (this.#kept.length === 0) return []
    const rejected = await this.#rejectedOf(this.#kept)
    const { value: proposed } = await node.read('local', proposedPaths)
    const governed = governedIn(node.present)
    const asker = person === undefined ? undefined : governed.person(person)
    const termsOf = ({ person: id, keyId, clusterId, notAfter }: Kept) =>
      ({ adds: 'person', id, groups: [], keyId, clusterId, notAfter }) as const
    return this.#current(rejected)
      .filter((one) => (id === undefined ? !proposed.has(keyPathOf(one)) : one.person === id))
      .slice(0, limits.listedMax)
      .filter(
        (one) =>
          person === undefined ||
          (asker?.status === 'active' && whyMayNotAdd(governed, asker, termsOf(one)) === null),
      )
      .map((one) => {
        const { issuer: inviter, login, notAfter, shortCode, signed } = one
        const isContested = this.#rivalsOf(one).length > 0
        const asked = { adds: 'person', id: one.person, groups: [], notAfter } as const
        return { ...asked, inviter, login, shortCode, isContested, signed }
      })
  }

  async #verified(request: OpenedLoginRequest): Promise<Kept> {
    const { node, logins, wallMs } = this.#options
    const { issuer, email, isVerified, account, owners, issuedAtMs } = await logins.verify(
      request.signed.idToken,
      request,
    )
    if (owners.length > 0) {
      const message = `${email} belongs to ${owners.join(' and ')} already.`
      throw failure('LOGIN_REFUSED', message, 'For another key, ask a member for an invitation.')
    }
    if (governedIn(node.present).person(request.person) !== undefined) {
      const message = `The id ${request.person} is taken, and a login adds no key to a member.`
      throw failure('LOGIN_REFUSED', message, 'Choose another id, or ask for an invitation.')
    }
    const notAfter = Math.min(issuedAtMs, wallMs()) + limits.lifeMsMax
    if (notAfter <= wallMs()) throw new CountersignError('EXPIRED', 'The request has expired.')
    return { ...request, issuer, login: { email, isVerified, account }, notAfter }
  }

  #keep(added: Kept): void {
    const dropped = this.#kept
      .filter(({ login }) => login.account === added.login.account)
      .at(-limits.requestsPerLoginMax)
    const others = this.#kept.filter((one) => one !== dropped)
    if (others.length >= limits.loginRequestsMax) {
      const message = `${others.length} requests to join wait on this node.`
      throw failure('QUOTA_EXCEEDED', message, 'Ask a member for an invitation.')
    }
    this.#kept = [...others, added]
  }

  #rivalsOf(own: Kept): readonly Kept[] {
    return this.#kept.filter(
      ({ keyId, person, login }) =>
        keyId !== own.keyId &&
        (person === own.person ||
          login.email === own.login.email ||
          login.account === own.login.account),
    )
  }

  /** Returns the paths of their keys. Without a veto, a rejected change stays open until it is withdrawn or expires. */
  async #rejectedOf(requests: readonly OpenedLoginRequest[]): Promise<ReadonlySet<string>> {
    const wanted = new Set(requests.map(keyPathOf))
    const states = ['REJECTED', 'WITHDRAWN', 'EXPIRED'] as const
    const { value } = await this.#options.node.read('local', (reads) =>
      reads
        .changes({ states, prefix: '/sys/keys/', limit: limits.listedMax })
        .filter(({ paths }) => paths.some((path) => wanted.has(path)))
        .filter(({ changeId }) => (reads.outline(changeId)?.rejectedBy.length ?? 0) > 0)
        .flatMap(({ paths }) => paths),
    )
    return new Set(value)
  }

  /** Drops what nobody can propose any more, and what was rejected, which would wait for the members again. */
  #current(rejected: ReadonlySet<string>): readonly Kept[] {
    const { node, logins, wallMs } = this.#options
    const people = [...governedIn(node.present).people()]
    const taken = new Set(people.flatMap(({ id, accounts = [] }) => [id, ...accounts]))
    const issuer = logins.settings?.issuer
    this.#kept = this.#kept.filter(
      (one) =>
        one.notAfter > wallMs() &&
        one.issuer === issuer &&
        !rejected.has(keyPathOf(one)) &&
        !taken.has(one.person) &&
        !accountsOfLogin(one.login).some((account) => taken.has(account)),
    )
    return this.#kept
  }
}

const keyPathOf = ({ keyId }: OpenedLoginRequest): string => `/sys/keys/${keyId}`
