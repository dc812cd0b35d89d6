/** Measures how often a healthy change is flagged during a staged rollout, and how soon a bad one is detected. */
import { harmed, healthy, worseAfter } from '../../domain/incidents/fleets.js'
import {
  harmful,
  harmless,
  queries,
  secondsUntilWorse,
} from '../../domain/incidents/service-metrics.js'
import { medianOf } from '../../../src/domain/incidents/index.js'
import type { Section, Table } from './section.js'

/** These seeds were not used while the method was developed. */
const seeds = Array.from({ length: 200 }, (_, at) => 52_000 + at)
const fleet = { units: 20, having: 2 }
/** Twenty minutes of five-second intervals. Each interval is evaluated. */
const stageRounds = 240

/** Replicas, and requests in a second on each. */
const sizes = [
  [10, 1],
  [10, 5],
  [10, 20],
  [4, 5],
  [2, 5],
] as const

function stageTable(metric: 'errors' | 'latency'): Table {
  const rows = Object.entries(queries).flatMap(([name, query]) =>
    sizes.map(([replicas, perSecond]): Table['rows'][number] => {
      const service = { metric, query, replicas, perSecond }
      const found = secondsUntilWorse(service, harmful, seeds)
      const blamed = Object.values(harmless).map(
        (story) => secondsUntilWorse(service, story, seeds).length,
      )
      const median = found.length > 0 ? medianOf(found) : null
      return [name, replicas, perSecond, found.length, median, ...blamed]
    }),
  )
  return {
    caption: `${metric}, of ${seeds.length}: bad changes found, after how many seconds (median), and harmless ones called worse`,
    columns: ['query', 'replicas', 'requests/s', 'found', 'after', ...Object.keys(harmless)],
    rows,
    digits: 0,
  }
}

export function evaluateCanary(): Section {
  const errors = stageTable('errors')
  const latency = stageTable('latency')
  const rows = Object.entries(healthy).map(([signal, measuredBy]) => {
    const wrong = seeds.filter(
      (seed) => worseAfter({ ...fleet, measured: measuredBy(seed) }, stageRounds) !== undefined,
    ).length
    const found = seeds
      .flatMap((seed) => {
        const measured = harmed(measuredBy(seed), 1, 50, (replica) => replica < fleet.having)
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
      'In the other tables, one replica has the change for five minutes. Harm raises its errors from 0.1 % to 5 %, or its latency fivefold (test/domain/incidents/service-metrics.ts).',
    ],
    tables: [
      {
        caption: `of ${seeds.length}: healthy changes called worse, bad ones found, and after how many intervals (median)`,
        columns: ['signal', 'wrong', 'found', 'after'],
        rows: rows.map(({ signal, wrong, found, median }) => [signal, wrong, found, median]),
        digits: 0,
      },
      errors,
      latency,
    ],
    json: { signals: rows, errors: errors.rows, latency: latency.rows },
  }
}
