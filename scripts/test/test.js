/**
 * `npm test`: runs the compiled test files that test-plan.js selects, and prints the failures and a summary.
 *
 *   npm test                   the quick set
 *   npm test -- raft client    the files with one of these words in their path
 *   npm test -- --integration  the integration set
 *   npm test -- --slow         what those two sets leave out: slow files, and cases (test/support/thorough.ts)
 *   npm test -- --all          all files with all their cases; the same as TEST_ALL=1
 *   npm test -- --shard 2/4    every fourth of the files, from the second on
 *   npm test -- --times        also lists what each file took
 *
 * Many files share one process: a small one then costs 0.1 s of CPU, and about 7 s under tap's own runner. So an
 * uncaught error fails the file that runs at that moment, which need not have caused it. `npx tap FILE` names the test.
 */
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { runGroup } from './run-group.js'
import { availableCores, runJobs } from './scheduler.js'
import { groupFiles, selectFiles } from './test-plan.js'

const root = path.resolve(import.meta.dirname, '../..')

/** The pause between two lines of progress. A terminal has one line, which is overwritten. */
const progressMs = process.stdout.isTTY ? 1000 : 15_000

function readCommandLine() {
  try {
    const flag = { type: 'boolean' }
    const options = {
      all: flag,
      integration: flag,
      slow: flag,
      times: flag,
      shard: { type: 'string' },
    }
    const { values, positionals: words } = parseArgs({ options, allowPositionals: true })
    const sets = ['all', 'integration', 'slow'].filter((name) => values[name])
    if (sets.length > 1) throw new Error('Give only one of --all, --integration and --slow.')
    const [shard, shards] = (values.shard ?? '1/1').split('/').map(Number)
    if (!(shard >= 1 && shard <= shards)) throw new Error('Write a shard as in --shard 2/4.')
    const set = sets[0] ?? (process.env['TEST_ALL'] === '1' ? 'all' : undefined)
    return { words, set, shard, shards, showsTimes: values.times }
  } catch (error) {
    console.error(`${error.message}\nSee docs/internals/testing.md#what-runs-when.`)
    process.exit(2)
  }
}

const { words, set, shard, shards, showsTimes } = readCommandLine()
const existing = readdirSync(path.join(root, 'test'), { recursive: true })
  .map((name) => `test/${name.split(path.sep).join('/')}`)
  .filter((file) => file.endsWith('.test.ts'))
  .sort()
const files = selectFiles(existing, { words, set }).filter((_, at) => at % shards === shard - 1)

const startedMs = performance.now()
const total = { total: 0, pass: 0, fail: 0, skip: 0, todo: 0 }
/** One `{ file, wall, processor }` for each file that has ended, in seconds. */
const times = []
const failed = []

const elapsed = () => `${((performance.now() - startedMs) / 1000).toFixed(0)} s`
const clearLine = process.stdout.isTTY ? '\r\x1b[K' : ''

function showProgress() {
  const text = `${times.length}/${files.length} files, ${failed.length} failed, ${elapsed()}`
  process.stdout.write(process.stdout.isTTY ? clearLine + text : `${text}\n`)
}

function onFile({ file, wall, processor, counts, failure }) {
  times.push({ file, wall, processor })
  for (const name of Object.keys(total)) total[name] += counts[name] ?? 0
  if (failure === undefined) return
  failed.push(file)
  // A run that is interrupted must have shown why, so this does not wait for the end.
  console.log(`${clearLine}\n== ${file}\n${failure.join('\n')}`)
}

function showResult() {
  process.stdout.write(clearLine)
  if (showsTimes) {
    for (const { file, wall, processor } of times.toSorted((a, b) => b.processor - a.processor)) {
      console.log(`# ${processor.toFixed(1)} s of processor time, ${wall.toFixed(1)} s: ${file}`)
    }
  }
  const shown = Object.entries(total).filter(([name, count]) => count > 0 || name === 'total')
  // scripts/ci/report.js reads this line.
  console.log(`# { ${shown.map(([name, count]) => `${name}: ${count}`).join(', ')} }`)
  const used = times.reduce((sum, { processor }) => sum + processor, 0)
  console.log(
    `# ${files.length} files in ${elapsed()}, with ${used.toFixed(0)} s of processor time`,
  )
  const more = selectFiles(existing, { words, set: 'all' }).length - files.length
  if (more > 0) console.log(`# \`npm test -- --all\` runs ${more} more files.`)
  if (files.length === 0) console.log('No test file has one of these words in its path.')
  if (failed.length > 0) console.log(`Failed: ${failed.join(', ')}`)
}

const progress = setInterval(showProgress, progressMs)
const variables = set === 'all' || set === 'slow' ? { TEST_ALL: '1' } : {}
await runJobs(groupFiles(files), availableCores, (group) =>
  runGroup(group, { root, variables, onFile }),
)
clearInterval(progress)
showResult()
if (failed.length > 0 || files.length === 0) process.exitCode = 1
