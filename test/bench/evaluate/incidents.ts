/** Measures on synthetic incidents how often blame names the guilty change, and how often an innocent one. */
import { blame } from '../../../src/domain/incidents/index.js'
import { kinds, makeIncident } from '../../domain/incidents/incidents.js'
import { formatInterval, wilson } from './ranks.js'
import type { Section } from './section.js'

/** Twenty incidents of each kind. These seeds were not used while the method was developed. */
const seeds = Array.from({ length: 20 }, (_, at) => 5000 + at)

export async function evaluateIncidents(): Promise<Section> {
  const rows = kinds.map((kind) => {
    const results = seeds.map((seed) => {
      const { guilty, incident } = makeIncident(kind, seed)
      const { culprit, ranking } = blame(incident)
      return { guilty, culprit, first: ranking[0]?.id }
    })
    return {
      kind,
      first: results.filter(({ guilty, first }) => guilty !== undefined && first === guilty).length,
      right: results.filter(({ guilty, culprit }) => culprit !== undefined && culprit === guilty)
        .length,
      wrong: results.filter(({ guilty, culprit }) => culprit !== undefined && culprit !== guilty)
        .length,
      guilty: results.filter(({ guilty }) => guilty !== undefined).length,
    }
  })
  const sum = (of: 'right' | 'wrong' | 'guilty'): number =>
    rows.reduce((total, row) => total + row[of], 0)
  const right = sum('right')
  const named = sum('right') + sum('wrong')
  const guilty = sum('guilty')
  const between = wilson(right, named)
  const figures = { precision: right / named, recall: right / guilty }
  return {
    title: 'incidents: which change did it, when one did, in incidents that are made up',
    protocol: [
      `Ten services that call each other, rollouts at once, ${seeds.length} incidents of each kind (test/domain/incidents/incidents.ts).`,
      'They show what the method does with faults of known kinds, not how often such faults are.',
      `Precision ${figures.precision.toFixed(3)} (95 %: ${formatInterval(between)}), recall ${figures.recall.toFixed(3)}.`,
    ],
    tables: [
      {
        caption:
          'incidents in which the guilty change is first, called the culprit, another one is',
        columns: ['kind', 'incidents', 'first', 'culprit', 'wrong culprit'],
        rows: rows.map((row) => [
          row.kind,
          seeds.length,
          row.guilty === 0 ? null : row.first,
          row.guilty === 0 ? null : row.right,
          row.wrong,
        ]),
        digits: 0,
      },
    ],
    json: { ...figures, precisionBetween: [...between], kinds: rows },
  }
}
