/**
 * Runs the Raft core in real time. Before each event the core is given the ticks that have passed, and one timer waits
 * for its next deadline.
 *
 * Time beyond a deadline is dropped. It means that the event loop was paused (a long garbage collection, SIGSTOP), and
 * a node must not mistake its own pause for silent peers. Only the timer reaches a deadline, and only after the sockets
 * are drained, because the message that would extend it may be waiting in the kernel.
 */
import type { Event, RaftOutput, Raft } from '../../../core/raft/index.js'
import type { Clock, Defer } from '../ports/index.js'

/** Up to this much of a delay is excused if the process spent it working. A longer iteration can cost the leadership. */
const workedMsMax = 300
/** A process that gets this share of a processor is working. Any busy process sometimes waits for one. */
const workingShareMin = 0.25

interface TimedCorePorts {
  readonly raft: Pick<Raft, 'step' | 'takeOutput' | 'ticksUntilDue'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  readonly defer: Defer
  readonly processorMs?: () => number
  readonly ticks: { readonly tickMs: number; readonly heartbeatTicks: number }
}

interface TimeListener {
  /** Asks for a `tick` event. The number of ticks is computed when the event is stepped. */
  readonly due: () => void
  /** Reports that the event loop was paused for at least `ms`. */
  readonly paused: (ms: number) => void
}

export class TimedCore {
  readonly #ports: TimedCorePorts
  /** Shorter delays are not reported as pauses, and do not move the timer. */
  readonly #slackMs: number
  /** Null before `start` and after `stop`. */
  #listener: TimeListener | null = null
  #countedMs = 0
  /** When the event loop was last seen running. */
  #runningAtMs = 0
  /** The processor time that the process had used by then. */
  #usedMs = 0
  #timer: { readonly atMs: number; readonly cancel: () => void } | null = null

  constructor(ports: TimedCorePorts) {
    this.#ports = ports
    this.#slackMs = (ports.ticks.heartbeatTicks * ports.ticks.tickMs) / 2
  }

  start(listener: TimeListener): void {
    this.#listener = listener
    this.#countedMs = this.#ports.clock.monotonicMs()
    this.#arm()
  }

  stop(): void {
    this.#listener = null
    this.#disarm()
  }

  step(event: Event): void {
    const { raft } = this.#ports
    if (event.kind === 'tick') {
      this.#disarm()
      raft.step({ kind: 'tick', ticks: this.#count(0) })
      return
    }
    const ticks = this.#count(1)
    if (ticks > 0) raft.step({ kind: 'tick', ticks })
    raft.step(event)
  }

  takeOutput(): RaftOutput | null {
    const output = this.#ports.raft.takeOutput()
    this.#arm()
    return output
  }

  /** Consumes the elapsed ticks, stopping `shortOf` ticks before the deadline. */
  #count(shortOf: number): number {
    if (this.#listener === null) return 0
    const { raft, clock } = this.#ports
    const { tickMs } = this.#ports.ticks
    const passed = Math.floor((clock.monotonicMs() - this.#countedMs) / tickMs)
    if (passed <= 0) return 0
    const untilDue = raft.ticksUntilDue()
    const droppedMs = Math.max(0, passed - untilDue) * tickMs
    this.#reportPause(droppedMs)
    const ticks = Math.max(0, Math.min(passed, untilDue - shortOf))
    this.#countedMs += droppedMs + ticks * tickMs
    return ticks
  }

  /**
   * Several short iterations are no pause, and neither is the process's own work. Otherwise readers could make a busy leader
   * look unhealthy, and then each of its successors.
   */
  #reportPause(lateMs: number): void {
    const nowMs = this.#ports.clock.monotonicMs()
    const usedMs = this.#ports.processorMs?.() ?? 0
    const elapsedMs = nowMs - this.#runningAtMs
    const delayMs = Math.min(lateMs, elapsedMs)
    const ranMs = usedMs - this.#usedMs
    const workedMs = ranMs >= workingShareMin * elapsedMs ? delayMs : ranMs
    const pausedMs = delayMs - Math.min(workedMs, workedMsMax)
    this.#usedMs = usedMs
    this.#runningAtMs = nowMs
    if (pausedMs > this.#slackMs) this.#listener?.paused(pausedMs)
  }

  #arm(): void {
    if (this.#listener === null) return
    const { raft, clock, ticks } = this.#ports
    const nowMs = clock.monotonicMs()
    const atMs = Math.max(nowMs, this.#countedMs + raft.ticksUntilDue() * ticks.tickMs)
    if (this.#timer !== null) {
      const earlyMs = atMs - Math.max(nowMs, this.#timer.atMs)
      if (earlyMs > -ticks.tickMs / 2 && earlyMs < this.#slackMs) return
      this.#disarm()
    }
    // Timers count whole milliseconds, and may fire a fraction early.
    const cancel = clock.after(Math.ceil(atMs - nowMs) + 1, () => {
      this.#wake(atMs)
    })
    this.#timer = { atMs, cancel }
  }

  #disarm(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  #wake(atMs: number): void {
    const { clock, defer, ticks } = this.#ports
    const dueAfter = (iterations: number): void => {
      this.#reportPause(clock.monotonicMs() - atMs)
      if (iterations === 0) this.#listener?.due()
      else defer(() => dueAfter(iterations - 1))
    }
    // In an iteration of the event loop, timers run before sockets. After two iterations the sockets have been read.
    dueAfter(clock.monotonicMs() - atMs <= ticks.tickMs ? 0 : 2)
  }
}
