/** What .ci/run makes of its steps. Each program that it calls is a stand-in here. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { repositoryRoot } from '../support/repository.js'
import { runInGroup } from './runner-scripts.js'

interface Ran {
  readonly status: number | null
  readonly stdout: string
  readonly lastLine: string
  /** Each call of a stand-in, with its arguments. */
  readonly calls: readonly string[]
}

type Steps = Record<
  string,
  { readonly isLong?: true; readonly tools?: string[]; readonly cores?: number }
>

/**
 * Makes a copy of .ci/run that has no history, on a machine without any of the tools. Each step is a pass of its own,
 * named after its script. `cases`: of a shell's `case` over the arguments of npm. Every other step passes and says nothing.
 */
function checkout(t: Test, steps: Steps, cases = ''): string {
  const rows = Object.entries(steps).map(([name, { isLong, ...more }]): [string, object] => [
    name,
    { isLong, steps: [{ name, npm: `run ${name}`, cores: 1, ...more }] },
  ])
  const notes = (name: string) => `#!/bin/sh\necho "${name} $*" >>calls\n`
  const root = t.testdir({
    bin: {
      'apt-get': notes('apt-get'),
      sudo: '#!/bin/sh\nshift\nexec "$@"\n',
      micromamba: `${notes('micromamba')}case "$*" in *tofu) exit 1;; esac\n`,
      npm: `${notes('npm')}shift\ncase "$*" in\n${cases}\nesac\n`,
    },
    '.gitignore': 'calls\nmended\n.ci/passed/\n',
    'package.json': '{ "type": "module" }',
    scripts: { 'run.js': '' },
  })
  const bin = path.join(root, 'bin')
  for (const name of readdirSync(bin)) chmodSync(path.join(bin, name), 0o755)
  for (const name of ['.ci/run', 'scripts/ci', 'scripts/test/scheduler.js']) {
    cpSync(path.join(repositoryRoot, name), path.join(root, name), { recursive: true })
  }
  writeFileSync(
    path.join(root, 'scripts/ci/passes.js'),
    `export const passes = ${JSON.stringify(Object.fromEntries(rows))}`,
  )
  const toolsFile = path.join(root, 'scripts/ci/tools.js')
  writeFileSync(toolsFile, readFileSync(toolsFile, 'utf8').replace('tools[name].probe', "'false'"))
  return root
}

function runIn(root: string, ...options: readonly string[]): Ran {
  writeFileSync(path.join(root, 'calls'), '')
  const { status, stdout } = spawnSync(path.join(root, '.ci/run'), options, {
    env: { PATH: `${root}/bin:${process.env['PATH'] ?? ''}`, TEST_CORES: '2' },
    encoding: 'utf8',
  })
  const calls = readFileSync(path.join(root, 'calls'), 'utf8').split('\n').slice(0, -1)
  return { status, stdout, calls, lastLine: stdout.trimEnd().split('\n').at(-1) ?? '' }
}

const ci = (t: Test, steps: Steps, cases = '', ...options: readonly string[]): Ran =>
  runIn(checkout(t, steps, cases), ...options)

const long = { isLong: true } as const
const stepsOf = ({ calls }: Ran): string =>
  calls
    .map((call) => call.at(-1))
    .sort()
    .join('')

await t.test('the usual passes always run, and a long one by its name', async (t) => {
  const root = checkout(t, { a: {}, b: {}, c: long, d: long }, `'run a') [ "$TEST_CORES" = 1 ];;`)
  const ran = runIn(root)
  t.same([ran.status, ran.lastLine, stepsOf(ran)], [0, '2 passed, 0 failed', 'ab'])
  t.equal(ran.stdout.match(/^( +\d+ s){2} {2}[ab]: passed$/gm)?.length, 2)
  t.equal(stepsOf(runIn(root, 'c')), 'c')
  t.equal(stepsOf(runIn(root, '--all')), 'abcd', 'without a commit, nothing is remembered')
})

await t.test('--all goes on where it stopped, but only for the same files', async (t) => {
  const cases = `'run a') echo '# { total: 7, pass: 7 }';; 'run b') test -e mended;;`
  const root = checkout(t, { a: {}, b: long, c: long }, cases)
  const git = (line: string) =>
    execFileSync('git', `-c user.name=a -c user.email=a@example.com ${line}`.split(' '), {
      cwd: root,
      env: { PATH: process.env['PATH'] },
    })
  for (const line of ['init -q -b main', 'add .', 'commit -m first']) git(line)
  t.equal(runIn(root, '--all').lastLine, '8 passed, 1 failed')
  writeFileSync(path.join(root, 'mended'), '')
  const second = runIn(root, '--all')
  t.same([second.status, second.lastLine, stepsOf(second)], [0, '9 passed, 0 failed', 'b'])
  t.equal(stepsOf(runIn(root)), 'a', 'the usual run skips nothing')
  rmSync(path.join(root, 'mended'))
  runIn(root, 'b')
  t.equal(runIn(root, '--all').status, 1, 'a later failure counts')
  writeFileSync(path.join(root, 'new'), '')
  t.equal(stepsOf(runIn(root, '--all')), 'abc', 'after an edit')
  for (const line of ['add .', 'commit -m second']) git(line)
  t.equal(stepsOf(runIn(root, '--all')), 'abc', 'for another commit')
})

await t.test('a step fails if its tool cannot be installed', async (t) => {
  const { status, stdout, lastLine } = ci(t, { a: { tools: ['tofu'] }, b: { tools: ['gitea'] } })
  t.same([status, lastLine], [1, '1 passed, 1 failed'])
  t.match(stdout, 'It did not run, because "install tofu" has failed.')
})

await t.test('--list runs nothing', async (t) => {
  const { status, stdout, calls } = ci(t, { a: { tools: ['java'] } }, '', '--all', '--list')
  t.same([status, calls], [0, []])
  t.match(stdout, 'a: npm run a')
})

for (const option of ['--everything', 'unknown-pass']) {
  await t.test(`${option} is refused`, async (t) => {
    const { status, calls } = ci(t, { a: {} }, '', option)
    t.same([status, calls], [2, []])
  })
}

await t.test('only the tools of chosen steps are installed, before those steps', async (t) => {
  const steps = {
    a: { tools: ['nginx'] },
    b: { tools: ['gitea'] },
    c: { ...long, tools: ['java', 'kubernetes'] },
  }
  const { stdout, lastLine, calls } = ci(t, steps, `'run b') echo "found in $GITEA_BIN";;`)
  t.equal(calls.length, 5)
  t.match(calls.join('\n'), /apt-get -qq update$[^]*install .* nginx-light$[^]*run a$/m)
  t.match(calls.join('\n'), /micromamba create .* conda-forge gitea$[^]*run b$/m)
  t.match(stdout, /^found in .*\/gitea\/bin$/m)
  t.equal(lastLine, '2 passed, 0 failed')
})

await t.test('tests are counted by their summary, and every failure counts', async (t) => {
  const steps = {
    tests: {},
    page: {},
    check: {},
    demo: {},
    attack: {},
    chaos: {},
  }
  const { status, stdout, lastLine } = ci(
    t,
    steps,
    `'run tests') echo 'not ok 7 - it holds'; seq 500; echo '# { total: 100, pass: 98, fail: 2 }'; exit 1;;
    'run page') echo '# { total: 10, pass: 10 }';;
    'run check') echo '# { total: 5, pass: 5 }'; echo 'Failed: format.'; exit 1;;
    'run demo') kill -KILL $$;;
    'run attack' | 'run chaos') exit 2;;`,
    '--all',
  )
  t.equal(status, 1)
  t.equal(lastLine, `${98 + 10 + 5} passed, 6 failed`)
  const end = stdout.slice(stdout.indexOf(' s in all'))
  t.match(end, 'tests failed (exit code 1): npm --silent run tests\nnot ok 7 - it holds')
  t.match(end, /^189\n\.\.\.\n492$/m, 'a long failure keeps its beginning and its end')
  t.match(end, /check failed[^]*Failed: format\./)
  t.match(end, 'chaos: failed', 'a fault that cannot be injected here has not been tested')
})

await t.test('steps run side by side', async (t) => {
  const meets = (own: string, other: string) =>
    `'run ${own}') touch ${own}; until [ -e ${other} ]; do sleep 0.05; done;;`
  t.equal(ci(t, { a: {}, b: {} }, meets('a', 'b') + meets('b', 'a')).status, 0)
})

await t.test('an interrupted run ends its steps, starts no more, and has failed', async (t) => {
  const steps = { a: { cores: 2 }, b: {} }
  const runner = `$(cut -d ' ' -f 4 /proc/$PPID/stat)`
  const { status, lastLine, calls } = ci(t, steps, `'run a') kill -INT ${runner}; sleep 9999;;`)
  t.same([status, lastLine, calls.length], [1, '0 passed, 2 failed', 1])
})

function inGroup(cwd: string, script: string, limitSeconds: number) {
  const { signal } = new AbortController()
  const log = path.join(cwd, 'log')
  return runInGroup(['bash', '-c', script], { cwd, log, priority: 0, limitSeconds, signal })
}

await t.test('the time limit ends a step, and no other process', async (t) => {
  const bystander = spawn('cat')
  const exited = once(bystander, 'exit')
  t.match(await inGroup(t.testdir(), 'sleep 9999', 0.1), { isTimedOut: true, code: 128 + 15 })
  bystander.stdin.end()
  t.same(await exited, [0, null])
})

await t.test('what a step leaves running is ended with it', async (t) => {
  const folder = t.testdir()
  const leaves = `mkfifo ready
    (trap 'touch ended; exit' TERM; echo >ready; while true; do sleep 0.05; done) &
    read <ready`
  t.match(await inGroup(folder, leaves, 9999), { isTimedOut: false, code: 0 })
  t.ok(existsSync(path.join(folder, 'ended')))
})

await t.test("a step's processor time includes that of its children", async (t) => {
  const spins = `'${process.execPath}' -e 'while (process.cpuUsage().user < 2e5);'; true`
  t.ok((await inGroup(t.testdir(), spins, 9999)).processor >= 0.15)
})
