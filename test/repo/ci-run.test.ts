/** What .ci/run makes of its steps. Each program that it calls is a stand-in here. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { repositoryRoot } from '../support/repository.js'
import { findTouched, runInGroup } from './runner-scripts.js'

interface Ran {
  readonly status: number | null
  readonly stdout: string
  readonly lastLine: string
  /** Each call of a stand-in, with its arguments. */
  readonly calls: readonly string[]
}

/**
 * Runs a copy of .ci/run that has no history, on a machine without any of the tools. A step is named after its script.
 * `cases`: of a shell's `case` over the arguments of npm. Every other step passes and says nothing.
 */
function ci(
  t: Test,
  steps: Record<string, object>,
  cases = '',
  ...options: readonly string[]
): Ran {
  const rows = Object.entries(steps).map(([name, more]) => ({
    name,
    npm: `run ${name}`,
    cores: 1,
    seconds: 1,
    ...more,
  }))
  const notes = (name: string) => `#!/bin/sh\necho "${name} $*" >>calls\n`
  const root = t.testdir({
    bin: {
      'apt-get': notes('apt-get'),
      sudo: '#!/bin/sh\nshift\nexec "$@"\n',
      micromamba: `${notes('micromamba')}exit 1\n`,
      npm: `${notes('npm')}shift\ncase "$*" in\n${cases}\nesac\n`,
    },
    calls: '',
    'package.json': '{ "type": "module" }',
    scripts: { 'run.js': '' },
  })
  const bin = path.join(root, 'bin')
  for (const name of readdirSync(bin)) chmodSync(path.join(bin, name), 0o755)
  for (const name of ['.ci', 'scripts/ci', 'scripts/test/scheduler.js']) {
    cpSync(path.join(repositoryRoot, name), path.join(root, name), { recursive: true })
  }
  writeFileSync(
    path.join(root, 'scripts/ci/steps.js'),
    `export const budgetSeconds = 10, corePaths = [], steps = ${JSON.stringify(rows)}`,
  )
  const toolsFile = path.join(root, 'scripts/ci/tools.js')
  writeFileSync(toolsFile, readFileSync(toolsFile, 'utf8').replace('tools[name].probe', "'false'"))
  const { status, stdout } = spawnSync(path.join(root, '.ci/run'), options, {
    env: { PATH: `${bin}:${process.env['PATH'] ?? ''}`, TEST_CORES: '2' },
    encoding: 'utf8',
  })
  const calls = readFileSync(path.join(root, 'calls'), 'utf8').split('\n').slice(0, -1)
  return { status, stdout, calls, lastLine: stdout.trimEnd().split('\n').at(-1) ?? '' }
}

const always = { always: true }

await t.test(
  'each chosen step runs once, and the end has its times and what was left out',
  async (t) => {
    const steps = { a: always, b: { paths: ['src/'] }, c: { paths: ['src/'], seconds: 99 }, d: {} }
    const { status, stdout, lastLine, calls } = ci(t, steps, `'run a') [ "$TEST_CORES" = 1 ];;`)
    t.equal(status, 0)
    t.equal(lastLine, '2 passed, 0 failed')
    t.same(calls.toSorted(), ['npm --silent run a', 'npm --silent run b'])
    t.match(stdout, /^There is no history/)
    const end = stdout.slice(stdout.indexOf(' s in all'))
    t.equal(end.match(/^( +\d+ s){3} {2}[ab]: passed$/gm)?.length, 2)
    t.match(
      end,
      /^only with --all: d\nno time is left for it \(no history\): c\n\n.*--all` is due/m,
    )
  },
)

await t.test('--list runs nothing', async (t) => {
  const { status, stdout, calls } = ci(t, { a: { tools: ['java'] } }, '', '--all', '--list')
  t.same([status, calls], [0, []])
  t.match(stdout, 'a (--all): npm run a')
})

for (const option of ['--everything', '--since=nowhere']) {
  await t.test(`${option} is refused`, async (t) => {
    const { status, calls } = ci(t, { a: always }, '', option)
    t.same([status, calls], [2, []])
  })
}

await t.test('only the tools of chosen steps are installed, before those steps', async (t) => {
  const steps = {
    a: { ...always, tools: ['nginx'] },
    b: { ...always, tools: ['gitea'] },
    c: { tools: ['java', 'kubernetes'] },
  }
  const { stdout, lastLine, calls } = ci(t, steps, `'run b') echo "found in $GITEA_BIN";;`)
  t.equal(calls.length, 5)
  t.match(calls.join('\n'), /apt-get -qq update$[^]*install .* nginx-light$[^]*run a$/m)
  t.match(calls.join('\n'), /micromamba create .* conda-forge gitea$[^]*run b$/m)
  t.match(stdout, /^found in .*\/gitea\/bin$/m)
  t.match(stdout, 'install gitea failed (exit code 1)')
  t.equal(lastLine, '2 passed, 0 failed', 'it is for the step to fail without its tool')
})

await t.test('tests are counted by their summary, and every failure counts', async (t) => {
  const steps = {
    tests: {},
    page: {},
    check: {},
    demo: {},
    attack: {},
    chaos: { notExercisedCode: 2 },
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
  t.equal(lastLine, `${98 + 10 + 5} passed, 5 failed`)
  const end = stdout.slice(stdout.indexOf(' s in all'))
  t.match(end, 'tests failed (exit code 1): npm --silent run tests\nnot ok 7 - it holds')
  t.match(end, /^189\n\.\.\.\n492$/m, 'a long failure keeps its beginning and its end')
  t.match(end, /check failed[^]*Failed: format\./)
  t.match(end, 'chaos: not exercised', 'a fault that cannot be made here is no failure')
})

await t.test('steps run side by side', async (t) => {
  const meets = (own: string, other: string) =>
    `'run ${own}') touch ${own}; until [ -e ${other} ]; do sleep 0.05; done;;`
  t.equal(ci(t, { a: always, b: always }, meets('a', 'b') + meets('b', 'a')).status, 0)
})

await t.test('an interrupted run ends its steps, starts no more, and has failed', async (t) => {
  const steps = { a: { ...always, cores: 2 }, b: always }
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

await t.test(
  'the touched files are those since the upstream branch, or of the last commit',
  async (t) => {
    const root = t.testdir({ '.gitignore': '*.log\n', 'a.log': '' })
    const git = (line: string) =>
      execFileSync(
        'git',
        ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...line.split(' ')],
        {
          cwd: root,
          env: { PATH: process.env['PATH'] },
          stdio: 'pipe',
        },
      )
    const commit = (file: string) => {
      writeFileSync(path.join(root, file), file)
      git('add .')
      git(`commit -m ${file}`)
    }
    const touched = (since?: string) => findTouched(root, since)?.files.join(' ')

    t.equal(touched(), undefined, 'no repository')
    git('init -b main')
    commit('a')
    t.equal(touched(), undefined, 'no commit before the last')
    commit('b')
    t.equal(touched(), 'b', 'no upstream')
    git('checkout -b work --track main')
    t.equal(touched(), 'b', 'not ahead of its upstream')
    commit('c')
    commit('ü')
    git('checkout main')
    commit('theirs')
    git('checkout work')
    t.equal(touched(), 'c ü', 'ahead of its upstream')
    t.equal(touched('HEAD~3'), 'b c ü', 'since a given commit')
    git('mv a moved')
    writeFileSync(path.join(root, 'new'), '')
    t.equal(touched('HEAD'), 'a moved new', 'what is not committed')
    t.throws(() => touched('nowhere'), /names no commit/)
  },
)
