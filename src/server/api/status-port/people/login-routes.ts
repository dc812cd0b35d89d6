/** The routes of the login. The provider sends the browser back to the page, which posts the answer here. */
import { stringifySetCookie } from 'cookie'
import type { FastifyInstance, FastifyRequest, RouteShorthandOptions } from 'fastify'
import { isLoopback } from '../../../../base/address.js'
import { definedFields } from '../../../../base/defined-fields.js'
import { CountersignError } from '../../../../base/errors.js'
import type { LoginStart, LoginWishes } from '../../../../client/login/index.js'
import type { ConfirmedLogin, LoginKey } from '../../../../domain/logins/index.js'
import {
  cookiesIn,
  pageOnly,
  refuseOtherPages,
  senderOf,
  sessionCookiePrefix,
  type RouteRow,
} from '../../http/index.js'
import {
  loginBodyBytesMax,
  sessionLifeMs,
  type Logins,
  type LoginSession,
} from '../../login/index.js'

export const loginRoutes: readonly RouteRow[] = [
  { path: '/login', what: 'the provider, and who is logged in. The page logs in and out here' },
]

export interface LoginAnswer {
  /** Absent if the cluster has no login. */
  readonly issuer?: string
  /** Absent if nobody is logged in. */
  readonly email?: string
  /** The member who has that address. */
  readonly person?: string
}

export type LoginStarted = LoginStart & { readonly url: string }

export interface LoggedIn {
  /** It is no credential here. It only goes into a request to join. */
  readonly idToken: string
}

/** Clusters on one host share their cookies, whatever their port. */
const cookieOf = (clusterId: string): string => sessionCookiePrefix + clusterId.slice(0, 8)

function tokenIn(request: FastifyRequest, { clusterId }: Logins): string | undefined {
  return cookiesIn(request)[cookieOf(clusterId)]
}

export function sessionIn(request: FastifyRequest, logins: Logins): LoginSession | undefined {
  const token = tokenIn(request, logins)
  return token === undefined ? undefined : logins.sessionOf(token)
}

/** `admitReader` throws unless the caller may read the people of the cluster. */
export function addLoginRoutes(
  server: FastifyInstance,
  logins: Logins | undefined,
  admitReader: (request: FastifyRequest) => void,
): void {
  if (logins === undefined) {
    server.get('/login', { config: pageOnly }, (): LoginAnswer => ({}))
    return
  }
  // Without a path, the cookie holds for the folder of this route, wherever a proxy has mounted it.
  const cookie = (value: string, lifeMs: number, isSecure: boolean): string =>
    stringifySetCookie({
      name: cookieOf(logins.clusterId),
      value,
      maxAge: lifeMs / 1000,
      httpOnly: true,
      sameSite: 'strict',
      secure: isSecure,
    })

  server.get('/login', { config: pageOnly }, (request): LoginAnswer => {
    const session = sessionIn(request, logins)
    const person = session && logins.ownersOf(session)[0]?.id
    return definedFields({ issuer: logins.settings?.issuer, email: session?.email, person })
  })
  server.post<{ Body: LoginWishes & { readonly page: string } }>(
    '/login/start',
    withTexts(['page'], { nonce: text, isScopeRefused: { type: 'boolean' } }),
    ({ body }): Promise<LoginStarted> => logins.start(pageUrlIn(body.page).href, body),
  )
  server.post<{ Body: LoginStart & { readonly callback: string } }>(
    '/login',
    withTexts(['callback', 'state', 'nonce', 'verifier']),
    async (request, reply): Promise<LoggedIn> => {
      const { body } = request
      const callback = pageUrlIn(body.callback)
      const { session, idToken } = await logins.finish(callback, body, senderOf(request))
      void reply.header(
        'set-cookie',
        cookie(session, sessionLifeMs, callback.protocol === 'https:'),
      )
      return { idToken }
    },
  )
  server.delete('/login', { config: pageOnly }, async (request, reply) => {
    refuseOtherPages(request)
    await logins.logOut(tokenIn(request, logins) ?? '')
    return reply.header('set-cookie', cookie('', 0, false)).send({})
  })
  server.post<{ Body: Omit<LoginKey, 'clusterId'> & LoggedIn }>(
    '/login/verify',
    withTexts(['idToken', 'person', 'keyId']),
    async (request): Promise<ConfirmedLogin> => {
      admitReader(request)
      const { idToken, person, keyId } = request.body
      const key = { clusterId: logins.clusterId, person, keyId }
      return logins.verify(idToken, key)
    },
  )
}

const text = { type: 'string', minLength: 1 }

/** `optional` has the schemas of further fields. */
function withTexts(required: readonly string[], optional: object = {}): RouteShorthandOptions {
  const properties = { ...Object.fromEntries(required.map((name) => [name, text])), ...optional }
  return {
    schema: { body: { type: 'object', additionalProperties: false, required, properties } },
    bodyLimit: loginBodyBytesMax,
    config: pageOnly,
    onRequest(request, _reply, done) {
      refuseOtherPages(request)
      done()
    },
  }
}

/** The provider checks that the address is one of those that are registered for this client. */
function pageUrlIn(given: string): URL {
  const url = URL.canParse(given) ? new URL(given) : undefined
  if (url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname)))
    return url
  throw new CountersignError(
    'INPUT_INVALID',
    'A login needs HTTPS. Open the page at its https address.',
  )
}
