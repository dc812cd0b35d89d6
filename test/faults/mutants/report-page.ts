/** The page that `--report` writes: each mutant, what caught it, and how long that took. */
import { isCaught, type MutantResult } from './hunt.js'

export interface ReportInfo {
  /** Simulator seeds per mutant. */
  readonly seeds: number
  readonly commit: string
  readonly date: string
}

export function mutantsPage(hunted: readonly MutantResult[], by: ReportInfo): string {
  const caught = hunted.filter(isCaught).length
  const short = hunted.filter(({ cutShort }) => cutShort).length
  const seconds = hunted.reduce((sum, each) => sum + each.scenarioSeconds + each.seedSeconds, 0)
  return `# Mutants

Known protocol bugs, put into the source one at a time to see the tests notice them: a suite that
cannot fail proves nothing. \`npm run mutants\` plants each as an exact change of one file and runs
every scenario and the simulator against it; it fails when one
survives or cannot be hunted, as when a change no longer fits its file. \`npm run mutants -- --only "NAME"\`
runs one alone, or those whose name contains that.
The ten in bold run with every merge (\`--ten\`).

${caught} of ${hunted.length} caught, at commit ${by.commit} on ${by.date}, in ${Math.round(seconds)} s of two side by side, with up to
${by.seeds} seeds each: of the simulator's core, or of whole clusters (c) where the bug lies outside of the core.
"Scenario" is the first that fails with the bug in (\`--all\` finds every one that does), "Seed" the
first seed; "none of 20" says how many held. The times are those until then, of a machine with other
work beside it.${short === 0 ? '' : ` ${short} hunts of the simulator were cut short by their time limit; their rows say so.`}

| Mutant | What it breaks | Known from | Scenario | s | Seed | s |
| --- | --- | --- | --- | --- | --- | --- |
${hunted.map(rowOf).join('\n')}
`
}

function rowOf(each: MutantResult): string {
  const { mutant, notHunted, scenarios, scenarioSeconds, seedSeconds } = each
  const cells = [
    mutant.ten === true ? `**${mutant.name}**` : mutant.name,
    mutant.breaks,
    mutant.source,
    notHunted === null ? scenarios.join(', ') || 'none' : `not hunted: ${notHunted}`,
    scenarioSeconds.toFixed(1),
    seedOf(each),
    seedSeconds.toFixed(1),
  ]
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
}

function seedOf({ mutant, seed, seedsRan, cutShort }: MutantResult): string {
  const level = mutant.level === undefined ? '' : ' (c)'
  if (seed !== null) return `${seed}${level}`
  if (seedsRan === 0 && !cutShort) return 'not tried'
  return `none of ${seedsRan}${level}${cutShort ? ', cut short' : ''}`
}
