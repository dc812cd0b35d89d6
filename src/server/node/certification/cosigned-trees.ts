/**
 * Collects cosigned trees before a log entry records them. The signatures are the proof, so a node that needs one asks
 * the voters directly instead of waiting for consensus (docs/decisions/029-certified-checkpoints.md).
 *
 * A voter signs no tree smaller than its last, so of concurrent requests only the largest is sure to be answered. That
 * is enough: each new cosignature goes to all nodes, and a larger tree also serves requests for a smaller one.
 */
import type { Logger } from 'pino'
import { renderCheckpoint } from '../../../core/audit/index.js'
import { maxOf, minOf } from '../../../base/lists.js'
import type { NodeId } from '../../../core/raft/index.js'
import { renderNote } from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { AuditFacts, CertifiedCheckpoint } from '../../../core/state-machine/index.js'
import type { AuditLogStore, SignedTree } from '../../storage/index.js'
import type { Clock, SignedRoot } from '../ports/index.js'
import { CosignRound, logKeysOf, ownRootAt, roundMs, voterKeys } from './cosignatures.js'
import type { PreviousVoters } from './previous-voters.js'

/** Signatures kept per voter. Each node has one open request at a time, so few sizes are in use. */
const signaturesKeptMax = 16

interface CosignedTreesPorts {
  readonly machine: Pick<Machine, 'audit' | 'membership'>
  readonly auditLog: Pick<AuditLogStore, 'size' | 'rootAt'>
  readonly previousVoters: Pick<PreviousVoters, 'votersBefore'>
  readonly clock: Clock
  readonly log: Logger
  /** Sends a request to a node, which may be this one. */
  readonly request: (to: NodeId, size: number) => void
  readonly failed: (thrown: unknown) => void
}

interface Waiting {
  readonly size: number
  readonly end: (tree: CertifiedCheckpoint | null) => void
}

export class CosignedTrees {
  readonly #ports: CosignedTreesPorts
  /** Each voter's recent signatures, newest first. They are verified only when needed. */
  readonly #signatures = new Map<NodeId, readonly SignedRoot[]>()
  readonly #waiting = new Set<Waiting>()
  #latest: CertifiedCheckpoint | null = null
  #requested = { size: 0, atMs: Number.NEGATIVE_INFINITY }
  #stopped = false

  constructor(ports: CosignedTreesPorts) {
    this.#ports = ports
  }

  /** Resolves with a cosigned tree of at least `size` leaves; null if too few voters sign in time. */
  covering(size: number): Promise<CertifiedCheckpoint | null> {
    if (this.#stopped) return Promise.resolve(null)
    if (this.#latest !== null && this.#latest.size >= size) return Promise.resolve(this.#latest)
    return new Promise((resolve) => {
      const end = (tree: CertifiedCheckpoint | null): void => {
        cancel()
        this.#waiting.delete(waiting)
        resolve(tree)
      }
      const waiting = { size, end }
      const cancel = this.#ports.clock.after(roundMs, () => {
        end(null)
        this.recheck()
      })
      this.#waiting.add(waiting)
      this.recheck()
    })
  }

  /**
   * Returns a tree larger than this node's that a quorum has signed. Those voters will not sign this node's tree.
   * Either this node lags, or it produces fewer leaves from the same entries; appending the checkpoint shows which.
   */
  ahead(facts: AuditFacts): CertifiedCheckpoint | null {
    for (const [latest] of this.#signatures.values()) {
      const tree = latest && latest.size > facts.size ? this.#counted(facts, latest) : null
      if (tree !== null) return tree
    }
    return null
  }

  received(from: NodeId, signed: SignedRoot): void {
    this.#signatures.set(
      from,
      [signed, ...(this.#signatures.get(from) ?? [])].slice(0, signaturesKeptMax),
    )
    this.recheck()
  }

  /** Tries to serve the waiting callers, for example after the audit log has grown. */
  recheck(): void {
    if (this.#waiting.size > 0) this.#serve().catch(this.#ports.failed)
  }

  stop(): void {
    this.#stopped = true
    for (const { end } of [...this.#waiting]) end(null)
  }

  async #serve(): Promise<void> {
    const { machine, previousVoters } = this.#ports
    const facts = machine.audit()
    if (facts === null) return
    if (facts.certified !== null) this.#take(facts.certified)
    // The leader collects the first tree after a membership change, because the previous voters must sign too.
    if ((await previousVoters.votersBefore(facts).catch(() => [])).length > 0) return
    for (const size of this.#signedSizes(facts)) {
      const root = await ownRootAt(this.#ports, size)
      const tree = root && this.#counted(facts, { size, root })
      if (tree === null) continue
      this.#take(tree)
      break
    }
    this.#request(facts)
  }

  #take(tree: CertifiedCheckpoint): void {
    if (tree.size <= (this.#latest?.size ?? 0)) return
    this.#latest = tree
    for (const { size, end } of [...this.#waiting]) if (size <= tree.size) end(tree)
  }

  /** Returns the sizes that would serve a caller and have enough unverified signatures, largest first. */
  #signedSizes({ size: applied, cosignQuorum }: AuditFacts): readonly number[] {
    const least = minOf(this.#sizesWanted())
    const most = Math.min(applied, this.#ports.auditLog.size)
    const counts = new Map<number, number>()
    for (const signatures of this.#signatures.values()) {
      for (const size of new Set(signatures.map((each) => each.size))) {
        if (size >= least && size <= most) counts.set(size, (counts.get(size) ?? 0) + 1)
      }
    }
    const enough = [...counts].filter(([, count]) => count >= cosignQuorum)
    return enough.map(([size]) => size).sort((a, b) => b - a)
  }

  /** Returns the checkpoint if a quorum of the voters has validly signed the tree, else null. */
  #counted(facts: AuditFacts, { size, root }: SignedTree): CertifiedCheckpoint | null {
    const tree = { origin: facts.origin, size: BigInt(size), root }
    const round = new CosignRound({
      tree,
      quorum: facts.cosignQuorum,
      logKeys: logKeysOf(facts),
      voters: voterKeys(facts, this.#ports.machine, size),
      votersBefore: new Map(),
    })
    for (const [from, signatures] of this.#signatures) {
      const signed = signatures.find((each) => each.size === size)
      if (signed !== undefined && !round.isCertified) round.take(from, signed)
    }
    if (!round.isCertified) return null
    const note = renderNote({ text: renderCheckpoint(tree), signatures: round.signatures() })
    return { size, root, note }
  }

  /**
   * Requests one size at a time. A voter drops a request when the next one arrives, so a lagging one would never sign.
   */
  #request(facts: AuditFacts): void {
    const { machine, clock, request } = this.#ports
    const nowMs = clock.monotonicMs()
    const isOpen = this.#requested.size > (this.#latest?.size ?? 0)
    if (this.#waiting.size === 0 || (isOpen && nowMs - this.#requested.atMs < roundMs)) return
    const size = maxOf(this.#sizesWanted())
    this.#requested = { size, atMs: nowMs }
    for (const voter of voterKeys(facts, machine, size).keys()) request(voter, size)
  }

  #sizesWanted(): ReadonlySet<number> {
    return new Set([...this.#waiting].map(({ size }) => size))
  }
}
