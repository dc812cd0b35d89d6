/**
 * `npm test`: runs the compiled test files that test-plan.js selects, and prints the failures and a summary.
 *
 *   npm test                   the quick set
 *   npm test -- raft client    the files with one of these words in their path
 *   npm test -- --all          also the slow files and cases (test/support/thorough.ts); the same as TEST_ALL=1
 *   npm test -- --slow         only the slow files
 *   npm test -- --times        also lists what each file took
 *
 * docs/decisions/021-test-runner.md says why this is not tap's own runner.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { availableCores, backgroundPriority, runJobs } from './scheduler.js'
import { groupFiles, selectFiles } from './test-plan.js'

const root = path.resolve(import.meta.dirname, '../..')

/** tap fails a test file that runs longer. At a low priority, a file on a busy machine mostly waits for a processor. */
const fileSecondsMax = (priority) => (priority >= backgroundPriority ? 3600 : 600)
/** A process that prints nothing for this long is killed. */
const silenceMsMax = (priority) => (fileSecondsMax(priority) + 60) * 1000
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

const given = process.argv.slice(2)
const words = given.filter((word) => !['--all', '--slow', '--times'].includes(word))
const all = given.includes('--all') || process.env['TEST_ALL'] === '1'
const onlySlow = given.includes('--slow')
const existing = readdirSync(path.join(root, 'test'), { recursive: true })
  .map((name) => `test/${name.split(path.sep).join('/')}`)
  .filter((file) => file.endsWith('.test.ts'))
  .sort()
const files = selectFiles(existing, { words, all, onlySlow })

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

function noteFailure(file, lines) {
  failures.push({ file, lines })
  console.log(`${clearLine}Failed: ${file}`)
}

function start({ name, files }, priority) {
  return spawn(process.execPath, [...nodeOptions, 'scripts/test/test-group.js', name], {
    cwd: root,
    env: {
      ...process.env,
      ...(all ? { TEST_ALL: '1' } : {}),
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
}

/** Runs the files of a group in one process, and keeps the output of those that fail. */
async function run(group) {
  const priority = Math.max(os.getPriority(), group.isBackground ? backgroundPriority : -Infinity)
  const child = start(group, priority)
  if (priority > os.getPriority()) os.setPriority(child.pid, priority)
  running.add(child)
  const silence = setTimeout(() => child.kill('SIGKILL'), silenceMsMax(priority))
  const left = [...group.files]
  // The output of the current file, without the tests and assertions that passed.
  let lines = []
  let testStart = 0
  let counts

  function read(line) {
    silence.refresh()
    if (line.startsWith('# { total: ')) {
      counts = Object.fromEntries([...line.matchAll(/(\w+): (\d+)/g)].map((m) => [m[1], +m[2]]))
    }
    const [, file, wall, processor] =
      /^# file (\S+) in (\S+) s, processor (\S+) s$/.exec(line) ?? []
    if (file === undefined) {
      if (line.startsWith('# Subtest')) testStart = lines.length
      if (line.startsWith('ok ')) lines.splice(testStart)
      else if (!/^ *ok /.test(line)) lines.push(line)
      if (line.startsWith('not ok ')) testStart = Infinity
      return
    }
    times.push({ file: left.shift(), wall: Number(wall), processor: Number(processor) })
    if (lines.some((each) => each.startsWith('not ok '))) noteFailure(file, lines)
    lines = []
  }
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', read)

  const [code, signal] = await once(child, 'close')
  running.delete(child)
  clearTimeout(silence)
  for (const name of Object.keys(total)) total[name] += counts?.[name] ?? 0
  const endedEarly = left.length > 0 || counts === undefined
  if (!endedEarly && code === 0 && counts.fail === undefined) return
  if (counts?.fail === undefined) {
    total.total += 1
    total.fail += 1
  }
  if (!endedEarly && failures.some(({ file }) => group.files.includes(file))) return
  const notRun = left.length > 1 ? `; ${left.length - 1} later files did not run` : ''
  lines.push(`not ok - the process ended with ${code ?? signal}${notRun}`)
  noteFailure(left[0] ?? group.files.at(-1), lines)
}

function showResult() {
  process.stdout.write(clearLine)
  for (const { file, lines } of failures) console.log(`\n== ${file}\n${lines.join('\n')}`)
  if (given.includes('--times')) {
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
  const slow = selectFiles(existing, { words, all: true, onlySlow }).length - files.length
  if (slow > 0) console.log(`# \`npm run test:all\` also runs ${slow} slow files.`)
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
