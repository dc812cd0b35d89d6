/**
 * The consensus core in real time. It is told how many ticks have passed whenever something happens to it, and one
 * timer waits for its next deadline.
 *
 * Time beyond a deadline is dropped: the event loop stood still (a long garbage collection, SIGSTOP), and a node must
 * not take its own pause for the silence of others. A deadline is reached only by the timer, after the sockets were
 * drained, since the word that would move it may wait unread in the kernel.
 */
import type { Event, Output, Raft } from '../../raft/index.js'
import type { Clock, Defer } from '../ports/index.js'

interface TimedCorePorts {
  readonly raft: Pick<Raft, 'step' | 'takeOutput' | 'ticksUntilDue'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  readonly defer: Defer
  readonly ticks: { readonly tickMs: number; readonly heartbeatTicks: number }
}

interface TimeListener {
  /** A `tick` is to be stepped; how many ticks it stands for is worked out then. */
  readonly due: () => void
  /** The event loop stood still for at least so long. */
  readonly stood: (ms: number) => void
}

export class TimedCore {
  readonly #ports: TimedCorePorts
  /** Less than this is no pause, and not worth moving the timer for. */
  readonly #slackMs: number
  /** Null while time does not run. */
  #listener: TimeListener | null = null
  #countedMs = 0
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

  takeOutput(): Output | null {
    const output = this.#ports.raft.takeOutput()
    this.#arm()
    return output
  }

  /** The ticks that have passed, up to `shortOf` ticks before the deadline. */
  #count(shortOf: number): number {
    if (this.#listener === null) return 0
    const { raft, clock } = this.#ports
    const { tickMs } = this.#ports.ticks
    const passed = Math.floor((clock.monotonicMs() - this.#countedMs) / tickMs)
    if (passed <= 0) return 0
    const untilDue = raft.ticksUntilDue()
    const droppedMs = Math.max(0, passed - untilDue) * tickMs
    if (droppedMs > this.#slackMs) this.#listener.stood(droppedMs)
    const ticks = Math.max(0, Math.min(passed, untilDue - shortOf))
    this.#countedMs += droppedMs + ticks * tickMs
    return ticks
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
    const due = (): void => this.#listener?.due()
    if (clock.monotonicMs() - atMs <= ticks.tickMs) due()
    // Timers run before sockets in a turn of the loop; two turns later both were looked at.
    else defer(() => defer(due))
  }
}
