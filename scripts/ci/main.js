/**
 * `.ci/run`: chooses the steps, installs what they need, runs them and sums up. It imports only built-in modules,
 * because a fresh clone has nothing else.
 */
import path from 'node:path'
import { parseArgs } from 'node:util'
import { availableCores } from '../test/scheduler.js'
import { chooseSteps } from './choose.js'
import { countTests, failuresText, leftOutText, planText, timesText } from './report.js'
import { runSteps } from './run-steps.js'
import { findTouched } from './touched.js'

const root = path.resolve(import.meta.dirname, '../..')

const usage = `.ci/run [options]

  --all        every step, in full size
  --since REV  choose the slow steps by the files that differ from this commit. The default is where
               the branch left its upstream, or else the commit before the last.
  --list       print the steps, and run none`

function readCommandLine() {
  try {
    const flag = { type: 'boolean', default: false }
    const options = { all: flag, list: flag, help: flag, since: { type: 'string' } }
    const { values } = parseArgs({ options })
    return { ...values, touched: values.all ? null : findTouched(root, values.since) }
  } catch (error) {
    console.error(`${error.message}\n\n${usage}`)
    process.exit(2)
  }
}

const { all, list, help, touched } = readCommandLine()
if (help) {
  console.log(usage)
  process.exit()
}

const plan = chooseSteps({ all, files: touched?.files ?? null })
if (touched !== null) console.log(`${touched.files.length} files differ from ${touched.base}.`)
else if (!all) console.log('There is no history to compare with, so every path counts as touched.')
console.log(planText(plan))
if (list) {
  console.log(leftOutText(plan))
  process.exit()
}

const interrupted = new AbortController()
// The handlers stay registered, so that a second Ctrl-C cannot leave processes behind.
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => interrupted.abort())
const { signal } = interrupted
const results = await runSteps(plan.chosen, { root, cores: availableCores, signal })

const { passed, failed } = countTests(results)
const parts = [timesText(results, process.uptime()), leftOutText(plan), failuresText(results)]
console.log(parts.filter((part) => part !== '').join('\n'))
console.log(`\n${passed} passed, ${failed} failed`)
process.exitCode = failed > 0 ? 1 : 0
