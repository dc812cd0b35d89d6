/**
 * `.ci/run`: installs what the steps of some passes need, runs them and sums up. It imports only built-in modules,
 * because a fresh clone has nothing else.
 */
import path from 'node:path'
import { parseArgs } from 'node:util'
import { availableCores } from '../test/scheduler.js'
import { passes } from './passes.js'
import { openProgress } from './progress.js'
import { countTests, failuresText, passText, timesText } from './report.js'
import { runSteps } from './run-steps.js'

const root = path.resolve(import.meta.dirname, '../..')

const allNames = Object.keys(passes)
const usualNames = allNames.filter((name) => !passes[name].isLong)

const usage = `.ci/run [--list] [--all | PASS ...]

  PASS    one of ${allNames.join(', ')}. The default is ${usualNames.join(', ')}.
  --all   every pass, without the steps that have passed here for this commit
  --list  print the steps, and run none`

function readCommandLine() {
  try {
    const flag = { type: 'boolean', default: false }
    const options = { all: flag, list: flag, help: flag }
    const { values, positionals } = parseArgs({ options, allowPositionals: true })
    const unknown = positionals.find((name) => !allNames.includes(name))
    if (unknown !== undefined) throw new Error(`There is no pass "${unknown}".`)
    if (positionals.length === 0) return { ...values, names: values.all ? allNames : usualNames }
    if (values.all) throw new Error('Give either --all or the names of passes.')
    return { ...values, names: [...new Set(positionals)] }
  } catch (error) {
    console.error(`${error.message}\n\n${usage}`)
    process.exit(2)
  }
}

const { all, list, help, names } = readCommandLine()
if (help) {
  console.log(usage)
  process.exit()
}

const progress = openProgress(root)
const steps = names.flatMap((name) => passes[name].steps)
const done = steps.filter((step) => all && progress?.hasPassed(step))
const passedEarlier = done.reduce((sum, step) => sum + progress.testsOf(step), 0)
for (const name of names) console.log(passText(name, passes[name].steps, done))
if (all && progress === undefined)
  console.log('\nThese files are not those of a commit, so this run cannot be continued later.')
if (list) process.exit()

const interrupted = new AbortController()
// The handlers stay registered, so that a second Ctrl-C cannot leave processes behind.
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interrupted.abort())
const results = await runSteps(
  steps.filter((step) => !done.includes(step)),
  { root, cores: availableCores, signal: interrupted.signal, onResult: progress?.record },
)

const { passed, failed } = countTests(results)
console.log(timesText(results, process.uptime()))
if (done.length > 0)
  console.log(
    `\n${done.length} of ${steps.length} steps passed earlier for ${progress.commit}. To repeat them, delete .ci/passed/.`,
  )
console.log(failuresText(results))
console.log(`${passedEarlier + passed} passed, ${failed} failed`)
process.exitCode = failed > 0 ? 1 : 0
