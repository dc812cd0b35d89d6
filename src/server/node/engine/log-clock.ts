/**
 * Advances log time, the time that all nodes agree on. The leader collects signed timestamps ("stamps") from exactly a
 * majority of the voters, including itself, and proposes them as a Tick entry: at the next deadline, soon after a
 * command that may start a timer, and before the first command after an idle period. Mere waiting writes nothing.
 *
 * Every node signs stamps on request. Followers check that the leader does not hold log time back.
 */
import { attemptBytesMax, paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { idleAfterMs, mayTickMatter, type TimedPending } from '../../../domain/queries/index.js'
import type { Command, MachineEvent } from '../../../core/state-machine/index.js'
import type { Leadership, NodeId } from '../../../core/raft/index.js'
import { payloadType, signBody, type Envelope, type Signer } from '../../../core/signing/index.js'
import type { Clock, Peers } from '../ports/index.js'
import type { FaultPoint } from './rare-sites.js'
import { StampRound } from './stamps.js'

/** The longest interval between Ticks while one is needed. */
const tickEveryMs = 10_000
/**
 * Replaces `tickEveryMs` while changes wait only for people, whose next command brings its own Tick. Leaves room for a
 * retry within {@link stallMs}.
 */
const unhurriedTickMs = 20_000
const unhurriedRetryMs = 3000
/** How often the clock is read while something is pending. The clock may be set, or the machine suspended. */
const watchEveryMs = 5000
/** The shortest interval between scans for pending deadlines. A scan visits every open change. */
const scanGapMs = 200
/** The reads of one attempt at a scan. It often shares its time slice with the entry that caused it. */
const scanBytesMax = attemptBytesMax / 4
/**
 * The Tick interval while a timer (a key's age, a deadline) needs a Tick to start. Short, because people are waiting.
 */
const startTickMs = 1000
/** The shortest interval between rounds, for a deadline that the last round just missed. */
const roundGapMs = 200
/** A round without enough answers is abandoned after this time. */
const roundTimeoutMs = 500
/** Commands wait for stamps until rounds have failed for this long. A leader without a majority steps down sooner. */
const stampWaitMs = 3000
/** A proposed Tick that is not applied within this time is considered lost. */
const tickLostAfterMs = 2000
/** A leader that holds log time back for longer than this is considered to be stalling it. */
const stallMs = 30_000
/** A stamp expires soon, because it is meant for one Tick only. */
const stampLifeMs = 60_000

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
  /** Raw public node keys of the voters in the applied state. Only their stamps count in a Tick. */
  readonly nodeKeys: () => ReadonlyMap<NodeId, Uint8Array>
  readonly peers: Pick<Peers, 'sendFrame'>
  readonly lastIndex: () => number
  /** True if this node has applied everything it knows to be committed. */
  readonly isCaughtUp: () => boolean
  /**
   * True if this leader has applied the entries of earlier terms. One of them may be a Tick that outdates all stamps.
   */
  readonly hasAppliedEarlierTerms: () => boolean
  readonly machine: TimedMachine
  /** Called with each new log time, which a majority of the nodes has signed. */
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
  /** Monotonic time of the last applied Tick, or of the start of the wait for one. */
  #quietSinceMs: number
  #behindSinceMs: number | null = null
  /** A follower's suspicion that the leader stalls log time, and the round of stamps that would confirm it. */
  #suspicion: { readonly why: string; readonly round: StampRound } | null = null
  #seenTickIndex = 0
  /** True if the last Tick or a later entry changed something, so the next Tick may have an effect. */
  #hasChanged = false
  /** The Tick in flight. It must be applied before the next round, whose stamps have to be made after it. */
  #proposed: { readonly afterTickIndex: number; readonly atMs: number } | null = null
  /** Start of the current run of rounds that produced no Tick. */
  #failingSinceMs: number | null = null
  #scannedAtMs = Number.NEGATIVE_INFINITY
  #scanAttempts: Steps<TimedPending> | null = null
  #cancelScan: (() => void) | null = null
  #cancel: () => void = () => undefined
  #stopped = false

  constructor(ports: LogClockPorts) {
    this.#ports = ports
    this.#quietSinceMs = ports.clock.monotonicMs()
  }

  leadershipChanged(leadership: Leadership): void {
    this.#leadership = leadership
    // A process that has just started cannot know what happened since the last Tick.
    if (this.#leads()) this.#hasChanged = true
    this.#proposed = null
    this.#failingSinceMs = null
    this.#suspicion = null
    this.#endRound()
    this.#quietSinceMs = this.#ports.clock.monotonicMs()
    this.#behindSinceMs = null
    this.#arm()
  }

  entryApplied(events: readonly MachineEvent[]): void {
    this.#hasChanged = mayTickMatter(this.#hasChanged, events)
  }

  /** Called when a snapshot has replaced the state. The snapshot may include the Tick that was needed. */
  restored(): void {
    this.#hasChanged = false
  }

  applied(): void {
    const { machine, clock, attested } = this.#ports
    const { lastTickIndex } = machine
    // Wake the commands that waited for the entries of earlier terms.
    if (this.#round === null) this.#endRound()
    if (lastTickIndex !== this.#seenTickIndex) {
      attested?.(machine.logTime)
      this.#seenTickIndex = lastTickIndex
      this.#quietSinceMs = clock.monotonicMs()
      this.#failingSinceMs = null
      this.#scan()
    } else if (this.#cancelScan === null && !this.#stopped) {
      const inMs = this.#scannedAtMs + scanGapMs - clock.monotonicMs()
      if (inMs <= 0) this.#scan()
      else this.#cancelScan = clock.after(inMs, () => this.#scan())
    }
  }

  /**
   * Resolves when a command may be proposed. A leader whose log time is old proposes a Tick first. Without stamps it
   * gives up after a while, because replacing dead voters requires commands.
   */
  async beforeCommand(): Promise<void> {
    while (this.#needsTick()) {
      await new Promise<void>((resolve) => {
        this.#roundWaiters.push(resolve)
        this.#startRound()
      })
      const sinceMs = this.#failingSinceMs
      if (sinceMs !== null && this.#ports.clock.monotonicMs() - sinceMs >= stampWaitMs) return
    }
  }

  stampRequested(from: NodeId, request: { readonly id: number; readonly lastIndex: number }): void {
    // A log that has not reached the last Tick cannot prove that the stamp was made after it.
    if (this.#stopped || this.#ports.lastIndex() < request.lastIndex) return
    this.#ports.peers.sendFrame(from, { kind: 'stamp', id: request.id, envelope: this.#ownStamp() })
  }

  stampReceived(from: NodeId, stamp: { readonly id: number; readonly envelope: Envelope }): void {
    if (!this.#leads()) {
      if (this.#suspicion?.round.id !== stamp.id) return
      this.#suspicion.round.take(from, stamp.envelope)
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
    this.#cancelScan?.()
    this.#cancel()
    this.#endRound()
  }

  #scan(): void {
    this.#cancelScan?.()
    this.#cancelScan = null
    this.#scannedAtMs = this.#ports.clock.monotonicMs()
    // The scan may need more disk reads than fit into one iteration of the event loop, as after a change of many paths.
    this.#scanAttempts ??= paced(() => this.#ports.machine.timedPending(), scanBytesMax)
    const attempt = this.#scanAttempts.next()
    if (attempt.done !== true) {
      if (!this.#stopped) this.#cancelScan = this.#ports.clock.after(0, () => this.#scan())
      return
    }
    this.#scanAttempts = null
    const pending = attempt.value
    if (!this.#isDue(pending)) this.#quietSinceMs = this.#scannedAtMs
    this.#arm(pending)
  }

  #leads(): boolean {
    return this.#leadership?.role === 'leader'
  }

  /** True if a Tick is needed soon, regardless of deadlines. */
  #isTickWantedSoon({ pending, startsWait, isUnhurried }: TimedPending): boolean {
    return startsWait || (pending && this.#hasChanged && isUnhurried !== true)
  }

  #isDue(pending: TimedPending): boolean {
    const { next = Number.POSITIVE_INFINITY } = pending
    return this.#isTickWantedSoon(pending) || next <= this.#ports.clock.wallMs()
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
    if (this.#round !== null || this.#stopped || !this.#ports.hasAppliedEarlierTerms()) return
    const now = this.#ports.clock.monotonicMs()
    if (now - this.#lastRoundAtMs > stallMs) this.#failingSinceMs = null
    this.#failingSinceMs ??= now
    this.#lastRoundAtMs = now
    const round = this.#requestStamps(this.#ports.machine.logTime)
    this.#round = round
    if (round.isComplete) this.#finish(round)
    this.#arm()
  }

  #requestStamps(logTime: number): StampRound {
    const { nodeId, clusterId, peers, machine } = this.#ports
    const nodeKeys = this.#ports.nodeKeys()
    const { lastTickIndex } = machine
    const { featureLevel } = machine.status()
    this.#lastRoundId += 1
    const others = [...nodeKeys.keys()].filter((id) => id !== nodeId)
    // This node's own stamp completes the majority, but only if it is a voter.
    const needed = Math.floor(nodeKeys.size / 2) + (nodeKeys.has(nodeId) ? 0 : 1)
    const rules = { clusterId, nodeKeys, featureLevel, logTime, lastTickIndex }
    const round = new StampRound(this.#lastRoundId, needed, rules)
    const request = { kind: 'stampRequest', id: round.id, lastIndex: lastTickIndex } as const
    for (const to of others) peers.sendFrame(to, request)
    return round
  }

  #finish(round: StampRound): void {
    const { logTime, lastTickIndex } = this.#ports.machine
    // The own stamp is made last, so it is the newest. The oldest stamp sets the log time.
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

  /** Sets the single timer for the next thing due. */
  #arm(pending = this.#ports.machine.timedPending()): void {
    this.#cancel()
    this.#cancel = () => undefined
    if (this.#stopped || this.#leadership === null) return
    if (!pending.pending && this.#round === null) return
    const delayMs = this.#leads() ? this.#leaderDelayMs(pending) : watchEveryMs
    // Timers may fire slightly early, so decide now whether this one starts a round.
    const isForRound = delayMs <= watchEveryMs
    this.#cancel = this.#ports.clock.after(Math.min(delayMs, watchEveryMs), () => {
      if (isForRound) this.#wake()
      else this.#arm()
    })
  }

  #leaderDelayMs(pending: TimedPending): number {
    const { clock, machine, hasAppliedEarlierTerms } = this.#ports
    const now = clock.monotonicMs()
    if (this.#round !== null) return Math.max(0, this.#lastRoundAtMs + roundTimeoutMs - now)
    if (!hasAppliedEarlierTerms()) return Number.POSITIVE_INFINITY
    if (this.#isTickInFlight()) return tickLostAfterMs
    const untilRegular = this.#isTickWantedSoon(pending)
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
    if (isUnhurried) return this.#failingSinceMs === null ? unhurriedTickMs : unhurriedRetryMs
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
    this.#suspicion = null
    const now = clock.monotonicMs()
    const pending = machine.timedPending()
    const { raiseAt, next = 0 } = pending
    // The leader may have to hold back a Tick that would raise the feature level (submissions.ts).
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
    // This node's clock may be wrong, so a majority must confirm that the time has passed.
    const laterThanMs = this.#isTickWantedSoon(pending)
      ? machine.logTime + (quietMs > stallMs ? 0 : stallMs)
      : next + tickEveryMs
    if (clock.wallMs() <= laterThanMs) return
    this.#suspicion = { why, round: this.#requestStamps(laterThanMs) }
    this.#checkLeader()
  }

  /**
   * Distrusts the leader once a majority's stamps show that a Tick is overdue. Without such a majority another leader
   * would do no better: either this node's clock is wrong, or most clocks are.
   */
  #checkLeader(): void {
    if (this.#suspicion?.round.isComplete !== true) return
    const { why } = this.#suspicion
    this.#suspicion = null
    this.#ports.distrustLeader(why)
  }
}
