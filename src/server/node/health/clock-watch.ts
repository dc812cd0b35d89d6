/**
 * Compares the nodes' clocks continuously and reports a wrong one. A node whose own clock is wrong stays useful,
 * because it takes the time of day from the majority. Stamps for log time are the exception: they always use the node's
 * own clock.
 */
import type { Logger } from 'pino'
import { lengthInWords } from '../../../core/approval/index.js'
import {
  ClockRecord,
  hasJumped,
  checkClocks,
  type ClockReading,
  type ClockVerdict,
  type ClockSample,
  type CheckedClock,
  type OwnClocks,
} from '../../../domain/incidents/index.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { Clock, ClockFacts } from '../ports/index.js'

/** Checks in a row, one a second, before a problem or its end is logged. Clocks are unknown at first, and may flap. */
const logAfterChecks = 3
const clearAfterChecks = 10
/** A larger difference between `clock` and `guarded` means that a jump is being ignored. */
const ignoredJumpMs = 1000

interface ClockWatchOptions {
  readonly nodeId: NodeId
  readonly voters: () => readonly NodeId[]
  /** The machine's clock, right or wrong. */
  readonly clock: Clock
  /** The same clock without jumps that are not accepted yet. All nodes' clocks may have jumped together. */
  readonly guarded?: Clock
  readonly log: Pick<Logger, 'info' | 'warn'>
}

export class ClockWatch {
  /** Follows the majority while this node's wall clock is known to be wrong. */
  readonly clock: Clock
  readonly #options: ClockWatchOptions
  readonly #records = new Map<NodeId, ClockRecord>()
  #verdict: ClockVerdict
  #comparedAt: OwnClocks
  /** True if a reading arrived since the last comparison. Comparing is deferred, to save work in an idle node. */
  #isOutdated = false
  /** The amount to add to this node's wall clock. */
  #correctionMs = 0
  #problem: string | null = null
  /** The problem last logged: the nodes that are wrong, or empty if no majority agrees. */
  #logged: string | null = null
  /** Consecutive checks whose result differed from the logged one. */
  #changedForChecks = 0

  constructor(options: ClockWatchOptions) {
    const { nodeId, clock } = options
    this.#options = options
    this.#comparedAt = this.#now()
    this.#verdict = checkClocks(nodeId, [], new Map())
    this.clock = {
      monotonicMs: () => clock.monotonicMs(),
      after: (ms, callback) => clock.after(ms, callback),
      wallMs: () => this.#wallMs(),
    }
  }

  get facts(): ClockFacts {
    if (this.#isOutdated) this.#compare()
    const clocks = this.#verdict.clocks.map(({ aheadMs, errorMs, ...rest }) => ({
      aheadMs: Math.round(aheadMs),
      errorMs: Math.ceil(errorMs),
      ...rest,
    }))
    return { clocks, problem: this.#problem }
  }

  shown(peer: NodeId, sample: ClockSample): void {
    let record = this.#records.get(peer)
    if (record === undefined) {
      record = new ClockRecord()
      this.#records.set(peer, record)
    }
    record.heard(sample)
    this.#isOutdated = true
  }

  /** Called about once a second. Forgets nodes that are not in `members`. */
  examine(members: readonly NodeId[]): void {
    for (const id of this.#records.keys()) if (!members.includes(id)) this.#records.delete(id)
    this.#compare()
    const problem = clockProblem(this.#options.nodeId, this.#verdict)
    this.#problem = problem ?? this.#jump()
    this.#logProblem(problem)
  }

  #logProblem(problem: string | null): void {
    const { log } = this.#options
    const wrong = this.#verdict.clocks.flatMap(({ node, isWrong }) => (isWrong ? [node] : []))
    const now = problem === null ? null : wrong.join()
    this.#changedForChecks = now === this.#logged ? 0 : this.#changedForChecks + 1
    if (this.#changedForChecks < (now === null ? clearAfterChecks : logAfterChecks)) return
    this.#changedForChecks = 0
    this.#logged = now
    if (problem === null) log.info('the clocks of the nodes agree again')
    else log.warn({ problem }, 'the clocks of the nodes differ')
  }

  #compare(): void {
    const { nodeId, voters } = this.#options
    const now = this.#now()
    const read = new Map<NodeId, ClockReading>()
    for (const [id, record] of this.#records) {
      const reading = record.reading(now)
      if (reading !== null) read.set(id, reading)
    }
    this.#verdict = checkClocks(nodeId, voters(), read)
    this.#comparedAt = now
    this.#isOutdated = false
    const own = this.#verdict.clocks.find(({ node }) => node === nodeId)
    this.#correctionMs = own?.isWrong === true ? -own.aheadMs : 0
  }

  #jump(): string | null {
    const { nodeId } = this.#options
    const aheadMs = this.#now().wallMs - this.#guardedMs()
    return aheadMs > ignoredJumpMs ? jumpProblem(nodeId, aheadMs) : null
  }

  #guardedMs(): number {
    const { guarded, clock } = this.#options
    return (guarded ?? clock).wallMs()
  }

  #wallMs(): number {
    if (this.#isOutdated) this.#compare()
    const now = this.#now()
    const guardedMs = this.#guardedMs()
    if (now.wallMs - guardedMs > ignoredJumpMs) return guardedMs
    // If the clock was set since the comparison, the correction is stale. New readings arrive within a second or two.
    return hasJumped(this.#comparedAt, now)
      ? now.wallMs
      : now.wallMs + Math.round(this.#correctionMs)
  }

  #now(): OwnClocks {
    const { clock } = this.#options
    return { wallMs: clock.wallMs(), monotonicMs: clock.monotonicMs() }
  }
}

const setIt = 'Correct it, and check the time service (NTP) on that machine.'

/** Describes wrong clocks and the remedy, as seen by node `own`. Returns null if no clock is known to be wrong. */
function clockProblem(own: string, { clocks, apartMs }: ClockVerdict): string | null {
  const wrong = clocks.filter(({ isWrong }) => isWrong)
  if (wrong.length > 0) {
    return wrong.map((one) => `The clock of ${offText(one, 'the others')}. ${setIt}`).join(' ')
  }
  if (apartMs === null) return null
  const others = clocks.filter(({ node }) => node !== own).map((one) => offText(one, own))
  return `The clocks of the nodes are up to ${lengthInWords(apartMs)} apart, and no majority agrees on the time: ${others.join(', ')}. Compare them with a clock that you trust, and correct the wrong ones.`
}

/** Describes a jump, which a comparison misses if all clocks made it. */
function jumpProblem(own: string, aheadMs: number): string {
  return `The clock of ${own} has jumped ${lengthInWords(aheadMs)} ahead. The node ignores the jump for now. If the clock is wrong, correct it.`
}

function offText({ node, aheadMs }: CheckedClock, than: string): string {
  return `${node} is ${lengthInWords(aheadMs)} ${aheadMs > 0 ? 'ahead of' : 'behind'} ${than}`
}
