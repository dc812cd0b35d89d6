/**
 * Probes a peer with a plain TCP connection, to see whether its process is gone. grpc-js cannot tell: during its
 * backoff it returns its last error without dialling, so a peer that is back still looks down. A frozen or unplugged
 * host refuses nothing, and is `silent`.
 */
import { X509Certificate } from 'node:crypto'
import net from 'node:net'
import { connect } from 'node:tls'
import type { HostPort } from '../../../base/address.js'
import {
  certificatesIn,
  dayMs,
  summaryOf,
  warnDays,
  type CertificateSummary,
} from '../../../base/certificates.js'
import { tlsHandshake } from '../../../base/tls-handshake.js'
import type { PeerIdentity, PeersOptions } from './options.js'
import { certificateName } from './peer-identity.js'

type ProbeResult = 'open' | 'refused' | 'silent'

export interface Probe {
  readonly result: Promise<ProbeResult>
  cancel(): void
}

export function probe(address: HostPort, timeoutMs: number): Probe {
  const socket = net.connect({ host: address.host, port: address.port })
  const result = new Promise<ProbeResult>((resolve) => {
    const end = (outcome: ProbeResult): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(outcome)
    }
    const timer = setTimeout(end, timeoutMs, 'silent')
    socket.once('connect', () => {
      end('open')
    })
    socket.on('error', (error: NodeJS.ErrnoException) => {
      end(error.code === 'ECONNREFUSED' || error.code === 'ECONNRESET' ? 'refused' : 'silent')
    })
    socket.once('close', () => {
      end('silent')
    })
  })
  return { result, cancel: () => socket.destroy() }
}

const recheckMs = 60_000

/**
 * Fetches a peer's current certificate; an open stream knows only the one it started with. Returns null on a timeout or
 * error. Nothing is sent to the peer, so it is not verified.
 */
export async function shownCertificate(
  { ca, certificate, key }: PeerIdentity,
  { host, port }: HostPort,
  waitMs: number,
): Promise<CertificateSummary | null> {
  const options = { host, port, ca, cert: certificate, key, rejectUnauthorized: false }
  const { shown } = await tlsHandshake(options, waitMs, (socket) => socket.getPeerX509Certificate())
  return shown === undefined ? null : summaryOf(shown)
}

/** Tracks one peer's certificate. One that expires soon is fetched periodically until it is renewed. */
export class PeerCertificate {
  readonly #fetch: () => Promise<CertificateSummary | null>
  #latest: CertificateSummary | null = null
  #timer: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(fetch: () => Promise<CertificateSummary | null>) {
    this.#fetch = fetch
  }

  get latest(): CertificateSummary | null {
    return this.#latest
  }

  seen(der: Uint8Array | undefined): void {
    if (der !== undefined) this.#take(summaryOf(new X509Certificate(der)))
  }

  async refresh(): Promise<void> {
    const found = await this.#fetch()
    if (found !== null) this.#take(found)
    else this.#scheduleRefresh()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
  }

  #take(found: CertificateSummary): void {
    this.#latest = found
    this.#scheduleRefresh()
  }

  #scheduleRefresh(): void {
    clearTimeout(this.#timer)
    // A fetch may complete after `stop`.
    if (this.#isStopped) return
    if (this.#latest === null || this.#latest.endsAtMs - Date.now() > warnDays * dayMs) return
    this.#timer = setTimeout(() => {
      void this.refresh()
    }, recheckMs).unref()
  }
}

/** How long to wait for a rejection. A server checks its client after the handshake, and then closes the connection. */
const verdictMs = 500

/**
 * Diagnoses a TLS failure with a direct handshake, because gRPC reports only that it could not connect. Returns a
 * sentence; null if the certificates are fine or the peer does not answer.
 */
export function tlsFailure(
  { tls }: Pick<PeersOptions, 'tls'>,
  peer: { readonly id: string },
  { host, port }: HostPort,
  waitMs: number,
): Promise<string | null> {
  const { ca, certificate, key } = tls
  return new Promise((resolve) => {
    const servername = certificateName(peer.id)
    const own = { ca, cert: certificate, key, servername, ALPNProtocols: ['h2'] }
    const socket = connect({ host, port, ...own })
    const end = (why: string | null): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(why)
    }
    let timer = setTimeout(end, waitMs, null)
    socket.once('error', ({ message }: Error) => {
      // eslint-disable-next-line local/no-sentence-matching -- OpenSSL wrote it.
      if (message.includes('certificate has expired')) {
        end(`${expiredText(peer.id, ca)} This node refuses it.`)
        return
      }
      // Without an authorization error, the socket failed and not the certificate check.
      const { authorizationError } = socket
      const isCertificate = (authorizationError as unknown) !== null
      end(isCertificate ? `The certificate of ${peer.id} is not accepted here: ${message}.` : null)
    })
    socket.once('secureConnect', () => {
      const refused = (): void => {
        const { validTo, subject } = new X509Certificate(certificate)
        if (Date.parse(validTo) <= Date.now()) {
          end(`${expiredText(subject.replace(/^CN=/, ''), ca)} ${peer.id} refuses it.`)
          return
        }
        end(
          `${peer.id} does not accept the certificate of this node, which is valid until ${validTo}. ` +
            'Both must come from the CA of this cluster.',
        )
      }
      socket.removeAllListeners('error').once('error', refused).once('close', refused)
      clearTimeout(timer)
      timer = setTimeout(end, verdictMs, null)
    })
  })
}

function expiredText(node: string, ca: string): string {
  const isCa = certificatesIn(ca).every(({ validTo }) => Date.parse(validTo) <= Date.now())
  return isCa
    ? 'The CA of this cluster has expired. Replace it with `countersign certificate new-ca`.'
    : `The certificate of ${node} has expired. Renew it with \`countersign certificate renew ${node}\`.`
}
