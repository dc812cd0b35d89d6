// @slow
/**
 * A real node and a real edge hold restricted names, values and titles that all contain one word. Every route and
 * method that they register is called without the right, and no answer may contain the word.
 */
import t from 'tap'
import { composeReadToken } from '../../../../src/client/api/index.js'
import { askEverything, askMethod, leakIn, testThatNoneIsForgotten } from './every-route.js'
import { serveClusterAt } from './served-cluster.js'

const operators = (count: number) => [{ count, group: 'operators' }]
const rule = { paths: ['/prod/**'], propose: { groups: ['operators'] }, need: operators(2) }
const workingDirectory = t.testdir({
  'shop.yaml':
    'timeout: 5\nclients:\n  canary-z: {rate: canary-1}\n  canary-a: {rate: 1.10}\nmode: fast\n',
  'readers.json': JSON.stringify({
    paths: ['/prod/shop/clients/**'],
    people: [],
    groups: ['operators'],
  }),
  'policy.json': JSON.stringify({
    format: 1,
    rules: [
      {
        ...rule,
        id: 'undo',
        bake: { for: '1h', overlap: 'allow' },
        rollback: { plan: 'inverse', by: operators(1) },
      },
      {
        ...rule,
        id: 'urgent',
        kind: 'emergency',
        ttl: '2h',
        ratify: { need: operators(2), within: '24h', else: 'inverse' },
      },
    ],
  }),
})
const cluster = await serveClusterAt(15, workingDirectory)
const { place: node, client, tried, countersign, propose, carry } = cluster

const hidden = (name: string): readonly string[] => [
  'propose',
  `--title=Canary ${name}`,
  '--reason=canary',
  `--set=/prod/shop/clients/canary-${name}=canary`,
]

// The restriction comes after the import, after a change of only the layout, and after a report that names a title.
await carry('import', 'shop.yaml', '--below=/prod/shop/', '--title=Canary import')
const order = { '': ['timeout', 'mode', 'clients'], '/clients': ['canary-a', 'canary-z'] }
await carry(
  'propose',
  '--title=Canary order',
  `--set=/prod/shop/~layout=${JSON.stringify({ order })}`,
)
await carry('propose', '--title=Rules', '--set-file=/sys/policies/more=policy.json')
const open = await propose(...hidden('open'), '--set=/prod/shop/timeout=6')
await propose('propose', '--title=Early', '--set=/prod/shop/timeout=7')
await carry('propose', '--title=Restrict', '--set-file=/sys/readers/clients=readers.json')
// An open change replaces a layout with hidden names, and its rollback brings that back.
const tidy = await carry(
  'propose',
  '--title=Tidy',
  '--set=/prod/shop/~layout={"order":{"":["mode"]}}',
)
await countersign('rollback', tidy, '--as=alice', '--comment=Back')
await propose('propose', '--title=Late', '--set=/prod/shop/timeout=8')
await countersign('rollback', await carry(...hidden('undone')), '--as=alice', '--comment=canary')
await carry(...hidden('urgent'), '--emergency')
await carry(...hidden('staged'), '--stage=10%:1h', '--stage=100%:1h')
await carry(...hidden('baking'), '--set=/prod/shop/mode=slow')
await propose('propose', '--title=Beside', '--set=/prod/shop/mode=off')
const last = await carry('propose', '--title=Last', '--set=/prod/last=the-end')
await client.receipt(last)

const edge = await cluster.startEdge('edge', '--as=bob')
const layoutPath = '/prod/shop/~layout'
const { bundlePath, bundle, logPaths } = await cluster.readLog()
const subjects = {
  ...cluster,
  last,
  logPaths,
  prefixes: ['/', '/prod/shop/', '/prod/shop/clients/'],
  paths: [layoutPath, '/prod/shop/timeout', '/prod/shop/mode'],
  messages: await cluster.messagesAbout(open, layoutPath),
}
const tokenOf = async (person: string) => composeReadToken(await cluster.readerOf(person))

await testThatNoneIsForgotten(subjects)

await t.test('a reader with the right finds the word', async (t) => {
  const token = await tokenOf('alice')
  for await (const [name, answers] of askEverything(subjects, node, token, 'telling'))
    t.match(answers, /canary/i, name)
  t.match(await askMethod(subjects, edge.grpc, 'Config/Get', { path: layoutPath }, token), /canary/)
})

for (const [server, place] of Object.entries({ node, edge })) {
  await t.test(`the ${server} tells it to nobody else`, async (t) => {
    for (const token of [undefined, await tokenOf('agent')]) {
      for await (const [name, answers] of askEverything(subjects, place, token))
        t.equal(leakIn(answers, /canary/i), undefined, name)
    }
    const tree = await fetch(`${place.url}/config/prod/shop/?tree`)
    t.equal(await tree.text(), '{"timeout":5,"mode":"slow"}', 'the open part keeps its order')
  })
}

await t.test('hashes stay public, and no cache keeps entries', async (t) => {
  const tile = await fetch(`${node.url}/tlog/${bundlePath.replace('entries', '0')}`)
  t.match([tile.status, tile.headers.get('cache-control')], [200, /^public/])
  t.equal(bundle.headers.get('cache-control'), 'no-store')
  t.equal((await fetch(`${node.url}/tlog/snapshot/latest`)).status, 401)
  t.notMatch((await tried('status')).stderr, /tlog/)
})

await t.test('escaped slashes change neither who may read nor what caches keep', async (t) => {
  const allowed = { authorization: `Bearer ${await tokenOf('alice')}` }
  const answerTo = async (url: string, headers: Record<string, string>): Promise<unknown> => {
    const answer = await fetch(`${node.url}/tlog/${url}`, { headers })
    await answer.arrayBuffer()
    return [answer.status, answer.headers.get('cache-control')]
  }
  for (const path of [bundlePath, bundlePath.replace('entries', '0')]) {
    for (const headers of [{}, allowed]) {
      const usual = await answerTo(path, headers)
      for (const url of [encodeURIComponent(path), `witnessed/${path.replace('/', '%2f')}`])
        t.strictSame(await answerTo(url, headers), usual, url)
    }
  }
})

await t.test('the commands that read the log work with a key, and ask for one', async (t) => {
  for (const words of [
    ['audit', 'replay'],
    ['audit', 'monitor', '--once'],
    ['audit', 'export', '--out=log.jsonl'],
    ['audit', 'export', '--evidence=evidence', '--since=2020-01-01'],
    ['backup', 'backup'],
  ]) {
    t.match((await tried(...words)).stdout, /TOKEN_NEEDED.*Add --as NAME/, words.join(' '))
    t.match((await tried(...words, '--as=agent')).stdout, /NOT_A_READER.*Add --as NAME/)
    t.equal((await tried(...words, '--as=bob')).exit, 0)
  }
})
