/** The mailbox of requests to join, for the page. */
import type { FastifyInstance } from 'fastify'
import type { SignedRequest } from '../../../client/api/invitations/index.js'
import { withQuery, type RouteRow } from '../http/index.js'
import { requestTextMax, type Mailbox, type RequestsQuery } from '../invitations/index.js'
import { senderChecks, type MessagesPort } from './signing-routes.js'

export interface JoinPort {
  readonly mailbox: Mailbox
  /** Hands a request to the other nodes, because a browser reaches only this one. It never fails. */
  readonly passOn: (request: SignedRequest) => void
}

export const joinRoutes: readonly RouteRow[] = [
  {
    path: '/join-requests',
    what: 'requests to join that nobody has proposed yet; query: person, id. POST: hand one in',
  },
]

const id = { type: 'string', pattern: '^[a-z0-9][a-z0-9-]{0,62}$' } as const
const parameters = { person: id, id } as const

/** Without `port`, the list is empty. Only callers that may send signed messages can hand a request in. */
export function addJoinRoutes(
  server: FastifyInstance,
  port: JoinPort | undefined,
  messages: MessagesPort | undefined,
): void {
  server.get<{ Querystring: RequestsQuery }>(
    '/join-requests',
    withQuery(parameters),
    async ({ query }) => ({ requests: (await port?.mailbox.list(query)) ?? [] }),
  )
  if (port === undefined || messages === undefined) return
  server.post<{ Body: SignedRequest }>(
    '/join-requests',
    { ...senderChecks(messages), bodyLimit: requestTextMax },
    ({ body }) => {
      const { rivals } = port.mailbox.handIn(body)
      port.passOn(body)
      return { rivals }
    },
  )
}
