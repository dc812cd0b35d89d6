/** Begins and checks the sessions of one node, by the documents that are in force at that moment. */
import { isDeepStrictEqual } from 'node:util'
import {
  documentIn,
  documentsIn,
  isId,
  isPrivacy,
  privacy,
  type LoginReaders,
  type Person,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import { RateLimit } from '../../../base/rate-limit.js'
import { nonceOf } from '../../../client/api/invitations/index.js'
import type {
  LoginIdentity,
  LoginStart,
  LoginWishes,
  Provider,
} from '../../../client/login/index.js'
import type { Signer } from '../../../core/signing/index.js'
import { namesLogin } from '../../../domain/queries/index.js'
import {
  confirmedBy,
  hasEmail,
  hasLogin,
  ownersOfLogin,
  type ConfirmedLogin,
  type LoginKey,
} from '../../../domain/logins/index.js'
import type { PresentState } from '../../node/ports/index.js'
import { governedIn } from '../invitations/index.js'
import {
  clockSlackMs,
  failedLoginsMax,
  loginsAtOnceMax,
  sessionBytesMax,
  sessionLifeMs,
} from './limits.js'
import type { Logouts } from './logouts.js'
import { openSession, signSession, type SessionBody } from './session-token.js'

export interface LoginsOptions {
  readonly present: PresentState
  readonly nodeId: string
  readonly nodeKey: Signer
  readonly logouts: Logouts
  /** Reads the client secret. A public client has none. */
  readonly secret?: () => Promise<string>
  readonly wallMs: () => number
  /** Is told why a login has failed, for the node's log. */
  readonly failed?: (error: CountersignError) => void
}

export type LoginSession = Pick<SessionBody, 'email' | 'account' | 'login'>

type Holder = Pick<LoginSession, 'email' | 'account'>

export class Logins {
  readonly #options: LoginsOptions
  #provider: Provider | undefined
  #finishing = 0
  readonly #attempts = new RateLimit({ burst: failedLoginsMax, perSecond: 1 / 5 })

  constructor(options: LoginsOptions) {
    this.#options = options
  }

  get clusterId(): string {
    return this.#options.present.clusterId()
  }

  /** Only one document can name the provider, so that a new one, which is never delayed, cannot redirect logins. */
  get settings(): LoginReaders | undefined {
    const document = documentIn('readers', this.#options.present.get(privacy.path, 'tree'))
    return document !== undefined && isPrivacy(document) ? document.login : undefined
  }

  async start(redirectUri: string, wishes: LoginWishes): ReturnType<Provider['start']> {
    return (await this.#currentProvider()).start(redirectUri, wishes)
  }

  /** `sender` is the caller's network address. Throws LOGIN_REFUSED, PROVIDER_UNAVAILABLE, RATE_LIMITED or BUSY. */
  async finish(
    callback: URL,
    start: LoginStart,
    sender: string,
  ): Promise<{ readonly session: string; readonly idToken: string }> {
    const retryAfterMs = this.#attempts.waitMs(sender)
    if (retryAfterMs > 0) {
      const message = `Too many logins from your address have failed. Wait ${retryAfterMs} ms.`
      throw new CountersignError('RATE_LIMITED', message, { details: { retryAfterMs } })
    }
    if (this.#finishing >= loginsAtOnceMax)
      throw new CountersignError('BUSY', 'Too many logins are under way. Log in again.')
    this.#finishing += 1
    // Charged in advance, so that one sender cannot take all places with requests that are still under way.
    this.#attempts.charge(sender)
    try {
      const provider = await this.#currentProvider()
      const idToken = await provider.redeem(callback, start, await this.#options.secret?.())
      const identity = await provider.verify(idToken, start.nonce)
      this.#attempts.refund(sender)
      return { session: this.#sign(identity, provider.login), idToken }
    } catch (thrown) {
      this.#options.failed?.(CountersignError.from(thrown))
      throw thrown
    } finally {
      this.#finishing -= 1
    }
  }

  /** Returns undefined unless the session lets its holder read now. It asks the provider nothing. */
  sessionOf(token: string): LoginSession | undefined {
    const { present, wallMs, logouts } = this.#options
    const body = this.#open(token)
    if (body === undefined || !logouts.allows(body)) return undefined
    const leftMs = body.notAfter - wallMs()
    const { login } = body
    const isCurrent = leftMs > 0 && leftMs <= sessionLifeMs + clockSlackMs
    if (!isCurrent || present.filterFor(null, login).isOutsider || this.settings === undefined)
      return undefined
    return this.#barredAs(body) === undefined ? body : undefined
  }

  /** Ends a session, also one that reads nothing now and could again later. */
  async logOut(token: string): Promise<void> {
    const body = this.#open(token)
    if (body !== undefined) await this.#options.logouts.end(body)
  }

  /** Checks that the provider has issued the token for this key. Throws LOGIN_REFUSED, EXPIRED or PROVIDER_UNAVAILABLE. */
  async verify(
    idToken: string,
    key: LoginKey,
  ): Promise<ConfirmedLogin & Pick<LoginIdentity, 'issuedAtMs'>> {
    const provider = await this.#currentProvider()
    const identity = await provider.verify(idToken, nonceOf(key))
    const people = [...governedIn(this.#options.present).people()]
    return {
      ...confirmedBy(provider.login.issuer, identity, people),
      issuedAtMs: identity.issuedAtMs,
    }
  }

  ownersOf(holder: Holder): readonly Person[] {
    return ownersOfLogin(governedIn(this.#options.present).people(), holder)
  }

  #open(token: string): SessionBody | undefined {
    const { present } = this.#options
    const body = openSession(token, (id) =>
      isId(id) ? governedIn(present).node(id)?.nodeKey : undefined,
    )
    return body?.clusterId === present.clusterId() ? body : undefined
  }

  /** Somebody whom the cluster has removed reads nothing, even while the provider still knows them. */
  #barredAs(holder: Holder): Person | undefined {
    return this.ownersOf(holder).find(({ status }) => status !== 'active')
  }

  /** Returns a removed member who is known only by an address, and so could come back under another. */
  #couldBe(account: string): Person | undefined {
    const people = [...governedIn(this.#options.present).people()]
    if (people.some(({ accounts }) => accounts?.includes(account))) return undefined
    return people.find((one) => one.status === 'removed' && hasEmail(one) && !hasLogin(one))
  }

  #sign({ email, account, groups, isDoubted }: LoginIdentity, provider: LoginReaders): string {
    const { present, nodeId: node, nodeKey, wallMs } = this.#options
    const barred = this.#barredAs({ email, account })
    if (barred !== undefined) {
      const message = `${email} belongs to ${barred.id}, who is ${barred.status}.`
      throw failure('LOGIN_REFUSED', message, 'If that is a mistake, ask a member of the cluster.')
    }
    if (isDoubted && this.#couldBe(account) !== undefined) {
      const message = `The provider has not verified the address ${email}, so it could be that of a removed member.`
      const next = 'Have the provider verify it. See docs/operating/login.md#providers.'
      throw failure('LOGIN_REFUSED', message, next)
    }
    const all = present.list('/sys/readers/', { limit: Number.MAX_SAFE_INTEGER }, 'tree')
    const documents = documentsIn('readers', all)
    // A person can be in hundreds of groups, which no cookie holds.
    const named = groups.filter((group) =>
      documents.some((one) => namesLogin(one, { ...provider, groups: [group] })),
    )
    const body = { clusterId: present.clusterId(), node, notAfter: wallMs() + sessionLifeMs }
    const login = { ...provider, groups: named }
    const session = signSession({ ...body, email, account, login }, nodeKey)
    if (session.length <= sessionBytesMax) return session
    const message = `${email} is in ${named.length} groups that read restrictions name, which is too many for a cookie.`
    throw failure(
      'LOGIN_REFUSED',
      message,
      'Ask a member to name fewer groups, or read with a key.',
    )
  }

  async #currentProvider(): Promise<Provider> {
    // Its packages would slow down the start of every node.
    const { Provider } = await import('../../../client/login/index.js')
    const { settings } = this
    if (settings === undefined) {
      const next = `Name a provider under \`login\` in ${privacy.path} (docs/operating/login.md).`
      throw failure('LOGIN_REFUSED', 'This cluster has no login.', next)
    }
    if (!isDeepStrictEqual(this.#provider?.login, settings)) this.#provider = undefined
    return (this.#provider ??= new Provider(settings))
  }
}
