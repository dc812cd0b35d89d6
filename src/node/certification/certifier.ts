/**
 * The leader has the audit log certified: it collects what enough nodes, itself perhaps among them, have
 * signed of the tree that it has applied, and proposes it all as an entry. Nothing of this is on the way of
 * a command.
 */
import type { Logger } from 'pino'
import { decodeLeaf, renderCheckpoint } from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import type { NodeId } from '../../raft/index.js'
import { renderNote } from '../../signing/index.js'
import type { AuditFacts, Command, Machine } from '../../state-machine/index.js'
import type { AuditLogStore } from '../../storage/index.js'
import type { Clock } from '../ports/index.js'
import { keysOf, logKeysOf, voterKeys, type Cosignatures } from './cosignatures.js'
import { cosignAgain } from './audit-view.js'

/**
 * What nobody waits for is certified so long after it came, with all that came since. Each round costs every
 * node a signature, a sync and an entry of the log: so in the long run no more rounds than that are made.
 */
const roundGapMs = 250
/**
 * Watches hold an activation back until it is proven: its round begins at once, and may be so far ahead of the
 * pace. Steps of people are seconds apart, and only a load of many changes uses this up.
 */
const aheadMs = 4 * roundGapMs

interface CertifierPorts {
  readonly machine: Pick<Machine, 'audit' | 'membership'>
  readonly cosignatures: Pick<Cosignatures, 'collect'>
  readonly handOver: Pick<HandOver, 'votersBefore'>
  readonly clock: Clock
  readonly log: Logger
  /** This node leads, and has applied everything that earlier leaders have committed. */
  readonly leads: () => boolean
  /** Resolves when the entry is applied here; rejects when it may not be committed. */
  readonly propose: (command: Command) => Promise<unknown>
}

export class Certifier {
  readonly #ports: CertifierPorts
  /** When the next round may begin by the pace alone. */
  #paceMs = Number.NEGATIVE_INFINITY
  #isAwaited = false
  #isBusy = false
  /** This node has come to lead, and has not yet heard whether the others have the same tree. */
  #isNew = false
  #next: { readonly atMs: number; readonly cancel: () => void } | null = null
  #stopped = false

  constructor(ports: CertifierPorts) {
    this.#ports = ports
  }

  leadershipChanged(): void {
    this.#isNew = true
    this.#isAwaited = true
    this.look()
  }

  /** Watches wait for the proof of what is being applied. */
  awaited(): void {
    this.#isAwaited = true
  }

  /** Something was applied, or this node leads now. */
  look(): void {
    const { clock, leads } = this.#ports
    if (this.#isBusy || this.#stopped || !leads()) return
    const nowMs = clock.monotonicMs()
    const atMs = this.#isAwaited ? Math.max(nowMs, this.#paceMs - aheadMs) : nowMs + roundGapMs
    if (this.#next !== null && this.#next.atMs <= atMs) return
    this.#next?.cancel()
    const cancel = clock.after(atMs - nowMs, () => {
      this.#next = null
      void this.#runRound()
    })
    this.#next = { atMs, cancel }
  }

  stop(): void {
    this.#stopped = true
    this.#next?.cancel()
  }

  async #runRound(): Promise<void> {
    const { machine, clock, leads, log } = this.#ports
    const facts = machine.audit()
    if (facts === null || !leads()) return
    this.#isAwaited = false
    if (!facts.wantsCheckpoint && !this.#isNew) return
    this.#isNew = false
    this.#isBusy = true
    this.#paceMs = Math.max(this.#paceMs, clock.monotonicMs()) + roundGapMs
    try {
      if (!facts.wantsCheckpoint) await this.#compare(facts)
      else if (!(await this.#certify(facts))) this.#isAwaited = true
    } catch (thrown) {
      this.#isAwaited = true
      log.debug({ code: CountersignError.from(thrown).code }, 'checkpoint not committed')
    } finally {
      this.#isBusy = false
    }
    this.look()
  }

  /** False when too few nodes have signed in time. */
  async #certify(facts: AuditFacts): Promise<boolean> {
    const { cosignatures, machine, leads, propose } = this.#ports
    const { origin, root, cosignQuorum: quorum } = facts
    const tree = { origin, size: BigInt(facts.size), root }
    const votersBefore = keysOf(facts, await this.#votersBefore(facts))
    const voters = voterKeys(facts, machine, facts.size)
    const logKeys = logKeysOf(facts)
    const signatures = await cosignatures.collect({ tree, voters, quorum, votersBefore, logKeys })
    if (signatures === null || !leads()) return false
    const note = new TextEncoder().encode(renderNote({ text: renderCheckpoint(tree), signatures }))
    await propose({ kind: 'checkpoint', note })
    return true
  }

  /**
   * Nodes that were told different things may each have had theirs certified, with nothing to certify
   * since: asked for their signatures again, they find out from each other.
   */
  async #compare(facts: AuditFacts): Promise<void> {
    if (facts.certified !== null) await cosignAgain(this.#ports, facts, facts.certified)
  }

  async #votersBefore(facts: AuditFacts): Promise<readonly NodeId[]> {
    try {
      return await this.#ports.handOver.votersBefore(facts)
    } catch (thrown) {
      this.#ports.log.warn({ err: thrown }, 'cannot read the previous voters from the audit log')
      return []
    }
  }
}

/** What genesis wrote has this revision. */
const genesisRevision = 1

/**
 * Who voted when the last certified tree was made, if the nodes have changed since. A verifier that follows the cluster
 * from outside knows those, and learns of the new ones from a tree that a majority of the old ones has cosigned.
 */
export class HandOver {
  readonly #machine: Pick<Machine, 'membership' | 'reads'>
  readonly #auditLog: Pick<AuditLogStore, 'entry'>
  /** Changes of the nodes up to this revision are covered by a certified tree. */
  #covered = genesisRevision

  constructor(parts: {
    readonly machine: Pick<Machine, 'membership' | 'reads'>
    readonly auditLog: Pick<AuditLogStore, 'entry'>
  }) {
    this.#machine = parts.machine
    this.#auditLog = parts.auditLog
  }

  /**
   * None when nothing has changed, or when this node does not hold the leaf that says since when.
   * Throws TILES_DAMAGED.
   */
  async votersBefore({ certified }: Pick<AuditFacts, 'certified'>): Promise<readonly NodeId[]> {
    if (this.#membership.revision <= this.#covered) return []
    const revision = certified === null ? genesisRevision : await this.#madeBy(certified.size - 1)
    if (revision === null) return []
    const { revision: changed, nodes, removed } = this.#membership
    if (changed <= revision) {
      this.#covered = changed
      return []
    }
    return [...nodes.map(({ id }) => id), ...removed].filter((id) => this.#voted(id, revision))
  }

  get #membership() {
    return this.#machine.membership()
  }

  #voted(id: NodeId, revision: number): boolean {
    const page = { limit: 1, before: revision + 1 }
    const [written] = this.#machine.reads.history(`/sys/nodes/${id}`, page)
    if (written?.content.kind !== 'value') return false
    return (written.content.value as { readonly role?: string }).role === 'voter'
  }

  /** Index of the entry that made this leaf. */
  async #madeBy(at: number): Promise<number | null> {
    const bytes = await this.#auditLog.entry(at)
    const leaf = bytes === null ? null : decodeLeaf(bytes)
    return leaf?.kind === 'ok' ? Math.max(leaf.value.ri, genesisRevision) : null
  }
}
