/**
 * The time that a node believes. It follows the wall clock, which people, time servers and
 * hypervisors set; but a wall clock that jumps ahead is held against the time that the machine has
 * been up since. Up to ten seconds are believed at once. A longer jump has to last for as long as it
 * is long, an hour at most: until then time goes on from what was believed before, so that clocks
 * which were wrong for a moment leave nothing behind in the log, where time never goes back.
 *
 * So while clocks are wrong, believed time is ahead by no more than ten seconds and the time that
 * they have been wrong for; after an hour they are taken for right.
 *
 * A clock that is set back is followed at once: a node that says too little only waits. But that it
 * was ahead is forgotten by the same rule, so a clock that comes back after a moment has its word.
 */
import { uptime } from 'node:os'
import type { Logger } from 'pino'
import { inRounds, systemClock } from '../clock.js'
import type { Clock, ClockTrust, OwnClockFacts } from '../ports/index.js'

interface MachineClocks extends Clock {
  /** Since the machine was started, its sleep included. Nobody sets it; asking costs a file. */
  uptimeMs(): number
}

/** A moment of the present boot whose time was believed. */
export interface BelievedMoment {
  readonly uptimeMs: number
  readonly timeMs: number
}

export type ClockNews =
  | { readonly kind: 'held back'; readonly aheadMs: number }
  /** The jump has lasted, or the other nodes say the same. */
  | { readonly kind: 'believed' }
  | { readonly kind: 'right again' }

interface BelievedClockOptions {
  /** Null: nothing is known of this boot, and the wall clock is believed as it is. */
  readonly known: BelievedMoment | null
  readonly report?: (news: ClockNews) => void
  /** The longest that a jump has to last. */
  readonly patienceMs?: number
  /** For so long after the machine was started its time service may still set the clock: it is believed at once. */
  readonly settlesWithinMs?: number
}

/** A jump up to here makes no difference to anybody who waits for log time. */
export const smallJumpMs = 10_000
export const patienceMsDefault = 60 * 60 * 1000
/** Clocks that differ by less agree: some machines count whole seconds of their uptime. */
const sameMs = 1000
/** Both clocks are looked at this often, and whenever the wall clock has moved. */
export const lookEveryMs = 1000
/** A process that stood still has not seen what the clock showed meanwhile. */
const seenMsMax = 5 * lookEveryMs

/** The wall clock is on one side of what is believed. Offsets are those to the uptime. */
interface Doubt {
  readonly side: 1 | -1
  /** What it has shown since that is nearest to the believed offset. */
  readonly nearest: number
  /** For how long it was seen there. */
  readonly seenMs: number
}

interface Look {
  readonly monotonicMs: number
  readonly wallMs: number
  readonly uptimeMs: number
}

export class BelievedClock implements Clock, ClockTrust {
  readonly #clocks: MachineClocks
  readonly #report: (news: ClockNews) => void
  readonly #patienceMs: number
  readonly #settlesWithinMs: number
  /** Believed time less the uptime. */
  #offset: number
  #doubt: Doubt | null = null
  #heldBackSince: number | null = null
  #last: Look

  constructor(clocks: MachineClocks, options: BelievedClockOptions) {
    const { known, report = () => undefined, patienceMs = patienceMsDefault } = options
    this.#settlesWithinMs = options.settlesWithinMs ?? 0
    this.#clocks = clocks
    this.#report = report
    this.#patienceMs = patienceMs
    this.#last = this.#read()
    this.#offset = known === null ? offsetOf(this.#last) : known.timeMs - known.uptimeMs
    this.#compare(0)
  }

  get machine(): MachineClocks {
    return this.#clocks
  }

  monotonicMs(): number {
    return this.#clocks.monotonicMs()
  }

  after(ms: number, callback: () => void): () => void {
    return this.#clocks.after(ms, callback)
  }

  /** The time that is believed. */
  wallMs(): number {
    const wallMs = this.#clocks.wallMs()
    const passedMs = this.#clocks.monotonicMs() - this.#last.monotonicMs
    const movedMs = wallMs - this.#last.wallMs - passedMs
    if (passedMs >= lookEveryMs || Math.abs(movedMs) >= sameMs) {
      this.look()
      return this.#believed(this.#last)
    }
    return this.#believed({ ...this.#last, wallMs, uptimeMs: this.#last.uptimeMs + passedMs })
  }

  /** To be called every {@link lookEveryMs}: nobody else may ask for the time. */
  look(): void {
    const before = this.#last
    this.#last = this.#read()
    this.#compare(Math.min(Math.max(0, this.#last.uptimeMs - before.uptimeMs), seenMsMax))
  }

  /**
   * Log time has come so far: a majority of the nodes says that it is so late. A machine that was
   * suspended, or a node that is alone with its doubt, need not wait; beyond its own wall clock it
   * follows nobody.
   */
  attested(ms: number): void {
    if (this.#heldBackSince === null) return
    this.look()
    const { wallMs, uptimeMs } = this.#last
    // What is within the noise of two clocks is left: else all would push each other on.
    if (ms > wallMs || ms <= uptimeMs + this.#offset + sameMs) return
    this.#offset = ms - uptimeMs
    this.#doubt = null
    this.#noteJump(true)
  }

  facts(): OwnClockFacts {
    this.look()
    const heldBackSince = this.#heldBackSince
    return { wallAheadMs: heldBackSince === null ? 0 : Math.round(this.#aheadMs), heldBackSince }
  }

  /** What the next process of this boot is to know. */
  moment(): BelievedMoment {
    const { uptimeMs } = this.#last
    return { uptimeMs, timeMs: uptimeMs + this.#offset }
  }

  /** The uptime first: a process that stands still in between takes its clock for ahead, not itself. */
  #read(): Look {
    const uptimeMs = this.#clocks.uptimeMs()
    const monotonicMs = this.#clocks.monotonicMs()
    return { uptimeMs, monotonicMs, wallMs: this.#clocks.wallMs() }
  }

  #believed(now: Look): number {
    const believedMs = now.uptimeMs + this.#offset
    return now.wallMs - believedMs > smallJumpMs ? Math.floor(believedMs) : now.wallMs
  }

  /** Of the wall clock. */
  get #aheadMs(): number {
    return offsetOf(this.#last) - this.#offset
  }

  /** `seenMs`: for how long the clocks have been as they are now, as far as anybody saw. */
  #compare(seenMs: number): void {
    const aheadMs = this.#aheadMs
    const doubt =
      Math.abs(aheadMs) < sameMs
        ? null
        : continued(this.#doubt, offsetOf(this.#last), aheadMs > 0 ? 1 : -1, seenMs)
    const jumpMs = doubt === null ? 0 : Math.abs(doubt.nearest - this.#offset)
    const isSettling = this.#last.uptimeMs < this.#settlesWithinMs
    const hasLasted =
      doubt !== null && (isSettling || doubt.seenMs >= Math.min(jumpMs, this.#patienceMs))
    if (hasLasted) this.#offset = doubt.nearest
    this.#doubt = hasLasted ? null : doubt
    this.#noteJump(hasLasted)
  }

  /** `isBelieved`: what is believed has moved, not the wall clock. */
  #noteJump(isBelieved: boolean): void {
    const isHeldBack = this.#aheadMs > smallJumpMs
    if (isHeldBack === (this.#heldBackSince !== null)) return
    this.#heldBackSince = isHeldBack ? this.#believed(this.#last) : null
    if (isHeldBack) this.#report({ kind: 'held back', aheadMs: Math.round(this.#aheadMs) })
    else this.#report({ kind: isBelieved ? 'believed' : 'right again' })
  }
}

const offsetOf = ({ wallMs, uptimeMs }: Look): number => wallMs - uptimeMs

function continued(
  doubt: Doubt | null,
  offset: number,
  side: Doubt['side'],
  seenMs: number,
): Doubt {
  if (doubt?.side !== side) return { side, nearest: offset, seenMs: 0 }
  const nearest = side > 0 ? Math.min(doubt.nearest, offset) : Math.max(doubt.nearest, offset)
  return { side, nearest, seenMs: doubt.seenMs + seenMs }
}

/** What the next process of the same boot of this machine finds. */
export interface ClockMemory {
  read(): Promise<BelievedMoment | null>
  write(moment: BelievedMoment): Promise<void>
}

interface OwnClock {
  readonly clock: BelievedClock
  /** Resolves when nothing is written any more. */
  stop(): Promise<void>
}

/** Time services correct a clock that ran without power within a minute or two. */
const settlesWithinMs = 3 * 60 * 1000
/** Written again when what is believed has moved by so much. */
const movedMs = 1000

const machineClocks: MachineClocks = { ...systemClock, uptimeMs: () => uptime() * 1000 }

/** The clock of a node that runs: it looks at itself, says what it holds back, and is remembered. */
export async function startOwnClock(memory: ClockMemory, log: Logger): Promise<OwnClock> {
  const known = await memory.read()
  const clock = new BelievedClock(machineClocks, {
    known,
    settlesWithinMs,
    report: (news) => say(log, news),
  })
  let written = known
  let writing: Promise<void> | null = null
  const remember = (): Promise<void> => {
    const moment = clock.moment()
    if (writing !== null) return writing
    if (written !== null && Math.abs(apart(moment, written)) < movedMs) return Promise.resolve()
    written = moment
    writing = memory.write(moment).catch((error: unknown) => {
      log.warn(
        { error },
        'cannot save clock.json: after a restart the node will trust the system clock',
      )
    })
    return writing.finally(() => {
      writing = null
    })
  }
  await remember()
  const endRounds = inRounds(systemClock, lookEveryMs, () => {
    clock.look()
    void remember()
  })
  return {
    clock,
    stop: async () => {
      endRounds()
      await writing
    },
  }
}

const apart = (one: BelievedMoment, other: BelievedMoment): number =>
  one.timeMs - one.uptimeMs - (other.timeMs - other.uptimeMs)

function say(log: Logger, news: ClockNews): void {
  switch (news.kind) {
    case 'held back':
      log.warn(
        { aheadMs: news.aheadMs },
        'the system clock has jumped ahead: ignoring the jump for now',
      )
      return
    case 'believed':
      log.warn('clock jump accepted: the clock stayed ahead, or the other nodes agree with it')
      return
    case 'right again':
      log.info('the system clock is back to normal')
  }
}
