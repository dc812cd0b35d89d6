/**
 * An unhealthy leader hands leadership over. The problem may be on every node, or the rating may be wrong. So the more
 * often the leader has changed recently, for whatever reason, the longer a leader stays.
 *
 * Each node also adapts its own election timeout. That is safe, because the safety of Raft never depends on time and
 * no two nodes need the same timing. One timing in the log could not change without a leader, which is when it
 * matters.
 */
import type { Logger } from 'pino'
import { chooseSuccessor, type NodeHealth } from '../../incidents/index.js'
import type { Event, NodeId, RaftStatus, RaftTiming } from '../../raft/index.js'

const latelyMs = 60 * 60_000
const staysMs = 5_000
/** Doubled with each change; in the end it is ten minutes. */
const doublingsMax = 7

interface HandoverOptions {
  readonly nodeId: NodeId
  readonly raft: () => Pick<RaftStatus, 'leader' | 'voters' | 'peers' | 'commitIndex'>
  /** By the decision of the cluster. */
  readonly isolated: () => readonly NodeId[]
  readonly nowMs: () => number
  readonly push: (event: Event) => void
  readonly log: Logger
}

export class Handover {
  readonly #options: HandoverOptions
  /** When another leader was seen, or this one tried to give leadership away. */
  #changesAtMs: readonly number[] = []
  #leader: NodeId | null = null
  #count = 0

  constructor(options: HandoverOptions) {
    this.#options = options
  }

  /** Asked for since the process started. */
  get count(): number {
    return this.#count
  }

  /** After each examination. */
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
    log.warn({ to, symptoms, why }, 'this leader is unhealthy or isolated: handing over leadership')
    push({ kind: 'transferLeadership', to })
  }

  #changed(): void {
    const nowMs = this.#options.nowMs()
    this.#changesAtMs = [...this.#changesAtMs.filter((at) => at > nowMs - latelyMs), nowMs]
  }

  #staysUntilMs(): number {
    const last = this.#changesAtMs.at(-1)
    if (last === undefined) return 0
    const sinceMs = this.#options.nowMs() - latelyMs
    const lately = this.#changesAtMs.filter((at) => at > sinceMs).length
    return last + staysMs * 2 ** Math.min(Math.max(0, lately - 1), doublingsMax)
  }
}

interface PaceOptions {
  readonly bounds: TimingBounds
  readonly timing: () => RaftTiming
  readonly push: (event: Event) => void
}

/** Gives the consensus core the timing that fits what this node measures, whenever that has changed. */
export class Pace {
  readonly #options: PaceOptions

  constructor(options: PaceOptions) {
    this.#options = options
  }

  /** About once a second. `yields`: this node is unhealthy, and another one is healthy. */
  measured(measured: Measured, yields: boolean): void {
    const { bounds, timing, push } = this.#options
    const wanted: RaftTiming = { ...fittingTiming(measured, bounds), yields }
    if (!isSame(wanted, timing())) push({ kind: 'retime', timing: wanted })
  }
}

function isSame(a: RaftTiming, b: RaftTiming): boolean {
  const keys = Object.keys(a) as (keyof RaftTiming)[]
  return keys.every((key) => a[key] === b[key])
}

/** In milliseconds; null: not known yet. */
export interface Measured {
  /** Greatest gap between two messages of a leader. */
  readonly gapMs: number | null
  /** The same without rare faults that ended a leadership. */
  readonly usualGapMs: number | null
  /** To a majority and back. */
  readonly roundTripMs: number | null
  readonly diskMs: number | null
  /** For how long this node stood still lately. */
  readonly pausedMs: number
}

export interface TimingBounds {
  readonly tickMs: number
  readonly heartbeatTicks: number
  readonly electionTicksMin: number
  readonly electionTicksMax: number
  readonly refusalTicksMax: number
  readonly restTicks: number
  /** The least election timeout stays between these. */
  readonly electionTicksFloor: number
  readonly electionTicksCeiling: number
}

const timesGap = 2.5
const timesAnswer = 4
/** However regularly a leader is heard: it may miss some heartbeats. */
const beatsHeard = 5
/** Timings change in steps, not with every measurement. */
const stepTicks = 10

/**
 * The timing of elections that fits what was measured. Silence of a leader is worth an election when it is clearly
 * longer than its usual gaps, and an election needs time for two round trips and a write on both sides.
 */
export function fittingTiming(
  { gapMs, usualGapMs, roundTripMs, diskMs, pausedMs }: Measured,
  bounds: TimingBounds,
): Omit<RaftTiming, 'yields'> {
  const { tickMs, electionTicksMin, electionTicksMax, refusalTicksMax } = bounds
  const answerMs = (roundTripMs ?? 0) + (diskMs ?? 0)
  // Long gaps speak of a leader that was gone, and do not make the next one be missed later.
  const forGaps = gapMs === null ? electionTicksMin : (timesGap * gapMs) / tickMs
  const wanted = Math.max(Math.min(forGaps, electionTicksMin), (timesAnswer * answerMs) / tickMs)
  const floor = Math.min(
    Math.max(bounds.electionTicksFloor, beatsHeard * bounds.heartbeatTicks),
    electionTicksMin,
  )
  const ceiling = Math.max(bounds.electionTicksCeiling, electionTicksMin)
  const steps = Math.ceil(wanted / stepTicks) * stepTicks
  const min = Math.max(floor, Math.min(steps, ceiling))
  const turnTicks = Math.max(2, Math.ceil((1.5 * (roundTripMs ?? 0) + (diskMs ?? 0)) / tickMs))
  return {
    electionTicksMin: min,
    electionTicksMax: Math.ceil((min * electionTicksMax) / electionTicksMin),
    turnTicks,
    // A node that knows the leader is gone must not wait longer than one that only hears nothing.
    refusalTicksMax: Math.min(Math.ceil((refusalTicksMax * turnTicks) / 2), min),
    // A node at rest sleeps through most of its pauses: one that has seen some stays up to measure them.
    restTicks: pausedMs > 0 ? 0 : Math.min(bounds.restTicks, electionTicksMin),
    doubtTicks: usualGapMs === null ? 0 : doubtTicksOf({ usualGapMs, answerMs }, min, bounds),
  }
}

/** A leader that is wanted owes a word at once: only how late its words come counts, not their interval. */
function doubtTicksOf(
  { usualGapMs, answerMs }: { readonly usualGapMs: number; readonly answerMs: number },
  timeoutTicks: number,
  { tickMs, heartbeatTicks, electionTicksFloor }: TimingBounds,
): number {
  const lateMs = usualGapMs - heartbeatTicks * tickMs
  const wanted = Math.max(timesGap * lateMs, timesAnswer * answerMs) / tickMs
  const ticks = Math.max(electionTicksFloor, Math.ceil(wanted / stepTicks) * stepTicks)
  return ticks < timeoutTicks ? ticks : 0
}
