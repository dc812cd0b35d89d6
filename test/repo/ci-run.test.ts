/** What .ci/run makes of its steps. Each program that it calls is a stand-in here. */
import { spawnSync } from 'node:child_process'
import { chmodSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { readRepositoryFile } from '../support/repository.js'

interface Ran {
  readonly status: number | null
  readonly stdout: string
  readonly lastLine: string
  /** The arguments of each call of npm. */
  readonly calls: readonly string[]
}

/** `cases`: of a shell's `case` over the arguments of npm. Every other step passes and says nothing. */
function ci(t: Test, cases = ''): Ran {
  const nothing = '#!/bin/sh\n'
  const root = t.testdir({
    '.ci': { run: readRepositoryFile('.ci/run') },
    bin: {
      ...{ node: nothing, 'apt-get': nothing, micromamba: nothing, sudo: nothing },
      npm: `#!/bin/sh\nshift\necho "$*" >>calls\ncase "$*" in\n${cases}\nesac\n`,
    },
  })
  const bin = path.join(root, 'bin')
  for (const name of readdirSync(bin)) chmodSync(path.join(bin, name), 0o755)
  const { status, stdout } = spawnSync('bash', [path.join(root, '.ci/run')], {
    env: { PATH: `${bin}:${process.env['PATH'] ?? ''}` },
    encoding: 'utf8',
    timeout: 120_000,
  })
  const calls = readFileSync(path.join(root, 'calls'), 'utf8').trimEnd().split('\n')
  return { status, stdout, calls, lastLine: stdout.trimEnd().split('\n').at(-1) ?? '' }
}

await t.test('each step runs once, is a script of ours, and is told with its time', async (t) => {
  const { status, stdout, lastLine, calls } = ci(t, 'test) [ "$TEST_ALL" = 1 ];;')
  t.equal(status, 0)
  t.equal(lastLine, `${calls.length} passed, 0 failed`)
  t.equal(calls[0], 'test', 'the command of the README, with nothing left out')
  t.equal(new Set(calls).size, calls.length)
  t.equal(stdout.match(/^ +\d+ s {2}npm /gm)?.length, calls.length)
  const { scripts } = JSON.parse(readRepositoryFile('package.json')) as { scripts: object }
  const named = calls.slice(1).map((call) => call.split(' ')[1] ?? '')
  t.same(
    named.filter((name) => !(name in scripts)),
    [],
  )
})

await t.test('tests are counted by their summary, and every failure counts', async (t) => {
  const { status, stdout, lastLine, calls } = ci(
    t,
    `test) echo 'not ok 7 - it holds'; echo '# { total: 100, pass: 98, fail: 2 }'; exit 1;;
    'run test:page') echo '# { total: 10, pass: 10 }';;
    'run check') echo '# { total: 5, pass: 5 }'; echo 'Failed: format.'; exit 1;;
    'run demo') kill -KILL $$;;
    'run attack') exit 2;;
    *mixed-version) exit 2;;`,
  )
  t.equal(status, 1)
  t.equal(lastLine, `${98 + 10 + 5 + calls.length - 6} passed, 5 failed`)
  const end = stdout.slice(stdout.indexOf(' s in all'))
  t.match(end, 'npm test failed (exit code 1)\nnot ok 7 - it holds', 'said again at the end')
  t.match(end, /npm run check failed[^]*Failed: format\./)
  t.notMatch(end, /mixed-version failed/, 'a fault that cannot be made here is no failure')
})

await t.test('lanes run side by side', async (t) => {
  const meets = (own: string, other: string) =>
    `touch ${own}; timeout 60 sh -c 'until [ -e ${other} ]; do sleep 0.05; done';;`
  const { status } = ci(
    t,
    `'run test:page') ${meets('a', 'b')}\n'run test:kubernetes') ${meets('b', 'a')}`,
  )
  t.equal(status, 0)
})

await t.test('a lane that is ended has failed', async (t) => {
  const { status, lastLine } = ci(t, `'run test:page') kill -KILL $PPID;;`)
  t.equal(status, 1)
  t.match(lastLine, /^\d+ passed, 1 failed$/)
})
