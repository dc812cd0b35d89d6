import type { ServerDuplexStream } from '@grpc/grpc-js'
import { CountersignError } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import type { PeerEvents, PeerMember } from '../ports/index.js'
import { decodeFrame, encodeFrame, type Frame, type Hello } from '../../../wire/index.js'
import { refusalStatus } from './channel.js'
import { certificateNames, ownHello, type Endpoint } from './peer-identity.js'
import {
  knownRun,
  type PeerAdmission,
  type KnownRun,
  type PeerPresence,
  type PeerProcess,
} from './one-identity.js'

export type InboundCall = ServerDuplexStream<Uint8Array, Uint8Array>

interface InboundEvents {
  readonly node: Pick<PeerEvents, 'frame'>
  /** Decides on admission. Meanwhile the peer waits for this node's Hello and sends nothing. */
  arrives(peer: PeerMember): Promise<PeerAdmission>
  identified(peer: PeerMember, hello: Hello): void
  /** Called once. `why` is null unless the peer was at fault. */
  ended(peer: PeerMember | null, why: CountersignError | null): void
}

export class InboundStream {
  readonly #call: InboundCall
  readonly #own: Endpoint
  readonly #events: InboundEvents
  #peer: PeerMember | null = null
  #isIdentified = false
  #run: KnownRun | null = null
  /** Callbacks waiting for the answer to a roll call. */
  #asking: ((presence: PeerPresence) => void)[] = []
  #ended = false
  /** The host that the peer dials from. */
  readonly address: string

  constructor(call: InboundCall, own: Endpoint, events: InboundEvents) {
    this.#call = call
    this.#own = own
    this.#events = events
    // Read the address now, because it is unavailable after a reset. It is `host:port`, and a dual-stack socket reports
    // IPv4 in IPv6 form.
    const remote = call.getPeer()
    this.address = remote.slice(0, remote.lastIndexOf(':')).replace(/^::ffff:/, '')
  }

  start(): void {
    this.#call.on('data', (bytes: Uint8Array) => {
      this.#receive(bytes)
    })
    for (const end of ['end', 'cancelled', 'close', 'error'] as const) {
      this.#call.on(end, () => {
        this.#end(null)
      })
    }
  }

  replace(): void {
    this.#end(null, new CountersignError('BUSY', 'A newer stream of the same node took over.'))
  }

  /** Closes the stream with an error that is not the peer's fault, such as its removal. */
  dismiss(why: CountersignError): void {
    this.#end(null, why)
  }

  get peer(): PeerMember | null {
    return this.#peer
  }

  get run(): KnownRun {
    invariant(this.#run !== null, 'Only a stream that has sent its Hello is compared with another.')
    return this.#run
  }

  /** Sends a roll call, because the given process claims to be the same node. */
  presence({ address, run }: PeerProcess, withinMs: number): Promise<PeerPresence> {
    if (this.#ended) return Promise.resolve('silent')
    return new Promise((resolve) => {
      const timer = setTimeout(() => {
        this.#answered('silent')
      }, withinMs)
      this.#asking.push((presence) => {
        clearTimeout(timer)
        resolve(presence)
      })
      this.#call.write(encodeFrame({ kind: 'rollCall', address, runId: run.id }))
    })
  }

  #answered(presence: PeerPresence): void {
    for (const answer of this.#asking.splice(0)) answer(presence)
  }

  /** Ends the stream without any event, because the whole server is stopping. */
  forget(): void {
    this.#ended = true
    this.#answered('silent')
  }

  #receive(bytes: Uint8Array): void {
    if (this.#ended) return
    let frame: Frame
    try {
      frame = decodeFrame(bytes)
    } catch (thrown) {
      // A bad frame closes only its stream.
      this.#refuse(CountersignError.from(thrown))
      return
    }
    if (this.#peer === null) {
      void this.#identify(frame)
    } else if (frame.kind === 'hello') {
      this.#refuse(new CountersignError('MALFORMED_REQUEST', 'A second Hello on one stream.'))
    } else {
      this.#receiveFrom(this.#peer, frame)
    }
  }

  async #identify(frame: Frame): Promise<void> {
    if (frame.kind !== 'hello' || this.#isIdentified) {
      this.#refuse(new CountersignError('MALFORMED_REQUEST', 'The first frame is not a Hello.'))
      return
    }
    const { sslPeerCertificate } = this.#call.getAuthContext()
    const names = certificateNames(sslPeerCertificate?.subjectaltname)
    const claimed = { hello: frame.hello, certificateNames: names }
    const isOwn = frame.hello.nodeId === this.#own.options.nodeId
    const identified = isOwn
      ? this.#own.memberList.identifyOwn(claimed)
      : this.#own.memberList.identify(null, claimed)
    if (identified.kind === 'refused') {
      this.#refuse(identified.error)
      return
    }
    const { run } = frame.hello
    if (run === undefined) {
      this.#refuse(new CountersignError('MALFORMED_REQUEST', 'The Hello names no process.'))
      return
    }
    this.#isIdentified = true
    this.#run = knownRun(run, performance.now())
    const admission = await this.#events.arrives(identified.peer)
    if (this.#ended) return
    if (admission.kind === 'refused') {
      this.#refuse(admission.error)
      return
    }
    if (admission.kind === 'admitted') this.#peer = identified.peer
    const hello = {
      ...ownHello(this.#own.options, this.#own.memberList.ownAddress),
      run: this.#own.presence.run.next(),
    }
    this.#call.write(encodeFrame({ kind: 'hello', hello }))
    if (admission.kind === 'admitted') this.#events.identified(identified.peer, frame.hello)
  }

  #receiveFrom(peer: PeerMember, frame: Exclude<Frame, { kind: 'hello' }>): void {
    if (frame.kind === 'messages') {
      const { nodeId } = this.#own.options
      if (frame.messages.some((message) => message.from !== peer.id || message.to !== nodeId)) {
        const why = 'The sender or receiver of a message does not match the stream.'
        this.#refuse(new CountersignError('MALFORMED_REQUEST', why))
        return
      }
    }
    if (frame.kind === 'present') this.#answered(frame.leaving ? 'leaving' : 'present')
    else if (frame.kind !== 'rollCall') this.#events.node.frame(peer.id, frame)
  }

  #refuse(why: CountersignError): void {
    this.#end(why, why)
  }

  #end(fault: CountersignError | null, refusal: CountersignError | null = null): void {
    if (this.#ended) return
    this.#ended = true
    this.#answered('silent')
    if (refusal === null) this.#call.end()
    else this.#call.emit('error', refusalStatus(refusal))
    this.#events.ended(this.#peer, fault)
  }
}
