/**
 * Applies the membership in the replicated state (`/sys/nodes/`). The leader changes the Raft configuration to match
 * it, and every node connects to the members it names.
 */
import type {
  Configuration,
  ConfigurationInForce,
  Event,
  Leadership,
  LogIndex,
  MembershipOutcome,
  NodeId,
} from '../../../core/raft/index.js'
import type { Membership } from '../../../domain/queries/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { FaultPoint } from '../engine/rare-sites.js'
import type { MemberFacts, MisplacedNode, PeerMember } from '../ports/index.js'
import { Members, Misplaced } from './members.js'
import type { Removal } from './removal.js'

interface GovernedMembershipParts {
  readonly options: ClusterNodeOptions
  readonly removal: Removal
  /** True if this node leads and has applied the entries of earlier terms. */
  readonly mayAsk: () => boolean
  readonly push: (event: Event) => void
}

export class GovernedMembership {
  readonly #options: ClusterNodeOptions
  readonly #members: Members
  readonly #driver: MembershipDriver
  readonly #misplaced: Misplaced
  readonly #removal: Removal
  /** Null while a leader is known. */
  #leaderlessSinceMs: number | null
  /** True once the transport has been updated for {@link isLost}. */
  #wasLost = false

  constructor({ options, removal, mayAsk, push }: GovernedMembershipParts) {
    const { machine, raft, log, identity } = options
    this.#options = options
    this.#removal = removal
    this.#leaderlessSinceMs = options.clock.monotonicMs()
    this.#members = new Members({
      ...options,
      nodeId: identity.nodeId,
      membership: () => machine.membership(),
      configuration: () => raft.status().configuration,
      isLost: () => this.isLost,
    })
    this.#misplaced = new Misplaced({
      ...options,
      nodeId: identity.nodeId,
      ownAddress: () =>
        machine.membership().nodes.find(({ id }) => id === identity.nodeId)?.address ?? null,
      links: () => options.peers.links(),
    })
    this.#driver = new MembershipDriver({
      ...options,
      membership: () => machine.membership(),
      status: () => raft.status(),
      mayAsk,
      push,
      refused: (facts) => {
        log.error(facts, 'the nodes under /sys/nodes/ do not form a valid Raft configuration')
      },
    })
  }

  facts(): readonly MemberFacts[] {
    return this.#members.facts()
  }

  /** Returns a member's peer address (host:port); null if it is unknown. */
  addressOf(id: NodeId): string | null {
    return this.#members.addressOf(id)
  }

  /** Members that are not reachable at their registered address. */
  get misplaced(): readonly MisplacedNode[] {
    return this.#misplaced.nodes
  }

  ticked(): void {
    this.#misplaced.check()
    if (!this.#wasLost && this.isLost) {
      this.#wasLost = true
      this.updatePeers()
    }
    this.#driver.check()
  }

  /** Called after entries were applied, which may have changed the membership. */
  applied(): void {
    this.updatePeers()
    this.#driver.check()
  }

  configurationChanged({ configuration, index }: ConfigurationInForce): void {
    this.#options.log.info({ ...configuration, index }, 'membership configuration is active')
    this.applied()
  }

  outcome(outcome: MembershipOutcome): void {
    this.#driver.outcome(outcome)
  }

  leadershipChanged({ leader }: Pick<Leadership, 'leader'>): void {
    if (leader === null) {
      this.#leaderlessSinceMs ??= this.#options.clock.monotonicMs()
    } else {
      this.#leaderlessSinceMs = null
      if (this.#wasLost) this.updatePeers()
      this.#wasLost = false
    }
    this.#driver.leadershipChanged()
  }

  /** Adds an unknown node that has connected (members.ts). */
  introduced(peer: PeerMember): void {
    this.#members.introduced(peer)
    this.updatePeers()
  }

  /** True if no leader has been known for two election timeouts. */
  get isLost(): boolean {
    const { clock, ticks } = this.#options
    if (this.#leaderlessSinceMs === null) return false
    const silentMs = clock.monotonicMs() - this.#leaderlessSinceMs
    return silentMs > 2 * ticks.electionTicksMax * ticks.tickMs
  }

  /** Updates the peers that the transport dials and accepts, from the applied state and the Raft configuration. */
  updatePeers(): void {
    this.#members.whenChanged((known) => {
      this.#options.peers.setMembers(known)
    })
    if (this.#members.isRemoved) this.#removal.confirm()
  }
}

interface MembershipDriverPorts {
  readonly membership: () => Membership
  readonly status: () => {
    readonly configuration: Configuration
    readonly configurationIndex: LogIndex
    readonly configurationCommitted: boolean
  }
  /** True if this node leads and has applied the entries of earlier terms. */
  readonly mayAsk: () => boolean
  readonly push: (event: Event) => void
  readonly rare?: FaultPoint
  readonly refused: (facts: Readonly<Record<string, unknown>>) => void
}

interface MemberSets {
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
}

/**
 * Changes the Raft configuration to match the documents under `/sys/nodes/`. Only a leader that has applied the entries
 * of earlier terms requests changes. Raft refuses a change that has to wait, and a later check retries it.
 */
export class MembershipDriver {
  readonly #ports: MembershipDriverPorts
  #lastId = 0
  #pendingId: number | null = null
  /** The membership revision and configuration index last found to match. */
  #matched = ''

  constructor(ports: MembershipDriverPorts) {
    this.#ports = ports
  }

  /** Called after every batch and on every tick, so it must be cheap when nothing has changed. */
  check(): void {
    const { membership, status, mayAsk, push, rare } = this.#ports
    if (this.#pendingId !== null || !mayAsk()) return
    const governed = membership()
    const { configuration, configurationIndex: basedOn, configurationCommitted } = status()
    const seen = `${governed.revision} ${basedOn}`
    if (this.#matched === seen) return
    if (!configurationCommitted || configuration.outgoing.length > 0) return
    const target = memberSetsOf(governed)
    if (isSame(target, goalOf(configuration))) {
      this.#matched = seen
      return
    }
    if (rare?.('membership-driver: a change waits for a later check') === true) return
    this.#lastId += 1
    this.#pendingId = this.#lastId
    const event = { kind: 'changeMembership', id: this.#lastId, basedOn, ...target } as const
    push(event)
    if (rare?.('membership-driver: a change is asked for twice') === true) push(event)
  }

  outcome(outcome: MembershipOutcome): void {
    if (outcome.id !== this.#pendingId) return
    this.#pendingId = null
    if (outcome.kind === 'appended' || outcome.code !== 'INVALID') return
    const { revision } = this.#ports.membership()
    this.#matched = `${revision} ${this.#ports.status().configurationIndex}`
    this.#ports.refused({ revision, code: outcome.code })
  }

  /** A request from an earlier term gets no answer. */
  leadershipChanged(): void {
    this.#pendingId = null
  }
}

function memberSetsOf({ nodes }: Membership): MemberSets {
  const ids = (role: 'voter' | 'learner'): readonly NodeId[] =>
    nodes
      .filter((node) => node.role === role)
      .map(({ id }) => id)
      .sort()
  return { voters: ids('voter'), learners: ids('learner') }
}

/** Returns the configuration that Raft is moving to. New voters catch up as learners first. */
function goalOf({ voters, learners, target }: Configuration): MemberSets {
  if (target === null) return { voters, learners }
  return { voters: target, learners: learners.filter((id) => !target.includes(id)) }
}

function isSame(a: MemberSets, b: MemberSets): boolean {
  return a.voters.join() === b.voters.join() && a.learners.join() === b.learners.join()
}
