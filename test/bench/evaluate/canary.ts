/** Measures how often a healthy change is flagged during a staged rollout, and how soon a bad one is detected. */
import { harmed, healthy, worseAfter } from '../../domain/incidents/fleets.js'
import type { Section } from './section.js'

/** These seeds were not used while the method was developed. */
const seeds = Array.from({ length: 200 }, (_, at) => 7000 + at)
const fleet = { units: 20, having: 2 }
/** Twenty minutes of five-second intervals. Each interval is evaluated. */
const stageRounds = 240

export function evaluateCanary(): Section {
  const rows = Object.entries(healthy).map(([signal, measuredBy]) => {
    const wrong = seeds.filter(
      (seed) => worseAfter({ ...fleet, measured: measuredBy(seed) }, stageRounds) !== undefined,
    ).length
    const found = seeds
      .flatMap((seed) => {
        const measured = harmed(measuredBy(seed), 1, 50, (unit) => unit < fleet.having)
        return worseAfter({ ...fleet, measured }, stageRounds) ?? []
      })
      .sort((a, b) => a - b)
    return { signal, wrong, found: found.length, median: found[found.length >> 1] ?? null }
  })
  return {
    title: 'canary: units with a change beside those without it, on fleets that are made up',
    protocol: [
      `${seeds.length} fleets a row of ${fleet.units} units, ${fleet.having} of which have the change; a stage of ${stageRounds} intervals, judged at each (test/domain/incidents/fleets.ts).`,
      'Harm adds 50 to each unit that has the change. A healthy one has 50 to 150, and of rare failures mostly 0.',
    ],
    tables: [
      {
        caption: `of ${seeds.length}: healthy changes called worse, bad ones found, and after how many intervals (median)`,
        columns: ['signal', 'wrong', 'found', 'after'],
        rows: rows.map(({ signal, wrong, found, median }) => [signal, wrong, found, median]),
        digits: 0,
      },
    ],
    json: { signals: rows },
  }
}
