/**
 * Checks a peer's snapshot against what the cluster has certified, before it replaces anything here
 * (docs/decisions/030-a-snapshot-is-not-taken-on-trust.md). The peer proves how the state relates to the latest
 * certified checkpoint. A part that no majority has cosigned yet must be confirmed by every other connected node. If
 * the sender is the only peer left, its snapshot is accepted, but this node does not cosign until a second one confirms
 * it ({@link SnapshotConfirmation}).
 */
import type { Logger } from 'pino'
import {
  cosignatureVerifier,
  checkTree,
  cosignerName,
  type KnownSigners,
  type StatedTree,
  type TreeVerdict,
} from '../../../core/audit/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import type { NodeId } from '../../../core/raft/index.js'
import {
  ed25519NoteVerifier,
  noteKeyTypes,
  verifierKey,
  type Json,
} from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import { StateSum } from '../../../core/state-machine/index.js'
import type { Reliance, SignedTreeStore, StateCheck } from '../../storage/index.js'
import { countingKeys } from '../certification/cosignatures.js'
import { Pause } from '../clock.js'
import { avoidedMs } from '../limits.js'
import type { Clock, Peers } from '../ports/index.js'

/** Checkpoints follow within seconds, and a healthy follower lags very little. */
const roundMs = 1000
const roundsMax = 30

export interface SnapshotTrustPorts {
  readonly nodeId: NodeId
  /** This node's state before the snapshot: genesis, or what it has applied itself. */
  readonly machine: Pick<Machine, 'audit' | 'logSigners' | 'membership'>
  readonly peers: Pick<Peers, 'fetch' | 'links'>
  readonly clock: Clock
  readonly timeSlices: TimeSlices
  readonly log: Pick<Logger, 'info' | 'warn'>
  /** Records that the state is accepted from one node alone, and that other voters could confirm it later. */
  readonly relied: (on: Reliance) => Promise<void>
}

type PeerVerdict =
  | TreeVerdict
  /** The peer's log has not reached that size, or the peer does not answer now. */
  | { readonly kind: 'later' }
  /** The peer lacks that part of the audit log, and will for a while. */
  | { readonly kind: 'unable' }

/**
 * Errors after which waiting for the peer is pointless. NODE_REMOVED means that one of the two nodes considers the
 * other removed; such a node stays connected until an operator stops it.
 */
const cannotTell: ReadonlySet<string> = new Set(['FETCH_GONE', 'MALFORMED_REQUEST', 'NODE_REMOVED'])

export class SnapshotTrust {
  readonly #ports: SnapshotTrustPorts
  readonly #pause: Pause
  /** Peers whose snapshot contradicted their own evidence. They are not asked about other snapshots. */
  readonly #discredited: AvoidedPeers

  constructor(ports: SnapshotTrustPorts) {
    this.#ports = ports
    this.#discredited = new AvoidedPeers(ports.clock)
    this.#pause = new Pause(ports.clock)
  }

  /** Returns the check for a snapshot from this peer. The check throws SNAPSHOT_REFUSED or SNAPSHOT_UNCERTIFIED. */
  checkOf(from: NodeId, isWanted: () => boolean): StateCheck {
    return async ({ stateDigest }, records) => {
      const { timeSlices } = this.#ports
      const sum = new StateSum()
      for await (const portion of records) {
        for (const [key, value] of portion) {
          sum.add(key, value)
          if (timeSlices.isSpent(value.length)) await timeSlices.next()
        }
      }
      if (sum.digest !== stateDigest) return false
      const { epoch } = sum
      const tree = await timeSlices.run(sum.tree())
      if (tree !== null) await this.#requireKnown({ tree, epoch }, from, isWanted)
      else if (this.#ports.machine.audit() !== null)
        throw refused(from, from, 'it has no audit log')
      return true
    }
  }

  stop(): void {
    this.#pause.end()
  }

  async #requireKnown(
    { tree, epoch }: OfferedTree,
    from: NodeId,
    isWanted: () => boolean,
  ): Promise<void> {
    const { log, relied } = this.#ports
    const { size } = tree
    for (let round = 0; round < roundsMax && isWanted(); round += 1) {
      const confirming: NodeId[] = []
      let why = 'no peer can show its audit log'
      let isLate = false
      for (const peer of [from, ...this.#others(from)]) {
        const verdict = await this.#ask(peer, { tree, epoch })
        if (verdict.kind === 'refused') {
          if (peer === from) this.#discredited.avoid(from)
          throw refused(from, peer, verdict.why)
        }
        if (verdict.kind === 'certified') {
          log.info({ from, size, certified: verdict.size }, 'the snapshot is certified')
          return
        }
        if (verdict.kind === 'later') isLate = true
        if (verdict.kind !== 'open') continue
        confirming.push(peer)
        ;({ why } = verdict)
      }
      if (!isLate) {
        const isAlone = confirming.every((peer) => peer === from)
        if (isAlone && this.#hasOthers(from)) await relied({ on: from, size })
        const level = isAlone ? 'warn' : 'info'
        log[level](
          { from, size, vouching: confirming, why },
          'snapshot accepted without a certified checkpoint',
        )
        return
      }
      await this.#pause.for(roundMs)
    }
    throw new CountersignError(
      'SNAPSHOT_UNCERTIFIED',
      `The snapshot of ${from} is newer than the last certified checkpoint, and not every connected ` +
        'node could confirm it.',
      { details: { from, size } },
    )
  }

  /** True if this node's own state names a voter other than itself and the sender. */
  #hasOthers(from: NodeId): boolean {
    const { nodeId, machine } = this.#ports
    const { nodes } = machine.membership()
    return nodes.some(({ id, role }) => role === 'voter' && id !== nodeId && id !== from)
  }

  #others(from: NodeId): readonly NodeId[] {
    const connected = this.#ports.peers.links().filter((link) => link.connected)
    return connected.map(({ id }) => id).filter((id) => id !== from && !this.#discredited.has(id))
  }

  async #ask(peer: NodeId, { tree, epoch }: OfferedTree): Promise<PeerVerdict> {
    try {
      const { size } = tree
      for await (const answer of this.#ports.peers.fetch(peer, { kind: 'tree', size })) {
        if (answer.kind !== 'tree') return { kind: 'unable' }
        if (answer.tree === null) return { kind: 'later' }
        return checkTree(tree, answer.tree, this.#known(epoch))
      }
      return { kind: 'later' }
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      return { kind: cannotTell.has(code) ? 'unable' : 'later' }
    }
  }

  #known(epoch: Json): ((size: number) => KnownSigners) | null {
    const signers = this.#ports.machine.logSigners(epoch)
    if (signers === null) return null
    const { origin, keys, voters } = signers
    return (size) => {
      const valid = countingKeys({ keys }, size)
      return {
        origin,
        logs: valid.map(({ logKey }) =>
          ed25519NoteVerifier(verifierKey(origin, noteKeyTypes.ed25519, logKey)),
        ),
        cosigners: valid
          .filter(({ node }) => voters.has(node))
          .map(({ node, cosignerKey }) =>
            cosignatureVerifier(
              verifierKey(cosignerName(origin, node), noteKeyTypes.cosignature, cosignerKey),
            ),
          ),
      }
    }
  }
}

interface OfferedTree {
  readonly tree: StatedTree
  readonly epoch: Json
}

function refused(from: NodeId, by: NodeId, why: string): CountersignError {
  const whose = by === from ? '' : `, according to ${by}`
  return new CountersignError(
    'SNAPSHOT_REFUSED',
    `The snapshot of ${from} does not match what this cluster has certified${whose}: ${why}.`,
    { details: { from, by, why } },
  )
}

const confirmationRoundMs = 1000

interface ConfirmationPorts {
  readonly machine: Pick<Machine, 'audit'>
  readonly peers: Pick<Peers, 'fetch' | 'links'>
  readonly signedTrees: Pick<SignedTreeStore, 'reliance' | 'rely'>
  readonly clock: Clock
  readonly log: Pick<Logger, 'info' | 'warn' | 'error'>
}

/**
 * A state accepted from one node alone may be forged (decision 030), and this node's cosignature would certify it. So
 * this node signs nothing until a second node shows the same audit log, with this node's current state in it.
 */
export class SnapshotConfirmation {
  readonly #ports: ConfirmationPorts
  readonly #pause: Pause
  readonly #contradicting = new Set<NodeId>()
  #isAsking = false
  #stopped = false

  constructor(ports: ConfirmationPorts) {
    this.#ports = ports
    this.#pause = new Pause(ports.clock)
  }

  /** Seeks a confirmation if one is needed. Rejects if the disk fails. */
  async recheck(): Promise<void> {
    const { signedTrees, log } = this.#ports
    if (this.#isAsking || !this.#isNeeded()) return
    this.#isAsking = true
    log.warn({ ...signedTrees.reliance }, 'not cosigning until a second node confirms this state')
    while (this.#isNeeded()) {
      const by = await this.#findSecond()
      if (by === null) {
        await this.#pause.for(confirmationRoundMs)
      } else if (this.#isNeeded()) {
        await signedTrees.rely(null)
        log.info({ by }, 'a second node has confirmed this state: cosigning again')
      }
    }
    this.#isAsking = false
  }

  stop(): void {
    this.#stopped = true
    this.#pause.end()
  }

  #isNeeded(): boolean {
    return !this.#stopped && this.#ports.signedTrees.reliance !== null
  }

  async #findSecond(): Promise<NodeId | null> {
    const { peers, signedTrees } = this.#ports
    for (const { id, connected } of peers.links()) {
      if (connected && id !== signedTrees.reliance?.on && (await this.#hasSame(id))) return id
    }
    return null
  }

  async #hasSame(peer: NodeId): Promise<boolean> {
    const { machine, peers, signedTrees, log } = this.#ports
    const own = machine.audit()
    // Until the snapshot is installed, this is still the earlier state.
    if (own === null || own.size < (signedTrees.reliance?.size ?? 0)) return false
    try {
      for await (const answer of peers.fetch(peer, { kind: 'tree', size: own.size })) {
        if (answer.kind !== 'tree' || answer.tree === null) return false
        // No signers are passed: keys taken from the unconfirmed state cannot verify it.
        const verdict = checkTree(own, answer.tree, null)
        if (verdict.kind !== 'refused') return true
        if (!this.#contradicting.has(peer)) {
          const { why } = verdict
          log.error(
            { code: 'SNAPSHOT_REFUSED', peer, why },
            'a peer contradicts the state of this node',
          )
        }
        this.#contradicting.add(peer)
        return false
      }
    } catch (thrown) {
      log.info(
        { peer, code: CountersignError.from(thrown).code },
        'a peer cannot confirm this state yet',
      )
    }
    return false
  }
}

/** Peers that sent wrong data. They are not asked again for a while. */
export class AvoidedPeers {
  readonly #clock: Clock
  readonly #until = new Map<NodeId, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  avoid(peer: NodeId): void {
    this.#until.set(peer, this.#clock.monotonicMs() + avoidedMs)
  }

  has(peer: NodeId): boolean {
    return this.#clock.monotonicMs() < (this.#until.get(peer) ?? -Infinity)
  }
}
