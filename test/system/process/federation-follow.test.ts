// @slow
/** Two private clusters with stages: one command in each lets one follow the other, and changes arrive whole. */
import { existsSync } from 'node:fs'
import { readdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { localHost, reservePort } from '../../../cluster/testing/harness/ports.js'
import { ProcessCluster, type Outcome } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { shortId } from '../../../src/base/short-id.js'
import { recipient } from '../../support/state-machine/move-stories.js'

const open = (): Promise<ProcessCluster> =>
  ProcessCluster.open({
    nodes: 1,
    readAs: 'alice',
    initOptions: () => Promise.resolve(['--example', '--private', '--stages']),
  })
const [eu, us] = await Promise.all([open(), open()])
t.teardown(() => Promise.all([eu.close(), us.close()]))
const courier = path.join(path.dirname(us.directory), 'courier')

function resultOf(outcome: Outcome): Readonly<Record<string, unknown>> {
  if (!outcome.ok) throw new Error(outcome.error.message)
  return outcome.result
}

async function approve(cluster: ProcessCluster, ...ids: readonly string[]): Promise<void> {
  for (const person of ['bob', 'carol'])
    resultOf(await cluster.countersign('approve', ...ids, '--as', person))
}

async function approved(cluster: ProcessCluster, ...words: readonly string[]): Promise<string> {
  const changeId = String(
    resultOf(await cluster.countersign(...words, '--as', 'alice'))['changeId'],
  )
  await approve(cluster, changeId)
  return changeId
}

async function outputOf(...words: readonly string[]): Promise<string> {
  const { stdout, stderr } = await runProgram(words)
  return stdout + stderr
}
const once = () => outputOf('federate', '--once', '--yes', '--dir', courier)
const status = () => outputOf('federation', 'status', '--dir', courier)
const review = (changeId: string) =>
  outputOf('show', changeId, '--as', 'bob', '--dir', us.directory)
const follow = (...words: readonly string[]) =>
  us.countersign('federation', 'follow', ...words, '--out', courier, '--as', 'alice')

async function openHere(): Promise<readonly string[]> {
  const { value } = await us.client.listChanges({ states: ['OPEN', 'APPROVED'] })
  return value.map(({ changeId }) => changeId).reverse()
}

await t.test(
  'following takes one command in each cluster, and one round of approvals',
  async (t) => {
    const invited = await eu.countersign(
      'invite',
      'us-courier',
      '--kind=service',
      '--no-wait',
      '--as=alice',
    )
    const invitation = String(resultOf(invited)['invitation'])
    t.match(await follow(invitation, '--carry=/prod/shop/', '--except=/prod/url'), {
      error: { message: /under no prefix/ },
    })
    const following = follow(
      invitation,
      '--name=eu',
      '--carry=/prod/shop/',
      '--except=/prod/shop/URL',
    )
    const added = await eu.until(
      'the request of the courier',
      () => eu.countersign('person', 'add', 'us-courier', '--as=alice'),
      ({ ok }) => ok,
    )
    await approve(eu, String(resultOf(added)['changeId']))
    resultOf(await following)
    t.match(await once(), /The key of courier is not registered/)
    await approve(us, ...(await openHere()))
    t.same(await openHere(), [])
    t.notMatch(await once(), /error|warning/)
    t.match(await follow('eu'), { result: { unchanged: true } })
    t.match(await follow('eu', '--after=1h', '--dry-run'), {
      result: { changes: [{ title: 'Follow eu' }] },
    })
    t.same(await openHere(), [])
  },
)

await t.test('without the folder of the courier, commands say where it is', async (t) => {
  const missing = path.join(path.dirname(courier), 'moved')
  for (const words of [['federation', 'status'], ['federate']]) {
    const text = await outputOf(...words, '--dir', missing)
    t.match(text, /is not the folder of a courier[^]*where the courier runs/)
    t.notMatch(text, /countersign (join|init)/)
  }
  t.match(await us.countersign('federation', 'follow', 'eu', '--out', missing, '--as=alice'), {
    error: { message: /does not have the files of that cluster/ },
  })
  t.notOk(existsSync(missing))
})

await t.test('an update that proposes nothing leaves no new key', async (t) => {
  const keys = () => readdir(path.join(courier, 'people'))
  const before = await keys()
  t.match(await follow('eu', '--courier=bob'), { error: { message: /is taken/ } })
  t.match(await follow('eu', '--courier=second', '--need=9'), { ok: false })
  t.same(await keys(), before)
})

await t.test('COUNTERSIGN_VIA leads to the own cluster, and not to the followed one', async (t) => {
  const words = [
    'federation',
    'follow',
    'eu',
    '--out',
    courier,
    '--as=alice',
    '--dir',
    us.directory,
  ]
  // The option takes the own cluster off that way, on which nothing listens.
  const environment = { COUNTERSIGN_VIA: `${localHost}:${await reservePort()}` }
  t.match(await runProgram([...words, '--via=none'], { environment }), {
    code: 0,
    stdout: /follows eu already/,
  })
})

await t.test(
  'a move waits for the local secret, and what depends on it waits for the move',
  async (t) => {
    const service = { name: 'shop', reads: [], calls: [], recipient }
    for (const cluster of [eu, us]) await cluster.carry('Shop', { '/sys/services/shop': service })
    const file = path.join(courier, 'password')
    await writeFile(file, 'made-up-4f9a17c2be')
    const seal = [`--seal=/prod/shop/MAIL_PASSWORD=${file}`, '--for=shop']
    const move = await approved(
      eu,
      'propose',
      '--title=Move',
      '--set=/prod/shop/MAIL_HOST=new',
      '--set=/prod/shop/URL=eu',
      ...seal,
    )
    const texts = ['--reason=Works only with the new host', '--ticket=https://tickets.example/7']
    await approved(
      eu,
      'propose',
      '--title=Port',
      '--set=/prod/shop/MAIL_PORT=25',
      `--depends-on=${move}`,
      ...texts,
    )
    t.match(await status(), /is due, and the nodes would take it[^]*which has not come here/)
    t.match(await outputOf('federate', '--dry-run', '--dir', courier), /the nodes would take it/)
    t.same(await openHere(), [])
    await once()
    const [first = '', second = ''] = await openHere()
    t.match(await review(first), /not carried: \/prod\/shop\/URL[^]*MAIL_PASSWORD is missing/)
    for (const text of [...texts.map((one) => one.replace(/^--\w+=/, '')), first])
      t.match(await review(second), text)
    t.match(
      await status(),
      `countersign revise ${shortId(first)} --seal /prod/shop/MAIL_PASSWORD=FILE`,
    )
    await approve(us, second)
    await t.rejects(us.client.get('/prod/shop/MAIL_PORT'), { code: 'UNKNOWN_PATH' })

    await approved(us, 'revise', first, ...seal)
    const { value } = await us.client.list('/prod/shop/')
    t.same(
      value.map((entry) => path.basename(entry.path)),
      ['MAIL_HOST', 'MAIL_PASSWORD', 'MAIL_PORT'],
    )
  },
)

await t.test(
  'a change that writes only a secret here asks for it in `status`, and what depends on it waits',
  async (t) => {
    const seal = [`--seal=/prod/shop/API_TOKEN=${path.join(courier, 'password')}`, '--for=shop']
    await approved(eu, 'propose', '--title=Old', '--set=/prod/shop/API_USER=old')
    const token = await approved(
      eu,
      'propose',
      '--title=Token',
      '--delete=/prod/shop/API_USER',
      ...seal,
    )
    await approved(eu, 'propose', '--title=Use', '--set=/prod/shop/API=2', `--depends-on=${token}`)
    const asks = async (): Promise<boolean> =>
      (await outputOf('status', '--as=bob', '--dir', us.directory)).includes(
        'change from eu waits for you to seal a secret.',
      )
    await once()
    t.same(await openHere(), [])
    t.match(await status(), /Seal your own: \/prod\/shop\/API_TOKEN\n.*it depends on/)
    await us.until('the request for the secret', asks, (isAsked) => isAsked)

    await approved(us, 'propose', '--title=Our token', ...seal)
    await once()
    await approve(us, ...(await openHere()))
    t.match(await us.client.get('/prod/shop/API'), { value: { content: { value: 2 } } })
    await us.until('the end of that request', asks, (isAsked) => !isAsked)
  },
)

await t.test(
  'what depends on a change that is not carried waits until people have set that',
  async (t) => {
    const other = await approved(eu, 'propose', '--title=Table', '--set=/prod/db/SCHEMA=2')
    await approved(
      eu,
      'propose',
      '--title=Use it',
      '--set=/prod/shop/TABLE=new',
      `--depends-on=${other}`,
    )
    await once()
    t.same(await openHere(), [])
    t.match(await status(), /depends on \w+ there, which is not carried.* \/prod\/db\/SCHEMA/)
    await approved(us, 'propose', '--title=Table', '--set=/prod/db/SCHEMA=2')
    await once()
    const [proposal = ''] = await openHere()
    resultOf(await us.countersign('withdraw', proposal, '--as=alice'))
    await once()
    t.match(await status(), /its proposal is WITHDRAWN here/)
  },
)

await t.test(
  'a promoted change does not wait for its source, and takes the local stages',
  async (t) => {
    await us.carry('It reads', {
      '/sys/services/shop': { name: 'shop', reads: ['/prod/shop/**'], calls: [], recipient },
    })
    const operators = {
      propose: { groups: ['operators'] },
      need: [{ count: 2, group: 'operators' }],
    }
    const rules = [{ id: 'low-risk', paths: ['/staging/**'], ...operators }]
    await eu.carry('Staging', { '/sys/policies/staging': { format: 1, rules } })
    const staged = await approved(eu, 'propose', '--title=Pool', '--set=/staging/shop/POOL=20')
    const promoted = await approved(eu, 'propose', `--promote=${staged}`)
    await eu.until(
      'the promotion',
      () => eu.client.getChange(promoted),
      ({ value }) => value.state === 'ACTIVE',
    )
    await once()
    const shown = await review((await openHere())[0] ?? '')
    t.match(shown, /eu: Pool[^]*10 ?%/)
    t.notMatch(shown, /may promote only some/)
  },
)

await t.test('a rollback follows although the document would not admit its change', async (t) => {
  async function update(...words: readonly string[]): Promise<void> {
    await approve(us, String(resultOf(await follow('eu', ...words))['changeId']))
  }
  await update('--carry=/prod/cache/')
  const carried = await approved(eu, 'propose', '--title=Size', '--set=/prod/cache/SIZE=25')
  await once()
  await approve(us, ...(await openHere()))
  t.match(await us.client.get('/prod/cache/SIZE'), { value: { content: { value: 25 } } })

  await update('--need=3', '--carry=/prod/queue/')
  const later = await approved(eu, 'propose', '--title=Later', '--set=/prod/cache/TTL=1')
  for (const changeId of [later, carried]) await approved(eu, 'rollback', changeId, '--propose')
  const shown = await status()
  t.match(shown, `${shortId(carried)}: its rollback is due, and the nodes would take it`)
  t.notMatch(shown, shortId(later))
  t.notMatch(await once(), /error|warning/)
  await approve(us, ...(await openHere()))
  await t.rejects(us.client.get('/prod/cache/SIZE'), { code: 'UNKNOWN_PATH' })
})
