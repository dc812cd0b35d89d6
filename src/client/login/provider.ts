/** One provider of OpenID Connect: the authorization code flow with PKCE, and the check of its ID tokens. */
import * as jose from 'jose'
import * as oidc from 'openid-client'
import { groupsClaimOf, type LoginReaders } from '../../core/approval/index.js'
import { causeMessageOf, CountersignError, messageOf } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { fetchExternal, type OutgoingRequest } from '../../base/proxy-fetch.js'
import { identityIn, type LoginIdentity } from './identity.js'

export type { LoginIdentity }

/** The browser keeps this while it is at the provider, so that any node can finish the login. */
export interface LoginStart {
  readonly state: string
  readonly nonce: string
  readonly verifier: string
}

const timeoutSeconds = 5
/** Anybody can send an answer in the provider's name, and it goes into the node's log. */
const quotedMax = 300
const metadataLifeMs = 600_000
const clockToleranceSeconds = 300
/** Anybody can send a token that names an unknown key, so the provider is asked for its keys only this often. */
const keysCooldownMs = 2000

export interface LoginWishes {
  readonly nonce?: string | undefined
  /** Set once the provider has refused the scopes. Keycloak lists those of all its clients, and allows each only its own. */
  readonly isScopeRefused?: boolean | undefined
}

interface Discovered {
  readonly metadata: oidc.ServerMetadata
  readonly keys: jose.JWTVerifyGetKey
}

/** Every method throws LOGIN_REFUSED or PROVIDER_UNAVAILABLE. */
export class Provider {
  readonly login: LoginReaders
  #discovery: { readonly atMs: number; readonly found: Promise<Discovered> } | undefined

  constructor(login: LoginReaders) {
    this.login = login
  }

  /** Returns the address to which the browser goes. */
  async start(
    redirectUri: string,
    { nonce = oidc.randomNonce(), isScopeRefused = false }: LoginWishes = {},
  ): Promise<LoginStart & { readonly url: string }> {
    const { metadata } = await this.#discover()
    const state = oidc.randomState()
    const verifier = oidc.randomPKCECodeVerifier()
    const claims = { email: null, email_verified: null, [groupsClaimOf(this.login)]: null }
    // Some providers send groups only for this scope, and others refuse a scope that they do not know.
    const asksGroups = !isScopeRefused && metadata.scopes_supported?.includes('groups') === true
    const url = oidc.buildAuthorizationUrl(this.#client(metadata), {
      redirect_uri: redirectUri,
      scope: `openid email profile${asksGroups ? ' groups' : ''}`,
      ...(metadata.claims_parameter_supported && { claims: JSON.stringify({ id_token: claims }) }),
      code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
      code_challenge_method: 'S256',
      state,
      nonce,
    })
    return { url: url.href, state, nonce, verifier }
  }

  /** `callback` is the address to which the provider has sent the browser back. Returns the ID token. */
  async redeem(callback: URL, start: LoginStart, secret: string | undefined): Promise<string> {
    const { metadata } = await this.#discover()
    const checks = {
      expectedState: start.state,
      expectedNonce: start.nonce,
      pkceCodeVerifier: start.verifier,
    }
    const ask = (how: oidc.ClientAuth) =>
      oidc.authorizationCodeGrant(this.#client(metadata, how), callback, checks)
    const [first = oidc.None(), second] = authenticationsOf(metadata, secret)
    try {
      const tokens = await ask(first).catch((thrown: unknown) => {
        if (second === undefined || !isClientRefused(thrown)) throw thrown
        return ask(second)
      })
      return tokens.id_token ?? ''
    } catch (thrown) {
      throw refusalOf(thrown)
    }
  }

  /**
   * Accepts a token that has expired, because approvers check it days after the login. Throws EXPIRED if the provider does
   * not have its key. An earlier key is never used, because the provider may have dropped it after a theft.
   */
  async verify(idToken: string, nonce: string): Promise<LoginIdentity> {
    const { metadata, keys } = await this.#discover()
    const { clientId } = this.login
    let claims: jose.JWTPayload
    try {
      const { iat = 0 } = jose.decodeJwt(idToken)
      const { payload } = await jose.jwtVerify(idToken, keys, {
        issuer: metadata.issuer,
        audience: clientId,
        requiredClaims: ['iat'],
        currentDate: new Date(iat * 1000),
        clockTolerance: clockToleranceSeconds,
      })
      claims = payload
    } catch (thrown) {
      throw refusalOf(thrown)
    }
    if ((claims['azp'] ?? clientId) !== clientId)
      throw refused('The ID token is for another client.')
    if (claims['nonce'] !== nonce) throw refused('The ID token was issued for another key.')
    return identityIn(claims, this.login)
  }

  /** Callers share one request. A failure is not kept. */
  #discover(): Promise<Discovered> {
    const nowMs = performance.now()
    if (this.#discovery !== undefined && nowMs - this.#discovery.atMs < metadataLifeMs)
      return this.#discovery.found
    const found = discover(this.login).catch((thrown: unknown) => {
      this.#discovery = undefined
      throw unavailable(this.login.issuer, thrown)
    })
    this.#discovery = { atMs: nowMs, found }
    return found
  }

  #client(metadata: oidc.ServerMetadata, authentication = oidc.None()): oidc.Configuration {
    const settings = { [oidc.clockTolerance]: clockToleranceSeconds }
    const client = new oidc.Configuration(metadata, this.login.clientId, settings, authentication)
    client[oidc.customFetch] = fetchProvider
    client.timeout = timeoutSeconds
    for (const allow of allowancesOf(this.login)) allow(client)
    return client
  }
}

async function discover(login: LoginReaders): Promise<Discovered> {
  const client = await oidc.discovery(new URL(login.issuer), login.clientId, {}, oidc.None(), {
    [oidc.customFetch]: fetchProvider,
    timeout: timeoutSeconds,
    execute: allowancesOf(login),
  })
  const metadata = client.serverMetadata()
  const keysUrl = new URL(metadata.jwks_uri ?? '')
  if (keysUrl.protocol !== new URL(login.issuer).protocol)
    throw new Error(`its keys are at ${keysUrl.href}`)
  return { metadata, keys: keysAt(keysUrl) }
}

/** A key that is newer than the last fetch is found as soon as the provider may be asked again. */
function keysAt(keysUrl: URL): jose.JWTVerifyGetKey {
  const keys = jose.createRemoteJWKSet(keysUrl, {
    [jose.customFetch]: (url, { signal }) => fetchProvider(url, { signal }),
    timeoutDuration: timeoutSeconds * 1000,
    cooldownDuration: keysCooldownMs,
  })
  return async (header, token) => {
    const { coolingDown } = keys
    try {
      return await keys(header, token)
    } catch (thrown) {
      if (!coolingDown || !(thrown instanceof jose.errors.JWKSNoMatchingKey)) throw thrown
      // A timer can fire a little early.
      await new Promise((resolve) => setTimeout(resolve, keysCooldownMs + 50))
      return keys(header, token)
    }
  }
}

/** An issuer can have plain HTTP only on the node's own machine. */
function allowancesOf({ issuer }: LoginReaders): ((client: oidc.Configuration) => void)[] {
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- It is marked only to stand out.
  return issuer.startsWith('http:') ? [oidc.allowInsecureRequests] : []
}

/**
 * The metadata does not say which way this client is registered for. The form comes first, because providers disagree about
 * how the header encodes a secret.
 */
function authenticationsOf(
  metadata: oidc.ServerMetadata,
  secret: string | undefined,
): readonly oidc.ClientAuth[] {
  if (secret === undefined) return []
  const { token_endpoint_auth_methods_supported: ways = [] } = metadata
  const form = ways.includes('client_secret_post') ? [oidc.ClientSecretPost(secret)] : []
  return [...form, inHeader(secret)]
}

/** The package's `ClientSecretBasic` also escapes "-" and "_", which need no escape. Gitea and Glewlwyd decode none. */
function inHeader(secret: string): oidc.ClientAuth {
  return (_server, { client_id: id }, _body, headers) => {
    const pair = `${encodeURIComponent(id)}:${encodeURIComponent(secret)}`
    headers.set('authorization', `Basic ${btoa(pair)}`)
  }
}

function isClientRefused(thrown: unknown): boolean {
  if (thrown instanceof oidc.WWWAuthenticateChallengeError) return true
  return (
    thrown instanceof oidc.ResponseBodyError &&
    ['invalid_client', 'unauthorized_client'].includes(thrown.error)
  )
}

async function fetchProvider(
  url: string,
  { body, signal, ...rest }: Partial<Omit<oidc.CustomFetchOptions, 'redirect'>>,
): Promise<Response> {
  const request: OutgoingRequest = {
    ...rest,
    ...(body instanceof URLSearchParams && { body: body.toString() }),
    redirect: 'manual',
    signal: signal ?? AbortSignal.timeout(timeoutSeconds * 1000),
  }
  const response = await fetchExternal(url, request).catch((thrown: unknown) => {
    throw unavailable(url, thrown)
  })
  if (response.status >= 500) throw unavailable(url, `status ${response.status}`)
  // A proxy's response is of another class than the one that the packages expect.
  return new Response(await response.arrayBuffer(), response)
}

/** The packages wrap the errors of `fetchProvider`. */
function ownErrorIn(thrown: unknown): CountersignError | undefined {
  if (thrown instanceof CountersignError) return thrown
  return thrown instanceof Error ? ownErrorIn(thrown.cause) : undefined
}

function unavailable(url: string, thrown: unknown): CountersignError {
  const message = `The login provider at ${url} cannot be used: ${causeMessageOf(thrown)}.`
  const next = 'Try again later. A key works without the provider.'
  return ownErrorIn(thrown) ?? failure('PROVIDER_UNAVAILABLE', message, next)
}

function refusalOf(thrown: unknown): CountersignError {
  if (isClientRefused(thrown))
    return refused('The provider refused the client id or the secret of this node.')
  if (thrown instanceof jose.errors.JWKSNoMatchingKey)
    return new CountersignError(
      'EXPIRED',
      'The provider does not have the key that signed the ID token. Some keep a key for only a day.',
    )
  if (
    thrown instanceof oidc.ResponseBodyError ||
    thrown instanceof oidc.AuthorizationResponseError
  ) {
    const { error, error_description: description } = thrown
    const said = description === undefined ? error : `${error} (${description})`
    return refused(`The provider refused the login: ${said.slice(0, quotedMax)}.`)
  }
  const why = thrown instanceof jose.errors.JOSEError ? messageOf(thrown) : causeMessageOf(thrown)
  return ownErrorIn(thrown) ?? refused(`The provider's answer is not valid: ${why}.`)
}

const refused = (message: string): CountersignError =>
  new CountersignError('LOGIN_REFUSED', message)
