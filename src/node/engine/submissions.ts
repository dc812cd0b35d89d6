/**
 * A command from the call to its answer. What can be answered without an entry is answered first: the leader's
 * pre-check refuses what every node would refuse, and finds what has been said before. The rest goes into the log, and
 * is answered by the entry of its own index *and* term. Whatever else happens to it is an unknown outcome, and the
 * caller sends the same bytes again (they are applied once).
 *
 * Noise in the log accuses the leader, so an honest one appends nothing whose check an unapplied entry could overturn.
 */
import { hasFeature } from '../../approval/index.js'
import { CountersignError, type ErrorCode, type Refusal } from '../../base/errors.js'
import { membersOf, type Event, type ProposalOutcome } from '../../raft/index.js'
import {
  featureLevelMax,
  type Command,
  type CommandResult,
  type MemberBuild,
} from '../../state-machine/index.js'
import { decodeCommand, encodeCommand } from '../../wire/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { ProposalsRefused } from '../ports/index.js'
import { AppendGate } from './append-gate.js'
import { KeyBudgets } from './key-budgets.js'
import type { Latencies } from './latencies.js'
import {
  nodeStopping,
  type LeaderHint,
  type LeadershipRecord,
  type LeaderWait,
} from './leadership.js'
import type { LogClock } from './log-clock.js'

/** A state that lags may not know them yet, so only a leader that is caught up says them. */
const codesOfLag: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNKNOWN_KEY',
  'FEATURE_LEVEL',
  'PERSON_INACTIVE',
  'QUOTA_EXCEEDED',
])

interface SubmissionsParts {
  readonly options: ClusterNodeOptions
  readonly leadership: LeadershipRecord
  readonly leaderWait: LeaderWait
  readonly hint: LeaderHint
  readonly logClock: Pick<LogClock, 'beforeCommand'>
  readonly latencies: Latencies
  readonly appliedIndex: () => number
  readonly isStopping: () => boolean
  readonly push: (event: Event) => void
}

interface Waiting {
  readonly resolve: (result: CommandResult) => void
  readonly reject: (error: CountersignError) => void
}

export class Submissions {
  readonly #parts: SubmissionsParts
  /** Proposed, not yet in the log. */
  readonly #proposed = new Map<number, Waiting>()
  /** In the log, not yet applied. */
  readonly #appended = new Map<number, Waiting & { readonly term: number }>()
  /** What this node put into the log itself, by the very payload object that the log keeps. */
  readonly #commands = new WeakMap<Uint8Array, Command>()
  readonly #budgets: KeyBudgets
  readonly #gate = new AppendGate()
  /** Commands on their way through the log that could make a later Tick or checkpoint invalid. */
  readonly #unsettling = new Set<Command>()
  #lastId = 0
  #refused = { notLeader: 0, bytesWaiting: 0, commandsWaiting: 0 }
  #heldBack: string | null = null

  constructor(parts: SubmissionsParts) {
    this.#parts = parts
    const { options } = parts
    this.#budgets = new KeyBudgets(() => options.clock.monotonicMs(), options.limits.keyBytesPerDay)
  }

  /** As {@link NodePort.submit}. */
  readonly submit = async (command: Command): Promise<CommandResult> => {
    const { options, leadership, leaderWait, logClock, latencies, hint } = this.#parts
    const cameMs = options.clock.monotonicMs()
    await leaderWait.untilKnown()
    let result = options.admitForged ? null : this.#answerAtOnce(command)
    while (result === 'too early') {
      this.#checkRoom()
      await this.#gate.pass(this.#isCurrent, () => Promise.resolve())
      result = this.#answerAtOnce(command)
    }
    if (result === null) {
      if (!leadership.leads) throw hint.notLeader()
      await logClock.beforeCommand()
      latencies.admitted(command, cameMs)
      result = await this.#proposeWithinBudget(command)
    }
    if (result.kind === 'accepted') return result
    return { ...result, refusal: options.machine.reads.explained(command, result.refusal) }
  }

  /** Puts it into the log as it is, unchecked. */
  readonly propose = async (command: Command): Promise<CommandResult> => {
    const { options, push } = this.#parts
    this.#checkRoom()
    // An entry names its level, so that an older build never applies it by the older rules.
    const { featureLevel } = options.machine
    const payload = encodeCommand(
      command,
      hasFeature(featureLevel, 'safeguards') ? featureLevel : undefined,
    )
    this.#commands.set(payload, command)
    this.#lastId += 1
    const id = this.#lastId
    return new Promise((resolve, reject) => {
      this.#proposed.set(id, { resolve, reject })
      push({ kind: 'propose', id, payload })
    })
  }

  /** Appends a Tick, a checkpoint or a checked message, once no unapplied entry can make it noise. */
  readonly proposeInTurn = async (command: Command): Promise<CommandResult> => {
    const { options, leadership, hint } = this.#parts
    this.#checkRoom()
    return this.#gate.pass(
      () => this.#isSettledFor(command),
      async (hasWaited) => {
        if (!leadership.leads) {
          this.#refused.notLeader += 1
          throw hint.notLeader()
        }
        if (command.kind !== 'submit' || hasWaited) this.#checkAgain(command)
        if (command.kind === 'tick' || options.machine.mayChangeNodes(command)) {
          this.#unsettling.add(command)
        }
        try {
          return await this.propose(command)
        } finally {
          this.#unsettling.delete(command)
          this.#gate.look()
        }
      },
    )
  }

  /** Nobody waits for a Tick: one that is lost is followed by the next. */
  proposeTick(tick: Command): void {
    this.proposeInTurn(tick).catch((error: unknown) => {
      const { code } = CountersignError.from(error)
      this.#parts.options.log.debug({ code }, 'tick not committed')
    })
  }

  /** Entries were applied, or the leadership has changed. */
  look(): void {
    this.#gate.look()
  }

  /** What the core made of a proposal. */
  outcome(outcome: ProposalOutcome): void {
    const waiting = this.#proposed.get(outcome.id)
    if (waiting === undefined) return
    this.#proposed.delete(outcome.id)
    if (outcome.kind === 'appended') {
      this.#appended.set(outcome.index, { term: outcome.term, ...waiting })
    } else {
      const isNotLeader = outcome.code === 'NOT_LEADER'
      this.#refused[isNotLeader ? 'notLeader' : 'bytesWaiting'] += 1
      waiting.reject(isNotLeader ? this.#parts.hint.notLeader() : busy())
    }
  }

  /**
   * The command of an entry, to be applied. A leader need not decode its own bytes again, and what its pre-check found
   * out about the command object is still known (src/state-machine/admit.ts). It is given away once: the log outlives
   * the command.
   */
  readonly commandIn = (payload: Uint8Array): Command => {
    const command = this.#commands.get(payload)
    if (command === undefined) return decodeCommand(payload, featureLevelMax)
    this.#commands.delete(payload)
    return command
  }

  applied(index: number, term: number, result: CommandResult | null): void {
    const waiting = this.#appended.get(index)
    if (waiting === undefined) return
    this.#appended.delete(index)
    if (waiting.term === term && result !== null) waiting.resolve(result)
    else waiting.reject(unknownOutcome('another leader overwrote its entry'))
  }

  /** This node stepped down: what it appended may be committed by the next leader, or not. */
  leadershipLost(): void {
    rejectAll(this.#appended, () => unknownOutcome('this node stopped leading'))
  }

  close(): void {
    rejectAll(this.#proposed, nodeStopping)
    rejectAll(this.#appended, () => unknownOutcome('this node stopped'))
    this.#gate.look()
  }

  /** Commands that wait for their answer. */
  get size(): number {
    return this.#proposed.size + this.#appended.size + this.#gate.size
  }

  /** Not put into the log, by reason. */
  get refused(): ProposalsRefused {
    return { ...this.#refused }
  }

  /** Why the latest Tick was not let into the log; null when it was. */
  get timeHeldBack(): string | null {
    return this.#parts.leadership.leads ? this.#heldBack : null
  }

  #checkRoom(): void {
    const { options, isStopping } = this.#parts
    if (isStopping()) throw nodeStopping()
    if (this.size < options.limits.commandsInFlightMax) return
    this.#refused.commandsWaiting += 1
    throw new CountersignError(
      'BUSY',
      `${this.size} commands are waiting on this node. Retry in a moment.`,
    )
  }

  /** The entries of earlier leaders are applied here, or nothing will be appended anyway. */
  readonly #isCurrent = (): boolean => {
    const { leadership, appliedIndex, isStopping } = this.#parts
    return isStopping() || !leadership.leads || appliedIndex() >= leadership.termStart
  }

  #isSettledFor(command: Command): boolean {
    const { options, leadership, isStopping } = this.#parts
    if (isStopping() || !leadership.leads) return true
    if (!this.#isCurrent()) return false
    if (this.#proposed.size + this.#appended.size === 0) return true
    const isExposed = (earlier: Command): boolean =>
      earlier.kind === 'submit' || command.kind === 'tick'
    if (command.kind !== 'submit' && [...this.#unsettling].some(isExposed)) return false
    return !options.machine.isBasisOpen(command)
  }

  /** Throws when the command has become noise. A client then sends its message again, and is told why. */
  #checkAgain(command: Command): void {
    const { machine, verify, log } = this.#parts.options
    const found = machine.check(command, verify, this.#builds())
    const refusal = found.kind === 'noise' ? found.refusal : null
    if (command.kind === 'tick') {
      const why = refusal?.code === 'LEVEL_UNSUPPORTED' ? refusal.message : null
      if (why !== null && why !== this.#heldBack) log.warn({ why }, 'log time has stopped')
      this.#heldBack = why
    }
    // A majority has signed more leaves than this node has made: only the entry shows whether it has diverged.
    if (refusal !== null && refusal.code !== 'DIVERGED') throw busy()
  }

  #proposeWithinBudget(command: Command): Promise<CommandResult> {
    const { options, leadership, appliedIndex } = this.#parts
    if (command.kind !== 'submit' || options.admitForged) return this.propose(command)
    return this.#budgets.spend(command, {
      append: () => this.proposeInTurn(command),
      dryRun: () => {
        const refusal = options.machine.dryRun(command, options.verify)
        if (refusal === null) return null
        if (!leadership.leads || appliedIndex() < leadership.termStart) throw busy()
        return this.#refusedBeforeLog(command, refusal)
      },
    })
  }

  /** Null: it has to go through the log. `too early`: this leader has yet to apply what it inherited. */
  #answerAtOnce(command: Command): CommandResult | 'too early' | null {
    const { options, leadership, appliedIndex, hint } = this.#parts
    const found = options.machine.check(command, options.verify, this.#builds())
    if (found.kind === 'append') return null
    if (found.kind === 'known') return found.result
    // Who does not lead has heard what it happened to hear.
    if (found.refusal.code === 'LEVEL_UNSUPPORTED' && !leadership.leads) throw hint.notLeader()
    if (codesOfLag.has(found.refusal.code)) {
      if (!leadership.leads) throw hint.notLeader()
      if (appliedIndex() < leadership.termStart) return 'too early'
    }
    return this.#refusedBeforeLog(command, found.refusal)
  }

  /** No entry records the attempt, so the node's own log names a dead key that is still in use. */
  #refusedBeforeLog(command: Command, refusal: Refusal): CommandResult {
    const { code } = refusal
    if (command.kind === 'submit' && (code === 'KEY_REVOKED' || code === 'PERSON_INACTIVE')) {
      const { keyId } = command.envelope
      this.#parts.options.log.warn({ keyId, code }, 'a revoked or inactive key sent a message')
    }
    return { kind: 'refused', refusal, index: 0, repeated: false }
  }

  /** Of every member of the configuration in force, learners and those being left too. */
  #builds(): readonly MemberBuild[] {
    const { identity, peers, raft } = this.#parts.options
    // A link knows what its peer said last.
    const heard = new Map(
      peers.links().map(({ id, hello }) => [id, hello?.featureLevelMax ?? null]),
    )
    return membersOf(raft.status().configuration).map((id) => ({
      id,
      featureLevelMax: id === identity.nodeId ? featureLevelMax : (heard.get(id) ?? null),
    }))
  }
}

function rejectAll(waiting: Map<number, Waiting>, error: () => CountersignError): void {
  const all = [...waiting.values()]
  waiting.clear()
  for (const { reject } of all) reject(error())
}

function unknownOutcome(why: string): CountersignError {
  return new CountersignError(
    'UNKNOWN_OUTCOME',
    `The command may or may not be committed: ${why}. Send the same signed message again. It counts only once.`,
  )
}

function busy(): CountersignError {
  return new CountersignError(
    'BUSY',
    'Too much data is waiting to be committed, or the leader is handing over. Nothing was written. Retry in a moment.',
  )
}
