/**
 * Maintains the outbound stream to one peer: probe, dial, exchange Hellos, send, and start over when it breaks. Every
 * attempt has a new client and stream. Every refused probe is reported, because Raft may not have known at the previous
 * one that this peer was its leader.
 */
import { CountersignError } from '../../../base/errors.js'
import type { PeerEvents, PeerLink, PeerMember } from '../ports/index.js'
import type { Hello } from '../../../wire/index.js'
import { Backoff } from '../../../base/backoff.js'
import { OutboundStream, type Outbox } from './outbound-stream.js'
import { parseAddress, type HostPort } from '../../../base/address.js'
import { PeerCertificate, probe, shownCertificate, tlsFailure, type Probe } from './probe.js'
import { isTooOld, type Endpoint } from './peer-identity.js'

/** A stream that lasted this long resets the backoff. */
const steadyAfterMs = 1000
/** The shortest interval between diagnoses of a failing handshake. */
const recheckMs = 10_000

export class Dialer {
  readonly #own: Endpoint
  readonly #peer: PeerMember
  readonly #address: HostPort
  readonly #events: PeerEvents
  readonly #backoff: Backoff
  readonly #certificate: PeerCertificate
  #stream: OutboundStream | null = null
  #probe: Probe | null = null
  #waiting: NodeJS.Timeout | null = null
  #stopped = false
  /** The next attempt's timeout for TLS and Hello. */
  #helloTimeoutMs: number
  #hello: Hello | null = null
  #lastError: string | null = null
  #diagnosedAtMs = Number.NEGATIVE_INFINITY

  constructor(own: Endpoint, peer: PeerMember, events: PeerEvents) {
    const address = parseAddress(peer.address)
    if (address === null) {
      throw new CountersignError(
        'CONFIG_INVALID',
        `The peer address "${peer.address}" is not valid.`,
      )
    }
    const { options, timing } = own
    this.#own = own
    this.#peer = peer
    this.#address = address
    this.#events = events
    this.#helloTimeoutMs = timing.helloTimeoutMs
    this.#certificate = new PeerCertificate(() =>
      shownCertificate(options.tls, address, timing.helloTimeoutMs),
    )
    this.#backoff = new Backoff({
      minMs: timing.backoffMinMs,
      maxMs: timing.backoffMaxMs,
      random: options.random,
    })
  }

  get peer(): PeerMember {
    return this.#peer
  }

  start(): void {
    void this.#dial()
  }

  /** The peer's send queue. Null while there is no stream; messages are then dropped. */
  get outbox(): Outbox | null {
    return this.#stream?.outbox ?? null
  }

  /** Dials now instead of waiting out the backoff. Called when the peer's inbound stream opens or closes. */
  hurry(): void {
    if (this.#waiting === null) return
    clearTimeout(this.#waiting)
    this.#waiting = null
    void this.#dial()
  }

  /** Records the Hello from the peer's inbound stream. */
  received(hello: Hello): void {
    this.#hello = hello
  }

  link(): PeerLink {
    return {
      id: this.#peer.id,
      address: this.#peer.address,
      connected: this.outbox !== null,
      hello: this.#hello,
      lastError: this.#lastError,
      certificate: this.#certificate.latest,
    }
  }

  stop(): void {
    this.#stopped = true
    this.#certificate.stop()
    if (this.#waiting !== null) clearTimeout(this.#waiting)
    this.#waiting = null
    this.#probe?.cancel()
    this.#stream?.close()
    this.#stream = null
  }

  async #dial(): Promise<void> {
    this.#probe = probe(this.#address, this.#own.timing.helloTimeoutMs)
    const outcome = await this.#probe.result
    this.#probe = null
    if (this.#stopped) return
    if (outcome === 'open') {
      this.#open()
      return
    }
    const how = outcome === 'refused' ? 'refuses connections' : 'does not answer'
    this.#note(new CountersignError('UNREACHABLE', `${this.#peer.address} ${how}.`))
    if (outcome === 'refused') this.#events.refused(this.#peer.id)
    this.#retryLater()
  }

  #open(): void {
    const timing = { ...this.#own.timing, helloTimeoutMs: this.#helloTimeoutMs }
    const stream = new OutboundStream({ ...this.#own, timing }, this.#peer, this.#address, {
      connected: (hello, certificate) => {
        this.#certificate.seen(certificate)
        this.#hello = hello
        this.#lastError = null
        this.#helloTimeoutMs = this.#own.timing.helloTimeoutMs
        this.#own.options.log?.info({ peer: this.#peer.id }, 'connected to peer')
        this.#events.connected(this.#peer.id, hello)
      },
      copySeen: (address) => {
        this.#events.copySeen({ node: this.#own.options.nodeId, address })
      },
      ended: (error, openMs) => {
        this.#stream = null
        if (this.#stopped) return
        if (openMs === null && error.code === 'UNREACHABLE') void this.#noteUnconnected(error)
        else this.#note(error)
        if (saysThatWeAreRemoved(error, this.#peer)) this.#events.removedBy(this.#peer.id)
        if (error.code === 'NODE_COPIED') {
          this.#events.displaced(error)
          return
        }
        // Do not redial while stopping, which could disturb this node's next process.
        if (this.#own.presence.isLeaving) return
        if (openMs === null) {
          const { helloTimeoutMaxMs } = this.#own.timing
          this.#helloTimeoutMs = Math.min(2 * this.#helloTimeoutMs, helloTimeoutMaxMs)
          this.#retryLater()
          return
        }
        if (openMs >= steadyAfterMs) this.#backoff.reset()
        this.#events.disconnected(this.#peer.id, error)
        // Redial at once: a refused probe is the fastest way to learn that a leader has died.
        void this.#dial()
      },
    })
    this.#stream = stream
    stream.start()
  }

  #retryLater(): void {
    if (this.#stopped) return
    this.#waiting = setTimeout(() => {
      this.#waiting = null
      void this.#dial()
    }, this.#backoff.nextMs())
  }

  /** Finds out and logs why a peer with an open port gives no stream. */
  async #noteUnconnected(error: CountersignError): Promise<void> {
    const now = performance.now()
    if (this.#lastError !== null && now - this.#diagnosedAtMs < recheckMs) return
    this.#diagnosedAtMs = now
    const { helloTimeoutMs } = this.#own.timing
    await this.#certificate.refresh()
    const why = await tlsFailure(this.#own.options, this.#peer, this.#address, helloTimeoutMs)
    if (this.#stopped || this.outbox !== null) return
    // Strip the timestamp from gRPC's message, or each attempt would look like a new reason.
    const message = why ?? error.message.replace(/ \(\d{4}-[^)]*Z\)/, '')
    this.#note(new CountersignError(error.code, message, { cause: error }))
  }

  /** Logs a reason once, however often it repeats. */
  #note(error: CountersignError): void {
    if (this.#lastError !== error.message && !isTooOld(error)) {
      const facts = { peer: this.#peer.id, code: error.code, reason: error.message }
      this.#own.options.log?.warn(facts, 'no peer stream: cannot connect')
    }
    this.#lastError = error.message
  }
}

/** True if the peer reports this node as removed. The same code, raised here for a removed peer, names that peer. */
function saysThatWeAreRemoved({ code, details }: CountersignError, peer: PeerMember): boolean {
  return code === 'NODE_REMOVED' && details['nodeId'] !== peer.id
}
