/** The cluster's nodes, read from the documents under `/sys/nodes/`. */
import { asDocument, type Hex16, type Id, type Revision } from '../../core/approval/index.js'
import type { State } from '../../core/state-machine/state/state.js'
import { decodePublicKey, compareCodeUnits } from '../../core/signing/index.js'
import { invariant } from '../../base/invariant.js'
import { writeRowId } from '../../core/state-machine/state/records.js'

export interface NodeMember {
  readonly id: Id
  /** The host:port of the peer protocol. */
  readonly address: string
  readonly role: 'voter' | 'learner'
  readonly incarnation: Hex16
  /** The raw Ed25519 key with which the node signs its clock readings. */
  readonly nodeKey: Uint8Array
}

/** The cluster's nodes according to its approved documents. Raft's configuration follows this. */
export interface Membership {
  /** The log index of the last write or deletion under `/sys/nodes/`. 1 for genesis. */
  readonly revision: Revision
  /** Sorted by id. */
  readonly nodes: readonly NodeMember[]
  /** The sorted ids of removed nodes, which are never reused. Empty at feature level 1. */
  readonly removed: readonly Id[]
  /**
   * The last documents of the removed nodes, sorted by id. Raft's configuration holds these nodes a while longer, and a
   * node that starts meanwhile must find them.
   */
  readonly departed: readonly Pick<NodeMember, 'id' | 'address' | 'incarnation'>[]
}

const known = new WeakMap<State, { readonly version: number; readonly membership: Membership }>()

/** Returns the same object until a node document changes. */
export function membershipOf(state: State): Membership {
  const version = state.governance.nodesVersion
  const cached = known.get(state)
  if (cached?.version === version) return cached.membership
  const membership = readMembership(state)
  known.set(state, { version, membership })
  return membership
}

function readMembership(state: State): Membership {
  const nodes: NodeMember[] = []
  let revision = 0
  for (const { id, address, role, incarnation, nodeKey } of state.governance.nodes()) {
    const decoded = decodePublicKey(nodeKey)
    invariant(decoded.kind === 'ok', 'The key of a node cannot be decoded.', { node: id })
    nodes.push({ id, address, role, incarnation, nodeKey: decoded.publicKey })
    revision = Math.max(revision, state.modRevision(`/sys/nodes/${id}`))
  }
  const removed: string[] = []
  for (const [id, { removedIndex }] of state.nodes.entries()) {
    if (removedIndex === undefined) continue
    removed.push(id)
    revision = Math.max(revision, removedIndex)
  }
  nodes.sort((a, b) => compareCodeUnits(a.id, b.id))
  removed.sort(compareCodeUnits)
  const departed = removed.flatMap((id) => lastDocument(state, id))
  return { revision, nodes, removed, departed }
}

/** Returns the node's last document, or an empty list if it never had one. */
export function lastDocument(state: State, id: Id): Membership['departed'] {
  const path = `/sys/nodes/${id}`
  for (const revision of state.writeIndex.revisions(path).toReversed()) {
    const content = state.writes.get(writeRowId(path, revision))?.content
    if (content?.kind !== 'value') continue
    const { address, incarnation } = asDocument('node', content.value)
    return [{ id, address, incarnation }]
  }
  return []
}
