/** Closed-loop load of prepared calls. It ends when the work or the time runs out. */
import { median } from '../cost.js'
import type { Call, Lane, System } from './system.js'

export interface Rate {
  readonly calls: number
  readonly perSecond: number
  readonly p50Ms: number
}

/** Deals about `count` calls out to `clients` lanes. */
export function lanesOf(count: number, clients: number, prepare: () => Call): readonly Lane[] {
  const length = Math.max(1, Math.ceil(count / clients))
  return Array.from({ length: clients }, () => Array.from({ length }, () => [prepare()]))
}

/** Runs all lanes at once. No lane begins new work after `secondsMax`. If one call fails, there is no rate. */
export async function rateOf(lanes: readonly Lane[], secondsMax = Infinity): Promise<Rate> {
  const latencies: number[] = []
  const begin = performance.now()
  const until = begin + secondsMax * 1000
  await Promise.all(
    lanes.map(async (lane) => {
      for (const work of lane) {
        if (performance.now() > until) return
        for (const call of work) {
          const sentAt = performance.now()
          await call()
          latencies.push(performance.now() - sentAt)
        }
      }
    }),
  )
  const seconds = (performance.now() - begin) / 1000
  const calls = latencies.length
  return { calls, perSecond: calls / seconds, p50Ms: median(latencies) }
}

/**
 * Commits `entries` commands. They are prepared in portions, so that they do not fill the memory of this process.
 * Throws if it takes longer than `secondsMax`.
 */
export async function fill(
  system: System,
  entries: number,
  secondsMax: number,
  progress: (done: number) => void,
): Promise<void> {
  const portion = 5000
  const until = performance.now() + secondsMax * 1000
  for (let done = 0; done < entries; done += portion) {
    if (performance.now() > until) {
      throw new Error(`only ${done} entries were written in ${secondsMax} s`)
    }
    progress(done)
    const count = Math.min(portion, entries - done)
    const stream = system.streamed(count, 256)
    await rateOf(stream?.lanes ?? system.commands(count, 256))
    await stream?.end()
  }
}
