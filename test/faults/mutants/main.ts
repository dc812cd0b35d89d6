/**
 * `npm run mutants`: puts known bugs into the protocol, one at a time, and checks that the tests
 * notice. The last line sums up, whatever became of a single one. Exit code 0: each was caught; 1:
 * one survives or could not be hunted, as its text is no longer in its source, its scenarios do not
 * end, the simulator does not run with it, or the scenarios fail without any; 2: the options are
 * wrong, and one line says how.
 *
 *     --only NAME    those whose name contains this      --ten         the ten of every merge
 *     --seeds N      simulator seeds for each (0: none)  --json        one line of JSON for each
 *     --all          every scenario that notices, not the first alone
 *     --jobs N       side by side (2)                    --report FILE a table in Markdown
 */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { mutantsPage } from './report-page.js'
import { baseline, hunt, isCaught, notHunted, type Hunted } from './hunt.js'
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
    // Outside of a checkout there is no commit to name.
    return 'unknown'
  }
}

async function work(
  sandbox: Sandbox,
  queue: Mutant[],
  done: Hunted[],
  options: MutantsOptions,
): Promise<void> {
  for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
    const hunted = await hunt(sandbox, mutant, options)
    console.log(options.json ? jsonOf(hunted) : textOf(hunted, options.seeds))
    done.push(hunted)
  }
}

/** In the order of the list. */
async function huntAll(options: MutantsOptions): Promise<readonly Hunted[]> {
  const { chosen, jobs } = options
  const done: Hunted[] = []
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
