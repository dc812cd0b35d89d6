/** The clock of a replica, which a test replaces, and time limits for the code of a service. */
import { setTimeout as delay } from 'node:timers/promises'
import { steadyNow } from '../../base/steady-time.js'

export interface ReplicaClock {
  /** It never jumps, so it measures durations. As a date, it is as right as the wall clock was at the start. */
  now(): number
  /** The wall clock, if that can differ from `now`. */
  wallMs?(): number
  /** Returns early if the signal aborts. It does not keep the process alive. */
  pause(ms: number, signal: AbortSignal): Promise<void>
}

export const realClock: ReplicaClock = {
  now: steadyNow,
  wallMs: () => Date.now(),
  pause: (ms, signal) => delay(ms, undefined, { signal, ref: false }).catch(() => undefined),
}

/** Rejects if `run` throws, rejects or takes longer. `what` names it in the error. */
export async function withinTime(
  run: () => unknown,
  ms: number,
  what: string,
  clock = realClock,
): Promise<void> {
  const done = new AbortController()
  const late = clock.pause(ms, done.signal).then(() => {
    if (!done.signal.aborted) throw new Error(`${what} took longer than ${ms} ms`)
  })
  try {
    await Promise.race([run(), late])
  } finally {
    done.abort()
  }
}
