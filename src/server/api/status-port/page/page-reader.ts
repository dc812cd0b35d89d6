/**
 * The page identifies its user by a token signed with the key that is open in the browser. The token has its own
 * header, because a login proxy in front of the page may use `authorization`. A session adds what the login may read.
 */
import type { FastifyRequest } from 'fastify'
import { CountersignError } from '../../../../base/errors.js'
import type { ConfigCallers } from '../../../node/config/index.js'
import type { NodePort } from '../../../node/ports/index.js'
import {
  admitEverything,
  everybody,
  nodeFor,
  servesLogToAll,
  type Callers,
  type AccessReads,
  type ReaderIdentity,
} from '../../access/index.js'
import { isAdmitted } from '../../http/index.js'
import type { LoginSession } from '../../login/index.js'

const tokenHeader = 'countersign-token'

export interface PageReader {
  /** The node, restricted to what this reader may see. */
  readonly node: AccessReads
  /** Absent for an anonymous reader. */
  readonly token?: string
  /** The person of the token, or else the address of the login. */
  readonly name?: string
}

type SessionOf = (request: FastifyRequest) => LoginSession | undefined

/** Throws RATE_LIMITED. */
export type ReaderOf = (request: FastifyRequest) => PageReader

/** `config` names the callers that may read values on this port. */
export function pageReaders(
  node: NodePort,
  callers: Callers,
  config: ConfigCallers,
  sessionOf: SessionOf,
): ReaderOf {
  const identify = identifiedReaders(node, callers, sessionOf)
  return (request) => {
    const reader = identify(request)
    return isAdmitted(request, config) ? reader : { ...reader, node: hidingValues(reader.node) }
  }
}

/** Lists of changes are open to everybody who reaches the port, so their rows must not carry values to them. */
export function hidingValues(node: AccessReads): AccessReads {
  const read: AccessReads['read'] = (consistency, query) =>
    node.read(consistency, (reads) => query({ ...reads, hidesValues: true }))
  return Object.assign(Object.create(node) as AccessReads, { read })
}

/** Entries, parts and snapshots hold every value. Programs send their token in `authorization`. */
export function auditLogGuard(
  node: NodePort,
  callers: Callers,
  isLogOpen: boolean,
  sessionOf: SessionOf,
): (request: FastifyRequest) => void {
  return (request) => {
    if (servesLogToAll(node.present, isLogOpen)) return
    const { [tokenHeader]: token, authorization = '' } = request.headers
    const bearer = typeof token === 'string' ? `Bearer ${token}` : authorization
    // A backup makes thousands of requests, which must not use up its owner's reads.
    const reader = /^bearer /i.test(bearer) ? callers.identify(bearer) : everybody
    const hasRedactions = node.present.filterFor(null).redacted.size > 0
    const hidden = hasRedactions ? 'changes that only auditors may read' : 'restricted values'
    admitEverything(
      node,
      withLogin(reader, sessionOf(request)),
      `the entries of the audit log, which hold ${hidden}`,
    )
  }
}

function identifiedReaders(node: NodePort, callers: Callers, sessionOf: SessionOf): ReaderOf {
  return (request) => {
    const token = request.headers[tokenHeader]
    const session = sessionOf(request)
    const reader = typeof token === 'string' ? readerOfToken(callers, token) : everybody
    const view = nodeFor(node, withLogin(reader, session))
    if (reader.person !== null) return { node: view, token: String(token), name: reader.person }
    if (session === undefined) return { node: view }
    callers.takeRead(session.account ?? session.email)
    return { node: view, name: session.email }
  }
}

function readerOfToken(callers: Callers, token: string): ReaderIdentity {
  try {
    return callers.reader(`Bearer ${token}`)
  } catch (thrown) {
    const { code, message } = CountersignError.from(thrown)
    if (code !== 'TOKEN_REFUSED') throw thrown
    // A wrong clock must not block public data. Fall back to anonymous access, and explain why on restricted paths.
    const problem = { why: message.replace(/\.$/, ''), next: 'Check the clock of your machine.' }
    return { person: null, notCounted: () => problem }
  }
}

function withLogin(reader: ReaderIdentity, session: LoginSession | undefined): ReaderIdentity {
  return session === undefined ? reader : { ...reader, login: session.login }
}
