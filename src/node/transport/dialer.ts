/**
 * Our own stream to one peer: probe, dial, Hello both ways, send; and all of it again when it
 * breaks. Every attempt is a stream and a client of its own. A probe that is refused is told at
 * once, each time: the core may not have known yet that this peer was its leader.
 */
import { CountersignError } from '../../base/errors.js'
import type { PeerEvents, PeerLink } from '../ports/index.js'
import type { Hello } from '../../wire/index.js'
import { Backoff } from '../../base/backoff.js'
import type { KnownPeer, PeersOptions, TransportTiming } from './options.js'
import { OutboundStream, type Outbox } from './outbound-stream.js'
import type { OwnPresence } from './one-identity.js'
import { parseAddress, type HostPort } from '../../base/address.js'
import { PeerCertificate, probe, shownCertificate, tlsFailure, type Probe } from './probe.js'
import type { MemberList } from './peer-identity.js'

/** A stream that lasted this long was a good one: the backoff is reset. */
const steadyAfterMs = 1000
/** The reason of a failed handshake is looked for this often. */
const lookAgainMs = 10_000

export class Dialer {
  readonly #options: PeersOptions
  readonly #timing: TransportTiming
  readonly #memberList: MemberList
  readonly #presence: OwnPresence
  readonly #peer: KnownPeer
  readonly #address: HostPort
  readonly #events: PeerEvents
  readonly #backoff: Backoff
  readonly #certificate: PeerCertificate
  #stream: OutboundStream | null = null
  #probe: Probe | null = null
  #waiting: NodeJS.Timeout | null = null
  #stopped = false
  /** For TLS and Hello of the next attempt. */
  #helloTimeoutMs: number
  #hello: Hello | null = null
  #lastError: string | null = null
  #lookedAtMs = Number.NEGATIVE_INFINITY

  constructor(
    options: PeersOptions,
    timing: TransportTiming,
    memberList: MemberList,
    presence: OwnPresence,
    peer: KnownPeer,
    events: PeerEvents,
  ) {
    const address = parseAddress(peer.address)
    if (address === null) {
      throw new CountersignError(
        'CONFIG_INVALID',
        `The peer address "${peer.address}" is not valid.`,
      )
    }
    this.#options = options
    this.#timing = timing
    this.#memberList = memberList
    this.#presence = presence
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

  get peer(): KnownPeer {
    return this.#peer
  }

  start(): void {
    void this.#dial()
  }

  /** Takes what the peer is to be told; null while no stream stands: it would be lost anyway. */
  get outbox(): Outbox | null {
    return this.#stream?.outbox ?? null
  }

  /** The peer has just been heard, or has just gone: do not wait for the end of the backoff. */
  hurry(): void {
    if (this.#waiting === null) return
    clearTimeout(this.#waiting)
    this.#waiting = null
    void this.#dial()
  }

  /** What the peer said of itself on a stream of its own. */
  heard(hello: Hello): void {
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
    this.#probe = probe(this.#address, this.#timing.helloTimeoutMs)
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
    const [memberList, peer] = [this.#memberList, this.#peer]
    const timing = { ...this.#timing, helloTimeoutMs: this.#helloTimeoutMs }
    const whom = [memberList, this.#presence, peer, this.#address] as const
    const stream = new OutboundStream(this.#options, timing, ...whom, {
      standing: (hello, certificate) => {
        this.#certificate.seen(certificate)
        this.#hello = hello
        this.#lastError = null
        this.#helloTimeoutMs = this.#timing.helloTimeoutMs
        this.#options.log?.info({ peer: this.#peer.id }, 'connected to peer')
        this.#events.connected(this.#peer.id, hello)
      },
      copySeen: (address) => {
        this.#events.copySeen({ node: this.#options.nodeId, address })
      },
      ended: (error, stoodMs) => {
        this.#stream = null
        if (this.#stopped) return
        if (stoodMs === null && error.code === 'UNREACHABLE') void this.#noteUnconnected(error)
        else this.#note(error)
        if (saysThatWeAreRemoved(error, this.#peer)) this.#events.removedBy(this.#peer.id)
        if (error.code === 'NODE_COPIED') {
          this.#events.displaced(error)
          return
        }
        // The next process of this node may have taken its place: it is not disturbed.
        if (this.#presence.isLeaving) return
        if (stoodMs === null) {
          const { helloTimeoutMaxMs } = this.#timing
          this.#helloTimeoutMs = Math.min(2 * this.#helloTimeoutMs, helloTimeoutMaxMs)
          this.#retryLater()
          return
        }
        if (stoodMs >= steadyAfterMs) this.#backoff.reset()
        this.#events.disconnected(this.#peer.id, error)
        // At once, for the sake of the probe: a refusal is how the death of a leader is learned.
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

  /** Its port is open, and still there is no stream. */
  async #noteUnconnected(error: CountersignError): Promise<void> {
    const now = performance.now()
    if (this.#lastError !== null && now - this.#lookedAtMs < lookAgainMs) return
    this.#lookedAtMs = now
    const { helloTimeoutMs } = this.#timing
    await this.#certificate.lookNow()
    const why = await tlsFailure(this.#options, this.#peer, this.#address, helloTimeoutMs)
    if (this.#stopped || this.outbox !== null) return
    // What gRPC says has the time of each attempt in it, and would be another reason each time.
    const message = why ?? error.message.replace(/ \(\d{4}-[^)]*Z\)/, '')
    this.#note(new CountersignError(error.code, message, { cause: error }))
  }

  /** Logs a reason once, however often it repeats. */
  #note(error: CountersignError): void {
    if (this.#lastError !== error.message) {
      const facts = { peer: this.#peer.id, code: error.code, reason: error.message }
      this.#options.log?.warn(facts, 'no peer stream: cannot connect')
    }
    this.#lastError = error.message
  }
}

/** The same code is our own verdict on a peer that was removed: that one names the peer. */
function saysThatWeAreRemoved({ code, details }: CountersignError, peer: KnownPeer): boolean {
  return code === 'NODE_REMOVED' && details['nodeId'] !== peer.id
}
