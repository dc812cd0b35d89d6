import type { Client, ClientDuplexStream, ServiceError } from '@grpc/grpc-js'
import type { HostPort } from '../../../base/address.js'
import { toBuffer } from '../../../base/bytes.js'
import { CountersignError } from '../../../base/errors.js'
import type { Message } from '../../../core/raft/index.js'
import {
  decodeFrame,
  encodeFrame,
  exchangePath,
  frameBytesTarget,
  frameMessagesMax,
  type Frame,
  type Hello,
} from '../../../wire/index.js'
import { asBytes, openClient, refusalOf } from './channel.js'
import { certificateNames, ownHello, type Endpoint } from './peer-identity.js'
import type { PeerMember } from '../ports/index.js'

/** Frames and bytes that a stream may hold unflushed before messages queue. */
const unflushedFramesMax = 16
const unflushedBytesMax = 8 * 1024 * 1024
/** One peer's window of appends (`raft.inflightMessagesMax`), with room for votes and replies. */
const queuedMessagesMax = 512
const queuedBytesMax = 16 * 1024 * 1024

type Stream = ClientDuplexStream<Uint8Array, Uint8Array>

interface OutboundEvents {
  /** Called when Hellos are exchanged. `certificate` is the peer's, in DER. */
  connected(hello: Hello, certificate: Uint8Array | undefined): void
  /** Another process dials the same peer from `address` and claims to be this node. */
  copySeen?(address: string): void
  /** Called once. `openMs` is how long the stream was open; null if it never opened. */
  ended(error: CountersignError, openMs: number | null): void
}

export class OutboundStream {
  readonly #own: Endpoint
  readonly #peer: PeerMember
  readonly #events: OutboundEvents
  readonly #client: Client
  #stream: Stream | null = null
  #helloTimer: NodeJS.Timeout | null = null
  #openSince: number | null = null
  #ended = false
  /** Null until Hello has passed both ways. */
  outbox: Outbox | null = null

  constructor(own: Endpoint, peer: PeerMember, address: HostPort, events: OutboundEvents) {
    this.#own = own
    this.#peer = peer
    this.#events = events
    this.#client = openClient(own.options, own.timing, peer, address)
  }

  start(): void {
    const stream: Stream = this.#client.makeBidiStreamRequest(exchangePath, toBuffer, asBytes)
    this.#stream = stream
    this.#helloTimer = setTimeout(() => {
      this.#end(new CountersignError('UNREACHABLE', 'The peer did not send Hello in time.'))
    }, this.#own.timing.helloTimeoutMs)
    stream.on('data', (bytes: Uint8Array) => {
      this.#receive(bytes)
    })
    stream.on('error', (error: ServiceError) => {
      this.#end(refusalOf(error))
    })
    stream.on('end', () => {
      this.#end(new CountersignError('UNREACHABLE', 'The peer closed the stream.'))
    })
    const hello = ownHello(this.#own.options, this.#own.memberList.ownAddress)
    const run = this.#own.presence.run.next()
    stream.write(encodeFrame({ kind: 'hello', hello: { ...hello, run } }))
  }

  close(): void {
    this.#end(new CountersignError('NODE_STOPPING', 'This node closed the stream.'))
  }

  #receive(bytes: Uint8Array): void {
    if (this.#ended) return
    let frame: Frame
    try {
      frame = decodeFrame(bytes)
    } catch (thrown) {
      this.#end(CountersignError.from(thrown))
      return
    }
    if (frame.kind === 'rollCall' && this.outbox !== null) {
      this.#stream?.write(encodeFrame({ kind: 'present', leaving: this.#own.presence.isLeaving }))
      const { runId, address } = frame
      const isCopy = runId !== this.#own.presence.run.id && !this.#own.presence.isLeaving
      if (isCopy) this.#events.copySeen?.(address)
      return
    }
    if (frame.kind !== 'hello' || this.outbox !== null) {
      const message = 'The peer sent more than its Hello on a stream that is not its own.'
      this.#end(new CountersignError('MALFORMED_REQUEST', message))
      return
    }
    const { hello } = frame
    const certificate = this.#stream?.getAuthContext()?.sslPeerCertificate
    const names = certificate?.subjectaltname
    const claimed = { hello, certificateNames: certificateNames(names) }
    const identified = this.#own.memberList.identify(this.#peer, claimed)
    if (identified.kind === 'refused') {
      this.#end(identified.error)
      return
    }
    if (this.#helloTimer !== null) clearTimeout(this.#helloTimer)
    this.#openSince = performance.now()
    this.outbox = new Outbox({
      write: (frame, flushed) => {
        this.#stream?.write(frame, flushed)
      },
      stuck: (why) => {
        this.#end(new CountersignError('BUSY', `The stream was closed: ${why}.`))
      },
      stuckAfterMs: this.#own.options.electionTimeoutMs,
    })
    this.#events.connected(hello, certificate?.raw)
  }

  #end(error: CountersignError): void {
    if (this.#ended) return
    this.#ended = true
    if (this.#helloTimer !== null) clearTimeout(this.#helloTimer)
    this.outbox?.close()
    this.outbox = null
    this.#stream?.cancel()
    this.#client.close()
    const openMs = this.#openSince === null ? null : performance.now() - this.#openSince
    this.#events.ended(error, openMs)
  }
}

interface OutboxOptions {
  /** Writes one frame; `flushed` is called when the stream has passed it on. */
  readonly write: (frame: Uint8Array, flushed: () => void) => void
  /** Called once when the stream has to be abandoned. */
  readonly stuck: (why: string) => void
  readonly stuckAfterMs: number
}

/**
 * The send queue of one stream. While the stream keeps up, each batch of messages goes out at once as one frame.
 * Otherwise they queue here, and a newer heartbeat replaces a queued one. If the queue exceeds its limit, or does not
 * empty within an election timeout, the stream is abandoned. No other Raft message is dropped within a stream, so
 * delivery is FIFO without gaps. After a loss there is a new stream and a new session.
 */
export class Outbox {
  readonly #options: OutboxOptions
  #queue: Message[] = []
  #queuedBytes = 0
  #unflushedFrames = 0
  #unflushedBytes = 0
  #stuckTimer: NodeJS.Timeout | null = null
  #closed = false

  constructor(options: OutboxOptions) {
    this.#options = options
  }

  send(messages: readonly Message[]): void {
    if (this.#closed || messages.length === 0) return
    if (this.#queue.length === 0 && this.#streamHasRoom()) {
      this.#writeFrames(messages)
      return
    }
    for (const message of messages) this.#enqueue(message)
    this.#watchQueue()
  }

  /** Frames that can wait should, so that half of the stream's room is left for Raft's messages. */
  get isBusy(): boolean {
    return this.#unflushedFrames >= unflushedFramesMax / 2 || !this.#streamHasRoom()
  }

  /** Frames other than Raft messages are small, rare and retried, so they are dropped while the stream is full. */
  sendFrame(frame: Frame): void {
    if (this.#closed || !this.#streamHasRoom()) return
    this.#write(encodeFrame(frame))
  }

  close(): void {
    this.#closed = true
    this.#queue = []
    this.#queuedBytes = 0
    if (this.#stuckTimer !== null) clearTimeout(this.#stuckTimer)
    this.#stuckTimer = null
  }

  #streamHasRoom(): boolean {
    return this.#unflushedFrames < unflushedFramesMax && this.#unflushedBytes < unflushedBytesMax
  }

  #writeFrames(messages: readonly Message[]): void {
    for (const part of cutFrames(messages)) {
      this.#write(encodeFrame({ kind: 'messages', messages: part }))
    }
  }

  #write(bytes: Uint8Array): void {
    this.#unflushedFrames += 1
    this.#unflushedBytes += bytes.byteLength
    this.#options.write(bytes, () => {
      this.#unflushedFrames -= 1
      this.#unflushedBytes -= bytes.byteLength
      this.#drain()
    })
  }

  #enqueue(message: Message): void {
    const replaced = this.#queue.findIndex((queued) => replaces(message, queued))
    if (replaced !== -1) {
      const [old] = this.#queue.splice(replaced, 1)
      if (old !== undefined) this.#queuedBytes -= messageBytes(old)
    }
    this.#queue.push(message)
    this.#queuedBytes += messageBytes(message)
  }

  #drain(): void {
    if (this.#closed || this.#queue.length === 0 || !this.#streamHasRoom()) return
    const waiting = this.#queue
    this.#queue = []
    this.#queuedBytes = 0
    this.#writeFrames(waiting)
    this.#watchQueue()
  }

  #watchQueue(): void {
    if (this.#queue.length === 0) {
      if (this.#stuckTimer !== null) clearTimeout(this.#stuckTimer)
      this.#stuckTimer = null
      return
    }
    if (this.#queue.length > queuedMessagesMax || this.#queuedBytes > queuedBytesMax) {
      this.#giveUp('its queue is full')
      return
    }
    this.#stuckTimer ??= setTimeout(() => {
      this.#giveUp(`the peer read nothing for ${this.#options.stuckAfterMs} ms`)
    }, this.#options.stuckAfterMs)
  }

  #giveUp(why: string): void {
    if (this.#closed) return
    this.close()
    this.#options.stuck(why)
  }
}

/** A newer heartbeat supersedes a queued one. So does a newer reply in the same session. */
function replaces(newer: Message, queued: Message): boolean {
  if (newer.kind === 'heartbeat') return queued.kind === 'heartbeat' && queued.term <= newer.term
  return (
    newer.kind === 'heartbeatReply' &&
    queued.kind === 'heartbeatReply' &&
    queued.term === newer.term &&
    queued.session === newer.session
  )
}

/** Splits a batch of messages into frames. Usually they fit into one. */
export function cutFrames(messages: readonly Message[]): readonly (readonly Message[])[] {
  const frames: Message[][] = []
  let current: Message[] = []
  let bytes = 0
  for (const message of messages) {
    const size = messageBytes(message)
    const full = bytes + size > frameBytesTarget || current.length === frameMessagesMax
    if (current.length > 0 && full) {
      frames.push(current)
      current = []
      bytes = 0
    }
    current.push(message)
    bytes += size
  }
  if (current.length > 0) frames.push(current)
  return frames
}

/** An upper estimate: ids of at most 63 bytes, numbers of at most 8. */
const messageOverheadBytes = 200
const entryOverheadBytes = 32

function messageBytes(message: Message): number {
  if (message.kind !== 'append') return messageOverheadBytes
  return message.entries.reduce(
    (sum, entry) => sum + entryOverheadBytes + entry.payload.byteLength,
    messageOverheadBytes,
  )
}
