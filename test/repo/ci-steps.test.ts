/** The table of .ci/run: what `--all` keeps, and which steps the touched files choose. */
import t from 'tap'
import { readRepositoryFile, repositoryFiles } from '../support/repository.js'
import { chooseSteps, selectFiles, table, tools, type Step } from './runner-scripts.js'

const { steps, corePaths, budgetSeconds } = table
const files = repositoryFiles()
const testFiles = files.filter((file) => /^test\/.*\.test\.ts$/.test(file))
const everything = chooseSteps({ all: true, files: null }).chosen
const namesOf = (some: readonly Step[]) => some.map(({ name }) => name)
const scriptOf = ({ npm }: Step) => /^(?:run )?(\S+)/.exec(npm)![1]!

await t.test('--all runs every suite, in its full size', async (t) => {
  const commands = everything.map(({ npm }) => npm)
  t.equal(new Set(commands).size, commands.length, 'and none twice')
  const seeds = (level: string, count: number, twice: number) =>
    `simulate -- --level ${level} --seeds ${count} --twice ${twice} --threads 1 --set {"faultyMs":58000}`
  const nemeses = [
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
    'check:alerts',
    'docs',
    'test:all',
    'test:page',
    'test:python',
    'test:go',
    'test:kubernetes',
    'test:gitea',
    'test:install',
    'demo',
    'incident-demo',
    'deploy-demo',
    'attack',
    'chaos:life',
    'crash-points',
    'corruption-sweep',
    'scenario -- 18',
    'outages -- --only blank-field,health-check,removed-minimum,crash-loop --harmless 2 --staged-only --heartbeat-ms 6000',
    'outages -- --only wrong-port',
    'formal -- --traces 200 --steps 40',
    'mutants -- --ten --seeds 0 --jobs 1',
    'search -- --exhaust --beginning rest,figure-3.7,vote-on-its-way --terms 1 --entries 1 --crashes 1 --messages 1',
    seeds('core', 570, 90),
    seeds('cluster', 30, 5),
    ...nemeses.map((name) => `chaos -- --seconds 10 --nemesis ${name}`),
  ]
  t.same(
    wanted.filter((command) => !commands.includes(`run ${command}`)),
    [],
  )
  const chaosTest = readRepositoryFile('test/system/process/chaos.test.ts')
  t.match(chaosTest, "'--nemesis', 'kill', '--seconds', '10'", 'a test runs the nemesis `kill`')
})

await t.test('the table names only what exists', async (t) => {
  const { scripts } = JSON.parse(readRepositoryFile('package.json')) as { scripts: object }
  t.equal(new Set(namesOf(steps)).size, steps.length, 'and each step once')
  t.same(
    steps.map(scriptOf).filter((name) => !(name in scripts)),
    [],
  )
  t.same(
    steps.flatMap((step) => step.tools ?? []).filter((name) => !(name in tools)),
    [],
  )
  const paths = [...corePaths, ...steps.flatMap((step) => step.paths ?? [])]
  t.same(
    paths.filter((path) => !files.some((file) => file.startsWith(path))),
    [],
  )
})

await t.test(
  'a step that --all leaves out is part of one that it runs with the same tools',
  async (t) => {
    for (const { name, partOf, tools = [] } of steps.filter((step) => step.partOf !== undefined)) {
      const whole = everything.find((step) => step.name === partOf)
      t.ok(whole !== undefined && tools.every((tool) => whole.tools?.includes(tool)), name)
    }
  },
)

await t.test(
  'each slow test file is in one step, which runs when only that file is touched',
  async (t) => {
    const slow = (words: readonly string[]) =>
      selectFiles(testFiles, { words, all: false, onlySlow: true })
    const found = steps.flatMap(({ name, npm }) => {
      const words = /^test -- --slow (.*)/.exec(npm)?.[1]?.split(' ')
      if (words === undefined) return []
      const own = slow(words)
      const isChosenBy = (file: string) =>
        namesOf(chooseSteps({ all: false, files: [file] }).chosen).includes(name)
      t.ok(own.length > 0 && own.every(isChosenBy), name)
      return own
    })
    t.same(found.sort(), slow([]))
  },
)

await t.test(
  'every run has the checks and the recorded logs, and time for any one more step',
  async (t) => {
    const { chosen } = chooseSteps({ all: false, files: [] })
    t.same(
      [...new Set(chosen.map(scriptOf))],
      ['check', 'test', 'test:page', 'test:python', 'test:go', 'demo', 'chaos', 'simulate'],
    )
    const quick = selectFiles(testFiles, { words: [], all: false })
    t.ok(quick.includes('test/state-machine/recorded-log.test.ts'))
    const left = budgetSeconds - chosen.reduce((sum, step) => sum + step.seconds, 0)
    t.same(namesOf(steps.filter((step) => step.paths !== undefined && step.seconds > left)), [])
  },
)

const step = (name: string, seconds: number, more: Partial<Step>): Step => ({
  name,
  npm: `run ${name}`,
  cores: 1,
  seconds,
  ...more,
})
const example = {
  budgetSeconds: 100,
  corePaths: ['src/raft/'],
  steps: [
    step('quick', 50, { always: true, partOf: 'full' }),
    step('full', 500, {}),
    step('raft', 40, { paths: ['src/raft/'] }),
    step('cli', 30, { paths: ['src/cli/', 'test/cli/'] }),
    step('docs', 10, { paths: ['README.md'] }),
  ],
}

const choices: readonly (readonly [string, readonly string[] | null, string, string?])[] = [
  ['nothing touched', [], 'quick'],
  ['a file that no step names', ['src/client/a.ts', 'docs/README.md'], 'quick'],
  ['any path of a step', ['test/cli/a.test.ts'], 'quick cli'],
  ['the core makes --all due', ['README.md', 'src/raft/a.ts'], 'quick docs raft', 'src/raft/a.ts'],
  ['more than fits: the cheapest', ['src/cli/a.ts', 'src/raft/a.ts'], 'quick cli', 'src/raft/a.ts'],
  ['no history: what fits', null, 'quick docs cli'],
]

for (const [name, touched, wanted, coreFile] of choices) {
  await t.test(`the choice of steps: ${name}`, async (t) => {
    const plan = chooseSteps({ all: false, files: touched }, example)
    t.equal(namesOf(plan.chosen).join(' '), wanted)
    t.equal(plan.coreFile, coreFile)
    t.same(namesOf([...plan.chosen, ...plan.leftOut]).sort(), namesOf(example.steps).sort())
  })
}

await t.test('--all takes no notice of paths or of the time', async (t) => {
  const { chosen } = chooseSteps({ all: true, files: null }, example)
  t.same(namesOf(chosen), ['full', 'raft', 'cli', 'docs'])
})
