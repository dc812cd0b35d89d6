/** Plays the replicas of one edge, in plain reports of many replicas, so that the load costs little to make. */
import { setTimeout as delay } from 'node:timers/promises'
import { limits, type RequestCounts } from '../../../src/core/approval/index.js'
import type { EdgeStatus } from '../../../src/daemons/edge/index.js'

export const prefix = '/prod/fleet/'
const everyMs = 2000

export async function statusOf(url: string): Promise<EdgeStatus> {
  return (await (await fetch(`${url}/status`)).json()) as EdgeStatus
}

/** Five requests a second, of which one in a thousand fails. */
function countsAt(ms: number): RequestCounts {
  const second = Math.floor(ms / 1000)
  const durations = [0, 1, 3, 1, 0, 0, 0, 0, 0, 0].map((share) => share * second)
  return { total: 5 * second, errors: Math.floor(second / 200), durations }
}

/**
 * Reports until the signal aborts. Every replica reports the edge's latest revision, so each step of a rollout is news of
 * all replicas, and not only of those that it reaches.
 */
export async function report(
  url: string,
  names: readonly string[],
  signal: AbortSignal,
  isCounting: () => boolean,
): Promise<void> {
  const { reportUnitsMax } = limits
  while (!signal.aborted) {
    const due = delay(everyMs)
    const { revision } = await statusOf(url)
    const requests = isCounting() ? countsAt(performance.now()) : undefined
    for (let at = 0; at < names.length; at += reportUnitsMax) {
      const units = names
        .slice(at, at + reportUnitsMax)
        .map((unit) => ({ unit, reads: [prefix], revision, requests }))
      const body = JSON.stringify({ everyMs, units })
      const answer = await fetch(`${url}/reports`, { method: 'POST', body })
      if (!answer.ok) throw new Error(`An edge refused a report: ${await answer.text()}`)
    }
    await due
  }
}
