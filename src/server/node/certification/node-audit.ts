/** Cosigns the audit log, collects checkpoints as leader, and stops the node if the others certify another log. */
import { renderCheckpoint } from '../../../core/audit/index.js'
import type {
  Command,
  MachineEvent,
  CertifiedCheckpoint,
} from '../../../core/state-machine/index.js'
import type { NodeId } from '../../../core/raft/index.js'
import { renderNote } from '../../../core/signing/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { DifferingNode, SignedRoot } from '../ports/index.js'
import { Certifier } from './certifier.js'
import { PreviousVoters } from './previous-voters.js'
import { Cosignatures, NodeCosigner, keysOf } from './cosignatures.js'
import { CosignedTrees } from './cosigned-trees.js'
import { Diverged, divergenceFormat, DivergenceDetector } from './divergence.js'
import { NoteRefresher } from './audit-view.js'
import { CheckpointWait } from './checkpoint-wait.js'
import { SnapshotConfirmation } from '../snapshots/snapshot-trust.js'

interface NodeAuditParts {
  readonly options: ClusterNodeOptions
  /** True if this node leads and has applied everything that earlier leaders committed. */
  readonly leads: () => boolean
  readonly propose: (command: Command) => Promise<unknown>
  readonly failed: (thrown: unknown) => void
}

export class NodeAudit {
  readonly note: NoteRefresher
  readonly cosigned: CosignedTrees
  readonly checkpointWait: CheckpointWait
  readonly #cosigner: NodeCosigner
  readonly #cosignatures: Cosignatures
  readonly #certifier: Certifier
  readonly #otherTrees: DivergenceDetector
  readonly #confirmation: SnapshotConfirmation
  readonly #parts: NodeAuditParts

  constructor(parts: NodeAuditParts) {
    const { options, leads, propose, failed } = parts
    const { identity, peers, auditKeys } = options
    this.#parts = parts
    const { nodeId } = identity
    this.#cosigner = new NodeCosigner({
      ...options,
      nodeId,
      keys: auditKeys,
      answer: (to, signed, isNew) => {
        this.#answer(to, signed, isNew)
      },
      failed,
    })
    const ask = (to: NodeId, size: number): void => {
      if (to === nodeId) this.cosignatureRequested(nodeId, size)
      else peers.sendFrame(to, { kind: 'cosignRequest', size })
    }
    this.#cosignatures = new Cosignatures({ ...options, request: ask })
    const cosignatures = this.#cosignatures
    const previousVoters = new PreviousVoters(options)
    const cosigned = new CosignedTrees({ ...options, previousVoters, request: ask, failed })
    this.cosigned = cosigned
    const askLeader = (size: number): void => {
      const { leader } = options.raft.status()
      if (leader !== null) ask(leader, size)
    }
    const checkpointWait = new CheckpointWait({ ...options, askLeader })
    this.checkpointWait = checkpointWait
    this.note = new NoteRefresher({ ...options, cosignatures, checkpointWait })
    const collecting = { cosignatures, cosigned, previousVoters, checkpointWait }
    this.#certifier = new Certifier({ ...options, ...collecting, leads, propose })
    this.#confirmation = new SnapshotConfirmation(options)
    this.#otherTrees = new DivergenceDetector({
      ...options,
      nodeId,
      answer: (to, size) => {
        this.cosignatureRequested(to, size)
      },
      ask,
      outvoted: (by, before) => {
        this.#diverged(by, before).then(failed, failed)
      },
    })
  }

  get differing(): readonly DifferingNode[] {
    return this.#otherTrees.differing
  }

  start(): void {
    this.note.start()
    this.stored()
  }

  stop(): void {
    this.note.stop()
    this.#certifier.stop()
    this.#cosignatures.stop()
    this.cosigned.stop()
    this.checkpointWait.stop()
    this.#cosigner.stop()
    this.#confirmation.stop()
  }

  leadershipChanged(): void {
    this.#certifier.leadershipChanged()
  }

  applied(): void {
    this.#certifier.recheck()
  }

  entryApplied(events: readonly MachineEvent[]): void {
    this.#otherTrees.applied(events)
    this.#certifier.applied(events)
  }

  /** Called when the leaves of applied entries are in the audit log. */
  stored(): void {
    this.#cosigner.leavesStored()
    this.cosigned.recheck()
    this.checkpointWait.recheck()
    this.#otherTrees.stored().catch(this.#parts.failed)
    this.#confirmation.recheck().catch(this.#parts.failed)
  }

  cosignatureRequested(from: NodeId, size: number): void {
    this.#cosigner.requested(from, size)
    this.#certifier.asked(size)
  }

  cosignatureReceived(from: NodeId, signed: SignedRoot): void {
    this.#cosignatures.received(from, signed)
    this.cosigned.received(from, signed)
    this.#otherTrees.received(from, signed).catch(this.#parts.failed)
  }

  /** A new cosignature goes to every node, because it may supersede one that another node requested. */
  #answer(asker: NodeId, signed: SignedRoot, isNew: boolean): void {
    const { machine, peers, identity } = this.#parts.options
    const others = isNew ? machine.membership().nodes.map(({ id }) => id) : []
    for (const to of new Set([asker, ...others])) {
      if (to === identity.nodeId) this.cosignatureReceived(to, signed)
      else peers.sendFrame(to, { kind: 'cosignature', ...signed })
    }
  }

  async #diverged(by: CertifiedCheckpoint, before: CertifiedCheckpoint | null): Promise<Diverged> {
    const { identity, version, clock } = this.#parts.options
    return new Diverged(by, {
      format: divergenceFormat,
      node: identity.nodeId,
      version,
      timeMs: clock.wallMs(),
      cluster: by.note,
      own: await this.#ownNote(by.size),
      leaf: null,
      before: before && { size: before.size, note: before.note },
      nodes: null,
    })
  }

  /** Returns this node's tree of that size as a note that it has cosigned. */
  async #ownNote(size: number): Promise<string | null> {
    const { machine, identity } = this.#parts.options
    const signed = await this.#cosigner.sign(size)
    const facts = machine.audit()
    const key = facts && keysOf(facts, [identity.nodeId]).get(identity.nodeId)
    if (signed === null || !facts || !key) return null
    const { root, signature } = signed
    const text = renderCheckpoint({ origin: facts.origin, size: BigInt(size), root })
    return renderNote({ text, signatures: [{ name: key.name, keyId: key.keyId, signature }] })
  }
}
