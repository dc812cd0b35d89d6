/**
 * A wall clock that ignores sudden forward jumps. The cluster's agreed time (log time) never goes back, so a clock that
 * is wrong for a moment must not leave its time in the log.
 *
 * Jumps are detected by comparing the wall clock with the machine's uptime. A jump of up to ten seconds is accepted at
 * once. A longer one is accepted when it has lasted as long as its size, or for an hour. Until then, time continues
 * from the last accepted value. So a wrong clock puts this one ahead by at most ten seconds plus the time for which it
 * has been wrong.
 *
 * A backward jump is followed at once, because a node whose time is too early only delays things. The last accepted
 * value moves back only by the rule above, so a clock that soon returns to its earlier value is trusted at once.
 */
import { uptime } from 'node:os'
import type { Logger } from 'pino'
import { inRounds, systemClock } from '../clock.js'
import type { Clock, ClockTrust, OwnClockFacts } from '../ports/index.js'
import type { ClockAnchor } from '../../storage/index.js'

interface MachineClocks extends Clock {
  /** Time since boot, including sleep. It cannot be set. Each call reads a file. */
  uptimeMs(): number
}

export type ClockJumpEvent =
  | { readonly kind: 'held back'; readonly aheadMs: number }
  /** The jump has lasted long enough, or the other nodes confirm it. */
  | { readonly kind: 'accepted' }
  | { readonly kind: 'back to normal' }

interface JumpGuardOptions {
  /** The anchor (an accepted time and its uptime) saved earlier in this boot. If null, the wall clock is accepted. */
  readonly known: ClockAnchor | null
  readonly report?: (event: ClockJumpEvent) => void
  /** The longest time a jump must last to be accepted. */
  readonly patienceMs?: number
  /** Jumps this soon after boot are accepted at once: the time service may still be setting the clock. */
  readonly settlesWithinMs?: number
}

/** Jumps up to this size are accepted at once. They are too small to matter for deadlines in log time. */
export const smallJumpMs = 10_000
export const patienceMsDefault = 60 * 60 * 1000
/** Smaller differences are ignored, because some machines report uptime in whole seconds. */
const sameMs = 1000
/** Wall clock and uptime are compared at this interval, and whenever the wall clock jumps. */
export const sampleEveryMs = 1000
/** The most that one sample adds to a jump's duration. A paused process cannot know what the clock showed meanwhile. */
const seenMsMax = 5 * sampleEveryMs

/** A jump that is not accepted yet: forward (`side` 1) or backward (-1). An offset is wall time minus uptime. */
interface PendingJump {
  readonly side: 1 | -1
  /** The offset closest to the accepted one that was seen since the jump. */
  readonly nearest: number
  readonly seenMs: number
}

interface Sample {
  readonly monotonicMs: number
  readonly wallMs: number
  readonly uptimeMs: number
}

export class JumpGuardedClock implements Clock, ClockTrust {
  readonly #clocks: MachineClocks
  readonly #report: (event: ClockJumpEvent) => void
  readonly #patienceMs: number
  readonly #settlesWithinMs: number
  /** Accepted time minus uptime. */
  #offset: number
  #jump: PendingJump | null = null
  #heldBackSince: number | null = null
  #last: Sample

  constructor(clocks: MachineClocks, options: JumpGuardOptions) {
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

  /** Returns the wall time, without any jump that is not accepted yet. */
  wallMs(): number {
    const wallMs = this.#clocks.wallMs()
    const passedMs = this.#clocks.monotonicMs() - this.#last.monotonicMs
    const movedMs = wallMs - this.#last.wallMs - passedMs
    if (passedMs >= sampleEveryMs || Math.abs(movedMs) >= sameMs) {
      this.sample()
      return this.#guardedMs(this.#last)
    }
    return this.#guardedMs({ ...this.#last, wallMs, uptimeMs: this.#last.uptimeMs + passedMs })
  }

  /** Compares the clocks. Must be called every {@link sampleEveryMs}, because `wallMs` may go uncalled for long. */
  sample(): void {
    const before = this.#last
    this.#last = this.#read()
    this.#compare(Math.min(Math.max(0, this.#last.uptimeMs - before.uptimeMs), seenMsMax))
  }

  /**
   * Accepts a jump up to `ms`, a log time that a majority of the nodes has signed. This spares the wait after a
   * suspend, or when only this node saw a jump. A time beyond the own wall clock is ignored.
   */
  attested(ms: number): void {
    if (this.#heldBackSince === null) return
    this.sample()
    const { wallMs, uptimeMs } = this.#last
    // Ignore differences within clock noise, or the nodes would keep pushing each other forward.
    if (ms > wallMs || ms <= uptimeMs + this.#offset + sameMs) return
    this.#offset = ms - uptimeMs
    this.#jump = null
    this.#noteJump(true)
  }

  facts(): OwnClockFacts {
    this.sample()
    const heldBackSince = this.#heldBackSince
    return { wallAheadMs: heldBackSince === null ? 0 : Math.round(this.#aheadMs), heldBackSince }
  }

  /** Returns the anchor to save for the next process of this boot. */
  anchor(): ClockAnchor {
    const { uptimeMs } = this.#last
    return { uptimeMs, timeMs: uptimeMs + this.#offset }
  }

  /** Reads the uptime first, so that a pause between the reads looks like a forward jump, which is the safe error. */
  #read(): Sample {
    const uptimeMs = this.#clocks.uptimeMs()
    const monotonicMs = this.#clocks.monotonicMs()
    return { uptimeMs, monotonicMs, wallMs: this.#clocks.wallMs() }
  }

  #guardedMs(now: Sample): number {
    const acceptedMs = now.uptimeMs + this.#offset
    return now.wallMs - acceptedMs > smallJumpMs ? Math.floor(acceptedMs) : now.wallMs
  }

  get #aheadMs(): number {
    return offsetOf(this.#last) - this.#offset
  }

  /** `seenMs` is the observed time since the previous sample. */
  #compare(seenMs: number): void {
    const aheadMs = this.#aheadMs
    const jump =
      Math.abs(aheadMs) < sameMs
        ? null
        : continued(this.#jump, offsetOf(this.#last), aheadMs > 0 ? 1 : -1, seenMs)
    const jumpMs = jump === null ? 0 : Math.abs(jump.nearest - this.#offset)
    const isSettling = this.#last.uptimeMs < this.#settlesWithinMs
    const hasLasted =
      jump !== null && (isSettling || jump.seenMs >= Math.min(jumpMs, this.#patienceMs))
    if (hasLasted) this.#offset = jump.nearest
    this.#jump = hasLasted ? null : jump
    this.#noteJump(hasLasted)
  }

  /** `isAccepted` is true if the accepted offset moved, false if the wall clock did. */
  #noteJump(isAccepted: boolean): void {
    const isIgnored = this.#aheadMs > smallJumpMs
    if (isIgnored === (this.#heldBackSince !== null)) return
    this.#heldBackSince = isIgnored ? this.#guardedMs(this.#last) : null
    if (isIgnored) this.#report({ kind: 'held back', aheadMs: Math.round(this.#aheadMs) })
    else this.#report({ kind: isAccepted ? 'accepted' : 'back to normal' })
  }
}

const offsetOf = ({ wallMs, uptimeMs }: Sample): number => wallMs - uptimeMs

function continued(
  jump: PendingJump | null,
  offset: number,
  side: PendingJump['side'],
  seenMs: number,
): PendingJump {
  if (jump?.side !== side) return { side, nearest: offset, seenMs: 0 }
  const nearest = side > 0 ? Math.min(jump.nearest, offset) : Math.max(jump.nearest, offset)
  return { side, nearest, seenMs: jump.seenMs + seenMs }
}

/** Keeps the anchor for the next process of the same boot. */
export interface ClockAnchorStore {
  read(): Promise<ClockAnchor | null>
  write(anchor: ClockAnchor): Promise<void>
}

interface OwnClock {
  readonly clock: JumpGuardedClock
  /** Resolves when the last write has finished. */
  stop(): Promise<void>
}

/** After a boot, time services correct the clock within a minute or two. */
const settlesWithinMs = 3 * 60 * 1000
/** The anchor is saved again when the accepted offset has moved this much. */
const movedMs = 1000

const machineClocks: MachineClocks = { ...systemClock, uptimeMs: () => uptime() * 1000 }

/** Starts the clock of a running node. It samples periodically, logs jumps and saves its anchor. */
export async function startOwnClock(store: ClockAnchorStore, log: Logger): Promise<OwnClock> {
  const known = await store.read()
  const clock = new JumpGuardedClock(machineClocks, {
    known,
    settlesWithinMs,
    report: (event) => logJump(log, event),
  })
  let written = known
  let writing: Promise<void> | null = null
  const save = (): Promise<void> => {
    const anchor = clock.anchor()
    if (writing !== null) return writing
    if (written !== null && Math.abs(offsetChangeMs(anchor, written)) < movedMs)
      return Promise.resolve()
    written = anchor
    writing = store.write(anchor).catch((error: unknown) => {
      log.warn(
        { error },
        'cannot save clock.json: after a restart the node will trust the system clock',
      )
    })
    return writing.finally(() => {
      writing = null
    })
  }
  await save()
  const endRounds = inRounds(systemClock, sampleEveryMs, () => {
    clock.sample()
    void save()
  })
  return {
    clock,
    stop: async () => {
      endRounds()
      await writing
    },
  }
}

const offsetChangeMs = (one: ClockAnchor, other: ClockAnchor): number =>
  one.timeMs - one.uptimeMs - (other.timeMs - other.uptimeMs)

function logJump(log: Logger, event: ClockJumpEvent): void {
  switch (event.kind) {
    case 'held back':
      log.warn(
        { aheadMs: event.aheadMs },
        'the system clock has jumped ahead: ignoring the jump for now',
      )
      return
    case 'accepted':
      log.warn('clock jump accepted: the clock stayed ahead, or the other nodes agree with it')
      return
    case 'back to normal':
      log.info('the system clock is back to normal')
  }
}
