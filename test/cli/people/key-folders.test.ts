// @integration
/** A service's key folder in a private cluster: what finds its keys, and how it is replaced after somebody has left. */
import { cp, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { openConfig } from '../../../src/client/library/index.js'
import { serveCluster } from '../../server/api/access/served-cluster.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
const { client, tried, countersign, carry } = await serveCluster(workingDirectory, '--private')
const inFolder = (...names: readonly string[]): string => path.join(workingDirectory, ...names)
const typed = (line: string): Promise<Ran> =>
  run([...line.split(' '), '--yes', '--timeout=2m'], { workingDirectory })

async function until(ask: () => Promise<Ran>, holds: (ran: Ran) => boolean): Promise<Ran> {
  for (;;) {
    const ran = await ask()
    if (holds(ran)) return ran
    await delay(100)
  }
}

async function approveOpen(): Promise<void> {
  for (const { changeId } of (await client.listChanges({ states: ['OPEN'] })).value)
    for (const who of ['bob', 'carol']) await countersign('approve', changeId, `--as=${who}`)
}

/** Invites, joins in this folder, and runs the command that proposes the request. */
async function admit(inviting: string, folder: string, proposing: string): Promise<void> {
  const { invitation } = await countersign(...inviting.split(' '), '--no-wait', '--as=alice')
  let said = ''
  const hear = (text: string): string => (said += text)
  const joined = run(['join', String(invitation), `--dir=${folder}`, '--yes', '--timeout=2m'], {
    workingDirectory,
    reader: hear,
    listener: hear,
  })
  const fingerprint = (): string => /^fingerprint of .*?([0-9A-Z-]{19})/m.exec(said)?.[1] ?? 'none'
  await until(
    () => typed(`${proposing.replace('FINGERPRINT', fingerprint())} --as=alice`),
    ({ exit }) => exit === 0,
  )
  await approveOpen()
  if ((await joined).exit !== 0) throw new Error(said)
}

async function seal(word: string, ...options: readonly string[]): Promise<string> {
  await writeFile(inFolder('word'), word)
  const sealing = ['--seal=/prod/till/door=word', '--title=Door', ...options]
  const { changeId } = await countersign('propose', ...sealing, '--as=alice')
  await approveOpen()
  return String(changeId)
}

await admit('invite till --reads=/prod/till/', 'till-keys', 'person add till')

await t.test('the library finds the keys, and the views count what it took early', async (t) => {
  const id = await seal('first-word', '--stage=canary=yes:1h', '--stage=100%:1m')
  const config = await openConfig({
    cluster: inFolder('till-keys'),
    prefix: '/prod/till/',
    reader: { unit: 'till-1' },
    report: true,
    startWithinMs: 120_000,
  })
  t.teardown(() => config.close())
  t.equal(await config.secret('door'), 'first-word')
  const { stdout } = await until(
    () => typed('services till --as=alice'),
    (ran) => /till-1.*healthy/.test(ran.stdout),
  )
  t.notMatch(stdout, 'lacks')
  const shown = (await typed(`show ${id} --as=alice`)).stdout
  t.match(shown, '1 more started with it before their stage')
  t.notMatch(shown, 'not reached yet')
})

await t.test('status uses the only key', async (t) => {
  await cp(inFolder('.countersign'), inFolder('bob'), {
    recursive: true,
    filter: (from) => !/nodes$|(?<!bob)\.key\.pem$/.test(from),
  })
  const { stdout } = await typed('status --dir=bob')
  t.match(stdout, '"Door"')
  t.notMatch(stdout, '(restricted)')
})

await t.test('the key of an edge is not said to propose what it likes', async (t) => {
  await admit('invite edge --kind=service', 'edge', 'person add edge')
  const [change] = (await client.listChanges({ prefix: '/sys/people/edge' })).value
  const { stdout } = await typed(`show ${change?.changeId ?? ''} --as=alice`)
  t.match(stdout.replace(/\s+/g, ' '), 'only what a federated cluster has approved')
  t.not((await tried('propose', '--set=/prod/a=1', '--title=A', '--dir=edge', '--as=edge')).exit, 0)
})

await t.test(
  'after the steps of the manual, a kept folder reads and opens nothing new',
  async (t) => {
    await admit('invite shop --reads=/prod/shop/', 'kept', 'person add shop')
    await writeFile(inFolder('word'), 'old-word')
    const rotate = async (): Promise<void> => {
      await countersign(
        'propose',
        '--seal=/prod/shop/door=word',
        '--rollback=none',
        '--title=Rotation',
        '--as=alice',
      )
      await approveOpen()
    }
    await carry('propose', '--set=/prod/shop/port=1', '--title=Port')
    await rotate()
    const opening = (folder: string, keys: string = folder): Promise<Ran> =>
      typed(`sealed open /prod/shop/door --dir=${keys} --identity=${folder}/sealed/shop.identity`)

    await admit('invite shop', 'fresh', 'key replace shop')
    await cp(inFolder('kept', 'sealed'), inFolder('fresh', 'sealed'), { recursive: true })
    await admit('invite shop --sealed', 'fresh', 'sealed key shop --fingerprint=FINGERPRINT')
    t.match((await opening('fresh')).stdout, 'old-word', 'the new folder works before the rotation')
    await writeFile(inFolder('word'), 'new-word')
    await rotate()

    t.match((await opening('fresh')).stdout, 'new-word')
    t.not((await typed('get /prod/shop/port --dir=kept')).exit, 0)
    t.match((await opening('kept', 'fresh')).stderr, 'CANNOT_OPEN')
  },
)

await t.test('a removal names the key folders before the secrets', async (t) => {
  await admit('invite dave --group=operators', 'dave', 'person add dave')
  for (const [who, by, named] of [
    ['alice', 'bob', /registered keys for, or sponsors: .*till.*others are possible/],
    ['carol', 'bob', /cannot show who has had one/],
  ] as const) {
    const { stderr } = await typed(`person remove ${who} --as=${by}`)
    t.match(stderr, named)
    t.match(stderr, /first replace its keys and its identity/)
    t.notMatch(stderr, 'nothing more')
  }
})
