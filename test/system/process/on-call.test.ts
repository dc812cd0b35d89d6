// @slow
/** Runs each command of docs/guides/on-call.md in its situation, on three real nodes with replicas that report. */
import t from 'tap'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { approve, run } from '../../../cluster/testing/outages/shop-cluster.js'
import type { TroubleStep } from '../../../src/domain/trouble/index.js'
import { wordsOf } from '../../support/console-steps.js'
import { readRepositoryFile } from '../../support/repository.js'
import { RunningServices } from '../../support/running-services.js'

const services = await RunningServices.open()
t.teardown(() => services.close())
await services.startShop()
const { harness } = services

/** The commands of each section that have not been run yet. */
const unused = new Map(
  readRepositoryFile('docs/guides/on-call.md')
    .split(/^#+ /m)
    .map((section) => [section.split('\n')[0], [...(section.match(/^countersign .*/gm) ?? [])]]),
)

function next(section: string, changeId = ''): readonly string[] {
  const command = unused.get(section)?.shift()
  if (command === undefined) throw new Error(`"${section}" has no further command.`)
  return wordsOf(command.replace('CHANGE', changeId.slice(0, 8))).slice(1)
}

const follow = (section: string, changeId?: string) => run(harness, ...next(section, changeId))
const typed = (...words: readonly string[]) => runProgram([...words, '--dir', harness.directory])
const changeOf = async (id: string) => (await harness.client.getChange(id)).value

interface Told {
  readonly service?: { readonly health: string }
  readonly steps: readonly TroubleStep[]
  readonly response: readonly string[]
}

async function told(what: string, isIt: (trouble: Told) => boolean): Promise<Told> {
  const ask = async () =>
    ((await run(harness, 'status', '--as=dave'))['trouble'] as Told[] | undefined)?.find(isIt)
  return (await harness.until(what, ask, Boolean, 120_000))!
}

/** Waits until `status` offers the step, and returns the words of its command. */
async function offered(kind: TroubleStep['kind'], target: string): Promise<readonly string[]> {
  const isIt = (step: TroubleStep): boolean => step.kind === kind && step.target === target
  const { steps } = await told(`the step ${kind}`, (one) => one.steps.some(isIt))
  return [...wordsOf(steps.find(isIt)!.command).slice(1), '--as', 'dave']
}

const propose = (title: string, setting: string, ...more: readonly string[]): Promise<string> =>
  services.carry('propose', `--title=${title}`, `--set=/prod/shop/${setting}`, ...more)

await t.test('while all is well, status begins with the nodes', async (t) => {
  await services.untilShopIs('healthy')
  t.match((await typed('status')).stdout, /^The nodes work[^]*\nservices: 1 healthy\n/)
  t.notOk('trouble' in (await run(harness, 'status')))
})

await t.test('a feature breaks: status names the switch, which cures it', async (t) => {
  services.broken.set('NEW_CHECKOUT', 'true')
  await services.untilShopIs('failing')
  const { stdout, code } = await typed(...next('On call'))
  t.equal(code, 0)
  t.match(stdout, /^shop in prod is failing.*\n {2}shop-\d .*NEW_CHECKOUT does not work/)
  t.match(stdout, /What changed\n.*Import shop.env[^]*What Countersign did[^]*dave can do alone/)
  const command = await offered('switch', 'checkout-off')
  t.match(stdout, `countersign ${command.join(' ')} --dir`)
  t.match(JSON.stringify(await follow('Switch a feature off')), 'checkout-off')
  await follow('Switch a feature off')
  await services.untilShopIs('healthy')
  t.match(await harness.countersign(...command), { ok: true }, 'status named the same value')
})

await t.test('a rollout does harm: it is paused, resumed and rolled back', async (t) => {
  services.broken.set('POOL_SIZE', '90')
  const id = await propose('Large pool', 'POOL_SIZE=90', '--stage=region=eu:2h', '--stage=100%:15m')
  const pause = next('Stop a rollout', id)
  t.same(await offered('pause', id), pause)
  await run(harness, ...pause)
  t.equal((await changeOf(id)).rollout?.state, 'paused')
  await follow('Stop a rollout', id)
  t.equal((await changeOf(id)).rollout?.state, 'running')
  const rollback = next('Roll back', id)
  t.same(await offered('rollback', id), rollback)
  await run(harness, ...rollback)
  await services.untilShopIs('healthy')
})

await t.test('without a pre-approved rollback, one is proposed', async (t) => {
  services.broken.set('LOG_LEVEL', 'trace')
  const id = await propose('Trace', 'LOG_LEVEL=trace', '--rollback=none')
  const command = next('Roll back', id)
  t.same(await offered('propose-rollback', id), command)
  await approve(harness, await run(harness, ...command))
  await services.untilShopIs('healthy')
})

await t.test('a rollback harms the unit that takes it, and is undone', async (t) => {
  const id = await propose('New gateway', 'PAYMENTS_URL=https://pay.internal')
  await run(harness, 'show', id, '--wait=2m')
  services.broken.set('PAYMENTS_URL', 'https://payments.internal')
  await run(harness, 'rollback', id, '--as=dave')
  const command = next('Undo a rollback', id)
  t.same(await offered('undo-rollback', id), command)
  t.match((await typed('status')).stdout, /^shop in prod is failing: 1 of 3[^]*as dave asked/)
  await approve(harness, await run(harness, ...command))
  await services.untilShopIs('healthy')
})

await t.test(
  'a rollback during an outage brings a retired value back, and is undone',
  async (t) => {
    const id = await propose('Next gateway', 'PAYMENTS_URL=https://next.internal')
    await run(harness, 'show', id, '--wait=2m')
    for (const number of [1, 2, 3]) services.faults.set(`shop-${number}`, 'the database is away')
    const failed = async () => (await harness.client.adoption({ changeIds: [id] })).value[0]?.failed
    await harness.until('the failure of all replicas', failed, (count) => count === 3, 120_000)
    services.broken.set('PAYMENTS_URL', 'https://pay.internal')
    await run(harness, 'rollback', id, '--as=dave')
    const command = await offered('undo-rollback', id)
    t.match((await typed('status')).stdout, 'the old values no longer work')
    services.faults.clear()
    await approve(harness, await run(harness, ...command))
    await services.untilShopIs('healthy')
  },
)

await t.test('two people change a setting in an emergency, and it is ratified', async (t) => {
  const section = 'Change a setting in an emergency'
  services.broken.set('POOL_SIZE', '10')
  await services.untilShopIs('failing')
  const id = String((await follow(section))['changeId'])
  await follow(section, id)
  await services.untilShopIs('healthy')
  await follow(section, id)
  await follow(section, id)
  t.equal((await changeOf(id)).review?.state, 'ratified')
})

await t.test('two people let a deployment through that waits', async (t) => {
  const section = 'Deploy a hotfix'
  const image = `registry.example/shop:2@sha256:${'ab'.repeat(32)}`
  const receipt = `--receipt=${t.testdir()}/receipt.json`
  const gate = () =>
    typed('gate', image, '--for=prod/shop', '--as=alice', '--wait=0', '--yes', receipt)
  t.match(await gate(), { code: 15 })
  const [, waiting] = /Waiting: (\w+)/.exec((await typed(...next(section))).stderr) ?? []
  await follow(section, String((await follow(section, waiting))['changeId']))
  t.match(await gate(), { code: 0 })
})

await t.test('status tells nothing of restricted settings to others', async (t) => {
  await harness.carry('Restrict', {
    '/sys/readers/vault': {
      paths: ['/prod/shop/VAULT'],
      people: ['alice', 'bob', 'carol', 'shop'],
      groups: [],
    },
  })
  services.broken.set('VAULT', 'zurich')
  const words = ['propose', '--title=Move the gold', '--set=/prod/shop/VAULT=zurich', '--as=alice']
  const id = String((await run(harness, ...words))['changeId'])
  for (const person of ['bob', 'carol']) await run(harness, 'approve', id, '--as', person)
  await services.untilShopIs('failing')
  t.match((await typed('status', '--as=bob')).stdout, /VAULT does not work[^]*gold.*zurich/)
  for (const options of [[], ['--as=dave'], ['--as=dave', '--json']]) {
    const { stdout } = await typed('status', ...options)
    t.match(stdout, /shop in prod is failing[^]*You may not read all its settings/)
    t.notMatch(stdout, /VAULT|\bgold\b|zurich/)
  }
})

await t.test('nodes are down: no step is offered without a majority', async (t) => {
  const command = [...next('Nodes are down'), '--as=bob']
  const leader = await harness.leader()
  const [first, second] = harness.cluster.file.nodes.filter(({ id }) => id !== leader)
  await harness.cluster.node(first!.id).kill()
  t.match(await typed(...command), { code: 1, stdout: /^shop in prod[^]*Roll back \w{8}\./ })
  await harness.cluster.node(second!.id).kill()
  const { stdout } = await harness.until(
    'the loss of the majority',
    () => typed(...command),
    ({ code }) => code === 8,
  )
  t.match(stdout, /^UNAVAILABLE[^]*shop in prod is failing[^]*Nothing can be changed/)
  t.notMatch(stdout, /Roll back \w{8}\./)
})

await t.test('the commands of all sections were run', async (t) => {
  const left = [...unused].filter(([, commands]) => commands.length > 0)
  t.same(
    left.map(([section]) => section),
    [],
  )
})
