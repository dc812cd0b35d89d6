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
 * docs/decisions/021-test-runner.md says why this is not tap's own runner.
 */
import { spawn } from 'node:child_process'
import { readdirSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { parseArgs } from 'node:util'
import { runFiles } from './run-files.js'
import { availableCores, backgroundPriority, runJobs } from './scheduler.js'
import { groupFiles, selectFiles } from './test-plan.js'

const root = path.resolve(import.meta.dirname, '../..')

/** tap fails a test file that runs longer. At a low priority, a file on a busy machine mostly waits for a processor. */
const fileSecondsMax = (priority) => (priority >= backgroundPriority ? 1800 : 600)
/** tap cannot end a file that blocks the event loop, so its process is killed a little later. */
const killAfterMs = (priority) => (fileSecondsMax(priority) + 60) * 1000
/** The pause between two lines of progress. A terminal has one line, which is overwritten. */
const progressMs = process.stdout.isTTY ? 1000 : 15_000

/**
 * Most test code runs only a few times, yet V8 spends a third of the processor time on optimising it and on
 * collecting garbage in parallel. Node 22 does not know the second option.
 */
const nodeOptions = [
  '--single-threaded-gc',
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=600000'] : []),
  '--import=./scripts/test/no-domains.js',
  '--enable-source-maps',
]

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
    console.error(`${error.message}\nSee docs/testing.md#what-runs-when.`)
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
const running = new Set()
const total = { total: 0, pass: 0, fail: 0, skip: 0, todo: 0 }
/** One `{ file, wall, processor }` for each file that has ended, in seconds. */
const times = []
/** One `{ file, lines }` for each file that has failed. */
const failures = []

const elapsed = () => `${((performance.now() - startedMs) / 1000).toFixed(0)} s`
const clearLine = process.stdout.isTTY ? '\r\x1b[K' : ''

function showProgress() {
  const text = `${times.length}/${files.length} files, ${failures.length} failed, ${elapsed()}`
  process.stdout.write(process.stdout.isTTY ? clearLine + text : `${text}\n`)
}

function onFile({ file, wall, processor, counts, failure }) {
  times.push({ file, wall, processor })
  for (const name of Object.keys(total)) total[name] += counts[name] ?? 0
  if (failure === undefined) return
  failures.push({ file, lines: failure })
  console.log(`${clearLine}Failed: ${file}`)
}

function start(name, files, priority) {
  const child = spawn(process.execPath, [...nodeOptions, 'scripts/test/test-group.js', name], {
    cwd: root,
    env: {
      ...process.env,
      ...(set === 'all' || set === 'slow' ? { TEST_ALL: '1' } : {}),
      // With this variable each of hundreds of processes reads all root certificates. Only npm needs it.
      ...(name.startsWith('system/install') ? {} : { NODE_EXTRA_CA_CERTS: undefined }),
      // No test may sign with the keys of the person who runs it.
      SSH_AUTH_SOCK: '',
      // Nor may it find or list that person's clusters: nothing can be written under a file. pip and Go need their settings.
      ...(/^system\/(python|go)/.test(name) ? {} : { XDG_CONFIG_HOME: import.meta.filename }),
      COUNTERSIGN_CLUSTER: undefined,
      COUNTERSIGN_CEILING: root,
      TAP_TIMEOUT: String(fileSecondsMax(priority)),
      TEST_FILES: JSON.stringify(files),
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  if (priority > os.getPriority()) os.setPriority(child.pid, priority)
  running.add(child)
  return child.on('close', () => running.delete(child))
}

function run({ name, files, isBackground }) {
  const priority = Math.max(os.getPriority(), isBackground ? backgroundPriority : -Infinity)
  const limitMs = killAfterMs(priority)
  return runFiles(files, { start: (left) => start(name, left, priority), limitMs, onFile })
}

function showResult() {
  process.stdout.write(clearLine)
  for (const { file, lines } of failures) console.log(`\n== ${file}\n${lines.join('\n')}`)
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
  if (more > 0) console.log(`# \`npm run test:all\` runs ${more} more files.`)
  if (files.length === 0) console.log('No test file has one of these words in its path.')
  if (failures.length > 0) console.log(`Failed: ${failures.map(({ file }) => file).join(', ')}`)
}

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    for (const child of running) child.kill(signal)
    process.exit(1)
  })
}

const progress = setInterval(showProgress, progressMs)
await runJobs(groupFiles(files), availableCores, run)
clearInterval(progress)
showResult()
if (failures.length > 0 || files.length === 0) process.exitCode = 1
