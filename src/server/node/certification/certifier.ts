/**
 * Appends checkpoints while this node leads. A checkpoint is the leader's audit tree, cosigned by a quorum that need
 * not include the leader. Commands and receipts do not wait for the entry (cosigned-trees.ts), so one entry can cover
 * many leaves.
 */
import type { Logger } from 'pino'
import { isOpen } from '../../../core/approval/index.js'
import { renderCheckpoint } from '../../../core/audit/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { NodeId } from '../../../core/raft/index.js'
import { renderNote } from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { AuditFacts, Command, MachineEvent } from '../../../core/state-machine/index.js'
import type { Clock } from '../ports/index.js'
import type { CheckpointWait } from './checkpoint-wait.js'
import { keysOf, logKeysOf, voterKeys, type Cosignatures } from './cosignatures.js'
import type { CosignedTrees } from './cosigned-trees.js'
import type { PreviousVoters } from './previous-voters.js'
import { cosignAgain } from './audit-view.js'

/**
 * Delay from an event to its checkpoint, which also covers all later events. Each checkpoint costs every node a
 * signature, a sync and a log entry.
 */
const soonMs = 250
/** The longest that an event of an open change waits for a checkpoint, unless the change closes or a reader asks. */
const openStepsMs = 60_000
/**
 * A follower requests a checkpoint that is this late. A leader whose state has diverged may see no need for one, and
 * only a round of cosignatures reveals the divergence.
 */
const remindAfterMs = 1000

interface CertifierPorts {
  readonly machine: Pick<Machine, 'audit' | 'membership'>
  readonly cosignatures: Pick<Cosignatures, 'collect'>
  readonly cosigned: Pick<CosignedTrees, 'covering' | 'ahead'>
  readonly checkpointWait: Pick<CheckpointWait, 'ask'>
  readonly previousVoters: Pick<PreviousVoters, 'votersBefore'>
  readonly clock: Clock
  readonly log: Logger
  /** True if this node leads and has applied everything that earlier leaders committed. */
  readonly leads: () => boolean
  /** Resolves when the entry is applied here. Rejects if it may not have been committed. */
  readonly propose: (command: Command) => Promise<unknown>
}

export class Certifier {
  readonly #ports: CertifierPorts
  /** When the next round is due if this node leads; infinite if none is needed. */
  #dueAtMs = Number.POSITIVE_INFINITY
  /** Tree size of the last round. */
  #roundSize = 0
  #isBusy = false
  /** True from a change of leader until this node has compared its tree with the others'. */
  #isNew = false
  #next: { readonly atMs: number; readonly cancel: () => void } | null = null
  #cancelReminder: (() => void) | null = null
  #stopped = false

  constructor(ports: CertifierPorts) {
    this.#ports = ports
  }

  leadershipChanged(): void {
    this.#isNew = true
    this.#dueWithin(0)
  }

  applied(events: readonly MachineEvent[]): void {
    for (const event of events) {
      const ms = mayWaitMs(event)
      this.#dueWithin(ms)
      if (event.kind === 'certified') this.#endReminder()
      else if (ms <= soonMs) this.#remindLater()
    }
  }

  /** Called when a node requests a cosignature for a tree of this size. */
  asked(size: number): void {
    if (size > this.#roundSize) this.#dueWithin(soonMs)
  }

  /** Sets the timer for the next round, if this node leads. */
  recheck(): void {
    const { clock, leads } = this.#ports
    const atMs = this.#dueAtMs
    if (atMs >= (this.#next?.atMs ?? Number.POSITIVE_INFINITY)) return
    if (this.#isBusy || this.#stopped || !leads()) return
    this.#next?.cancel()
    const cancel = clock.after(Math.max(0, atMs - clock.monotonicMs()), () => {
      this.#next = null
      void this.#runRound()
    })
    this.#next = { atMs, cancel }
  }

  stop(): void {
    this.#stopped = true
    this.#next?.cancel()
    this.#endReminder()
  }

  #remindLater(): void {
    const { clock, leads, checkpointWait } = this.#ports
    if (this.#stopped || leads()) return
    this.#cancelReminder ??= clock.after(remindAfterMs, () => {
      this.#cancelReminder = null
      checkpointWait.ask()
    })
  }

  #endReminder(): void {
    this.#cancelReminder?.()
    this.#cancelReminder = null
  }

  #dueWithin(ms: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, this.#ports.clock.monotonicMs() + ms)
    this.recheck()
  }

  async #runRound(): Promise<void> {
    const { machine, leads, log } = this.#ports
    if (!leads()) return
    this.#dueAtMs = Number.POSITIVE_INFINITY
    const facts = machine.audit()
    if (facts === null || (!needsCheckpoint(facts) && !this.#isNew)) return
    this.#isNew = false
    this.#isBusy = true
    this.#roundSize = facts.size
    try {
      await (needsCheckpoint(facts) ? this.#certify(facts) : this.#compare(facts))
    } catch (thrown) {
      log.debug({ code: CountersignError.from(thrown).code }, 'checkpoint not committed')
    } finally {
      this.#isBusy = false
    }
    const after = machine.audit()
    const hasFailed = needsCheckpoint(facts) && (after?.certified?.size ?? 0) < facts.size
    if (hasFailed) this.#dueWithin(soonMs)
    else if (after !== null && endsExposed(after)) this.#dueWithin(0)
    else this.recheck()
  }

  async #certify(facts: AuditFacts): Promise<void> {
    const { cosigned, leads, propose } = this.#ports
    const votersBefore = await this.#votersBefore(facts)
    const note =
      votersBefore.length === 0
        ? (cosigned.ahead(facts) ?? (await cosigned.covering(facts.size)))?.note
        : await this.#handedOver(facts, votersBefore)
    if (note === undefined || !leads()) return
    await propose({ kind: 'checkpoint', note: new TextEncoder().encode(note) })
  }

  /** Collects signatures for the first tree after a membership change. Returns undefined if too few sign in time. */
  async #handedOver(facts: AuditFacts, before: readonly NodeId[]): Promise<string | undefined> {
    const { cosignatures, machine } = this.#ports
    const { origin, size, root, cosignQuorum: quorum } = facts
    const tree = { origin, size: BigInt(size), root }
    const signatures = await cosignatures.collect({
      tree,
      quorum,
      logKeys: logKeysOf(facts),
      voters: voterKeys(facts, machine, size),
      votersBefore: keysOf(facts, before),
    })
    return signatures === null
      ? undefined
      : renderNote({ text: renderCheckpoint(tree), signatures })
  }

  /**
   * Requests signatures for the certified tree again. Nodes with different histories may each hold a certified tree and
   * have nothing new to certify; this round reveals that.
   */
  async #compare(facts: AuditFacts): Promise<void> {
    if (facts.certified !== null) await cosignAgain(this.#ports, facts, facts.certified)
  }

  async #votersBefore(facts: AuditFacts): Promise<readonly NodeId[]> {
    try {
      return await this.#ports.previousVoters.votersBefore(facts)
    } catch (thrown) {
      this.#ports.log.warn({ err: thrown }, 'cannot read the previous voters from the audit log')
      return []
    }
  }
}

const needsCheckpoint = (facts: AuditFacts): boolean => facts.wantsCheckpoint || endsExposed(facts)

/** A second checkpoint covers the leaf of the first, which receipts can then show instead (exposed-leaf.ts). */
const endsExposed = ({ exposedLeaf, certified }: AuditFacts): boolean =>
  exposedLeaf !== undefined && certified?.size === exposedLeaf + 1

function mayWaitMs(event: MachineEvent): number {
  switch (event.kind) {
    case 'certified':
    case 'noise':
      return Number.POSITIVE_INFINITY
    case 'timeAdvanced':
    case 'proposed':
    case 'revisionSuperseded':
    case 'riskReported':
    case 'checked':
    case 'decided':
    case 'commented':
    case 'tallied':
      return openStepsMs
    case 'stateChanged':
      return isOpen(event.to) ? openStepsMs : soonMs
    case 'activated':
      // A node that is being removed must cosign before it leaves.
      return event.written.some(({ path }) => path.startsWith('/sys/nodes/')) ? 0 : soonMs
    default:
      return soonMs
  }
}
