/**
 * Where no other node sees both, as in a cluster of one node, a node and its copy can still find each other: the
 * cluster knows one address of the node, and only one of the two is there. So a node asks at its own address, before
 * it opens its port and then again and again, who answers.
 */
import { CountersignError } from '../../base/errors.js'
import type { PeerEvents } from '../ports/index.js'
import {
  copiedError,
  isYounger,
  type Admission,
  type OwnPresence,
  type SpeakingProcess,
} from './one-identity.js'
import type { PeersOptions, TransportTiming } from './options.js'
import { OutboundStream } from './outbound-stream.js'
import { parseAddress } from '../../base/address.js'
import { probe } from './probe.js'
import { MemberList } from './peer-identity.js'

/** Both ends of a TLS handshake are this process: it costs as much as seconds of rest. */
const skippedWhileSeenMax = 5

export class OwnAddress {
  readonly #options: PeersOptions
  readonly #timing: TransportTiming
  readonly #memberList: MemberList
  readonly #presence: OwnPresence
  readonly #events: Pick<PeerEvents, 'copySeen' | 'displaced'>
  #timer: NodeJS.Timeout | null = null
  #stream: OutboundStream | null = null
  #isStopped = false

  constructor(
    options: PeersOptions,
    timing: TransportTiming,
    memberList: MemberList,
    presence: OwnPresence,
    events: Pick<PeerEvents, 'copySeen' | 'displaced'>,
  ) {
    this.#options = options
    this.#timing = { ...timing, helloTimeoutMs: timing.rollCallMs }
    this.#memberList = memberList
    this.#presence = presence
    this.#events = events
  }

  /** Asks once. Rejects with NODE_COPIED when this process has to stop. */
  async ask(): Promise<void> {
    const { nodeId: id, incarnation } = this.#options
    const address = parseAddress(this.#memberList.ownAddress)
    if (address === null) return
    if ((await probe(address, this.#timing.rollCallMs).result) !== 'open' || this.#isStopped) return
    const self = { id, incarnation, address: this.#memberList.ownAddress }
    const onlySelf = new MemberList({ ...this.#options, peers: [self] })
    const why = await new Promise<CountersignError | null>((resolve) => {
      const stream = new OutboundStream(
        ...([this.#options, this.#timing, onlySelf, this.#presence, self, address] as const),
        {
          standing: ({ run }) => {
            // Who is the elder hears it from nobody else.
            if (run?.id !== this.#presence.run.id) {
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

  /** From now on, until {@link stop}. `isSeen`: a peer hears this process, and would hear a copy too. */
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
    }, this.#timing.ownAddressMs)
  }

  stop(): void {
    this.#isStopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#stream?.close()
  }

  /** Somebody says that he is this very node: most often it is this process. */
  arrives(comer: SpeakingProcess): Admission {
    const { nodeId } = this.#options
    const nowMs = performance.now()
    const own = this.#presence.run.known(nowMs)
    if (comer.run?.id === own.id) return { kind: 'greeted' }
    if (this.#presence.isLeaving) {
      const error = new CountersignError('NODE_STOPPING', `${nodeId} is shutting down.`)
      return { kind: 'refused', error }
    }
    this.#events.copySeen({ node: nodeId, address: comer.address })
    if (isYounger(comer.run, own)) {
      const elder = { run: own, address: this.#memberList.ownAddress }
      return { kind: 'refused', error: copiedError(nodeId, elder, nowMs) }
    }
    this.#events.displaced(copiedError(nodeId, comer, nowMs))
    return { kind: 'greeted' }
  }
}
