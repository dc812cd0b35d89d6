/** Evaluates on PetShop (CLeaR 2024) how well the service that causes a symptom is located. */
import type { Alert } from '../../../src/domain/incidents/blame/incident.js'
import { localise, type BlameOrigin } from '../../../src/domain/incidents/blame/localise.js'
import {
  readScenarios,
  seriesOf,
  type Issue,
  type Metrics,
  type Scenario,
  type Symptom,
} from './petshop-data.js'
import { rankFigures, rankOf, type RankFigures } from './ranks.js'
import type { Section } from './section.js'

/** A window has as many rows as an issue: 25 minutes. */
const windowRows = 5

interface Figures extends RankFigures {
  /** The share of calm windows in which no service is named. */
  readonly specificity: number
  readonly calmWindows: number
}

export async function evaluatePetShop(folder: string): Promise<Section> {
  const rows = new Map<string, Figures>()
  for (const scenario of readScenarios(folder)) {
    for (const metric of [
      ...new Set(scenario.issues.map(({ symptom }) => symptom.metric)),
    ].sort()) {
      const issues = scenario.issues.filter(({ symptom }) => symptom.metric === metric)
      rows.set(`${scenario.name}, ${metric}`, evaluate(scenario, issues))
    }
  }
  return {
    title: 'petshop: in which service a symptom begins',
    protocol: [
      'Known: the alerted service and its metric, the call graph, calm metrics, and the whole 25 minutes of the issue.',
      'Top-k: the service with the fault is among the first k named; a tie counts against us, and naming nobody is a miss.',
      'Specificity: the share of 25 calm minutes for which nobody is named (second half of the calm metrics, the rows before known).',
      'Where all issues have the same fault, as in the part that trains, a constant answer would be right each time: ours knows no names.',
    ],
    tables: [
      {
        caption: 'by traffic and metric of the symptom',
        columns: ['scenario', 'issues', 'top-1', 'top-3', 'specificity', 'calm windows'],
        rows: [...rows].map(([name, figures]) => [
          name,
          String(figures.cases),
          figures.hitAt1,
          figures.hitAt3,
          figures.specificity,
          String(figures.calmWindows),
        ]),
        digits: 3,
      },
    ],
    json: Object.fromEntries([...rows].map(([name, figures]) => [name, { ...figures }])),
  }
}

function evaluate(scenario: Scenario, issues: readonly Issue[]): Figures {
  const ranks = issues.map(({ symptom, rootCause, metrics }) => {
    const origins = originsOf(scenario, symptom, [scenario.calm, following(scenario.calm, metrics)])
    const right = origins.find(({ service }) => service === rootCause)
    if (right === undefined) return scenario.calm.services.length
    return rankOf(origins, right, (other) => other.share >= right.share)
  })
  const symptoms = new Map(issues.map(({ symptom }) => [JSON.stringify(symptom), symptom]))
  const calm = [...symptoms.values()].flatMap((symptom) =>
    calmWindows(scenario.calm).map((known) => originsOf(scenario, symptom, [known]).length === 0),
  )
  return {
    ...rankFigures(ranks),
    specificity: calm.filter(Boolean).length / calm.length,
    calmWindows: calm.length,
  }
}

/** Returns the services in which the symptom of the last window may originate. */
function originsOf(
  { calls }: Scenario,
  symptom: Symptom,
  known: readonly Metrics[],
): readonly BlameOrigin[] {
  const times = known.flatMap((stretch) => stretch.times)
  const alert: Alert = {
    at: times.at(-1) ?? 0,
    service: symptom.service,
    signal: symptom.metric,
    direction: symptom.metric === 'availability' ? 'down' : 'up',
  }
  return localise(alert, times.at(-windowRows) ?? 0, calls, seriesOf(known, symptom))
}

/** Shifts an issue to directly after the calm period. The two were recorded months apart. */
function following({ times }: Metrics, issue: Metrics): Metrics {
  const begin = issue.times[0] ?? 0
  const end = times.at(-1) ?? 0
  const interval = (issue.times[1] ?? begin) - begin
  return { ...issue, times: issue.times.map((at) => at - begin + end + interval) }
}

/** Returns, for each window in the second half of the calm period, the metrics up to its end. */
function calmWindows(calm: Metrics): readonly Metrics[] {
  const half = Math.floor(calm.times.length / 2)
  const count = Math.floor((calm.times.length - half) / windowRows)
  return Array.from({ length: count }, (_, at) => ({
    ...calm,
    times: calm.times.slice(0, half + (at + 1) * windowRows),
  }))
}
