/** The report of a soak: its results, commit and machine. */
import type { Figures } from './figures.js'
import { goalsOf } from './goals.js'

export interface PartResult {
  readonly name: string
  readonly command: string
  readonly status: 'passed' | 'failed' | 'not exercised'
  readonly exit: string
  readonly seconds: number
  readonly facts: string
}

export interface SoakResult {
  readonly minutes: number
  readonly seed: number
  readonly commit: string
  /** `YYYY-MM-DD`, UTC. */
  readonly date: string
  readonly machine: string
  readonly parts: readonly PartResult[]
  readonly figures: Figures
}

export function soakPage({ figures, parts, ...about }: SoakResult): string {
  const { sites, surviving } = figures
  const missed = [...sites].filter(([, count]) => count === 0).map(([name]) => name)
  const goals = goalsOf(figures, about.minutes).map(
    ({ what, reached, wanted }) =>
      `| ${what} | ${reached} | ${wanted} | ${reached >= wanted ? 'yes' : 'no'} |`,
  )
  const rows = parts.map(
    ({ name, status, exit, seconds, facts }) =>
      `| ${name} | ${status} | ${exit} | ${seconds} | ${facts.replaceAll('|', '\\|')} |`,
  )
  return `# Soak report

\`npm run soak -- --minutes ${about.minutes} --seed ${about.seed}\` on ${about.date}, at commit ${about.commit}, on ${about.machine}. What the parts do: docs/internals/testing.md.

| goal for this time | reached | wanted | |
|---|---|---|---|
${goals.join('\n')}

${figures.virtualHours.toFixed(1)} hours of virtual time; ${figures.messageFaults} messages lost, late or twice; ${figures.kills} kills of real processes in ${figures.strikes} strikes; ${figures.worlds} worlds searched; ${figures.diskPoints} points at which a disk was cut off or hurt.

| part | verdict | exit | seconds | |
|---|---|---|---|---|
${rows.join('\n')}

Named rare paths of the simulation: ${sites.size - missed.length} of ${sites.size} were taken${missed.length === 0 ? '' : `; not: ${missed.join('; ')}`}.

Mutants: ${figures.mutants - surviving.length} of ${figures.mutants} were caught${surviving.length === 0 ? '' : `; not: ${surviving.join('; ')}`}.
`
}
