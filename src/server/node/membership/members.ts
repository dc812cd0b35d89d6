/**
 * Works out which nodes this node connects to: the members in the applied state, those still in the Raft configuration,
 * and, while this node is joining, those in its configuration file.
 *
 * A node that was down while the others were replaced does not know the leader, and could learn of it only from the
 * leader's log. So after two election timeouts without a leader it admits any node with a certificate of the cluster's
 * CA, as a joining node does, but never a removed id or a known id with another incarnation. Such nodes stay known
 * until the log names them. They are not admitted at other times, because a certificate is issued before its node is
 * approved.
 */
import type { Logger } from 'pino'
import { membersOf, type Configuration, type NodeId } from '../../../core/raft/index.js'
import type { Membership } from '../../../domain/queries/index.js'
import { introducedMax } from '../limits.js'
import type {
  Clock,
  KnownMembers,
  MemberFacts,
  MisplacedNode,
  PeerLink,
  PeerMember,
} from '../ports/index.js'

interface MembersOptions {
  readonly nodeId: NodeId
  /** Members named by genesis and by the node's configuration. */
  readonly known: readonly PeerMember[]
  /** Addresses that this node dials instead of those recorded in the cluster. */
  readonly addresses: Readonly<Record<NodeId, string>>
  readonly membership: () => Membership
  readonly configuration: () => Configuration
  /** True if no leader has been known for two election timeouts. */
  readonly isLost: () => boolean
}

export class Members {
  readonly #options: MembersOptions
  /** Every node ever known. A voter that is being removed must still be reachable. */
  readonly #addressBook = new Map<NodeId, PeerMember>()
  /** Unknown nodes that were admitted and are not in the applied state yet. */
  readonly #introduced = new Map<NodeId, PeerMember>()
  #last = ''

  constructor(options: MembersOptions) {
    this.#options = options
    for (const member of options.known) this.#addressBook.set(member.id, member)
  }

  /**
   * True once this node's id is removed, which is permanent, and has left the Raft configuration. Until then its
   * replacements may still be catching up.
   */
  get isRemoved(): boolean {
    const { membership, configuration, nodeId } = this.#options
    return membership().removed.includes(nodeId) && !membersOf(configuration()).includes(nodeId)
  }

  introduced(peer: PeerMember): void {
    if (this.#introduced.size < introducedMax) this.#introduced.set(peer.id, peer)
  }

  known(): KnownMembers {
    const { nodeId, membership, configuration, addresses } = this.#options
    const { nodes, removed, departed } = membership()
    for (const { id, address, incarnation } of [...departed, ...nodes])
      this.#addressBook.set(id, { id, address, incarnation })
    const inForce = membersOf(configuration())
    const isRemoved = removed.includes(nodeId)
    const joins = !isRemoved && !nodes.some(({ id }) => id === nodeId)
    const ids = new Set([...nodes.map(({ id }) => id), ...inForce])
    if (joins) for (const { id } of this.#options.known) ids.add(id)
    for (const [id, peer] of this.#introduced) {
      if (this.#addressBook.has(id) || removed.includes(id)) this.#introduced.delete(id)
      else ids.add(peer.id)
    }
    const members = [...ids].flatMap((id) => {
      const member = id === nodeId ? undefined : this.#lookUp(id)
      return member === undefined ? [] : [{ ...member, address: addresses[id] ?? member.address }]
    })
    return {
      members,
      removed: removed.filter((id) => !inForce.includes(id)),
      joins,
      anyone: joins || (!isRemoved && this.#options.isLost()),
      ownAddress: this.#addressBook.get(nodeId)?.address ?? null,
    }
  }

  /** Returns host:port; null for an unknown node. */
  addressOf(id: NodeId): string | null {
    return this.#options.addresses[id] ?? this.#lookUp(id)?.address ?? null
  }

  #lookUp(id: NodeId): PeerMember | undefined {
    return this.#addressBook.get(id) ?? this.#introduced.get(id)
  }

  facts(): readonly MemberFacts[] {
    const { configuration } = this.#options
    const { voters, outgoing, learners } = configuration()
    const fact = (id: NodeId, role: MemberFacts['role']): MemberFacts => ({
      id,
      role,
      address: this.addressOf(id) ?? '',
    })
    return [
      ...voters.map((id) => fact(id, 'voter')),
      ...outgoing.filter((id) => !voters.includes(id)).map((id) => fact(id, 'outgoing')),
      ...learners.map((id) => fact(id, 'learner')),
    ]
  }

  /** Calls `update` if a node was added, removed or moved since the last call. */
  whenChanged(update: (known: KnownMembers) => void): void {
    const known = this.known()
    const text = JSON.stringify(known)
    if (text === this.#last) return
    this.#last = text
    update(known)
  }
}

/** The shortest interval between checks. `check` is called far more often under load, and once a second when idle. */
const checkEveryMs = 500
/** How long the symptom must last. A peer that has just started is reached within seconds. */
const lastsMs = 15_000

interface MisplacedParts {
  readonly nodeId: NodeId
  /** This node's registered address (host:port); null if it is not registered. */
  readonly ownAddress: () => string | null
  readonly links: () => readonly PeerLink[]
  readonly clock: Clock
  readonly log: Pick<Logger, 'info' | 'warn'>
}

/**
 * Detects nodes that are not at their registered address. A node that has moved can still dial its peers, which accept
 * its certificate. But they cannot dial it, so their messages to it are lost.
 */
export class Misplaced {
  readonly #parts: MisplacedParts
  /** When each node first looked misplaced. */
  readonly #since = new Map<NodeId, number>()
  #nodes: readonly MisplacedNode[] = []
  #checkedAtMs = Number.NEGATIVE_INFINITY

  constructor(parts: MisplacedParts) {
    this.#parts = parts
  }

  get nodes(): readonly MisplacedNode[] {
    return this.#nodes
  }

  check(): void {
    const { nodeId, log, clock } = this.#parts
    const now = clock.monotonicMs()
    if (now - this.#checkedAtMs < checkEveryMs) return
    this.#checkedAtMs = now
    const suspects = this.#suspects()
    for (const id of this.#since.keys()) {
      if (!suspects.some((node) => node.id === id)) this.#since.delete(id)
    }
    const nodes = suspects.filter(({ id }) => {
      if (!this.#since.has(id)) this.#since.set(id, now)
      return now - (this.#since.get(id) ?? now) >= lastsMs
    })
    for (const { id, address, from } of nodes) {
      if (this.#nodes.some((node) => node.id === id)) continue
      const next = `countersign node move ${id} --to ${from ?? 'HOST'}`
      log.warn(
        { peer: id, address, from, next },
        id === nodeId
          ? 'no peer reaches this node at its registered address: if it has moved, propose the new address'
          : 'a peer connects from another address and is not reachable at its registered one',
      )
    }
    this.#nodes = nodes
  }

  #suspects(): readonly MisplacedNode[] {
    const { nodeId, ownAddress, links } = this.#parts
    const all = links()
    const moved = all.flatMap(({ id, address, connected, comesFrom }) =>
      connected || comesFrom === undefined || comesFrom === null
        ? []
        : [{ id, address, from: comesFrom }],
    )
    const reached = all.filter(({ connected }) => connected)
    const address = ownAddress()
    const isLost = reached.length > 0 && reached.every(({ comesFrom }) => comesFrom === null)
    return isLost && address !== null ? [...moved, { id: nodeId, address, from: null }] : moved
  }
}
