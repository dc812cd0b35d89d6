/** The passes of .ci/run: what every run has, and what `--all` adds. */
import t from 'tap'
import { readRepositoryFile, repositoryFiles } from '../support/repository.js'
import { passes, selectFiles, tools, type Step } from './runner-scripts.js'

const steps = Object.values(passes).flatMap((pass) => pass.steps)
const usual = Object.values(passes).flatMap((pass) => (pass.isLong ? [] : pass.steps))
const testFiles = repositoryFiles().filter((file) => /^test\/.*\.test\.ts$/.test(file))
const namesOf = (some: readonly Step[]) => some.map(({ name }) => name)
const scriptOf = ({ npm = '' }: Step) => /^(?:run )?(\S+)/.exec(npm)?.[1] ?? []

await t.test('--all runs every suite, in its full size', async (t) => {
  const commands = steps.map(({ npm, command }) => npm ?? command ?? '')
  t.equal(new Set(commands).size, commands.length, 'and none twice')
  const seeds = (level: string, count: number, twice: number) =>
    `simulate -- --level ${level} --seeds ${count} --twice ${twice} --threads 1 --set {"faultyMs":58000}`
  const nemeses = [
    'kill',
    'kill-all',
    'pause',
    'byte-flip',
    'membership',
    'rolling-restart',
    'expired-certificate',
    'power-cut',
    'partition',
    'one-way',
    'bridge',
    'slow-link',
    'clock-jump',
    'disk-full',
    'log-disk-full',
    'mixed-version',
  ]
  const wanted = [
    'check',
    'docs',
    'test:page',
    'test:page -- --all',
    'test:released',
    'demo',
    'incident-demo',
    'deploy-demo',
    'regions-demo',
    'attack',
    'chaos:life',
    'scenario -- 18',
    'outages -- --only blank-field,health-check,removed-minimum,crash-loop --harmless 2 --staged-only --heartbeat-ms 6000',
    'outages -- --only wrong-port',
    'formal -- --traces 200 --steps 40',
    'mutants -- --ten --seeds 0 --jobs 1',
    'search -- --exhaust --beginning rest,figure-3.7,vote-on-its-way --terms 1 --entries 1 --crashes 1 --messages 1',
    seeds('core', 570, 90),
    seeds('cluster', 30, 5),
    ...nemeses.map((name) => `chaos -- --seconds 10 --seed 1 --nemesis ${name}`),
  ]
  const withoutScript = [
    ...['python', 'go/', 'kubernetes', 'gitea', 'install', 'compatibility'].map(
      (folder) => `test -- test/system/${folder}`,
    ),
    'promtool check rules cluster/monitoring/alerts.yml',
    'promtool test rules cluster/monitoring/alerts.test.yml',
    'node scripts/run.js dist/cluster/testing/kubelet/main.js',
    'node scripts/run.js dist/test/server/storage/crash-points-main.js',
    'node scripts/run.js dist/test/server/storage/corruption-sweep-main.js',
  ]
  t.same(
    [...wanted.map((script) => `run ${script}`), ...withoutScript].filter(
      (command) => !commands.includes(command),
    ),
    [],
  )
  t.same(
    commands.filter((command) => command.includes('--slow')),
    [1, 2, 3, 4].map((shard) => `test -- --slow --shard ${shard}/4`),
  )
})

await t.test('the table names only what exists', async (t) => {
  const { scripts } = JSON.parse(readRepositoryFile('package.json')) as { scripts: object }
  t.equal(new Set(namesOf(steps)).size, steps.length, 'and each step once')
  t.same(
    steps.flatMap(scriptOf).filter((name) => !(name in scripts)),
    [],
  )
  t.same(
    steps.flatMap((step) => step.tools ?? []).filter((name) => !(name in tools)),
    [],
  )
})

await t.test(
  'every run has the checks, the recorded logs, and the approval model with its mutants',
  async (t) => {
    const wanted = [
      'run check',
      'test',
      'test -- --integration',
      'run test:page',
      'test -- test/faults/approval-model/',
      'run mutants:approval',
    ]
    t.same(
      wanted.filter((command) => usual.every(({ npm }) => npm !== command)),
      [],
    )
    const tested = ['quick', 'integration'].flatMap((set) =>
      selectFiles(testFiles, { words: [], set }),
    )
    t.ok(tested.includes('test/core/state-machine/recorded-log.test.ts'))
  },
)
