/** npm's `oidc-provider` on loopback, with a login form that asks only for an address. */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { createServer as createSecureServer, type ServerOptions } from 'node:https'
import { SignJWT, type JWTPayload } from 'jose'
import Provider, { type Configuration } from 'oidc-provider'
import { localHost, reservePort } from './ports.js'

export const clientSecret = 'a-secret/with+signs%that need escapes'
const clientId = 'countersign'

const form = `<!doctype html><html lang="en"><title>Company login</title>
<form><label>Address <input name="email"></label><button>Continue</button></form></html>`

interface Place {
  readonly issuer: string
  readonly tls?: ServerOptions
}

export class LoginProvider {
  /** The claims of each account, by its address. One that is missing is in the group `engineering`. */
  readonly accounts = new Map<string, JWTPayload>()
  /** Acts as a provider that holds a client to `client_secret_basic`. */
  refusesSecretInForm = false
  /** Acts as Keycloak does for a client that lacks the realm's scope `groups`, and gets its groups from a mapper. */
  refusesGroupsScope = false
  /** Acts as Dex does a day after a login. */
  hasDroppedKey = false
  readonly issuer: string
  readonly #key = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey
  readonly #server: Server

  private constructor(pages: readonly string[], { issuer, tls }: Place) {
    this.issuer = issuer
    const provider = new Provider(this.issuer, this.#configuration(pages))
    provider.on('server_error', (_context, error) => console.error(error))
    const handle = provider.callback()
    const serve = (request: IncomingMessage, response: ServerResponse): void => {
      if (this.refusesSecretInForm && request.url === '/token' && !request.headers.authorization) {
        response
          .writeHead(400, { 'content-type': 'application/json' })
          .end('{"error":"unauthorized_client"}')
        return
      }
      const { pathname, searchParams: query } = new URL(request.url ?? '', issuer)
      if (this.hasDroppedKey && pathname === '/jwks') {
        response.writeHead(200, { 'content-type': 'application/json' }).end('{"keys":[]}')
        return
      }
      if (this.refusesGroupsScope && query.get('scope')?.includes('groups') === true) {
        const answer = { error: 'invalid_scope', state: query.get('state') ?? '', iss: issuer }
        const location = `${query.get('redirect_uri') ?? ''}?${new URLSearchParams(answer).toString()}`
        response.writeHead(302, { location }).end()
        return
      }
      const isForm = request.url?.startsWith('/interaction/') === true
      const served = isForm ? interact(provider, request, response) : handle(request, response)
      served.catch(() => response.destroy())
    }
    this.#server = tls ? createSecureServer(tls, serve) : createServer(serve)
  }

  /** `pages` are the registered redirect URIs. */
  static async open(pages: readonly string[], place?: Place): Promise<LoginProvider> {
    const provider = new LoginProvider(
      pages,
      place ?? { issuer: `http://${localHost}:${await reservePort()}` },
    )
    await provider.start()
    return provider
  }

  async start(): Promise<void> {
    const { hostname, port } = new URL(this.issuer)
    await once(this.#server.listen(Number(port), hostname), 'listening')
  }

  stop(): void {
    this.#server.close().closeAllConnections()
  }

  /** Returns the field `login` of a read restriction. */
  readers(...groups: readonly string[]): {
    issuer: string
    clientId: string
    groups: readonly string[]
  } {
    return { issuer: this.issuer, clientId, groups }
  }

  /** Signs any ID token, as the provider's administrator can. */
  mint(email: string, claims: JWTPayload): Promise<string> {
    const iat = Math.floor(Date.now() / 1000)
    const usual = { iss: this.issuer, aud: clientId, iat, exp: iat + 60, ...this.#claimsOf(email) }
    return new SignJWT({ ...usual, ...claims })
      .setProtectedHeader({ alg: 'RS256', kid: 'one' })
      .sign(this.#key)
  }

  /** Does what a browser does at the provider. Returns the address to which it is sent back. */
  async authorize(url: string, email: string): Promise<string> {
    const cookies: string[] = []
    let next = new URL(url)
    while (next.origin === this.issuer) {
      if (next.pathname.startsWith('/interaction/')) next.searchParams.set('email', email)
      const headers = { cookie: cookies.join('; '), connection: 'close' }
      const response = await fetch(next, { redirect: 'manual', headers })
      const location = response.headers.get('location')
      const text = await response.text()
      if (location === null) throw new Error(`The provider answered: ${text}`)
      cookies.push(...response.headers.getSetCookie().map((one) => one.replace(/;.*/, '')))
      next = new URL(location, next)
    }
    return next.href
  }

  #claimsOf(email: string): JWTPayload & { readonly sub: string } {
    const usual = { email, email_verified: true, groups: ['engineering'] }
    return { ...usual, ...this.accounts.get(email), sub: email }
  }

  #configuration(pages: readonly string[]): Configuration {
    return {
      clients: [{ client_id: clientId, client_secret: clientSecret, redirect_uris: [...pages] }],
      jwks: { keys: [{ ...this.#key.export({ format: 'jwk' }), kid: 'one' }] },
      cookies: { keys: ['for tests'] },
      claims: { email: ['email', 'email_verified'], groups: ['groups'], profile: ['name'] },
      features: { devInteractions: { enabled: false }, claimsParameter: { enabled: true } },
      ttl: { AccessToken: 60, Grant: 3600, IdToken: 60, Interaction: 600, Session: 3600 },
      findAccount: (_context, accountId) => ({
        accountId,
        claims: () => this.#claimsOf(accountId),
      }),
      // A company's own application asks for no consent.
      async loadExistingGrant({ oidc }) {
        const grant = new oidc.provider.Grant({ clientId, accountId: oidc.session?.accountId })
        grant.addOIDCScope('openid email profile groups')
        grant.addOIDCClaims(['email', 'email_verified', 'groups'])
        await grant.save()
        return grant
      },
    }
  }
}

async function interact(
  provider: Provider,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const accountId = new URL(request.url ?? '', provider.issuer).searchParams.get('email')
  if (accountId === null) response.setHeader('content-type', 'text/html').end(form)
  else await provider.interactionFinished(request, response, { login: { accountId } })
}

/** Logs in at a node as its page does. Returns the answer of `POST /login`. */
export async function logIn(
  provider: LoginProvider,
  { node, page }: { readonly node: string; readonly page: string },
  email: string,
): Promise<Response> {
  const post = (route: string, body: object): Promise<Response> =>
    fetch(node + route, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
    })
  const started = await post('/login/start', { page })
  if (!started.ok) return started
  const { url, ...start } = (await started.json()) as { readonly url: string }
  return post('/login', { ...start, callback: await provider.authorize(url, email) })
}

/** Returns the `cookie` header for the session that a response begins. */
export const sessionOf = (response: Response): string =>
  response.headers.getSetCookie()[0]?.replace(/;.*/, '') ?? ''
