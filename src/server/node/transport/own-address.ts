/**
 * Detects a copy of this node when no peer sees both processes, as in a cluster of one. The cluster knows one address
 * for the node, and only one of the two can be there. So the node dials its own address, before it opens its port and
 * then periodically.
 */
import { CountersignError } from '../../../base/errors.js'
import type { PeerEvents } from '../ports/index.js'
import { copiedError, isYounger, type PeerAdmission, type PeerProcess } from './one-identity.js'
import { OutboundStream } from './outbound-stream.js'
import { parseAddress } from '../../../base/address.js'
import { probe } from './probe.js'
import { MemberList, type Endpoint } from './peer-identity.js'

/** The most checks skipped in a row while a peer is connected. A TLS handshake costs as much as seconds of idling. */
const skippedWhileSeenMax = 5

export class OwnAddress {
  readonly #own: Endpoint
  readonly #events: Pick<PeerEvents, 'copySeen' | 'displaced'>
  #timer: NodeJS.Timeout | null = null
  #stream: OutboundStream | null = null
  #isStopped = false

  constructor(own: Endpoint, events: Pick<PeerEvents, 'copySeen' | 'displaced'>) {
    this.#own = own
    this.#events = events
  }

  /** Checks once. Rejects with NODE_COPIED if this process must stop. */
  async ask(): Promise<void> {
    const { nodeId: id, incarnation } = this.#own.options
    const address = parseAddress(this.#own.memberList.ownAddress)
    if (address === null) return
    if ((await probe(address, this.#own.timing.rollCallMs).result) !== 'open' || this.#isStopped)
      return
    const self = { id, incarnation, address: this.#own.memberList.ownAddress }
    const onlySelf = new MemberList({ ...this.#own.options, peers: [self] })
    const timing = { ...this.#own.timing, helloTimeoutMs: this.#own.timing.rollCallMs }
    const why = await new Promise<CountersignError | null>((resolve) => {
      const stream = new OutboundStream(
        { ...this.#own, timing, memberList: onlySelf },
        self,
        address,
        {
          connected: ({ run }) => {
            // If this process is the older one, this is its only way to learn of the copy.
            if (run?.id !== this.#own.presence.run.id) {
              this.#events.copySeen({ node: id, address: self.address })
            }
            stream.close()
          },
          ended: resolve,
        },
      )
      this.#stream = stream
      stream.start()
    })
    this.#stream = null
    if (why?.code === 'NODE_COPIED') throw why
  }

  /** Checks periodically until {@link stop}. `isSeen` is true if a connected peer would notice a copy too. */
  watch(isSeen: () => boolean, skipped = 0): void {
    this.#timer = setTimeout(() => {
      if (skipped < skippedWhileSeenMax && isSeen()) {
        this.watch(isSeen, skipped + 1)
        return
      }
      this.ask().then(
        () => {
          if (!this.#isStopped) this.watch(isSeen)
        },
        (thrown: unknown) => {
          if (!this.#isStopped) this.#events.displaced(CountersignError.from(thrown))
        },
      )
    }, this.#own.timing.ownAddressMs)
  }

  stop(): void {
    this.#isStopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#stream?.close()
  }

  /** Handles a stream that claims to be this node. Usually it comes from this process's own check. */
  arrives(newcomer: PeerProcess): PeerAdmission {
    const { nodeId } = this.#own.options
    const nowMs = performance.now()
    const own = this.#own.presence.run.known(nowMs)
    if (newcomer.run.id === own.id) return { kind: 'greeted' }
    if (this.#own.presence.isLeaving) {
      const error = new CountersignError('NODE_STOPPING', `${nodeId} is shutting down.`)
      return { kind: 'refused', error }
    }
    this.#events.copySeen({ node: nodeId, address: newcomer.address })
    if (isYounger(newcomer.run, own)) {
      const elder = { run: own, address: this.#own.memberList.ownAddress }
      return { kind: 'refused', error: copiedError(nodeId, elder, nowMs) }
    }
    this.#events.displaced(copiedError(nodeId, newcomer, nowMs))
    return { kind: 'greeted' }
  }
}
