// @integration
/**
 * A used cluster is made private. Then every route and method of a real node and of real edges is called by those who
 * are no members, and by a service. Its people, rules and values have words that they must not get.
 */
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { composeReadToken, connect } from '../../../../src/client/api/index.js'
import { run } from '../../../cli/terminal.js'
import { askEverything, leakIn, testThatNoneIsForgotten } from './every-route.js'
import { serveCluster } from './served-cluster.js'

const workingDirectory = t.testdir()
const cluster = await serveCluster(workingDirectory)
const { place: node, client, tried, countersign, propose, carry, ca } = cluster

async function until<T>(ask: () => Promise<T>, holds: (answer: T) => boolean): Promise<T> {
  for (;;) {
    const answer = await ask()
    if (holds(answer)) return answer
    await delay(100)
  }
}

/** The commands run in the node's process. On a busy machine they block it for a second, which it counts as a pause. */
const checkStatus = (...options: readonly string[]) =>
  until(
    () => tried('status', '--check', ...options),
    ({ stdout }) => !stdout.includes('"kind":"unhealthy"'),
  )

/** Invites somebody, who joins in a folder of their own. */
async function admit(id: string, ...options: readonly string[]): Promise<void> {
  const invited = await countersign('invite', id, ...options, '--no-wait', '--as=alice')
  const joined = tried('join', String(invited['invitation']), `--dir=${id}`)
  await until(
    () => tried('person', 'add', id, '--as=alice'),
    ({ exit }) => exit === 0,
  )
  const [change] = (await client.listChanges({ states: ['OPEN'], prefix: `/sys/people/${id}` }))
    .value
  for (const who of ['bob', 'carol'])
    await countersign('approve', change?.changeId ?? '', `--as=${who}`)
  const { exit, stdout } = await joined
  if (exit !== 0) throw new Error(stdout)
}

const values = ['--set=/prod/bank/limit=canary', '--set=/prod/shop/mode=shopword']
await carry('propose', '--title=Canary', '--reason=canary', ...values)
await carry('person', 'groups', 'alice', '--create=insiderword')
await admit('shop', '--reads=/prod/shop/')
await admit('leaver', '--group=operators')
await admit('edge', '--kind=service')
const keyless = await cluster.startEdge('keyless')
const edge = await cluster.startEdge('edge-data', '--dir=edge', '--as=edge')

const trust = { genesis: cluster.genesis }
const readerAt = async (address: string, person?: string) => {
  const readAs = person && { readAs: await cluster.readerOf(person, person) }
  const reader = connect({ addresses: [address], ca, local: true, trust, ...readAs })
  t.teardown(() => reader.close())
  return reader
}

/** Resolves, once the watch has begun, with a promise of the code with which it ends. */
async function watchUntilRefused(reader: typeof client, prefix: string, consumer: string) {
  const events = reader.watch({ prefix, consumer })[Symbol.asyncIterator]()
  await events.next()
  const follow = async (): Promise<void> => {
    while ((await events.next()).done !== true);
  }
  return { code: follow().catch((thrown: unknown) => (thrown as { code: string }).code) }
}

await t.test('the review names who would stop, and a service with its key goes on', async (t) => {
  const shop = await readerAt(node.grpc, 'shop')
  const anonymous = await watchUntilRefused(await readerAt(node.grpc), '/prod/bank/', 'ledger')
  await shop.get('/prod/bank/limit')
  await fetch(`${edge.url}/config/prod/bank/limit`)
  let isDone = false
  const reading = until(
    () => shop.list('/prod/shop/'),
    () => isDone,
  )

  const { changes } = await countersign('propose', '--private', '--as=alice')
  const ids = (changes as { changeId: string }[]).map(({ changeId }) => changeId)
  const expected = [
    /An anonymous reader \(ledger\) at \S+ would stop: it reads \/prod\/bank\/ without a key/,
    /An anonymous edge at \S+ would stop/,
    /behind the edge edge, would stop/,
    /The reader shop would stop: it reads \/prod\/bank\/limit, which is outside its scope/,
  ]
  await until(
    async () => (await client.getChange(ids.at(-1) ?? '')).value.warnings?.join('\n') ?? '',
    (warnings) => expected.every((one) => one.test(warnings)),
  )
  const { reports } = await until(
    async () => (await client.getChange(ids.at(-1) ?? '')).value,
    (change) => change.reports.length > 0,
  )
  t.notMatch(JSON.stringify(reports), '--rewrite', 'it asks for no rewrites that it waits for')
  for (const id of ids.toReversed())
    for (const who of ['bob', 'carol']) await countersign('approve', id, `--as=${who}`)

  t.equal(await anonymous.code, 'TOKEN_NEEDED')
  isDone = true
  t.match((await reading).value, [{ content: { value: 'shopword' } }])
  t.match((await tried('propose', '--private', '--as=alice')).stdout, /private already/)
})

await t.test(
  'people and services still join, and commands use the key that is there',
  async (t) => {
    await admit('erin', '--group=operators')
    await admit('web', '--reads=/prod/web/')
    for (const words of [
      ['get', '/prod/bank/limit'],
      ['changes'],
      ['whoami'],
      ['audit', 'replay'],
    ]) {
      const { exit, stdout } = await tried(...words, '--dir=erin')
      t.equal(exit, 0, words.join(' '), { stdout })
    }
    t.match(
      (await tried('get', '/prod/bank/limit')).stdout,
      /TOKEN_NEEDED.*This cluster is private/,
    )
    t.match(await checkStatus('--dir=erin'), { exit: 0 })
    t.match(await checkStatus(), { exit: 0 }, 'a monitor needs no key')
  },
)

await t.test('a service that starts gets its scope confirmed', async (t) => {
  const { exit, stderr } = await run(['exec', '--dir=shop', '--once', '--', 'true'], {
    workingDirectory,
  })
  t.equal(exit, 0)
  t.notMatch(stderr, 'no node has confirmed')
})

await t.test('a refusal shows no detail that is meant for programs', async (t) => {
  const { stderr } = await run(['get', '/prod/bank/limit'], { workingDirectory })
  t.match(stderr, 'This cluster is private')
  t.notMatch(stderr, 'isPrivate')
})

await t.test('a removal does not say that the person can read without a key', async (t) => {
  const words = ['person', 'remove', 'erin', '--as=alice', '--yes']
  const { stdout, stderr } = await run(words, { workingDirectory })
  t.match(stdout + stderr, 'The cluster is private, so the removal ends what erin can read')
  t.notMatch(stdout + stderr, 'Without a key')
  await countersign('withdraw', /change (\w{32}) /.exec(stdout)?.[1] ?? '', '--as=alice')
})

await t.test(
  'the watches of a removed person end, although nothing is written there',
  async (t) => {
    const watches = []
    for (const { grpc } of [node, edge])
      watches.push(await watchUntilRefused(await readerAt(grpc, 'leaver'), '/prod/bank/', 'laptop'))
    await carry('person', 'remove', 'leaver')
    for (const { code } of watches) t.equal(await code, 'TOKEN_REFUSED')
  },
)

const open = await propose('propose', '--title=Canary', '--set=/prod/bank/limit=canary2')
await propose('propose', '--title=Mode', '--set=/prod/shop/mode=canar')
const last = await carry('propose', '--title=Last', '--set=/prod/last=the-end')
await client.receipt(last)
const subjects = {
  ...cluster,
  last,
  logPaths: (await cluster.readLog()).logPaths,
  prefixes: ['/', '/sys/', '/sys/keys/', '/prod/bank/', '/prod/shop/'],
  paths: ['/prod/bank/limit', '/prod/shop/mode', '/sys/groups/insiderword'],
  messages: await cluster.messagesAbout(open, '/prod/bank/limit'),
}
await testThatNoneIsForgotten(subjects)

const tokenOf = async (person: string) => composeReadToken(await cluster.readerOf(person, person))
// A request names the group, so only its members tell of a leak.
const anything = /canary|shopword|insiderword","purpose|"insiderword",|\berin\b/i

for (const [server, place] of Object.entries({ node, edge, 'edge without a key': keyless })) {
  await t.test(`the ${server} tells nothing to an anonymous caller`, async (t) => {
    await until(
      () => fetch(`${place.url}/config/prod/bank/limit`),
      ({ status }) => status === 401,
    )
    for await (const [name, answers] of askEverything(subjects, place, undefined))
      t.equal(leakIn(answers, anything), undefined, name)
    if (place === node) t.equal((await fetch(`${place.url}/join-requests`)).status, 401)
    for (const route of ['healthz', 'readyz', 'status', 'metrics'])
      t.equal((await fetch(`${place.url}/${route}`)).status, 200, route)
    t.equal((await fetch(place.url, { method: 'OPTIONS' })).status, 200, "HAProxy's check")
  })
}

for (const [server, place] of Object.entries({ node, edge })) {
  await t.test(
    `the ${server} tells a removed person nothing, and a service only its scope`,
    async (t) => {
      for await (const [name, answers] of askEverything(subjects, place, await tokenOf('leaver')))
        t.equal(leakIn(answers, anything), undefined, name)
      for await (const [name, answers] of askEverything(subjects, place, await tokenOf('shop')))
        t.equal(leakIn(answers, /canary/i), undefined, name)
      const { value } = await (await readerAt(place.grpc, 'erin')).get('/prod/bank/limit')
      t.match(value.content, { value: 'canary' })
    },
  )
}
