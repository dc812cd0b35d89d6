/** Plays the units of one edge, in plain reports of many units, so that the load costs little to make. */
import { setTimeout as delay } from 'node:timers/promises'
import { limits } from '../../../src/core/approval/index.js'
import type { EdgeStatus } from '../../../src/daemons/edge/index.js'

export const prefix = '/prod/fleet/'
const everyMs = 2000

export async function statusOf(url: string): Promise<EdgeStatus> {
  return (await (await fetch(`${url}/status`)).json()) as EdgeStatus
}

/**
 * Reports until the signal aborts. Every unit reports the edge's latest revision, so each step of a rollout is news of
 * all units, and not only of those that it reaches.
 */
export async function report(
  url: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { reportUnitsMax } = limits
  while (!signal.aborted) {
    const due = delay(everyMs)
    const { revision } = await statusOf(url)
    for (let at = 0; at < names.length; at += reportUnitsMax) {
      const units = names
        .slice(at, at + reportUnitsMax)
        .map((unit) => ({ unit, reads: [prefix], revision }))
      const body = JSON.stringify({ everyMs, units })
      const answer = await fetch(`${url}/reports`, { method: 'POST', body })
      if (!answer.ok) throw new Error(`An edge refused a report: ${await answer.text()}`)
    }
    await due
  }
}
