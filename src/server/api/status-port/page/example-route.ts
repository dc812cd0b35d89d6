/** Gives the page of an example cluster the keys of its people. No other route serves a private key. */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { isLoopback, parseAddress } from '../../../../base/address.js'
import { isAdmitted, onPagePort, pageOnly } from '../../http/index.js'

export interface ExampleAnswer {
  /** Empty for a real cluster, and for every caller but a browser or program on the node's own machine. */
  readonly people: readonly { readonly id: string; readonly keyFile: string }[]
}

/** `keys` holds key files by person, and `listen` is the host:port of this server. */
export function addExampleRoute(
  server: FastifyInstance,
  listen: string,
  keys: ReadonlyMap<string, string> = new Map(),
): void {
  const isLocalOnly = isLoopback(parseAddress(listen)?.host ?? '')
  const people = isLocalOnly ? [...keys].map(([id, keyFile]) => ({ id, keyFile })) : []
  server.get('/example', { config: pageOnly }, (request): ExampleAnswer => ({
    people: isAdmitted(request, 'loopback') && isDirect(request) ? people : [],
  }))
}

/** More headers of proxies than `isAdmitted` knows: a wrong refusal costs nothing here. */
const proxyHeader = /^(x-forwarded-|x-real-ip$|x-client-ip$|true-client-ip$|cf-connecting-ip$)/

/** Returns false for a request through a proxy, or from a page of another origin, even on another port of this host. */
function isDirect({ headers, raw }: FastifyRequest): boolean {
  const { origin, host = '', 'sec-fetch-site': site = 'same-origin' } = headers
  return (
    !onPagePort.has(raw) &&
    site === 'same-origin' &&
    (origin === undefined || origin === `http://${host}`) &&
    !Object.keys(headers).some((name) => proxyHeader.test(name))
  )
}
