/** What the page needs to let somebody in: invitations, the mailbox of requests to join, and a person's passkeys. */
import type { FastifyInstance } from 'fastify'
import type {
  ClusterPins,
  InvitationRecord,
  SignedRequest,
} from '../../../../client/api/invitations/index.js'
import { copyKeyDescription } from '../../../../core/signing/index.js'
import { pageOnly, withQuery, type RouteRow } from '../../http/index.js'
import {
  governedIn,
  requestTextMax,
  type JoinRequests,
  type Mailbox,
  type RequestsQuery,
} from '../../invitations/index.js'
import type { ReaderOf } from '../page/page-reader.js'
import { senderChecks, type MessagesPort } from '../changes/signing-routes.js'

export interface JoinPort {
  readonly mailbox: JoinRequests
  /** Hands a request to the other nodes, because a browser reaches only this one. It never fails. */
  readonly passOn: (request: SignedRequest) => void
  readonly invitations: Pick<Mailbox, 'record' | 'records'> & {
    readonly passOn: (record: InvitationRecord) => void
    readonly pins: () => InvitationsAnswer['pins']
  }
}

export interface InvitationsAnswer {
  /** What a new invitation says of the cluster, so that it works in a terminal too. */
  readonly pins: Omit<ClusterPins, 'restores'>
  /** Each is JSON, which the reader verifies. */
  readonly records: readonly string[]
}

export const joinRoutes: readonly RouteRow[] = [
  {
    path: '/join-requests',
    what: 'requests to join that nobody has proposed yet; query: person, id. POST: hand one in',
  },
  {
    path: '/invitations',
    what: 'the invitations that one key has signed; query: keyId. POST: note or withdraw one',
  },
  { path: '/passkeys?person=<id>', what: 'the passkeys of one person' },
]

export interface PasskeysAnswer {
  readonly passkeys: readonly ReturnType<typeof copyKeyDescription>[]
}

const id = { type: 'string', pattern: '^[a-z0-9][a-z0-9-]{0,62}$' } as const
const parameters = { person: id, id } as const

/** Without `port`, the lists are empty. Only callers that may send signed messages can hand a request in. */
export function addJoinRoutes(
  server: FastifyInstance,
  port: JoinPort | undefined,
  messages: MessagesPort | undefined,
  readerOf: ReaderOf,
): void {
  // A browser can sign only with a passkey whose id it is told, so this is open even in a private cluster.
  server.get<{ Querystring: { readonly person: string } }>(
    '/passkeys',
    withQuery(pageOnly, { person: id }, ['person']),
    (request): PasskeysAnswer => {
      const keys = [...governedIn(readerOf(request).node.present).keys()].filter(
        ({ person, status, authenticator }) =>
          person === request.query.person &&
          status === 'active' &&
          authenticator?.origins !== undefined,
      )
      return { passkeys: keys.map((key) => copyKeyDescription(key)) }
    },
  )
  server.get<{ Querystring: RequestsQuery }>(
    '/join-requests',
    withQuery(pageOnly, parameters),
    async (request) => {
      readerOf(request).node.refuseOutsider()
      return { requests: (await port?.mailbox.list(request.query)) ?? [] }
    },
  )
  server.get<{ Querystring: { readonly keyId?: string } }>(
    '/invitations',
    withQuery(pageOnly, { keyId: { type: 'string', pattern: '^[0-9a-f]{64}$' } }),
    (request): InvitationsAnswer => {
      readerOf(request).node.refuseOutsider()
      const records = (port?.invitations.records(request.query) ?? []).map((one) =>
        JSON.stringify(one),
      )
      return { pins: port?.invitations.pins() ?? { nodes: [], caPins: [] }, records }
    },
  )
  if (port === undefined || messages === undefined) return
  server.post<{ Body: SignedRequest }>(
    '/join-requests',
    { ...senderChecks(messages, readerOf), bodyLimit: requestTextMax, config: pageOnly },
    async ({ body }) => {
      const { rivals } = await port.mailbox.handIn(body)
      port.passOn(body)
      return { rivals }
    },
  )
  const { invitations } = port
  server.post<{ Body: InvitationRecord }>(
    '/invitations',
    { ...senderChecks(messages, readerOf), bodyLimit: requestTextMax, config: pageOnly },
    async ({ body }) => {
      await invitations.record(body)
      invitations.passOn(body)
      return {}
    },
  )
}
