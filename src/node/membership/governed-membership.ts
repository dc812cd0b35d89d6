/**
 * What the cluster says about its members, made true on this node: the leader brings the consensus
 * configuration to what the documents say, and everybody talks to whom they name.
 */
import type { Logger } from 'pino'
import type {
  Configuration,
  ConfigurationInForce,
  Event,
  Leadership,
  LogIndex,
  MembershipOutcome,
  NodeId,
} from '../../raft/index.js'
import type { Membership } from '../../state-machine/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { FaultPoint } from '../engine/rare-sites.js'
import type { MemberFacts, MisplacedNode, PeerMember } from '../ports/index.js'
import { Members, Misplaced } from './members.js'

interface GovernedMembershipParts {
  readonly options: ClusterNodeOptions
  /** This node leads, and its state is not behind the begin of its term. */
  readonly mayAsk: () => boolean
  readonly push: (event: Event) => void
}

export class GovernedMembership {
  readonly #options: ClusterNodeOptions
  readonly #log: Logger
  readonly #members: Members
  readonly #driver: MembershipDriver
  readonly #misplaced: Misplaced
  #wasRemoved = false
  /** Null while a leader is known. */
  #leaderlessSinceMs: number | null
  /** Since then so long that those who talk to this node were told. */
  #wasLost = false

  constructor({ options, mayAsk, push }: GovernedMembershipParts) {
    const { machine, raft, log, identity } = options
    this.#options = options
    this.#log = log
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

  /** The cluster has given this node up, by its own state or by the word of a peer. */
  get isRemoved(): boolean {
    return this.#wasRemoved || this.#members.isRemoved
  }

  /** The configuration in force. */
  facts(): readonly MemberFacts[] {
    return this.#members.facts()
  }

  /** host:port where peers find a member; null when it is not known. */
  addressOf(id: NodeId): string | null {
    return this.#members.addressOf(id)
  }

  /** Members that are not found where the cluster has them. */
  get misplaced(): readonly MisplacedNode[] {
    return this.#misplaced.nodes
  }

  /** Time has passed. */
  ticked(): void {
    this.#misplaced.check()
    if (!this.#wasLost && this.isLost) {
      this.#wasLost = true
      this.updatePeers()
    }
    this.#driver.check()
  }

  /** The applied state may name other members now. */
  applied(): void {
    this.updatePeers()
    this.#driver.check()
  }

  configurationChanged({ configuration, index }: ConfigurationInForce): void {
    this.#log.info({ ...configuration, index }, 'membership configuration is active')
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

  /** A node came that is not known here (members.ts). */
  introduced(peer: PeerMember): void {
    this.#members.introduced(peer)
    this.updatePeers()
  }

  /** Two elections could have been held since a leader was heard last. */
  get isLost(): boolean {
    const { clock, ticks } = this.#options
    if (this.#leaderlessSinceMs === null) return false
    const silentMs = clock.monotonicMs() - this.#leaderlessSinceMs
    return silentMs > 2 * ticks.electionTicksMax * ticks.tickMs
  }

  /** Who is dialled and let in follows the applied state and the configuration in force. */
  updatePeers(): void {
    this.#members.whenChanged((known) => {
      this.#options.peers.setMembers(known)
    })
    if (this.#members.isRemoved) this.removed()
  }

  /** It stays up and says so: a supervisor would only start it again and again. */
  removed(): void {
    if (this.#wasRemoved) return
    this.#wasRemoved = true
    this.#log.warn(
      { code: 'NODE_REMOVED' },
      'this node was removed from the cluster: stop it; its id cannot be used again',
    )
  }
}

interface MembershipDriverPorts {
  readonly membership: () => Membership
  readonly status: () => {
    readonly configuration: Configuration
    readonly configurationIndex: LogIndex
    readonly configurationCommitted: boolean
  }
  /** This node leads, and its state is not behind the begin of its term. */
  readonly mayAsk: () => boolean
  readonly push: (event: Event) => void
  readonly rare?: FaultPoint
  readonly refused: (facts: Readonly<Record<string, unknown>>) => void
}

interface Wanted {
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
}

/**
 * Makes the consensus configuration what the governed documents say (`/sys/nodes`). Only a leader
 * that has applied everything that was committed before its term asks for changes; the core refuses
 * what must wait, and the driver asks again when something has happened since.
 */
export class MembershipDriver {
  readonly #ports: MembershipDriverPorts
  #lastId = 0
  #asked: number | null = null
  /** Revision and configuration index that were found to agree. */
  #agreed = ''

  constructor(ports: MembershipDriverPorts) {
    this.#ports = ports
  }

  /** Cheap when nothing has changed: called after every portion and on every tick. */
  check(): void {
    const { membership, status, mayAsk, push, rare } = this.#ports
    if (this.#asked !== null || !mayAsk()) return
    const governed = membership()
    const { configuration, configurationIndex: basedOn, configurationCommitted } = status()
    const seen = `${governed.revision} ${basedOn}`
    if (this.#agreed === seen) return
    if (!configurationCommitted || configuration.outgoing.length > 0) return
    const wanted = wantedOf(governed)
    if (isSame(wanted, goalOf(configuration))) {
      this.#agreed = seen
      return
    }
    if (rare?.('membership-driver: a change waits for a later check') === true) return
    this.#lastId += 1
    this.#asked = this.#lastId
    const event = { kind: 'changeMembership', id: this.#lastId, basedOn, ...wanted } as const
    push(event)
    if (rare?.('membership-driver: a change is asked for twice') === true) push(event)
  }

  outcome(outcome: MembershipOutcome): void {
    if (outcome.id !== this.#asked) return
    this.#asked = null
    if (outcome.kind === 'appended' || outcome.code !== 'INVALID') return
    const { revision } = this.#ports.membership()
    this.#agreed = `${revision} ${this.#ports.status().configurationIndex}`
    this.#ports.refused({ revision, code: outcome.code })
  }

  /** What was asked of an earlier term is answered nowhere any more. */
  leadershipChanged(): void {
    this.#asked = null
  }
}

function wantedOf({ nodes }: Membership): Wanted {
  const ids = (role: 'voter' | 'learner'): readonly NodeId[] =>
    nodes
      .filter((node) => node.role === role)
      .map(({ id }) => id)
      .sort()
  return { voters: ids('voter'), learners: ids('learner') }
}

/** Where the configuration is on its way to: newcomers catch up as learners first. */
function goalOf({ voters, learners, target }: Configuration): Wanted {
  if (target === null) return { voters, learners }
  return { voters: target, learners: learners.filter((id) => !target.includes(id)) }
}

function isSame(a: Wanted, b: Wanted): boolean {
  return a.voters.join() === b.voters.join() && a.learners.join() === b.learners.join()
}
