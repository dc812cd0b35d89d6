// @integration
/** A change that goes out in stages, at the terminal: who has it, where it stands, and who stops it. */
import path from 'node:path'
import t from 'tap'
import { isReached } from '../../../src/core/approval/delivery.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({
  'prod.yaml': `format: 1
rules:
  - id: prod-default
    paths: [/prod/**]
    propose: {groups: [operators]}
    need: [{count: 2, group: operators}]
    bake: {for: 15m}
    rollback: {plan: inverse, by: [{count: 1, group: oncall}]}
`,
  'oncall.json': '{"name": "oncall", "purpose": "Who is awake", "members": ["bob"]}',
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

async function cs(line: string): Promise<Ran> {
  return run([...line.split(' '), '--dir', 'c', '--yes'], { workingDirectory, client })
}

async function json(line: string): Promise<Ran['json']> {
  return (await cs(`${line} --json`)).json
}

const minute = 60_000

function pass(ms: number): void {
  const { machine } = client
  machine.elapse(machine.status().appliedIndex + 1, machine.logTime + ms)
}

async function activate(line: string): Promise<string> {
  const proposed = await json(`propose --as alice --title x ${line}`)
  const id = String(proposed.result['changeId'])
  for (const by of ['bob', 'carol']) await json(`approve ${id} --as ${by}`)
  return id
}

await t.test('without a way back nothing goes out in stages', async (t) => {
  const { error } = await json(
    'propose --as alice --title x --set /admission/pool=1 --stage 100%:1m',
  )
  t.match(error, { code: 'BODY_INVALID', message: /lets? (nobody|anybody)|take it back/ })
})

await activate('--set-file /sys/groups/oncall=oncall.json')
await activate('--set-file /sys/policies/prod=prod.yaml')
await activate('--set /prod/pool=20')
pass(minute)
pass(15 * minute)

const plan = '--stage 10%:5m --stage region=eu:10m --stage 100%:15m'
const id = await activate(`--set /prod/pool=40 ${plan}`)
const short = id.slice(0, 8)
const replicas = Array.from({ length: 200 }, (_, n) => `shop-${n}`)
const seed = client.machine.reads.delivered(id)?.delivery.seed ?? ''
const isFirst = (unit: string) =>
  isReached(
    [
      { share: 10, bake: '5m' },
      { share: 100, bake: '15m' },
    ],
    0,
    seed,
    { unit },
  )
const first = replicas.find(isFirst) ?? ''
const other = replicas.find((replica) => !isFirst(replica)) ?? ''

await t.test('whoever reviews it reads whom it reaches when', async (t) => {
  const { stdout } = await cs(`preview --as alice --set /prod/x=1 --title x ${plan}`)
  t.match(stdout, / first to +10 % of the replicas for 5m,/)
  t.match(stdout, / then to +replicas with region=eu for 10m,/)
  t.match(stdout, / then to +all replicas for 15m\n/)
  t.match(stdout, /Rollback: pre-approved until 15m after the change reaches all replicas;/)
})

await t.test('each reader sees what it has, and what is on its way', async (t) => {
  const value = async (options = '') => (await cs(`get /prod/pool ${options}`.trim())).stdout.trim()
  t.equal(await value(`--unit ${first}`), '40')
  t.equal(await value(`--unit ${other}`), '20')
  t.equal(await value(), '20', 'nobody in particular gets it at last')
  const { stderr } = await cs(`get /prod/pool --replica ${other}`)
  t.match(stderr, new RegExp(`index \\d+ is being rolled out: change ${short}, stage 1 of 3`))
  t.match((await cs('list /prod/')).stderr, `/prod/pool: index`)
  t.match((await cs('history /prod/pool')).stdout, /not all replicas have this value yet/)
  const told = async (replica: string) =>
    (await cs(`watch /prod/ --after 0 --unit ${replica}`)).stdout.match(/pool = \d+/g)
  t.same(await told(first), ['pool = 20', 'pool = 40'])
  t.same(await told(other), ['pool = 20'])
})

await t.test('whoever may take it back holds it, and lets it go on', async (t) => {
  pass(1)
  t.match((await cs('changes')).stdout, `${short} has reached 10 % of the replicas (stage 1 of 3)`)
  const refused = await json(`stage pause ${id} --as carol`)
  t.match(refused.error, { code: 'NOT_IN_GROUP' })
  const paused = await cs(`stage pause ${id} --as bob --comment errors`)
  t.match(paused.stderr, /paused .* by bob/)
  const waited = await json(`show ${id} --wait 0`)
  t.match(waited.error.details, { next: `To let it go on: countersign stage resume ${short}` })
  pass(5 * minute)
  t.match((await cs(`show ${id}`)).stdout, /bob asks to pause it\n {4}"errors"\n/)
  t.match((await json(`show ${id}`)).result, { change: { rollout: { state: 'paused', stage: 0 } } })
  await json(`stage resume ${id} --as bob`)
  pass(1)
  t.match((await cs(`get /prod/pool --replica ${other} --label region=eu`)).stdout, '40')
  t.match((await cs(`get /prod/pool --replica ${other}`)).stdout, '20')
  pass(10 * minute)
  t.match((await cs('get /prod/pool')).stdout, '40')
  t.match((await cs(`show ${id}`)).stdout, 'Staged rollout: complete')
  const late = await json(`stage pause ${id} --as bob`)
  t.match(late.error, { code: 'TRANSITION_NOT_ALLOWED' })
})

await t.test('a rollout is not called complete once its change is rolled back', async (t) => {
  const id = await activate('--set /prod/undone=60 --stage 50%:1m --stage 100%:1m')
  pass(1)
  pass(2 * minute)
  pass(2 * minute)
  const undone = await cs(`rollback ${id} --as bob`)
  t.match(undone.stdout + undone.stderr, /ROLLED_BACK[^]*rollout: was complete before the rollback/)
})

await t.test('a path whose first value is in a rollout names that change', async (t) => {
  const added = (await activate(`--set /prod/added=1 ${plan}`)).slice(0, 8)
  t.match((await json('get /prod/added')).error, {
    code: 'UNKNOWN_PATH',
    details: {
      next: `Its first value is being rolled out (stage 1 of 3): countersign show ${added}`,
    },
  })
  t.match((await json('get /prod/')).error.details, { next: /list \/prod\/.*--format yaml/ })
  t.match((await json('get /prod/typo')).error.details, { next: /countersign list \/prod$/ })
})
