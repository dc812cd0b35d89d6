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
import { accountOfEmail } from '../../../domain/wording/review/index.js'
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
  readonly email: string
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
    const isSame = ({ keyId, person }: Kept): boolean =>
      keyId === request.keyId && person === request.person
    // A repetition asks the provider nothing, so a request stays while the provider is down.
    const repeated = this.#current().find(
      (one) => isSame(one) && one.signed.idToken === json.idToken,
    )
    const own = repeated ?? (await this.#verified(request))
    if (!this.#kept.some(isSame)) this.#keep(own)
    return { rivals: this.#rivalsOf(own).map(({ shortCode }) => shortCode) }
  }

  async list({ id, person }: RequestsQuery): Promise<readonly JoinRequestRow[]> {
    const { node } = this.#options
    if (this.#kept.length === 0) return []
    const { value: proposed } = await node.read('local', proposedPaths)
    const governed = governedIn(node.present)
    const asker = person === undefined ? undefined : governed.person(person)
    const termsOf = ({ person: id, keyId, clusterId, notAfter }: Kept) =>
      ({ adds: 'person', id, groups: [], keyId, clusterId, notAfter }) as const
    return this.#current()
      .filter((one) =>
        id === undefined ? !proposed.has(`/sys/keys/${one.keyId}`) : one.person === id,
      )
      .slice(0, limits.listedMax)
      .filter(
        (one) =>
          person === undefined ||
          (asker?.status === 'active' && whyMayNotAdd(governed, asker, termsOf(one)) === null),
      )
      .map((one) => {
        const { issuer: inviter, email, notAfter, shortCode, signed } = one
        const isContested = this.#rivalsOf(one).length > 0
        const asked = { adds: 'person', id: one.person, groups: [], notAfter } as const
        return { ...asked, inviter, email, shortCode, isContested, signed }
      })
  }

  async #verified(request: OpenedLoginRequest): Promise<Kept> {
    const { node, logins, wallMs } = this.#options
    const { issuer, email, owners, issuedAtMs } = await logins.verify(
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
    return { ...request, issuer, email, notAfter }
  }

  #keep(added: Kept): void {
    const dropped = this.#kept
      .filter(({ email }) => email === added.email)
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
      ({ keyId, person, email }) =>
        keyId !== own.keyId && (person === own.person || email === own.email),
    )
  }

  /** Drops what nobody can propose any more. */
  #current(): readonly Kept[] {
    const { node, logins, wallMs } = this.#options
    const people = [...governedIn(node.present).people()]
    const taken = new Set(people.flatMap(({ id, accounts = [] }) => [id, ...accounts]))
    const issuer = logins.settings?.issuer
    this.#kept = this.#kept.filter(
      (one) =>
        one.notAfter > wallMs() &&
        one.issuer === issuer &&
        !taken.has(one.person) &&
        !taken.has(accountOfEmail(one.email)),
    )
    return this.#kept
  }
}
