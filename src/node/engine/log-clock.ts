/**
 * Log time, outside of apply. The leader collects signed stamps of exactly a majority (its own
 * among them) and proposes them as a Tick: at the next deadline, soon after a command that a timer
 * may follow from, and before the first command after an idle spell. Waiting itself writes nothing.
 * Every node signs stamps on request; followers watch that the leader does not hold time back.
 */
import type { Command, MachineEvent, TimedPending } from '../../state-machine/index.js'
import type { Leadership, NodeId } from '../../raft/index.js'
import { payloadType, signBody, type Envelope, type Signer } from '../../signing/index.js'
import type { Clock } from '../ports/index.js'
import type { FaultPoint } from './rare-sites.js'
import { StampRound } from './stamps.js'

/** A Tick that is owed comes at most this long after the one before. */
const tickEveryMs = 10_000
/**
 * The same while changes only wait for people, whose next command brings its own Tick. It leaves room for a second
 * try within {@link stallMs}.
 */
const unhurriedTickMs = 20_000
const unhurriedRetryMs = 3000
/** While something is pending the clock is read this often: it may be set, or the machine suspended. */
const watchEveryMs = 5000
/** What is pending is looked up no more often: that takes time for each open change. */
const lookGapMs = 200
/** Starts that wait for a Tick (a key's age, a deadline) should not keep people waiting. */
const startTickMs = 1000
/** Log time older than this is idle: the next command brings a Tick along. */
const idleAfterMs = 10_000
/** A deadline that a round just missed is tried again after this. */
const roundGapMs = 200
/** A round without enough answers is given up after this. */
const roundTimeoutMs = 500
/** Commands wait for stamps until rounds have failed for this long. A leader without a majority steps down sooner. */
const stampWaitMs = 3000
/** A Tick that was proposed and not applied for this long is taken for lost. */
const tickLostAfterMs = 2000
/** Time held back for longer than this by the leader is stalling. */
const stallMs = 30_000
/** A stamp serves the Tick at hand only. */
const stampLifeMs = 60_000

/** What log time needs of the state machine. */
export interface TimedMachine {
  readonly logTime: number
  readonly lastTickIndex: number
  timedPending(): TimedPending
  status(): { readonly featureLevel: number }
}

interface LogClockPorts {
  readonly clock: Clock
  readonly nodeId: NodeId
  readonly clusterId: string
  readonly signer: Signer
  /** Raw public node keys of the voters of the applied state: whose stamps a Tick may carry. */
  readonly nodeKeys: () => ReadonlyMap<NodeId, Uint8Array>
  readonly requestStamp: (to: NodeId, request: { id: number; lastIndex: number }) => void
  readonly sendStamp: (to: NodeId, stamp: { id: number; envelope: Envelope }) => void
  /** Index of the last entry of this node's log. */
  readonly lastIndex: () => number
  /** Everything that is known to be committed has been applied here. */
  readonly isCaughtUp: () => boolean
  /** As leader: the entries of earlier terms are applied. One of them may be a Tick that outdates all stamps. */
  readonly hasAppliedInherited: () => boolean
  /** A member runs a build that deposes a leader after thirty seconds without a Tick while anything is pending. */
  readonly hasImpatientPeer: () => boolean
  readonly machine: TimedMachine
  /** A majority of the nodes has said that it is so late. */
  readonly attested?: (ms: number) => void
  readonly rare?: FaultPoint
  readonly propose: (tick: Command) => void
  readonly distrustLeader: (why: string) => void
}

export class LogClock {
  readonly #ports: LogClockPorts
  #leadership: Leadership | null = null
  #round: StampRound | null = null
  #lastRoundId = 0
  #roundWaiters: (() => void)[] = []
  #lastRoundAtMs = Number.NEGATIVE_INFINITY
  /** Own clock when a Tick was last applied, or when the wait for one began. */
  #quietSinceMs: number
  #behindSinceMs: number | null = null
  /** What a follower has against its leader, and the stamps that would prove it. */
  #doubt: { readonly why: string; readonly round: StampRound } | null = null
  #seenTickIndex = 0
  /** Something has happened with or since the last Tick, so the next one may have an effect. */
  #hasNews = false
  /** Stamps for the next Tick must be made after this one, so it has to be applied first. */
  #proposed: { readonly afterTickIndex: number; readonly atMs: number } | null = null
  /** When the first of the latest rounds began that brought no Tick. */
  #fruitlessSinceMs: number | null = null
  #lookedAtMs = Number.NEGATIVE_INFINITY
  #cancelLook: (() => void) | null = null
  #cancel: () => void = () => undefined
  #stopped = false

  constructor(ports: LogClockPorts) {
    this.#ports = ports
    this.#quietSinceMs = ports.clock.monotonicMs()
  }

  leadershipChanged(leadership: Leadership): void {
    this.#leadership = leadership
    // A process that has just started cannot know what happened since the last Tick.
    if (this.#leads()) this.#hasNews = true
    this.#proposed = null
    this.#fruitlessSinceMs = null
    this.#doubt = null
    this.#endRound()
    this.#quietSinceMs = this.#ports.clock.monotonicMs()
    this.#behindSinceMs = null
    this.#arm()
  }

  entryApplied(events: readonly MachineEvent[]): void {
    for (const { kind } of events) {
      if (kind !== 'certified') this.#hasNews = kind !== 'timeAdvanced'
    }
  }

  /** A snapshot has replaced the state, and may hold the Tick that was owed. */
  restored(): void {
    this.#hasNews = false
  }

  /** After each portion that was applied. */
  applied(): void {
    const { machine, clock, attested } = this.#ports
    const { lastTickIndex } = machine
    // Commands that waited for the inherited entries ask again.
    if (this.#round === null) this.#endRound()
    if (lastTickIndex !== this.#seenTickIndex) {
      attested?.(machine.logTime)
      this.#seenTickIndex = lastTickIndex
      this.#quietSinceMs = clock.monotonicMs()
      this.#fruitlessSinceMs = null
      this.#look()
    } else if (this.#cancelLook === null && !this.#stopped) {
      const inMs = this.#lookedAtMs + lookGapMs - clock.monotonicMs()
      if (inMs <= 0) this.#look()
      else this.#cancelLook = clock.after(inMs, () => this.#look())
    }
  }

  /**
   * Resolves when a command may be proposed: at once, unless log time is old and we lead. Without stamps it gives
   * up after a while, for it takes commands to replace dead voters.
   */
  async beforeCommand(): Promise<void> {
    while (this.#needsTick()) {
      await new Promise<void>((resolve) => {
        this.#roundWaiters.push(resolve)
        this.#startRound()
      })
      const sinceMs = this.#fruitlessSinceMs
      if (sinceMs !== null && this.#ports.clock.monotonicMs() - sinceMs >= stampWaitMs) return
    }
  }

  stampRequested(from: NodeId, request: { readonly id: number; readonly lastIndex: number }): void {
    // A log that has not reached the last Tick cannot prove that the stamp was made after it.
    if (this.#stopped || this.#ports.lastIndex() < request.lastIndex) return
    this.#ports.sendStamp(from, { id: request.id, envelope: this.#ownStamp() })
  }

  stampReceived(from: NodeId, stamp: { readonly id: number; readonly envelope: Envelope }): void {
    if (!this.#leads()) {
      if (this.#doubt?.round.id !== stamp.id) return
      this.#doubt.round.take(from, stamp.envelope)
      this.#checkLeader()
      return
    }
    const round = this.#round
    if (round?.id !== stamp.id) return
    if (!round.take(from, stamp.envelope) || !round.isComplete) return
    if (this.#ports.rare?.('log-clock: a round is given up') === true) {
      this.#endRound()
      this.#arm()
    } else {
      this.#finish(round)
    }
  }

  stop(): void {
    this.#stopped = true
    this.#cancelLook?.()
    this.#cancel()
    this.#endRound()
  }

  #look(): void {
    this.#cancelLook?.()
    this.#cancelLook = null
    this.#lookedAtMs = this.#ports.clock.monotonicMs()
    const pending = this.#ports.machine.timedPending()
    if (!this.#isDue(pending)) this.#quietSinceMs = this.#lookedAtMs
    this.#arm(pending)
  }

  #leads(): boolean {
    return this.#leadership?.role === 'leader'
  }

  /** A Tick has to come soon, whatever the deadlines are. */
  #isOwed({ pending, startsWait, isUnhurried }: TimedPending): boolean {
    return startsWait || (pending && this.#hasNews && isUnhurried !== true)
  }

  #isDue(pending: TimedPending): boolean {
    const { next = Number.POSITIVE_INFINITY } = pending
    return this.#isOwed(pending) || next <= this.#ports.clock.wallMs()
  }

  #needsTick(): boolean {
    const { clock, machine } = this.#ports
    if (this.#stopped || !this.#leads() || this.#isTickInFlight()) return false
    return clock.wallMs() - machine.logTime > idleAfterMs
  }

  #isTickInFlight(): boolean {
    if (this.#proposed === null) return false
    const { afterTickIndex, atMs } = this.#proposed
    return (
      this.#ports.machine.lastTickIndex === afterTickIndex &&
      this.#ports.clock.monotonicMs() - atMs < tickLostAfterMs
    )
  }

  #startRound(): void {
    if (this.#round !== null || this.#stopped || !this.#ports.hasAppliedInherited()) return
    const now = this.#ports.clock.monotonicMs()
    if (now - this.#lastRoundAtMs > stallMs) this.#fruitlessSinceMs = null
    this.#fruitlessSinceMs ??= now
    this.#lastRoundAtMs = now
    const round = this.#ask(this.#ports.machine.logTime)
    this.#round = round
    if (round.isComplete) this.#finish(round)
    this.#arm()
  }

  /** Asks the other voters for stamps that are later than this. */
  #ask(logTime: number): StampRound {
    const { nodeId, clusterId, requestStamp, machine } = this.#ports
    const nodeKeys = this.#ports.nodeKeys()
    const { lastTickIndex } = machine
    const { featureLevel } = machine.status()
    this.#lastRoundId += 1
    const others = [...nodeKeys.keys()].filter((id) => id !== nodeId)
    // With the own stamp a majority; who is no voter, or none any more, has none that counts.
    const needed = Math.floor(nodeKeys.size / 2) + (nodeKeys.has(nodeId) ? 0 : 1)
    const rules = { clusterId, nodeKeys, featureLevel, logTime, lastTickIndex }
    const round = new StampRound(this.#lastRoundId, needed, rules)
    for (const to of others) requestStamp(to, { id: round.id, lastIndex: lastTickIndex })
    return round
  }

  #finish(round: StampRound): void {
    const { logTime, lastTickIndex } = this.#ports.machine
    // The own stamp last: it is the freshest, and the smallest one counts.
    if (this.#ports.clock.wallMs() > logTime) {
      this.#proposed = { afterTickIndex: lastTickIndex, atMs: this.#ports.clock.monotonicMs() }
      const own = this.#ports.nodeKeys().has(this.#ports.nodeId) ? [this.#ownStamp()] : []
      this.#ports.propose({ kind: 'tick', stamps: [...own, ...round.stamps()] })
    }
    this.#endRound()
    this.#arm()
  }

  #endRound(): void {
    this.#round = null
    const waiters = this.#roundWaiters
    this.#roundWaiters = []
    for (const resolve of waiters) resolve()
  }

  #ownStamp(): Envelope {
    const { clock, nodeId, clusterId, signer, lastIndex } = this.#ports
    const ms = clock.wallMs()
    return signBody(
      payloadType('stamp'),
      {
        v: 1,
        clusterId,
        node: nodeId,
        keyId: signer.keyId,
        notAfter: ms + stampLifeMs,
        ms,
        lastIndex: lastIndex(),
      },
      signer,
    )
  }

  /** Sets the one timer for whatever is due next. */
  #arm(pending = this.#ports.machine.timedPending()): void {
    this.#cancel()
    this.#cancel = () => undefined
    if (this.#stopped || this.#leadership === null) return
    if (!pending.pending && this.#round === null) return
    const delayMs = this.#leads() ? this.#leaderDelayMs(pending) : watchEveryMs
    // Timers may fire a little early, so a round that is due by the timer is not asked about again.
    const isForRound = delayMs <= watchEveryMs
    this.#cancel = this.#ports.clock.after(Math.min(delayMs, watchEveryMs), () => {
      if (isForRound) this.#wake()
      else this.#arm()
    })
  }

  #leaderDelayMs(pending: TimedPending): number {
    const { clock, machine, hasAppliedInherited, hasImpatientPeer } = this.#ports
    const now = clock.monotonicMs()
    if (this.#round !== null) return Math.max(0, this.#lastRoundAtMs + roundTimeoutMs - now)
    if (!hasAppliedInherited()) return Number.POSITIVE_INFINITY
    if (this.#isTickInFlight()) return tickLostAfterMs
    const untilRegular =
      this.#isOwed(pending) || hasImpatientPeer()
        ? this.#lastRoundAtMs + this.#regularMs(pending) - now
        : Number.POSITIVE_INFINITY
    const untilDeadline =
      pending.next === undefined || pending.next <= machine.logTime
        ? Number.POSITIVE_INFINITY
        : pending.next - clock.wallMs()
    const untilAllowed = this.#lastRoundAtMs + roundGapMs - now
    return Math.max(0, untilAllowed, Math.min(untilRegular, untilDeadline))
  }

  #regularMs({ isUnhurried, startsWait }: TimedPending): number {
    if (isUnhurried) return this.#fruitlessSinceMs === null ? unhurriedTickMs : unhurriedRetryMs
    return startsWait ? startTickMs : tickEveryMs
  }

  #wake(): void {
    if (this.#stopped) return
    if (!this.#leads()) {
      this.#checkStall()
      this.#arm()
      return
    }
    if (this.#round !== null) {
      this.#endRound()
      this.#arm()
    } else {
      this.#startRound()
    }
  }

  #checkStall(): void {
    const { clock, machine, isCaughtUp } = this.#ports
    this.#doubt = null
    const now = clock.monotonicMs()
    const pending = machine.timedPending()
    const { raiseAt, next = 0 } = pending
    // A leader may have to hold the Tick back that would raise the feature level (submissions.ts).
    const mayHoldBack = raiseAt !== undefined && raiseAt <= clock.wallMs()
    if (
      !this.#isDue(pending) ||
      mayHoldBack ||
      !isCaughtUp() ||
      this.#leadership?.leader === null
    ) {
      this.#quietSinceMs = now
      this.#behindSinceMs = null
      return
    }
    if (clock.wallMs() - machine.logTime <= stallMs) this.#behindSinceMs = null
    else this.#behindSinceMs ??= now
    const behindMs = this.#behindSinceMs === null ? 0 : now - this.#behindSinceMs
    const quietMs = now - this.#quietSinceMs
    if (quietMs <= stallMs && behindMs <= stallMs) return
    this.#quietSinceMs = now
    this.#behindSinceMs = null
    const why =
      quietMs > stallMs
        ? 'the leader does not advance log time although a deadline is pending'
        : 'the leader keeps log time behind the clocks of a majority'
    // That a deadline has passed, only the clocks of the others can confirm.
    const laterThanMs = this.#isOwed(pending)
      ? machine.logTime + (quietMs > stallMs ? 0 : stallMs)
      : next + tickEveryMs
    if (clock.wallMs() <= laterThanMs) return
    this.#doubt = { why, round: this.#ask(laterThanMs) }
    this.#checkLeader()
  }

  /**
   * A leader that could have a later Tick holds time back. If a majority has no stamps for it,
   * another leader would do no better: then it is this clock that is wrong, or most are.
   */
  #checkLeader(): void {
    if (this.#doubt?.round.isComplete !== true) return
    const { why } = this.#doubt
    this.#doubt = null
    this.#ports.distrustLeader(why)
  }
}
