import { CountersignError } from '../../../base/errors.js'
import type { Leadership, NodeId, Term } from '../../../core/raft/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import { leaderWaitMs, successorWaitMs } from '../limits.js'
import type { Clock, PeerHello } from '../ports/index.js'

interface LeadershipStep {
  readonly before: Leadership
  readonly now: Leadership
  /** This node has stopped leading the previous term. */
  readonly lost: boolean
  /** This node has started leading a new term. */
  readonly won: boolean
}

export class LeadershipTracker {
  #now: Leadership
  #termStart = 0
  readonly #waiting = new Set<() => void>()

  constructor(now: Leadership) {
    this.#now = now
  }

  get leader(): NodeId | null {
    return this.#now.leader
  }

  get term(): Term {
    return this.#now.term
  }

  get leads(): boolean {
    return this.#now.role === 'leader'
  }

  /** Index of the no-op entry of the latest term that this node led. */
  get termStart(): number {
    return this.#termStart
  }

  /** `termStart` is called only if this node becomes leader. */
  changed(now: Leadership, termStart: () => number): LeadershipStep {
    const before = this.#now
    this.#now = now
    const isSameTerm = now.term === before.term
    const lost = before.role === 'leader' && (now.role !== 'leader' || !isSameTerm)
    const won = now.role === 'leader' && (before.role !== 'leader' || !isSameTerm)
    if (won) this.#termStart = termStart()
    for (const check of [...this.#waiting]) check()
    return { before, now, lost, won }
  }

  /** Resolves true once `holds` is true, checked now and on each change, or false when `after`'s timer fires. */
  until(
    holds: (record: LeadershipTracker) => boolean,
    after: (giveUp: () => void) => () => void,
  ): Promise<boolean> {
    if (holds(this)) return Promise.resolve(true)
    return new Promise((resolve) => {
      const end = (reached: boolean): void => {
        this.#waiting.delete(check)
        cancel()
        resolve(reached)
      }
      const check = (): void => {
        if (holds(this)) end(true)
      }
      const cancel = after(() => {
        end(false)
      })
      this.#waiting.add(check)
    })
  }
}

/**
 * Holds requests briefly while there is no leader, instead of refusing them. Once peers see the old leader refuse
 * connections, an election takes a few round trips and syncs. That is less than a client needs to try the other nodes,
 * and a held request adds no load during the vote.
 */
export class LeaderWait {
  readonly #leadership: LeadershipTracker
  readonly #clock: Pick<Clock, 'after'>
  readonly #parkedMax: number
  readonly #isStopping: () => boolean
  readonly #wanted: () => void
  #parked = 0

  constructor(options: {
    readonly leadership: LeadershipTracker
    readonly clock: Pick<Clock, 'after'>
    /** The most requests held at a time. Further ones are not held. */
    readonly parkedMax: number
    readonly isStopping: () => boolean
    /** Called when a client needs the leader and this node is not it. */
    readonly wanted: () => void
  }) {
    this.#leadership = options.leadership
    this.#clock = options.clock
    this.#parkedMax = options.parkedMax
    this.#isStopping = options.isStopping
    this.#wanted = options.wanted
  }

  /** Resolves when a leader is known, or after a timeout. Rejects with NODE_STOPPING, also after the wait. */
  async untilKnown(): Promise<void> {
    if (this.#isStopping()) throw nodeStopping()
    if (this.#leadership.leads) return
    if (this.#leadership.leader !== null) {
      this.#wanted()
      return
    }
    await this.#hold(({ leader }) => leader !== null, leaderWaitMs)
    if (this.#isStopping()) throw nodeStopping()
  }

  /** For a client whose leader does not respond. Resolves when another node leads, or after a timeout. */
  async untilOther(isSilent: (leader: NodeId) => boolean): Promise<void> {
    if (this.#isStopping()) return
    this.#wanted()
    await this.#hold(({ leader }) => leader !== null && !isSilent(leader), successorWaitMs)
  }

  async #hold(until: (record: LeadershipTracker) => boolean, waitMs: number): Promise<void> {
    if (this.#parked >= this.#parkedMax) return
    this.#parked += 1
    await this.#leadership.until(until, (giveUp) => this.#clock.after(waitMs, giveUp))
    this.#parked -= 1
  }
}

/** Redirects clients to the leader. Each peer announces its client address in its Hello. */
export class LeaderHint {
  readonly #options: Pick<ClusterNodeOptions, 'identity' | 'clientAddress' | 'raft' | 'peers'>
  /** The last address that each peer announced. Kept when its stream breaks. */
  readonly #addresses = new Map<NodeId, string>()

  constructor(options: Pick<ClusterNodeOptions, 'identity' | 'clientAddress' | 'raft' | 'peers'>) {
    this.#options = options
  }

  received(hello: PeerHello): void {
    this.#addresses.set(hello.nodeId, hello.clientAddress)
  }

  addressOf(leader: NodeId | null): string | null {
    const { identity, clientAddress, peers } = this.#options
    if (leader === null) return null
    if (leader === identity.nodeId) return clientAddress
    const link = peers.links().find(({ id }) => id === leader)
    return link?.hello?.clientAddress ?? this.#addresses.get(leader) ?? null
  }

  /**
   * A follower names the leader and does not forward. Forwarding would add a second deadline and retry loop, one more
   * way to lose an answer, and would hide the callers from the leader's rate limits.
   */
  notLeader(): CountersignError {
    return this.#refusal('NOT_LEADER', 'is not the leader')
  }

  isolated(): CountersignError {
    return this.#refusal('NODE_ISOLATED', 'is isolated and serves no clients')
  }

  #refusal(code: 'NOT_LEADER' | 'NODE_ISOLATED', why: string): CountersignError {
    const { identity, raft } = this.#options
    const { leader, term } = raft.status()
    const clientAddress = this.addressOf(leader)
    const where =
      leader === null
        ? 'No leader is known. Try again in a moment'
        : `Ask ${leader}${clientAddress === null ? '' : ` at ${clientAddress}`}`
    return new CountersignError(code, `${identity.nodeId} ${why}. ${where}.`, {
      details: { leaderId: leader, term, clientAddress },
    })
  }
}

export function nodeStopping(): CountersignError {
  return new CountersignError('NODE_STOPPING', 'This node is shutting down. Try another node.')
}

export function noQuorum(): CountersignError {
  return new CountersignError(
    'NO_QUORUM',
    'This node cannot reach a majority, so its data may be out of date. Try again.',
  )
}
