/**
 * `npm run mutants`: injects known protocol bugs, one at a time, and checks that the tests catch them. The last line is
 * always a summary.
 *
 * Exits with 0 if all were caught, and with 2 for invalid options. Exits with 1 if a mutant survives or could not be
 * tested: its text is missing from the source, the scenarios hang, the simulator does not start, or the scenarios fail
 * without a mutant.
 * - `--only NAME`: only mutants whose name contains NAME.
 * - `--ten`: only the ten that run on every merge.
 * - `--seeds N`: simulator seeds per mutant (0 for none).
 * - `--all`: finds every failing scenario, not only the first.
 * - `--jobs N`: mutants tested in parallel (default 2).
 * - `--json`: prints one line of JSON per mutant.
 * - `--report FILE`: writes a Markdown table.
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { mutantsPage } from './report-page.js'
import { baseline, hunt, isCaught, notHunted, type MutantResult } from './hunt.js'
import { allMutants } from './index.js'
import type { Mutant } from './mutant.js'
import { readOptions, type MutantsOptions } from './options.js'
import { jsonOf, summaryOf, textOf } from './report.js'
import { Sandbox } from './sandbox.js'

const root = process.cwd()

function commit(): string {
  try {
    return execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim()
  } catch {
    // There is no commit outside a git checkout.
    return 'unknown'
  }
}

async function work(
  sandbox: Sandbox,
  queue: Mutant[],
  done: MutantResult[],
  options: MutantsOptions,
): Promise<void> {
  for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
    const hunted = await hunt(sandbox, mutant, options)
    console.log(options.json ? jsonOf(hunted) : textOf(hunted, options.seeds))
    done.push(hunted)
  }
}

/** Returns the results in the order of `options.chosen`. */
async function huntAll(options: MutantsOptions): Promise<readonly MutantResult[]> {
  const { chosen, jobs } = options
  const done: MutantResult[] = []
  const sandboxes: Sandbox[] = []
  let whyNot = ''
  try {
    const first = Sandbox.create(root)
    sandboxes.push(first)
    const broken = await baseline(first)
    if (broken !== null) throw new Error(`the scenarios fail without any mutant: ${broken}`)
    while (sandboxes.length < jobs) sandboxes.push(first.clone())
    const queue = [...chosen]
    await Promise.all(sandboxes.map((sandbox) => work(sandbox, queue, done, options)))
  } catch (thrown) {
    whyNot = thrown instanceof Error ? thrown.message : String(thrown)
    console.error(whyNot)
  } finally {
    for (const sandbox of sandboxes) sandbox.close()
  }
  return chosen.map(
    (mutant) => done.find((hunted) => hunted.mutant === mutant) ?? notHunted(mutant, whyNot),
  )
}

async function main(): Promise<number> {
  let options: MutantsOptions
  try {
    options = readOptions(process.argv.slice(2), allMutants)
  } catch (thrown) {
    console.error(thrown instanceof Error ? thrown.message : String(thrown))
    return 2
  }
  const hunted = await huntAll(options)
  if (options.report !== undefined) {
    const date = new Date().toISOString().slice(0, 10)
    const page = mutantsPage(hunted, { seeds: options.seeds, commit: commit(), date })
    writeFileSync(options.report, page)
  }
  console.log(summaryOf(hunted, options))
  return hunted.every(isCaught) ? 0 : 1
}

process.exitCode = await main()
