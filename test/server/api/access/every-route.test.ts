// @slow
/**
 * A real node and a real edge hold restricted names, values and titles that all contain one word. Every route and
 * method that they register is called without the right, and no answer may contain the word.
 */
import { subscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Client, credentials, Metadata, Server, type ServiceError } from '@grpc/grpc-js'
import protoLoader, { type ServiceDefinition } from '@grpc/proto-loader'
import type { FastifyInstance } from 'fastify'
import { pino } from 'pino'
import t from 'tap'
import { loopbackHosts } from '../../../../cluster/testing/harness/loopback.js'
import { decodeBundle, partsInLeaf } from '../../../../src/core/audit/index.js'
import {
  composeAction,
  composeComment,
  composeDecision,
  composePropose,
  composeReadToken,
  composeStage,
  connect,
  sign,
  type SignedMessage,
} from '../../../../src/client/api/index.js'
import { loadNodeConfig } from '../../../../src/server/node/config/index.js'
import { composeNode } from '../../../../src/server/start/compose.js'
import { envelopeToJson, toBase64 } from '../../../../src/core/signing/index.js'
import { readKeyFile } from '../../../../src/core/signing/key-file.js'
import { changesMethods } from '../../../../src/wire/index.js'
import { run, type Ran } from '../../../cli/terminal.js'
import { repositoryRoot } from '../../../support/repository.js'

const canary = /.{0,80}canary.{0,40}/i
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
const inCluster = (...names: readonly string[]): string =>
  path.join(workingDirectory, '.countersign', ...names)
const tried = (...words: readonly string[]): Promise<Ran> =>
  run([...words, '--json', '--yes', '--timeout=2m'], { workingDirectory })

async function countersign(...words: readonly string[]): Promise<Ran['json']['result']> {
  const ran = await tried(...words)
  if (ran.exit !== 0) throw new Error(`${words.join(' ')}: ${ran.stdout}`)
  return ran.json.result
}

const routesServed = new Set<string>()
subscribe('fastify.initialization', (message) => {
  const { fastify } = message as { readonly fastify: FastifyInstance }
  fastify.addHook('onRoute', ({ method, url }) => {
    // The page's files are the same in every cluster.
    if (method !== 'HEAD' && !url.startsWith('/page/')) routesServed.add(`${String(method)} ${url}`)
  })
})
const registered = t.capture(
  Server.prototype,
  'register',
  Reflect.get(Server.prototype, 'register'),
)

const [host = ''] = loopbackHosts(1)
await countersign('init', '--example', '--feature-level=15', `--node=node-1=${host}`)
const config = await loadNodeConfig({
  file: inCluster('nodes', 'node-1', 'node.json'),
  environment: {},
})
const node = await composeNode({
  config,
  log: pino({ level: 'silent' }),
  logLinesLost: () => 0,
  failed: (thrown) => t.error(thrown),
  stop: new AbortController().signal,
})
t.teardown(() => node.stop())
const ca = await readFile(inCluster('ca.pem'))
const { clusterId } = JSON.parse(await readFile(inCluster('cluster.json'), 'utf8')) as {
  readonly clusterId: string
}
const readerOf = async (person: string) => ({
  clusterId,
  person,
  signer: await readKeyFile(inCluster('people', `${person}.key.pem`), {}),
})
const [alice, outsider] = [await readerOf('alice'), await readerOf('agent')]
const client = connect({ addresses: [node.clientAddress], ca, readAs: alice, deadlineMs: 120_000 })
t.teardown(() => client.close())

const changeIds: string[] = []

async function propose(...words: readonly string[]): Promise<string> {
  const result = JSON.stringify(await countersign(...words, '--as=alice'))
  const changeId = /"changeId":"(\w+)"/.exec(result)?.[1] ?? ''
  changeIds.push(changeId)
  // This one gets no report, because that would quote the layout which it replaces.
  if (words.includes('--title=Tidy')) return changeId
  while ((await client.getChange(changeId)).value.reports.length === 0) await delay(20)
  return changeId
}

async function carry(...words: readonly string[]): Promise<string> {
  const changeId = await propose(...words)
  for (const who of ['bob', 'carol']) await countersign('approve', changeId, `--as=${who}`)
  return changeId
}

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

const stopEdge = new AbortController()
let edgeOutput = ''
const edgeRun = run(
  [
    'edge',
    '--as=bob',
    '--data=edge',
    `--http=${host}:0`,
    `--grpc=${host}:0`,
    `--certificate=${config.tls.certificateFile}`,
    `--certificate-key=${config.tls.keyFile}`,
    '--json',
  ],
  {
    workingDirectory,
    interrupt: stopEdge.signal,
    reader: (text) => (edgeOutput += text),
  },
)
t.teardown(async () => {
  stopEdge.abort()
  await edgeRun
})
while (!/"ready"(,|:true)|"ok":false/.test(edgeOutput)) await delay(20)
const { result: edge } = JSON.parse(edgeOutput.split('\n')[0] ?? '') as {
  readonly result: { readonly url: string; readonly grpc: string }
}

const signatory = { clusterId, person: 'agent', keyId: outsider.signer.keyId }
const about = { ...signatory, change: (await client.getChange(open, { asker: 'agent' })).value }
const layoutPath = '/prod/shop/~layout'
const { modRevision } = (await client.get(layoutPath)).value
const messages: readonly SignedMessage[] = [
  composePropose({
    ...signatory,
    title: 'Sort',
    base: [{ path: layoutPath, modRevision }],
    ops: [{ action: 'delete', path: layoutPath }],
  }),
  composeDecision({ ...about, decision: 'approve' }),
  composeComment({ ...about, comment: 'Why?' }),
  composeStage({ ...about, action: 'pause' }),
  ...(['withdraw', 'activate', 'rollback'] as const).map((action) =>
    composeAction({ ...about, action }),
  ),
].map((composed) => sign<{ readonly keyId: string }>(composed, outsider.signer))

const size = Number(
  (await (await fetch(`${node.statusUrl}/tlog/checkpoint`)).text()).split('\n')[1],
)
const bundlePath = size < 256 ? `tile/entries/000.p/${size}` : 'tile/entries/000'
const bundle = await fetch(`${node.statusUrl}/tlog/${bundlePath}`, {
  headers: { authorization: `Bearer ${composeReadToken(alice)}` },
})
const leaves = decodeBundle(new Uint8Array(await bundle.arrayBuffer()), Math.min(size, 256))
const parts = leaves.kind === 'ok' ? leaves.value.flatMap(partsInLeaf) : []
const logPaths = [bundlePath, 'snapshot/latest', ...parts.map((digest) => `parts/${digest}`)]
const prefixes = ['/', '/prod/shop/', '/prod/shop/clients/']
const paths = [layoutPath, '/prod/shop/timeout', '/prod/shop/mode']
const plain = ['']

/**
 * For each route, what replaces its parameter or follows it. Those in `telling` show the word to a reader with the
 * right, which proves that the request reaches the data.
 */
const routes: Readonly<Record<'telling' | 'others', Readonly<Record<string, readonly string[]>>>> =
  {
    telling: {
      'GET /config/*': [...prefixes, ...paths, '/prod/shop/?tree', '/?since=0'].map((each) =>
        each.slice(1),
      ),
      'GET /changes': plain,
      'GET /changes/:changeId': changeIds.flatMap((id) => [id, id.slice(0, 6)]),
      'GET /receipts/:changeId': changeIds,
      'GET /incidents': plain,
      'GET /incidents/:changeId': changeIds,
      'GET /incidents/:changeId/signals': changeIds,
      'GET /values': [
        ...prefixes.map((prefix) => `?prefix=${prefix}`),
        '?q=cana',
        '?q=cana&in=values',
      ],
      'GET /values/current': paths.map((each) => `?path=${each}`),
      'GET /values/entries': prefixes.map((prefix) => `?prefix=${prefix}&limit=200`),
      'GET /values/history': paths.map((each) => `?path=${each}`),
      'GET /search': ['?q=cana', '?q=shop'],
      'GET /waiting': ['?person=bob'],
      'GET /rollbacks': plain,
      'GET /timeline': plain,
      'GET /tlog/*': logPaths,
      'GET /tlog/witnessed/*': logPaths,
    },
    others: {
      'POST /previews': plain,
      'GET /standing': plain,
      'GET /services': plain,
      'GET /service': ['?name=shop'],
      'GET /changes/:changeId/adoption': changeIds,
      ...Object.fromEntries(
        [
          'GET /',
          'GET /verify',
          'GET /healthz',
          'GET /readyz',
          'GET /status',
          'GET /metrics',
          'GET /events',
          'GET /genesis',
          'GET /example',
          'GET /freezes',
          'GET /deployments',
          'GET /tlog/checkpoint',
          'GET /tlog/witnessed/checkpoint',
          'GET /join-requests',
          'POST /join-requests',
          'POST /messages',
          'POST /reports',
          'POST /v1/metrics',
        ].map((route) => [route, plain]),
      ),
    },
  }

/** Adds what the text holds in base64, at any depth. */
function decoded(text: string): string {
  const runs = text.match(/[A-Za-z0-9+/]{24,}/g) ?? []
  return [text, ...runs.map((one) => decoded(Buffer.from(one, 'base64').toString('latin1')))].join(
    '\n',
  )
}

/** A stream is read until it has told of the last change. */
const isCaughtUp = (text: string): boolean => text.includes('/prod/last') || text.includes(last)

async function askRoute(
  base: string,
  route: string,
  fill: string,
  token?: string,
): Promise<string> {
  const [method = '', pattern = ''] = route.split(' ')
  const headers = {
    'content-type': 'application/json',
    ...(fill.includes('since') && { accept: 'text/event-stream' }),
    ...(token !== undefined && { authorization: `Bearer ${token}`, 'countersign-token': token }),
  }
  const bodies = messages.map(({ envelope, detached }) =>
    JSON.stringify({ envelope: envelopeToJson(envelope), detached: detached.map(toBase64) }),
  )
  let text = ''
  for (const body of method === 'POST' ? bodies : [null]) {
    const response = await fetch(base + pattern.replace(/:\w+|\*|$/, fill), {
      method,
      headers,
      body,
    })
    const isStream = response.headers.get('content-type')?.includes('event-stream') === true
    text += JSON.stringify([...response.headers])
    for await (const chunk of response.body ?? []) {
      text += Buffer.from(chunk as Uint8Array).toString('latin1')
      if (isStream && isCaughtUp(text)) break
    }
  }
  return text
}

const protoRoot = path.join(repositoryRoot, 'proto')
const protoFiles = (await readdir(path.join(protoRoot, 'countersign/v1'))).map(
  (name) => `countersign/v1/${name}`,
)
const definitions = await protoLoader.load(protoFiles, { includeDirs: [protoRoot] })

function methodOf(name: string): ServiceDefinition[string] {
  const [service = '', method = ''] = name.split('/')
  return (definitions[`countersign.v1.${service}`] as ServiceDefinition)[
    method
  ] as ServiceDefinition[string]
}

const submits = messages.map((message) =>
  methodOf('Changes/Propose').requestDeserialize(
    Buffer.from(changesMethods.propose.request.encode(message)),
  ),
)
const byChange = changeIds.map((changeId) => ({ changeId, level: 'certified', lineage: true }))
const byPath = paths.map((each) => ({ path: each }))
const getLayout = methodOf('Config/Get').requestSerialize({ path: layoutPath, local: true })
const methods: Readonly<Record<'telling' | 'others', Readonly<Record<string, readonly object[]>>>> =
  {
    telling: {
      'Config/Get': byPath,
      'Config/History': byPath,
      'Config/List': prefixes.flatMap((prefix) => [
        { prefix },
        { prefix, receipts: 'certified', lineage: true },
      ]),
      'Config/Watch': ['', 'certified'].map((receipts) => ({
        prefix: '/',
        afterRevision: 1,
        receipts,
        everyStage: true,
      })),
      'Changes/Get': byChange,
      'Changes/List': [{ withDifference: true }],
      'Changes/ListWaiting': [{ person: 'bob' }],
      'Changes/Preview': submits,
      'Audit/GetReceipt': [
        ...byChange,
        // Each change also travels behind one that everybody may read.
        ...[false, true].flatMap((asSet) =>
          byChange.map((one) => ({ ...one, changeId: last, moreChangeIds: [one.changeId], asSet })),
        ),
      ],
      'Incidents/List': [{}],
      'Incidents/Timeline': [{}],
      'Incidents/Get': byChange,
      'Cluster/Status': [{}],
    },
    others: {
      'Calls/Stream': [
        { calls: [{ number: 1, method: '/countersign.v1.Config/Get', request: getLayout }] },
      ],
      'Config/Turn': paths.map((path) => ({ unit: 'shop-1', reads: [path] })),
      'Config/Adoption': [{ paths }, ...changeIds.map((id) => ({ changeIds: [id] }))],
      'Changes/ProposeStream': submits,
      'Changes/ListStanding': [{}],
      'Services/List': [{}],
      'Services/Get': [{ name: 'shop' }],
      'Trials/Lease': [{ program: 'web', reads: ['/'] }],
      ...Object.fromEntries(
        ['Propose', 'Decide', 'Comment', 'Stage', 'Withdraw', 'Activate', 'Rollback'].map(
          (name, at) => [`Changes/${name}`, submits.slice(at, at + 1)],
        ),
      ),
      ...Object.fromEntries(
        [
          'Config/Report',
          'Audit/GetCheckpoint',
          'Cluster/GetHealing',
          'Cluster/ReportBackup',
          'Signals/List',
          'Signals/Post',
          'Invitations/GetFiles',
          'Invitations/HandIn',
          'Invitations/ListRequests',
          'Invitations/LeaveCertificate',
          'Invitations/Record',
          'Invitations/ListRecords',
          'Changes/Acknowledge',
          'Changes/AttachRisk',
          'Changes/ReportCheck',
        ].map((name) => [name, [{}]]),
      ),
    },
  }

/** On the wire every kind of method is a stream in both directions. */
async function askMethod(
  address: string,
  name: string,
  request: object,
  token?: string,
): Promise<string> {
  const channel = new Client(address, credentials.createSsl(ca), {
    'grpc.use_local_subchannel_pool': 1,
  })
  const { path: where, requestSerialize } = methodOf(name)
  const metadata = new Metadata()
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`)
  const call = channel.makeBidiStreamRequest(
    where,
    requestSerialize,
    (bytes) => bytes.toString('latin1'),
    metadata,
  )
  let text = ''
  call.on('data', (part: string) => {
    text += part
    if (isCaughtUp(text)) call.cancel()
  })
  call.end({ ...request, local: true })
  await once(call, 'end').catch((thrown: unknown) => {
    const { message, metadata: trailers } = thrown as ServiceError
    text += `${message} ${Object.values(trailers.getMap()).join(' ')}`
  })
  channel.close()
  return text
}

/** A refusal for too many requests would hide the real answer. */
async function answersTo<Request>(
  requests: readonly Request[],
  ask: (request: Request) => Promise<string>,
): Promise<string> {
  let all = ''
  for (const request of requests) {
    let answer = await ask(request)
    while (/Too many .*Wait \d+/.test(answer)) answer = await delay(200).then(() => ask(request))
    all += decoded(answer)
  }
  return all
}

await t.test('every route and method that a server has is called below', async (t) => {
  t.same([...routesServed].sort(), Object.keys({ ...routes.telling, ...routes.others }).sort())
  // Peers need the certificate of a node. Health and reflection know nothing of the state.
  const served = registered()
    .map(({ args }) => args[0])
    .filter((name) => !/^\/grpc\.|\.Peer\//.test(name))
  const called = Object.keys({ ...methods.telling, ...methods.others }).map(
    (name) => methodOf(name).path,
  )
  t.same([...new Set(served)].sort(), called.sort())
})

await t.test('a reader with the right finds the word', async (t) => {
  const token = composeReadToken(alice)
  for (const [route, fills] of Object.entries(routes.telling)) {
    t.match(
      await answersTo(fills, (fill) => askRoute(node.statusUrl, route, fill, token)),
      /canary/i,
      route,
    )
  }
  for (const [name, requests] of Object.entries(methods.telling)) {
    t.match(
      await answersTo(requests, (one) => askMethod(node.clientAddress, name, one, token)),
      /canary/i,
      name,
    )
  }
  t.match(await askMethod(edge.grpc, 'Config/Get', { path: layoutPath }, token), /canary/)
})

for (const [server, url, address] of [
  ['node', node.statusUrl, node.clientAddress],
  ['edge', edge.url, edge.grpc],
] as const) {
  await t.test(`the ${server} tells it to nobody else`, async (t) => {
    const leakIn = (text: string): string | undefined =>
      /canary/i.test(text) ? canary.exec(text)?.[0] : undefined
    for (const token of [undefined, composeReadToken(outsider)]) {
      for (const [route, fills] of Object.entries({ ...routes.telling, ...routes.others })) {
        t.equal(
          leakIn(await answersTo(fills, (fill) => askRoute(url, route, fill, token))),
          undefined,
          route,
        )
      }
      for (const [name, requests] of Object.entries({ ...methods.telling, ...methods.others })) {
        t.equal(
          leakIn(await answersTo(requests, (one) => askMethod(address, name, one, token))),
          undefined,
          name,
        )
      }
    }
    const tree = await fetch(`${url}/config/prod/shop/?tree`)
    t.equal(await tree.text(), '{"timeout":5,"mode":"slow"}', 'the open part keeps its order')
  })
}

await t.test('hashes stay public, and no cache keeps entries', async (t) => {
  const tile = await fetch(`${node.statusUrl}/tlog/${bundlePath.replace('entries', '0')}`)
  t.match([tile.status, tile.headers.get('cache-control')], [200, /^public/])
  t.equal(bundle.headers.get('cache-control'), 'no-store')
  t.equal((await fetch(`${node.statusUrl}/tlog/snapshot/latest`)).status, 401)
  t.notMatch((await tried('status')).stderr, /tlog/)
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
