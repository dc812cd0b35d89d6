/**
 * Who reads on the page: the owner of the key that is open there, by a token. It has a header of its own, since
 * `authorization` belongs to the proxy with a login that may stand in front of the page.
 */
import type { FastifyRequest } from 'fastify'
import { CountersignError } from '../../base/errors.js'
import type { NodePort } from '../../node/ports/index.js'
import { everybody, nodeFor, type Callers, type NodeReads } from '../access/index.js'

const tokenHeader = 'countersign-token'

export interface PageReader {
  /** The node as this reader may see it. */
  readonly node: NodeReads
  /** Absent for one who reads what everybody may read. */
  readonly token?: string
}

/** Throws RATE_LIMITED. */
export type ReaderOf = (request: FastifyRequest) => PageReader

export function pageReaders(node: NodePort, callers: Callers): ReaderOf {
  return ({ headers }) => {
    const token = headers[tokenHeader]
    if (typeof token !== 'string') return { node: nodeFor(node, everybody) }
    try {
      const reader = callers.reader(`Bearer ${token}`)
      return { node: nodeFor(node, reader), ...(reader.person !== null && { token }) }
    } catch (thrown) {
      const { code, message } = CountersignError.from(thrown)
      if (code !== 'TOKEN_REFUSED') throw thrown
      // A wrong clock must not close what is open to all. What is restricted says why it stays closed.
      const problem = { why: message.replace(/\.$/, ''), next: 'Check the clock of your machine.' }
      return { node: nodeFor(node, { person: null, notCounted: () => problem }) }
    }
  }
}
