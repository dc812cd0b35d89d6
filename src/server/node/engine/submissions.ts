/**
 * Takes a command from the call to its answer. The leader's pre-check answers duplicates, and refuses what every node
 * would refuse, without a log entry. Other commands are appended, and answered when the entry with their index *and*
 * term is applied. In every other case the outcome is unknown and the caller resends the same bytes, which are applied
 * only once.
 *
 * An entry that fails the pre-check when applied ("noise") is evidence against the leader. So the leader appends
 * nothing whose check an unapplied entry could overturn.
 */
import { limits, featureLevelMax } from '../../../core/approval/index.js'
import type { ErrorCode } from '../../../base/error-table.js'
import { CountersignError, type Refusal } from '../../../base/errors.js'
import { membersOf, type Event, type ProposalOutcome } from '../../../core/raft/index.js'
import type { Command, CommandResult, MemberBuild } from '../../../core/state-machine/index.js'
import { decodeCommand, encodeCommand } from '../../../wire/index.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { ProposalsRefused } from '../ports/index.js'
import { KeyBudgets } from './key-budgets.js'
import type { Latencies } from './latencies.js'
import {
  nodeStopping,
  type LeaderHint,
  type LeadershipTracker,
  type LeaderWait,
} from './leadership.js'
import type { LogClock } from './log-clock.js'
import { findSuspects, refusalOfSecrets, type Suspects } from './plain-secrets.js'
import { ShortIds } from './short-ids.js'
import { paced } from '../../../base/pacing.js'

/** Refusals that a stale state can cause. Only a leader that has caught up returns them. */
const staleStateCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNKNOWN_KEY',
  'FEATURE_LEVEL',
  'PERSON_INACTIVE',
  'QUOTA_EXCEEDED',
  'NOT_A_READER',
])

interface SubmissionsParts {
  readonly options: ClusterNodeOptions
  readonly leadership: LeadershipTracker
  readonly leaderWait: LeaderWait
  readonly hint: LeaderHint
  readonly logClock: Pick<LogClock, 'beforeCommand'>
  readonly latencies: Latencies
  readonly appliedIndex: () => number
  readonly isStopping: () => boolean
  readonly push: (event: Event) => void
}

interface PendingCommand {
  readonly resolve: (result: CommandResult) => void
  readonly reject: (error: CountersignError) => void
}

export class Submissions {
  readonly #parts: SubmissionsParts
  /** Proposed, not yet in the log. */
  readonly #proposed = new Map<number, PendingCommand>()
  /** In the log, not yet applied. */
  readonly #appended = new Map<number, PendingCommand & { readonly term: number }>()
  /** The commands that this node proposed, keyed by the payload object that the log keeps. */
  readonly #commands = new WeakMap<Uint8Array, Command>()
  readonly #budgets: KeyBudgets
  readonly #shortIds: ShortIds
  readonly #gate = new AppendGate()
  /** Commands in flight that could make a later Tick or checkpoint invalid. */
  readonly #invalidating = new Set<Command>()
  /** The keys whose proposal of a restriction or a scope is being checked. */
  readonly #scanning = new Set<string>()
  #lastId = 0
  #refused = { notLeader: 0, bytesWaiting: 0, commandsWaiting: 0 }
  #whyTimeStands: string | null = null

  constructor(parts: SubmissionsParts) {
    this.#parts = parts
    const { options } = parts
    this.#shortIds = new ShortIds(options.machine)
    this.#budgets = new KeyBudgets(() => options.clock.monotonicMs(), options.limits.keyBytesPerDay)
  }

  readonly submit = async (command: Command): Promise<CommandResult> => {
    const { options, leadership, leaderWait, logClock, latencies, hint } = this.#parts
    const arrivedMs = options.clock.monotonicMs()
    await leaderWait.untilKnown()
    const isLarge = hasLargeBody(command) || hasLargeParts(command)
    const suspects = isLarge ? await this.#prepare(command) : undefined
    if (namesReaders(command)) await this.#scanAhead(command)
    let result = options.admitForged ? null : this.#precheck(command, suspects)
    while (result === 'too early') {
      this.#checkRoom()
      await this.#gate.pass(this.#isCurrent, () => Promise.resolve())
      result = this.#precheck(command, suspects)
    }
    if (result === null) {
      if (!leadership.leads) throw hint.notLeader()
      await logClock.beforeCommand()
      latencies.admitted(command, arrivedMs)
      result = await this.#proposeWithinBudget(command)
    }
    if (result.kind === 'accepted') return result
    return { ...result, refusal: options.machine.reads.explained(command, result.refusal) }
  }

  /** Proposes a command without checking it. */
  readonly propose = async (command: Command): Promise<CommandResult> => {
    const { options, push } = this.#parts
    this.#checkRoom()
    // The entry carries its feature level, so that an older build never applies it by older rules.
    const payload = encodeCommand(command, options.machine.featureLevel)
    this.#commands.set(payload, command)
    this.#lastId += 1
    const id = this.#lastId
    return new Promise((resolve, reject) => {
      this.#proposed.set(id, { resolve, reject })
      push({ kind: 'propose', id, payload })
    })
  }

  /** Proposes a Tick, a checkpoint or a checked message, once no unapplied entry can make it fail the pre-check. */
  readonly proposeWhenSafe = async (command: Command): Promise<CommandResult> => {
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
          this.#invalidating.add(command)
        }
        try {
          return await this.#shortIds.appendUnlessTaken(command, this.propose)
        } finally {
          this.#invalidating.delete(command)
          this.#gate.recheck()
        }
      },
    )
  }

  /** Does not wait for the result: a lost Tick is made up for by the next one. */
  proposeTick(tick: Command): void {
    this.proposeWhenSafe(tick).catch((error: unknown) => {
      const { code } = CountersignError.from(error)
      this.#parts.options.log.debug({ code }, 'tick not committed')
    })
  }

  /** Called when entries were applied or the leadership changed. */
  recheck(): void {
    this.#gate.recheck()
  }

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
   * Returns the command of an entry for applying. For the leader's own proposals this is the original object, which
   * saves decoding and keeps the pre-check's results (src/core/state-machine/admit.ts). The object is then dropped, so that
   * the log does not keep it alive.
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

  /** Fails the appended commands with UNKNOWN_OUTCOME: the next leader may or may not commit them. */
  leadershipLost(): void {
    rejectAll(this.#appended, () => unknownOutcome('this node stopped leading'))
  }

  close(): void {
    rejectAll(this.#proposed, nodeStopping)
    rejectAll(this.#appended, () => unknownOutcome('this node stopped'))
    this.#gate.recheck()
  }

  get size(): number {
    return this.#proposed.size + this.#appended.size + this.#gate.size
  }

  /** Counts of commands that were not appended, by reason. */
  get refused(): ProposalsRefused {
    return { ...this.#refused }
  }

  /** Why the latest Tick was held back; null if it was appended. */
  get timeHeldBack(): string | null {
    return this.#parts.leadership.leads ? this.#whyTimeStands : null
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

  /** True if the entries of earlier leaders are applied, or if this node will append nothing anyway. */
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
    if (command.kind !== 'submit' && [...this.#invalidating].some(isExposed)) return false
    return !options.machine.isBasisOpen(command)
  }

  /** Throws BUSY if the command has become noise. The client then resends it and gets the actual refusal. */
  #checkAgain(command: Command): void {
    const { machine, verify, log } = this.#parts.options
    const found = machine.check(command, verify, this.#builds())
    const refusal = found.kind === 'noise' ? found.refusal : null
    if (command.kind === 'tick') {
      const why = refusal?.code === 'LEVEL_UNSUPPORTED' ? refusal.message : null
      if (why !== null && why !== this.#whyTimeStands) log.warn({ why }, 'log time has stopped')
      this.#whyTimeStands = why
    }
    // DIVERGED means that a majority signed more leaves than this node has. Only applying the entry shows whether it
    // has really diverged.
    if (refusal !== null && refusal.code !== 'DIVERGED') throw busy()
  }

  #proposeWithinBudget(command: Command): Promise<CommandResult> {
    const { options, leadership, appliedIndex } = this.#parts
    if (command.kind !== 'submit' || options.admitForged) return this.propose(command)
    return this.#budgets.spend(command, {
      append: () => this.proposeWhenSafe(command),
      dryRun: () => {
        const refusal = options.machine.dryRun(command, options.verify)
        if (refusal === null) return null
        if (!leadership.leads || appliedIndex() < leadership.termStart) throw busy()
        return this.#refusedBeforeLog(command, refusal)
      },
    })
  }

  /**
   * Checking a restriction reads the whole tree, and later entries would wait for that. So the leader fills its cache
   * first, and a key gets such entries into the log no faster than a node can check them.
   */
  async #scanAhead(command: Submit): Promise<void> {
    const { machine, verify, timeSlices } = this.#parts.options
    if (!this.#parts.leadership.leads || machine.check(command, verify).kind !== 'append') return
    const { keyId } = command.envelope
    if (this.#scanning.has(keyId)) {
      const message = 'An earlier proposal with this key is still being checked. Retry in a moment.'
      throw new CountersignError('BUSY', message)
    }
    this.#scanning.add(keyId)
    try {
      await timeSlices.run(paced(() => machine.dryRun(command, verify)))
    } finally {
      this.#scanning.delete(keyId)
    }
  }

  /** Does the slow parts of the pre-check in several time slices. The check that counts must share a time slice with what follows. */
  async #prepare(command: Command): Promise<Suspects | null | undefined> {
    const { machine, verify, timeSlices } = this.#parts.options
    const found = await timeSlices.run(paced(() => machine.check(command, verify)))
    if (found.kind !== 'append' || !this.#parts.leadership.leads) return undefined
    // This fills the caches for the entry itself.
    if (hasLargeBody(command)) await timeSlices.run(paced(() => machine.dryRun(command, verify)))
    const suspects = await timeSlices.run(findSuspects(machine, command))
    await timeSlices.next()
    return suspects
  }

  /** Returns null if the command must go through the log, or `too early` until earlier terms are applied. */
  #precheck(command: Command, suspects?: Suspects | null): CommandResult | 'too early' | null {
    const { options, leadership, appliedIndex, hint } = this.#parts
    const found = options.machine.check(command, options.verify, this.#builds())
    if (found.kind === 'append') {
      const secret = leadership.leads
        ? refusalOfSecrets(options.machine, command, options.verify, suspects)
        : null
      return secret && this.#refusedBeforeLog(command, secret)
    }
    if (found.kind === 'known') return found.result
    // A follower's knowledge of the other members' builds may be incomplete.
    if (found.refusal.code === 'LEVEL_UNSUPPORTED' && !leadership.leads) throw hint.notLeader()
    if (staleStateCodes.has(found.refusal.code)) {
      if (!leadership.leads) throw hint.notLeader()
      if (appliedIndex() < leadership.termStart) return 'too early'
    }
    return this.#refusedBeforeLog(command, found.refusal)
  }

  /** No entry records the attempt, so the use of a revoked or inactive key is logged here. */
  #refusedBeforeLog(command: Command, refusal: Refusal): CommandResult {
    const { code } = refusal
    if (command.kind === 'submit' && (code === 'KEY_REVOKED' || code === 'PERSON_INACTIVE')) {
      const { keyId } = command.envelope
      this.#parts.options.log.warn({ keyId, code }, 'a revoked or inactive key sent a message')
    }
    return { kind: 'refused', refusal, index: 0, repeated: false }
  }

  /**
   * Yields the highest feature level of each member, including learners and members being removed. It is lazy, because
   * hardly any command depends on them.
   */
  *#builds(): Iterable<MemberBuild> {
    const { identity, peers, raft } = this.#parts.options
    // A link keeps the last Hello of its peer.
    const levels = new Map(
      peers.links().map(({ id, hello }) => [id, hello?.featureLevelMax ?? null]),
    )
    yield* membersOf(raft.status().configuration).map((id) => ({
      id,
      featureLevelMax: id === identity.nodeId ? featureLevelMax : (levels.get(id) ?? null),
    }))
  }
}

const hasLargeBody = (command: Command): boolean =>
  command.kind === 'submit' && command.envelope.body.length > limits.bodyBytesMax

type Submit = Extract<Command, { kind: 'submit' }>

/** A body is canonical JSON, so a path has only this spelling. */
function namesReaders(command: Command): command is Submit {
  if (command.kind !== 'submit') return false
  const { buffer, byteOffset, length } = command.envelope.body
  const body = Buffer.from(buffer, byteOffset, length)
  return body.includes('"path":"/sys/readers/') || body.includes('"path":"/sys/people/')
}

const hasLargeParts = (command: Command): boolean =>
  command.kind === 'submit' &&
  command.detached.reduce((sum, part) => sum + part.length, 0) > limits.bodyBytesMax

interface Waiter {
  readonly isReady: () => boolean
  readonly start: () => void
}

/** Keeps commands in order while the first one waits for earlier entries to be applied. */
class AppendGate {
  readonly #queue: Waiter[] = []

  get size(): number {
    return this.#queue.length
  }

  /** Calls `run` in the same time slice in which `isReady` becomes true; immediately if it is true and the queue is empty. */
  pass<Result>(
    isReady: () => boolean,
    run: (hasWaited: boolean) => Promise<Result>,
  ): Promise<Result> {
    if (this.#queue.length === 0 && isReady()) return run(false)
    return new Promise((resolve) => {
      this.#queue.push({ isReady, start: () => resolve(run(true)) })
    })
  }

  recheck(): void {
    while (this.#queue[0]?.isReady() === true) this.#queue.shift()?.start()
  }
}

function rejectAll(waiting: Map<number, PendingCommand>, error: () => CountersignError): void {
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
