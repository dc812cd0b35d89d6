/**
 * Runs asynchronous code in virtual time. Each scheduled event runs in its own `process.nextTick`. Node drains all
 * microtasks between ticks, so every promise chain that an event starts has run before the next event. No real timer or
 * socket is involved.
 */
import type { Schedule } from '../schedule.js'

/** After this many events the real event loop gets a turn, to handle signals and worker messages. */
const eventsPerIteration = 20_000

/**
 * Runs events until `endMs` or until `isOver` returns true, and resolves to their number. Rejects if an event throws.
 */
export function runTurns(
  schedule: Schedule,
  endMs: number,
  isOver: () => boolean = () => false,
): Promise<number> {
  return new Promise((resolve, reject) => {
    let count = 0
    const turn = (): void => {
      try {
        if (isOver()) resolve(count)
        else if (schedule.runNext(endMs)) {
          count += 1
          if (count % eventsPerIteration === 0) setImmediate(turn)
          // Requests the next tick from a microtask. Requested directly, it would run before this event's promises.
          else queueMicrotask(nextIteration)
        } else {
          schedule.nowMs = endMs
          resolve(count)
        }
      } catch (thrown) {
        reject(thrown instanceof Error ? thrown : new Error(String(thrown)))
      }
    }
    const nextIteration = (): void => {
      process.nextTick(turn)
    }
    // The caller may itself be in a tick or callback, where a new tick would run before its pending promises.
    queueMicrotask(nextIteration)
  })
}
