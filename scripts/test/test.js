/**
 * `npm test`: every test file, as the build compiled it. It leaves out the tests that need more than
 * Node: test/web (a browser), test/system/install (npm), test/system/python and test/system/go (the clients) and
 * test/system/kubernetes (kube-apiserver and etcd). It also leaves out test/repo, which
 * belongs to `npm run check` and run there.
 * `npm test -- raft client` takes the files with one of these words in their path. With `--all`, or
 * TEST_ALL=1, slow tests leave nothing out (test/support/thorough.ts).
 *
 * Not by tap's own runner (docs/decisions/021-test-runner.md): its hooks in each test process, and in
 * every program that a test starts, took more time than the tests did. One file that is not yet
 * compiled is still its business: `npx tap test/raft/log.test.ts`.
 */
import { spawn } from 'node:child_process'
import { readdirSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { planOf } from './test-plan.js'

const root = path.resolve(import.meta.dirname, '..', '..')

const cores = os.availableParallelism()
/** A test file gives up by itself after this; tap reads it from its environment. */
const fileSecondsMax = 600
/** And its process is ended when it has said nothing for longer. */
const silenceMsMax = (fileSecondsMax + 60) * 1000

/**
 * Most code of a test runs a few times and never again. V8 spends a third of the processor time on optimising it and
 * on threads that collect garbage, as if there were cores to spare. Node 22 does not know the second option.
 */
const thrift = [
  '--single-threaded-gc',
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=600000'] : []),
]

const words = process.argv.slice(2).filter((word) => word !== '--all')
const all = process.argv.includes('--all') ? { TEST_ALL: '1' } : {}
const files = readdirSync(path.join(root, 'test'), { recursive: true })
  .map((name) => name.split(path.sep).join('/'))
  .filter((name) => name.endsWith('.test.ts'))
  .filter((name) =>
    ['web', 'system/install', 'system/python', 'system/go', 'system/kubernetes'].every(
      (folder) =>
        !name.startsWith(`${folder}/`) || words.some((word) => word.startsWith(`test/${folder}`)),
    ),
  )
  .filter((name) =>
    words.length === 0
      ? !name.startsWith('repo/')
      : words.some((word) => `test/${name}`.includes(word)),
  )
  .sort()

const running = new Set()
const total = { total: 0, pass: 0, fail: 0, skip: 0, todo: 0 }
const failed = []
const durations = []

/** What tap counted; nothing when the process ended before tap did. */
function countsOf(output) {
  const line = output.match(/^# \{ total: .*\}$/gm)?.at(-1)
  if (line === undefined) return undefined
  return Object.fromEntries(
    [...line.matchAll(/(\w+): (\d+)/g)].map(([, name, count]) => [name, Number(count)]),
  )
}

function run({ name, files }, priority) {
  const startedMs = performance.now()
  const scripts = files.map((file) => path.join('dist/test', file.replace(/\.ts$/, '.js')))
  const script = files.length === 1 ? scripts : ['scripts/test/test-group.js', name]
  const options = [...thrift, '--import', './scripts/test/no-domains.js', '--enable-source-maps']
  const child = spawn(process.execPath, [...options, ...script], {
    cwd: root,
    env: {
      ...process.env,
      ...all,
      // With it Node reads all root certificates at its start, in each of hundreds of processes. Only npm needs it.
      ...(name.startsWith('system/install') ? {} : { NODE_EXTRA_CA_CERTS: undefined }),
      // No test may sign with the keys of the person who runs it.
      SSH_AUTH_SOCK: undefined,
      TAP_TIMEOUT: String(fileSecondsMax),
      TEST_FILES: JSON.stringify(scripts),
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  if (priority > os.getPriority()) os.setPriority(child.pid, priority)
  running.add(child)
  const silence = setTimeout(() => child.kill('SIGKILL'), silenceMsMax)
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => {
      output += text
      silence.refresh()
    })
  }
  return new Promise((resolve) => {
    child.once('close', (code, signal) => {
      running.delete(child)
      clearTimeout(silence)
      const seconds = ((performance.now() - startedMs) / 1000).toFixed(1)
      report(name, seconds, output, code ?? signal)
      resolve()
    })
  })
}

/** One line for a process that passed; for one that did not, all that it said but what passed. */
function report(name, seconds, output, ending) {
  const counts = countsOf(output)
  for (const name of Object.keys(total)) total[name] += counts?.[name] ?? 0
  for (const [, file, took] of output.matchAll(/^# file dist.(\S+)\.test\.js in (\S+) s$/gm)) {
    durations.push({ file, seconds: Number(took) })
  }
  if (ending === 0 && counts !== undefined && counts.fail === undefined) {
    console.log(`ok test/${name} # ${counts.total} in ${seconds} s`)
    return
  }
  failed.push(name)
  if (counts?.fail === undefined) {
    total.total += 1
    total.fail += 1
  }
  console.log(output.replace(/^ *ok .*\n/gm, ''))
  console.log(`not ok test/${name} # ended with ${ending} after ${seconds} s`)
}

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    for (const child of running) child.kill(signal)
    process.exit(1)
  })
}

const startedMs = performance.now()
const plan = planOf(files)
const [waiting, computing] = [plan.waiting.values(), plan.computing.values()]
async function work(queues, priority = os.getPriority()) {
  for (const queue of queues) for (const group of queue) await run(group, priority)
}
// Two for each core of those that wait. What they leave of the cores goes to those that compute.
await Promise.all([
  ...Array.from({ length: 2 * cores }, () => work([waiting, computing])),
  ...Array.from({ length: cores }, () =>
    work([computing], os.constants.priority.PRIORITY_BELOW_NORMAL),
  ),
])

const slowest = durations.sort((a, b) => b.seconds - a.seconds).slice(0, 20)
for (const { file, seconds } of slowest.filter(({ seconds }) => seconds >= 5)) {
  console.log(`# slow: ${file} ${seconds} s`)
}
const shown = Object.entries(total).filter(([name, count]) => count > 0 || name === 'total')
console.log(`# { ${shown.map(([name, count]) => `${name}: ${count}`).join(', ')} }`)
console.log(`# ${files.length} files in ${((performance.now() - startedMs) / 1000).toFixed(0)} s`)
if (failed.length > 0) console.log(`Failed: ${failed.map((name) => `test/${name}`).join(', ')}`)
if (failed.length > 0 || files.length === 0) process.exitCode = 1
