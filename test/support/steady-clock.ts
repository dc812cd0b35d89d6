import { performance } from 'node:perf_hooks'
import type { Clock } from '../../src/server/node/ports/index.js'

/** The most that one iteration of the event loop advances the clock. */
const stepMsMax = 5

interface Timer {
  readonly atMs: number
  readonly callback: () => void
}

/**
 * Returns a clock for nodes that share one process. It follows real time while the process is idle, and a busy turn of
 * the event loop counts as 1 ms however long it takes. So a loaded machine makes a test slower, but cannot make a
 * leader miss its heartbeats or seem unhealthy. The clock stands still while no timer is set.
 */
export function steadyClock(): Clock {
  const startMs = Date.now()
  const timers = new Set<Timer>()
  let nowMs = 0
  let sleep: { readonly untilMs: number; readonly timeout: NodeJS.Timeout } | null = null

  function planStep(): void {
    const dueMs = Math.min(...Array.from(timers, ({ atMs }) => atMs))
    const stepMs = Math.max(1, Math.min(Math.ceil(dueMs - nowMs), stepMsMax))
    if (sleep !== null && timers.size > 0 && sleep.untilMs <= nowMs + stepMs) return
    clearTimeout(sleep?.timeout)
    sleep = null
    if (timers.size === 0) return
    const idleBeforeMs = performance.nodeTiming.idleTime
    const timeout = setTimeout(() => {
      sleep = null
      const idleMs = Math.ceil(performance.nodeTiming.idleTime - idleBeforeMs)
      step(Math.max(1, Math.min(idleMs, stepMs)))
    }, stepMs)
    sleep = { untilMs: nowMs + stepMs, timeout }
  }

  function step(ms: number): void {
    nowMs += ms
    const due = [...timers].filter(({ atMs }) => atMs <= nowMs).sort((a, b) => a.atMs - b.atMs)
    // An earlier callback may have cancelled the timer.
    for (const timer of due) if (timers.delete(timer)) timer.callback()
    planStep()
  }

  return {
    monotonicMs: () => nowMs,
    wallMs: () => startMs + nowMs,
    after(ms, callback) {
      const timer = { atMs: nowMs + ms, callback }
      timers.add(timer)
      planStep()
      return () => {
        timers.delete(timer)
        planStep()
      }
    },
  }
}
