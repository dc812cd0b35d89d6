/** Replays scenarios one after another, and prints their table. */
import { markdownOf } from '../../harness/markdown.js'
import { harmText } from '../table.js'
import { findMissingPackages } from './programs.js'
import { replayScenario, type ScenarioResult } from './replay-scenario.js'
import type { Scenario } from './scenarios.js'

export interface Table {
  readonly columns: Readonly<Record<string, (result: ScenarioResult) => string | number>>
  readonly isGood: (result: ScenarioResult) => boolean
  /** What the good rows have in common. */
  readonly summary: string
}

const harmCell = ({ harm, isStillHarmed }: ScenarioResult): string =>
  isStillHarmed ? `${harm.units}, to the end` : harmText(harm)

function toldCell({ notices, advice }: ScenarioResult): string {
  const ways = [
    ...(notices.length > 0 ? ['a notification'] : []),
    ...(advice.length > 0 ? ['`show`'] : []),
  ]
  return ways.join(' and ') || 'nothing'
}

export const harmfulTable: Table = {
  columns: {
    'replicas harmed': harmCell,
    'fewest serving': (result) => result.fewestServing,
    'rolled back': (result) => result.rolledBack,
  },
  isGood: ({ harm, isStillHarmed, rolledBack }) =>
    rolledBack === 'by the nodes' && harm.units <= 1 && !isStillHarmed,
  summary: 'harmful changes were rolled back by the nodes, and harmed at most one replica',
}

export const accidentTable: Table = {
  columns: {
    'healthy replicas harmed': harmCell,
    'fewest serving': (result) => result.fewestServing,
    'rolled back': (result) => result.rolledBack,
    'serving the change at the end': (result) => result.changed,
    'people told by': toldCell,
  },
  isGood: ({ harm }) => harm.units === 0,
  summary: 'accidents passed without harm to a healthy replica',
}

/** Returns false if a replay broke off. If the scenarios were chosen by name, a miss or a skipped one counts too. */
export async function replayTable(
  table: Table,
  scenarios: readonly Scenario[],
  isNamed: boolean,
): Promise<boolean> {
  if (scenarios.length === 0) return true
  const rows: (readonly string[])[] = []
  const results: ScenarioResult[] = []
  for (const scenario of scenarios) {
    const { name, program, what } = scenario
    const missing = findMissingPackages(program)
    if (missing !== undefined) {
      console.log(`${name} is skipped, because a program is missing: apt-get install ${missing}`)
      continue
    }
    const about = [`\`${name}\``, `${program}: ${what}`]
    try {
      const result = await replayScenario(scenario)
      const row = [...about, ...Object.values(table.columns).map((cell) => String(cell(result)))]
      console.log(row.join('; '))
      for (const { type, text } of result.notices) console.log(`  ${type}: ${text}`)
      for (const step of result.advice) console.log(`  show: ${step}`)
      results.push(result)
      rows.push(row)
    } catch (thrown) {
      console.error(`${name} broke off:`, thrown)
      rows.push([...about, 'the replay broke off'])
    }
  }
  const good = results.filter(table.isGood).length
  if (rows.length > 0) {
    console.log(
      `\n${markdownOf(['replay', 'what happens', ...Object.keys(table.columns)], rows)}\n`,
    )
    console.log(`${good} of ${rows.length} ${table.summary}.`)
  }
  return isNamed ? good === scenarios.length : results.length === rows.length
}
