/** Prints the results as Markdown tables. */
import { markdownOf } from '../harness/markdown.js'
import type { Outage } from './changes.js'
import { fleetSize } from './fleet.js'
import type { Harm } from './harm.js'
import { programFleetSize } from './programs/program-fleet.js'
import type { StoryResult } from './programs/replay-story.js'
import type { Replayed } from './replay.js'

/** True if the nodes rolled the change back before it harmed more than a tenth of the replicas. */
export function isContained({ noticed, units }: Replayed, size = fleetSize): boolean {
  return noticed !== null && units <= size / 10
}

export function harmText({ units, lastedMs }: Harm): string {
  return units === 0 ? 'none' : `${units} for ${(lastedMs / 1000).toFixed(1)} s`
}

export interface Row {
  readonly outage: Outage
  readonly staged: Replayed
  readonly atOnce: Replayed | undefined
}

export function tableOf(rows: readonly Row[]): string {
  const head = ['outage', 'noticed by', `replicas harmed, of ${fleetSize}`, 'without stages']
  const cells = rows.map(({ outage, staged, atOnce }) => [
    `${outage.like}: ${outage.cause}`,
    staged.noticed ?? 'nothing; a person rolled back',
    harmText(staged),
    atOnce === undefined ? '-' : harmText(atOnce),
  ])
  return markdownOf(head, cells)
}

/** Time is left out, since it depends on the machine. */
export function hasEndedWell({ outage, harmless, through, harmed }: StoryResult): boolean {
  return through === harmless && harmed === 0 && (!outage || isContained(outage, programFleetSize))
}

export function storyCells(result: StoryResult): readonly string[] {
  const { story, outage, harmless, through, harmed, mostDown } = result
  const harms = [
    ...(outage ? [harmText(outage)] : []),
    ...(outage?.noticed === null ? ['a person rolled back'] : []),
    ...(harmed > 0 ? [`${harmed} by harmless changes`] : []),
  ]
  return [
    `\`${story.name}\``,
    `${story.program}: ${story.what}`,
    harms.join('; ') || 'none',
    String(mostDown),
    `${through} of ${harmless}`,
  ]
}

export function storyTableOf(results: readonly StoryResult[]): string {
  const head = ['replay', 'what happens', 'replicas harmed', 'most down', 'harmless through']
  return markdownOf(head, results.map(storyCells))
}
