/**
 * Evaluates blame on ChangeRCA (FSE 2024) by its authors' protocol: which of several simultaneous rollouts caused the
 * incident?
 */
import type { SuspectVerdict } from '../../../src/domain/incidents/blame/blame.js'
import type { Incident, Suspect } from '../../../src/domain/incidents/blame/incident.js'
import { blame } from '../../../src/domain/incidents/index.js'
import { readCases, type Case } from './changerca-data.js'
import { rankFigures, rankOf, formatInterval, type RankFigures } from './ranks.js'
import type { Section } from './section.js'

type Ranker = (incident: Incident, guilty: string) => number

export async function evaluateChangeRca(folder: string): Promise<Section> {
  const cases = readCases(folder)
  const days = [...new Set(cases.map(dayOf))].sort()
  const evaluate = (from: readonly Case[], ranker: Ranker): RankFigures =>
    rankFigures(from.map(({ incident, guilty }) => ranker(incident, guilty)))
  const rows: Record<string, RankFigures> = {
    ...Object.fromEntries(
      days.map((day) => [
        `blame, ${day}`,
        evaluate(
          cases.filter((one) => dayOf(one) === day),
          byBlame,
        ),
      ]),
    ),
    blame: evaluate(cases, byBlame),
    'most recent change first': evaluate(cases, byRecency),
  }
  return {
    title: 'changerca: which of several changes at once did it',
    protocol: [
      'Known: alert, alerted service, call graph, success of calls and pods, stages of the rollouts.',
      'The ranker sees nothing that is later than the alert, be it by a second.',
      'A tie counts against us. Between: 95 % interval of HR@1 (Wilson).',
      'Published for all 51 cases: ChangeRCA HR@1 .882, HR@3 1.000, mean rank 1.137.',
    ],
    tables: [
      {
        caption: 'share of the cases in which the guilty change is first, or among the first three',
        columns: ['ranker', 'cases', 'HR@1', 'between', 'HR@3', 'mean rank'],
        rows: Object.entries(rows).map(([name, figures]) => [
          name,
          String(figures.cases),
          figures.hitAt1,
          formatInterval(figures.hitAt1Between),
          figures.hitAt3,
          figures.meanRank,
        ]),
        digits: 3,
      },
    ],
    json: Object.fromEntries(Object.entries(rows).map(([name, figures]) => [name, { ...figures }])),
  }
}

/** Cases are named after their day: `2023-09-22_1`. */
const dayOf = ({ name }: Case): string => name.split('_')[0] ?? name

function byBlame(incident: Incident, guilty: string): number {
  const { ranking } = blame(incident)
  const right = ranking.find(({ id }) => id === guilty)
  if (right === undefined) return ranking.length + 1
  const isClear = ({ vetoes }: SuspectVerdict): number => Number(vetoes.length === 0)
  return rankOf(ranking, right, (other) =>
    isClear(other) === isClear(right)
      ? other.score >= right.score
      : isClear(other) > isClear(right),
  )
}

function byRecency({ alert, suspects }: Incident, guilty: string): number {
  const latest = ({ stages }: Suspect): number =>
    Math.max(0, ...stages.map(({ at }) => at).filter((at) => at <= alert.at))
  const right = suspects.find(({ id }) => id === guilty)
  if (right === undefined) return suspects.length + 1
  return rankOf(suspects, right, (other) => latest(other) >= latest(right))
}
