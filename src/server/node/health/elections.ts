/**
 * Moves leadership away from an unhealthy leader, and adapts election timing.
 *
 * The problem may be on every node, or the rating may be wrong. So the more often the leader has changed recently, for
 * any reason, the longer a leader stays.
 *
 * Each node adapts its own election timeout. That is safe, because Raft's safety never depends on time and nodes need
 * not agree on timing. A timing kept in the log could not change without a leader, which is when it matters.
 */
import type { Logger } from 'pino'
import { chooseSuccessor, type NodeHealth } from '../../../domain/incidents/index.js'
import type { Event, NodeId, RaftStatus, RaftTiming } from '../../../core/raft/index.js'

const recentMs = 60 * 60_000
const staysMs = 5_000
/** The time that a leader stays (`staysMs`) doubles with each recent change of leader, up to about ten minutes. */
const doublingsMax = 7

interface HandoverOptions {
  readonly nodeId: NodeId
  readonly raft: () => Pick<RaftStatus, 'leader' | 'voters' | 'peers' | 'commitIndex'>
  readonly isolated: () => readonly NodeId[]
  readonly nowMs: () => number
  readonly push: (event: Event) => void
  readonly log: Logger
}

export class LeaderHandover {
  readonly #options: HandoverOptions
  /** Times at which the leader changed, or this node tried to hand over. */
  #changesAtMs: readonly number[] = []
  #leader: NodeId | null = null
  #count = 0

  constructor(options: HandoverOptions) {
    this.#options = options
  }

  /** Handovers requested since the process started. */
  get count(): number {
    return this.#count
  }

  /** Called after each health check. Hands over if this node leads and should not. */
  examined(all: readonly NodeHealth[]): void {
    const { nodeId, raft, nowMs, push, log } = this.#options
    const isolated = this.#options.isolated()
    const { leader, voters, peers, commitIndex } = raft()
    if (leader !== null && leader !== this.#leader) {
      if (this.#leader !== null) this.#changed()
      this.#leader = leader
    }
    const own = all.find(({ node }) => node === nodeId)
    if (leader !== nodeId || own === undefined) return
    if (!isolated.includes(nodeId) && nowMs() < this.#staysUntilMs()) return
    const followers = peers.filter(({ id }) => voters.includes(id))
    const to = chooseSuccessor(own, all, { followers, commitIndex, isolated })
    if (to === null) return
    this.#changed()
    this.#count += 1
    const { symptoms, why } = own
    log.warn(
      { to, symptoms, why },
      'this leader is unhealthy, far or isolated: handing over leadership',
    )
    push({ kind: 'transferLeadership', to })
  }

  #changed(): void {
    const nowMs = this.#options.nowMs()
    this.#changesAtMs = [...this.#changesAtMs.filter((at) => at > nowMs - recentMs), nowMs]
  }

  #staysUntilMs(): number {
    const last = this.#changesAtMs.at(-1)
    if (last === undefined) return 0
    const sinceMs = this.#options.nowMs() - recentMs
    const recent = this.#changesAtMs.filter((at) => at > sinceMs).length
    return last + staysMs * 2 ** Math.min(Math.max(0, recent - 1), doublingsMax)
  }
}

interface AdaptiveTimingOptions {
  readonly bounds: TimingBounds
  readonly timing: () => RaftTiming
  readonly push: (event: Event) => void
}

/** Passes new election timing to Raft whenever the measurements call for it. */
export class AdaptiveTiming {
  readonly #options: AdaptiveTimingOptions

  constructor(options: AdaptiveTimingOptions) {
    this.#options = options
  }

  /** Called about once a second. `yields` is true if this node should let a healthier one campaign first. */
  measured(measured: Measured, yields: boolean): void {
    const { bounds, timing, push } = this.#options
    const target: RaftTiming = { ...fittingTiming(measured, bounds), yields }
    if (!isSame(target, timing())) push({ kind: 'retime', timing: target })
  }
}

function isSame(a: RaftTiming, b: RaftTiming): boolean {
  const keys = Object.keys(a) as (keyof RaftTiming)[]
  return keys.every((key) => a[key] === b[key])
}

/** Measurements in milliseconds; null if not known yet. */
export interface Measured {
  /** The longest gap between two messages of a leader. */
  readonly gapMs: number | null
  /** Like `gapMs`, but ignoring one-off gaps after which the leader was replaced. */
  readonly usualGapMs: number | null
  readonly roundTripMs: number | null
  readonly diskMs: number | null
  /** Total of this node's recent event loop pauses. */
  readonly pausedMs: number
}

export interface TimingBounds {
  readonly tickMs: number
  readonly heartbeatTicks: number
  readonly electionTicksMin: number
  readonly electionTicksMax: number
  readonly refusalTicksMax: number
  readonly restTicks: number
  readonly electionTicksFloor: number
  readonly electionTicksCeiling: number
}

const timesGap = 2.5
const timesAnswer = 4
/** The timeout spans at least this many heartbeats, however regular they are. */
const heartbeatsMin = 5
/** Timeouts are rounded up to this step, so that they do not change with every measurement. */
const stepTicks = 10

/**
 * Derives election timing from the measurements. The timeout must be clearly longer than the leader's usual gaps, and
 * leave an election time for two round trips and a write on both sides.
 */
export function fittingTiming(
  { gapMs, usualGapMs, roundTripMs, diskMs, pausedMs }: Measured,
  bounds: TimingBounds,
): Omit<RaftTiming, 'yields'> {
  const { tickMs, electionTicksMin, electionTicksMax, refusalTicksMax } = bounds
  const answerMs = (roundTripMs ?? 0) + (diskMs ?? 0)
  // Gaps never raise the timeout above the configured one. A long gap means that a leader was down, which is no reason
  // to detect the next failure later.
  const forGaps = gapMs === null ? electionTicksMin : (timesGap * gapMs) / tickMs
  const target = Math.max(Math.min(forGaps, electionTicksMin), (timesAnswer * answerMs) / tickMs)
  const ticksMin = Math.min(
    Math.max(bounds.electionTicksFloor, heartbeatsMin * bounds.heartbeatTicks),
    electionTicksMin,
  )
  const ceiling = Math.max(bounds.electionTicksCeiling, electionTicksMin)
  const steps = Math.ceil(target / stepTicks) * stepTicks
  const min = Math.max(ticksMin, Math.min(steps, ceiling))
  const staggerTicks = Math.max(2, Math.ceil((1.5 * (roundTripMs ?? 0) + (diskMs ?? 0)) / tickMs))
  return {
    electionTicksMin: min,
    electionTicksMax: Math.ceil((min * electionTicksMax) / electionTicksMin),
    staggerTicks,
    // A node that knows the leader is down must not wait longer than one that only sees silence.
    refusalTicksMax: Math.min(Math.ceil((refusalTicksMax * staggerTicks) / 2), min),
    // An idle node sleeps through most of its pauses, so one that has seen pauses stays awake to measure them.
    restTicks: pausedMs > 0 ? 0 : Math.min(bounds.restTicks, electionTicksMin),
    doubtTicks: usualGapMs === null ? 0 : doubtTicksOf({ usualGapMs, answerMs }, min, bounds),
  }
}

/**
 * The shorter timeout that applies while a client needs the leader. The leader must then answer at once, so only its
 * lateness counts, not the heartbeat interval.
 */
function doubtTicksOf(
  { usualGapMs, answerMs }: { readonly usualGapMs: number; readonly answerMs: number },
  timeoutTicks: number,
  { tickMs, heartbeatTicks, electionTicksFloor: ticksMin }: TimingBounds,
): number {
  const lateMs = usualGapMs - heartbeatTicks * tickMs
  const target = Math.max(timesGap * lateMs, timesAnswer * answerMs) / tickMs
  const ticks = Math.max(ticksMin, Math.ceil(target / stepTicks) * stepTicks)
  return ticks < timeoutTicks ? ticks : 0
}
