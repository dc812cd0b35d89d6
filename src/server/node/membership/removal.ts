/**
 * Decides when this node knows that it was removed, and what it still serves then. The process stays up, because a
 * supervisor would only keep restarting it.
 */
import { CountersignError } from '../../../base/errors.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { LocalRead } from '../ports/index.js'

const nodesPrefix = '/sys/nodes/'

export class Removal {
  readonly #options: ClusterNodeOptions
  readonly #known = new AbortController()
  readonly #saidBy = new Set<NodeId>()
  readonly signal: AbortSignal = this.#known.signal

  constructor(options: ClusterNodeOptions) {
    this.#options = options
    if (options.wasRemoved === true) this.confirm()
  }

  /**
   * A node that was down can learn of its removal only from its peers. One of them may lie, so it takes a second one,
   * or this node's own state. A sole voter is believed, because it alone decides what its learners get.
   */
  saidBy(peer: NodeId): void {
    const { machine, raft, identity, known } = this.#options
    const { nodes, removed } = machine.membership()
    // A certificate is issued before its node is approved, so a node that has only introduced itself has no say.
    if (![...nodes, ...known].some(({ id }) => id === peer)) return
    this.#saidBy.add(peer)
    const { voters, learners } = raft.status().configuration
    const isSoleVoter = voters.join() === peer && learners.includes(identity.nodeId)
    if (this.#saidBy.size > 1 || isSoleVoter || removed.includes(identity.nodeId)) this.confirm()
  }

  acceptedBy(peer: NodeId): void {
    this.#saidBy.delete(peer)
  }

  confirm(): void {
    if (this.signal.aborted) return
    const { identity, log, keepRemoved } = this.#options
    keepRemoved?.()
    log.warn(
      { code: 'NODE_REMOVED' },
      'this node was removed from the cluster: stop it; its id cannot be used again',
    )
    // Clients try another node after NODE_ISOLATED. They would give up after NODE_REMOVED.
    const message = `${identity.nodeId} was removed from the cluster and serves no clients. Ask another node.`
    const details = { removed: true }
    this.#known.abort(new CountersignError('NODE_ISOLATED', message, { details }))
  }

  /** Throws once the node is removed, except for the reads with which a client finds and verifies the new members. */
  refuse({ path, receiptOf }: LocalRead = {}): void {
    if (path?.startsWith(nodesPrefix) === true) return
    if (receiptOf === undefined || !this.#changesNodes(receiptOf)) this.signal.throwIfAborted()
  }

  #changesNodes(id: string): boolean {
    const { machine } = this.#options
    if (machine.reads.pathsOf(id).some((path) => path.startsWith(nodesPrefix))) return true
    // The autopilot and a restore write nodes that their change does not name.
    return machine
      .membership()
      .nodes.some((node) => machine.reads.get(nodesPrefix + node.id)?.changeId === id)
  }
}
