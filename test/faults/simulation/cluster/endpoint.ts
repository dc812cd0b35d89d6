/** The options of the simulated links, and a node's end of them. */
import { CountersignError } from '../../../../src/base/errors.js'
import type {
  KnownMembers,
  PeerEvents,
  PeerHello,
  SignedRoot,
} from '../../../../src/server/node/ports/index.js'
import type { Message, NodeId } from '../../../../src/core/raft/index.js'
import type { SimProcess } from './process.js'

export interface LinkOptions {
  readonly delayMinMs: number
  readonly delayMeanMs: number
  readonly dropChance: number
  readonly duplicateChance: number
  readonly reorderChance: number
  /** If true, connecting to a dead process is refused, provided its machine is reachable. */
  readonly refusedRedials: boolean
  /** If true, both ends of a stream verify the other's identity. */
  readonly checksIdentity: boolean
}

export interface LinkObserver {
  /** Called for every message that a node sends, even if it is lost. */
  readonly sent: (message: Message) => void
  /** Called for every cosignature that a node sends. */
  readonly cosigned: (by: NodeId, signed: SignedRoot) => void
  /** Called when a stream is established. */
  readonly established: (caller: PeerHello, called: PeerHello) => void
}

export interface Endpoint {
  readonly process: SimProcess
  readonly hello: PeerHello
  readonly events: PeerEvents
  readonly known: () => KnownMembers
  /** For each peer with an open stream from this endpoint, the process at the other end. */
  readonly streams: Map<NodeId, SimProcess>
}

/** Returns true if the endpoint knows `id` as a member. */
export function knows(endpoint: Endpoint, id: NodeId): boolean {
  return endpoint.known().members.some((member) => member.id === id)
}

export function unreachable(id: NodeId): CountersignError {
  return new CountersignError('UNREACHABLE', `${id} is gone.`)
}
