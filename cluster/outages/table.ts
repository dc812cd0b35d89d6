/** Holds the results against the goal, and prints them as a Markdown table. */
import type { Outage } from './changes.js'
import { fleetSize } from './fleet.js'
import type { Replayed } from './replay.js'

const unitsMax = fleetSize / 10
const lastedMsMax = 15_000

/** True if the nodes rolled the change back before it harmed more than a tenth of the units. */
export function isContained({ noticed, units }: Replayed): boolean {
  return noticed !== null && units <= unitsMax
}

export function meetsGoal(replayed: Replayed): boolean {
  return isContained(replayed) && replayed.lastedMs <= lastedMsMax
}

export function harmText({ units, lastedMs }: Replayed): string {
  return units === 0 ? 'none' : `${units} for ${(lastedMs / 1000).toFixed(1)} s`
}

export interface Row {
  readonly outage: Outage
  readonly staged: Replayed
  readonly atOnce: Replayed | undefined
}

export function tableOf(rows: readonly Row[]): string {
  const head = ['outage', 'noticed by', `units harmed, of ${fleetSize}`, 'without stages', 'goal']
  const cells = rows.map(({ outage, staged, atOnce }) => [
    `${outage.like}: ${outage.cause}`,
    staged.noticed ?? 'nothing; a person rolled back',
    harmText(staged),
    atOnce === undefined ? '-' : harmText(atOnce),
    meetsGoal(staged) ? 'met' : '**missed**',
  ])
  const lines = [head, head.map(() => '---'), ...cells]
  return lines.map((line) => `| ${line.join(' | ')} |`).join('\n')
}
