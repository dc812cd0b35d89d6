/** Both sides of the peer calls outside the Raft streams: fetch, leadership transfer and restore notice. */
import { once } from 'node:events'
import type {
  ClientReadableStream,
  sendUnaryData,
  ServerUnaryCall,
  ServerWritableStream,
  ServiceError,
} from '@grpc/grpc-js'
import { parseAddress } from '../../../base/address.js'
import { toBuffer } from '../../../base/bytes.js'
import { CountersignError } from '../../../base/errors.js'
import type { NodeId } from '../../../core/raft/index.js'
import {
  decodeFetchAnswer,
  decodeFetchRequest,
  decodeRestoreAnswer,
  decodeRestoreNotice,
  decodeTransferAnswer,
  decodeTransferRequest,
  encodeFetchAnswer,
  encodeFetchRequest,
  encodeRestoreAnswer,
  encodeRestoreNotice,
  encodeTransferAnswer,
  encodeTransferRequest,
  fetchPath,
  showRestorePath,
  transferPath,
  type FetchAnswer,
  type RestoreOutcome,
  type RestoreNotice,
  type TransferOutcome,
  type FetchQuery,
} from '../../../wire/index.js'
import type { LeaderInfo, PeerMember } from '../ports/index.js'
import { asBytes, openClient, refusalOf, refusalStatus } from './channel.js'
import { defaultTiming, type PeersOptions, type CallerIdentity } from './options.js'
import { certificateNames, ownHello, type Endpoint, type MemberList } from './peer-identity.js'

/** Concurrent fetches that this node serves. */
export const fetchesMax = 4
/** Concurrent fetches per peer. A peer can resume while its last call is ending, but cannot take all slots. */
export const fetchesOfOneMax = 2

type Answers = ClientReadableStream<Uint8Array>

/**
 * Fetches over a separate connection, so that heartbeats never queue behind snapshot parts. The reader sets the pace.
 * The fetch fails if the peer sends nothing for a while.
 */
export async function* fetchFrom(
  { options, timing, memberList }: Endpoint,
  peer: PeerMember,
  wanted: FetchQuery,
): AsyncGenerator<FetchAnswer> {
  const address = parseAddress(peer.address)
  if (address === null) throw new CountersignError('UNREACHABLE', `${peer.id} has no address.`)
  const client = openClient(options, timing, peer, address)
  const request = encodeFetchRequest({ hello: ownHello(options), wanted })
  const stream: Answers = client.makeServerStreamRequest(fetchPath, toBuffer, asBytes, request)
  const stall = new StallTimer(timing.fetchStallMs, () => {
    stream.cancel()
  })
  try {
    let isIdentified = false
    for await (const bytes of stream as AsyncIterable<Uint8Array>) {
      stall.stop()
      const answer = decodeFetchAnswer(bytes)
      if (isIdentified) yield answer
      else identify(memberList, peer, stream, answer)
      isIdentified = true
      stall.start()
    }
  } catch (thrown) {
    if (stall.hasFired) throw new CountersignError('UNREACHABLE', `${peer.id} has stopped sending.`)
    throw isServiceError(thrown) ? refusalOf(thrown) : CountersignError.from(thrown)
  } finally {
    stall.stop()
    stream.cancel()
    client.close()
  }
}

/** Runs only while waiting for the peer, not while the reader processes an answer. */
class StallTimer {
  readonly #ms: number
  readonly #giveUp: () => void
  #timer: NodeJS.Timeout | null = null
  hasFired = false

  constructor(ms: number, giveUp: () => void) {
    this.#ms = ms
    this.#giveUp = giveUp
    this.start()
  }

  start(): void {
    this.#timer = setTimeout(() => {
      this.hasFired = true
      this.#giveUp()
    }, this.#ms)
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }
}

function identify(
  memberList: MemberList,
  peer: PeerMember,
  stream: Answers,
  answer: FetchAnswer,
): void {
  if (answer.kind !== 'hello') {
    throw new CountersignError('MALFORMED_REQUEST', `${peer.id} did not send Hello first.`)
  }
  const { hello } = answer
  const names = stream.getAuthContext()?.sslPeerCertificate?.subjectaltname
  const claimed = { hello, certificateNames: certificateNames(names) }
  const identified = memberList.identify(peer, claimed)
  if (identified.kind === 'refused') throw identified.error
}

function isServiceError(thrown: unknown): thrown is ServiceError {
  return thrown instanceof Error && 'metadata' in thrown && 'details' in thrown
}

export type FetchCall = ServerWritableStream<Uint8Array, Uint8Array>

interface FetchServiceOptions extends Endpoint {
  readonly answers: (from: NodeId, query: FetchQuery) => AsyncIterable<FetchAnswer>
  /** Called when the caller is authenticated. */
  readonly identified: () => void
}

/** Serves fetches: authenticates the caller, then streams the answers at its pace. */
export class FetchService {
  #running = 0
  readonly #runningOf = new Map<NodeId, number>()

  /** Resolves when the call has ended, with its error or null. */
  async serve(call: FetchCall, parts: FetchServiceOptions): Promise<CountersignError | null> {
    this.#running += 1
    try {
      if (this.#running > fetchesMax) {
        throw new CountersignError(
          'BUSY',
          'Too many nodes are fetching from this one. Try again later.',
        )
      }
      await this.#answer(call, parts)
      call.end()
      return null
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      if (!call.cancelled) call.emit('error', refusalStatus(error))
      return error
    } finally {
      this.#running -= 1
    }
  }

  async #answer(call: FetchCall, parts: FetchServiceOptions): Promise<void> {
    const { hello, wanted } = decodeFetchRequest(call.request)
    const names = certificateNames(call.getAuthContext().sslPeerCertificate?.subjectaltname)
    const identified = parts.memberList.identify(null, { hello, certificateNames: names })
    if (identified.kind === 'refused') throw identified.error
    parts.identified()
    const { id } = identified.peer
    this.#count(id, 1)
    try {
      await write(call, { kind: 'hello', hello: ownHello(parts.options) })
      for await (const answer of parts.answers(id, wanted)) {
        if (call.cancelled || !(await write(call, answer))) return
      }
    } finally {
      this.#count(id, -1)
    }
  }

  #count(peer: NodeId, change: 1 | -1): void {
    const running = (this.#runningOf.get(peer) ?? 0) + change
    if (running > fetchesOfOneMax) {
      throw new CountersignError('BUSY', `${peer} has too many fetches running on this node.`)
    }
    if (running === 0) this.#runningOf.delete(peer)
    else this.#runningOf.set(peer, running)
  }
}

/** Writes an answer, waiting on backpressure. Returns false if the caller is gone. */
async function write(call: FetchCall, answer: FetchAnswer): Promise<boolean> {
  if (call.write(encodeFetchAnswer(answer))) return true
  const ending = new AbortController()
  const { signal } = ending
  try {
    await Promise.race([
      once(call, 'drain', { signal }),
      once(call, 'cancelled', { signal }),
      once(call, 'close', { signal }),
    ])
  } finally {
    ending.abort()
  }
  return !call.cancelled
}

/**
 * Asks a node to transfer leadership, using a member's certificate. TLS proves that the answering node is `peer.id`.
 * Throws UNREACHABLE, PEER_REFUSED, NODE_REMOVED, NODE_STARTING, NODE_STOPPING, INPUT_INVALID or TRANSFER_FAILED.
 */
export async function askForTransfer(
  speaker: CallerIdentity,
  peer: { readonly id: NodeId; readonly address: string },
  to: NodeId | null,
  deadlineMs: number,
): Promise<TransferOutcome> {
  const request = encodeTransferRequest({ hello: ownHello(speaker), to })
  const outcome = decodeTransferAnswer(
    await callOnce(speaker, peer, { path: transferPath, request, deadlineMs }),
  )
  const { clusterId, nodeId } = outcome.hello
  if (clusterId === speaker.clusterId && nodeId === peer.id) return outcome
  throw new CountersignError('PEER_REFUSED', `The node at ${peer.address} is not ${peer.id}.`)
}

/** Makes one unary call over a new connection. */
async function callOnce(
  speaker: Pick<PeersOptions, 'tls'>,
  peer: { readonly id: NodeId; readonly address: string },
  call: { readonly path: string; readonly request: Uint8Array; readonly deadlineMs: number },
): Promise<Uint8Array> {
  const address = parseAddress(peer.address)
  if (address === null) throw new CountersignError('UNREACHABLE', `${peer.id} has no address.`)
  const client = openClient(speaker, defaultTiming, peer, address)
  const { path, request } = call
  try {
    return await new Promise<Uint8Array>((resolve, reject) => {
      const deadline = Date.now() + call.deadlineMs
      const answered = (error: ServiceError | null, bytes?: Uint8Array): void => {
        if (error !== null) reject(refusalOf(error))
        else resolve(bytes ?? new Uint8Array())
      }
      client.makeUnaryRequest(path, toBuffer, asBytes, request, { deadline }, answered)
    })
  } finally {
    client.close()
  }
}

export type TransferCall = ServerUnaryCall<Uint8Array, Uint8Array>
export type TransferReply = sendUnaryData<Uint8Array>

interface TransferServiceParts extends Endpoint {
  readonly transfer: (to: NodeId | null) => Promise<LeaderInfo>
  /** Called when the caller is authenticated. */
  readonly identified: () => void
}

/** Requires a current member's certificate. Resolves when the call is answered, with its error or null. */
export async function serveTransfer(
  call: TransferCall,
  reply: TransferReply,
  parts: TransferServiceParts,
): Promise<CountersignError | null> {
  try {
    const { hello, to } = decodeTransferRequest(call.request)
    const names = certificateNames(call.getAuthContext().sslPeerCertificate?.subjectaltname)
    const identified = parts.memberList.identifyMember({ hello, certificateNames: names })
    if (identified.kind === 'refused') throw identified.error
    parts.identified()
    const known = await parts.transfer(to)
    reply(null, encodeTransferAnswer({ ...known, hello: ownHello(parts.options) }))
    return null
  } catch (thrown) {
    const error = CountersignError.from(thrown)
    reply(refusalStatus(error))
    return error
  }
}

/**
 * Sends the restore notice to a node from before the restore. TLS proves that the answering node is `peer.id`. Throws
 * UNREACHABLE.
 */
export async function showRestore(
  speaker: Pick<PeersOptions, 'tls'>,
  peer: { readonly id: string; readonly address: string },
  shown: RestoreNotice,
  deadlineMs: number,
): Promise<RestoreOutcome> {
  const request = encodeRestoreNotice(shown)
  return decodeRestoreAnswer(
    await callOnce(speaker, peer, { path: showRestorePath, request, deadlineMs }),
  )
}

/** Needs no Hello: the signatures on the notice are the proof, regardless of the sender. */
export function serveRestore(
  call: ServerUnaryCall<Uint8Array, Uint8Array>,
  reply: sendUnaryData<Uint8Array>,
  evaluate: (shown: RestoreNotice) => RestoreOutcome,
): void {
  try {
    reply(null, encodeRestoreAnswer(evaluate(decodeRestoreNotice(call.request))))
  } catch (thrown) {
    reply(refusalStatus(CountersignError.from(thrown)))
  }
}
