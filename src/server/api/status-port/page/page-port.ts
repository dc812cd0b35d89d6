/** The port for browsers on other machines. It has the routes of the status port, but only while the cluster is private. */
import { once } from 'node:events'
import { createServer as createPlainServer, type RequestListener, type Server } from 'node:http'
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https'
import { createSecureContext } from 'node:tls'
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { parseAddress } from '../../../../base/address.js'
import { CountersignError, messageOf } from '../../../../base/errors.js'
import type { NodePort } from '../../../node/ports/index.js'
import { onPagePort } from '../../http/index.js'
import { headerBytesMax, keepAliveTimeoutMs, requestTimeoutMs } from '../limits.js'

export interface PagePortOptions {
  /** host:port; port 0 takes a free one. */
  readonly listen: string
  /** Reads the certificate and its key. Without it, the port is plain HTTP. */
  readonly tls?: () => Promise<Certificate>
  /** Tests lower the default, {@link reloadEveryMs}. */
  readonly reloadEveryMs?: number
  readonly notReloaded?: (why: string) => void
}

interface Certificate {
  readonly cert: string
  readonly key: string
}

export interface PagePort {
  readonly port: number
  close(): void
}

const reloadEveryMs = 10_000

const isPrivate = (node: NodePort): boolean => node.present.filterFor(null).isOutsider

/** An operator who has set up a login would not expect that strangers read. */
export function refuseUnlessPrivate(node: NodePort, { raw, routeOptions }: FastifyRequest): void {
  if (!onPagePort.has(raw) || routeOptions.config.probe === 'liveness' || isPrivate(node)) return
  const message =
    'This port serves only a private cluster. To make this one private: countersign propose --private'
  throw new CountersignError('CALLER_REFUSED', message, { details: { setting: 'listen.page' } })
}

/** Throws CONFIG_INVALID for an unusable address or certificate. */
export async function openPagePort(
  routes: FastifyInstance,
  node: NodePort,
  options: PagePortOptions,
): Promise<PagePort> {
  const handle: RequestListener = (request, response) => {
    onPagePort.add(request)
    routes.routing(request, response)
  }
  const limits = {
    maxHeaderSize: headerBytesMax,
    requestTimeout: requestTimeoutMs,
    headersTimeout: requestTimeoutMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    connectionsCheckingInterval: 1000,
  }
  const { tls } = options
  const first = tls && checked(await tls())
  const secure =
    first && createTlsServer({ ...limits, ...first, handshakeTimeout: requestTimeoutMs }, handle)
  const server: Server = secure ?? createPlainServer(limits, handle)
  // It has a limit of its own, so that browsers cannot crowd out the probes.
  server.maxConnections = routes.server.maxConnections
  await listen(server, options.listen)
  const reloading = secure && reloadInto(secure, tls, options)
  // A stream of events has passed the check only when it began.
  const applied = node.onApplied(({ events }) => {
    if (events.length > 0 && !isPrivate(node)) server.closeAllConnections()
  })
  return {
    port: (server.address() as { readonly port: number }).port,
    close() {
      clearInterval(reloading)
      applied.close()
      server.close().closeAllConnections()
    },
  }
}

async function listen(server: Server, address: string): Promise<void> {
  try {
    await once(server.listen({ ...parseAddress(address) }), 'listening')
  } catch (cause) {
    const message = `Cannot listen on ${address} for the page.`
    throw new CountersignError('CONFIG_INVALID', message, { cause })
  }
}

function checked(certificate: Certificate): Certificate {
  try {
    createSecureContext(certificate)
    return certificate
  } catch (cause) {
    const message = `\`tls.pageCertificateFile\` and \`tls.pageKeyFile\` are not a certificate and its key in PEM: ${messageOf(cause)}.`
    throw new CountersignError('CONFIG_INVALID', message, { cause })
  }
}

/** The two files are replaced one after the other, so a pair that does not fit leaves the last good one in use. */
function reloadInto(
  server: TlsServer,
  read: () => Promise<Certificate>,
  options: PagePortOptions,
): NodeJS.Timeout {
  let used = ''
  let problem = ''
  const reload = async (): Promise<void> => {
    const next = await read()
    if (next.cert + next.key !== used) server.setSecureContext(checked(next))
    used = next.cert + next.key
    problem = ''
  }
  return setInterval(() => {
    reload().catch((thrown: unknown) => {
      if (messageOf(thrown) !== problem) options.notReloaded?.(messageOf(thrown))
      problem = messageOf(thrown)
    })
  }, options.reloadEveryMs ?? reloadEveryMs).unref()
}
