import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import {
  loadNodeConfig,
  renderConfigurationDocs,
} from '../../../../src/server/node/config/index.js'
import { savedForms } from '../../../support/saved-forms.js'
import {
  environmentName,
  settingKeys,
  settingOf,
} from '../../../../src/server/node/config/schema.js'

const base = t.testdir()
let files = 0

const least = {
  nodeId: 'node-1',
  dataDirectory: 'data',
  genesisFile: '../genesis.json',
  tls: { caFile: 'ca.pem', certificateFile: 'c.pem', keyFile: '/etc/k.pem' },
  nodeKeyFile: 'node.key.pem',
}

async function fileOf(content: unknown): Promise<string> {
  files += 1
  const file = join(base, `${files}.json`)
  await writeFile(file, typeof content === 'string' ? content : JSON.stringify(content))
  return file
}

await t.test(
  'defaults fill in, paths are relative to the file, everything is frozen',
  async (t) => {
    const config = await loadNodeConfig({ file: await fileOf(least) })
    t.equal(config.dataDirectory, join(base, 'data'))
    t.equal(config.genesisFile, join(base, '../genesis.json'))
    t.equal(config.tls.keyFile, '/etc/k.pem')
    t.match(config.raft, { tickMs: 10, heartbeatTicks: 10, electionTicksMin: 100 })
    t.equal(config.listen.status, '127.0.0.1:7300')
    t.equal(config.advertise.client, config.listen.client)
    t.same(config.peers, {})
    t.ok(Object.isFrozen(config) && Object.isFrozen(config.raft))
  },
)

await t.test('every default is also accepted when it is written out', async (t) => {
  const file = await fileOf(least)
  const environment = Object.fromEntries(
    settingKeys.flatMap((key) => {
      const value = settingOf(key).default
      return value === undefined ? [] : [[environmentName(key), String(value)]]
    }),
  )
  t.same(await loadNodeConfig({ file, environment }), await loadNodeConfig({ file }))
})

await t.test('an empty path does not stand for the folder of the file', async (t) => {
  const environment = { COUNTERSIGN_DATA_DIRECTORY: ' ' }
  await t.rejects(loadNodeConfig({ file: await fileOf(least), environment }), {
    code: 'CONFIG_INVALID',
    message: /must not be empty: give COUNTERSIGN_DATA_DIRECTORY a value/,
  })
  await t.rejects(loadNodeConfig({ file: await fileOf({ ...least, dataDirectory: '' }) }), {
    code: 'CONFIG_INVALID',
    message: /dataDirectory/,
  })
})

await t.test('file < environment', async (t) => {
  const file = await fileOf({ ...least, raft: { tickMs: 20, heartbeatTicks: 11 } })
  const environment = { COUNTERSIGN_RAFT_TICK_MS: '30', COUNTERSIGN_LOG_PRETTY: 'true' }
  const config = await loadNodeConfig({ file, environment })
  t.equal(config.raft.tickMs, 30)
  t.equal(config.raft.heartbeatTicks, 11)
  t.equal(config.log.pretty, true)
  const without = await loadNodeConfig({ file })
  t.equal(without.raft.tickMs, 20)
})

await t.test('advertise.client follows what listen.client really is', async (t) => {
  const file = await fileOf({ ...least, listen: { client: '10.0.0.1:7200' } })
  t.equal((await loadNodeConfig({ file })).advertise.client, '10.0.0.1:7200')
})

await t.test('peer addresses from the environment', async (t) => {
  const environment = { COUNTERSIGN_PEERS: 'node-2=h2:1, node-3=[::1]:2' }
  const config = await loadNodeConfig({ file: await fileOf(least), environment })
  t.same(config.peers, { 'node-2': 'h2:1', 'node-3': '[::1]:2' })
})

await t.test('lists from the environment are JSON', async (t) => {
  const witnesses = [{ key: 'w+1+2', url: 'https://w.example/w1' }]
  const file = await fileOf(least)
  t.same((await loadNodeConfig({ file })).witnesses, [])
  const environment = { COUNTERSIGN_WITNESSES: JSON.stringify(witnesses) }
  t.same((await loadNodeConfig({ file, environment })).witnesses, witnesses)
  await t.rejects(loadNodeConfig({ file, environment: { COUNTERSIGN_WITNESSES: 'w' } }), {
    code: 'CONFIG_INVALID',
    message: /`witnesses` must be a JSON array/,
  })
})

await t.test('sources of signals: their files are relative to the configuration', async (t) => {
  const signals = [
    { source: 'prom-a', url: 'http://127.0.0.1:9090/prometheus', user: 'n', secretFile: 's' },
    { source: 'collector', secretFile: '/etc/token' },
  ]
  const file = await fileOf({ ...least, signals })
  t.same((await loadNodeConfig({ file })).signals, [
    { ...signals[0], secretFile: join(base, 's') },
    signals[1],
  ])
})

const page = { listen: { page: '0.0.0.0:8443' }, advertise: { page: 'https://cs.example.com/' } }
const pageTls = { ...least.tls, pageCertificateFile: 'page.pem', pageKeyFile: 'page.key.pem' }

await t.test('the page port needs no certificate, and finds one beside the file', async (t) => {
  const plain = await loadNodeConfig({ file: await fileOf({ ...least, ...page }) })
  t.strictSame([plain.listen.page, plain.tls.pageCertificateFile], ['0.0.0.0:8443', undefined])
  const { tls } = await loadNodeConfig({ file: await fileOf({ ...least, ...page, tls: pageTls }) })
  t.strictSame(
    [tls.pageCertificateFile, tls.pageKeyFile],
    [join(base, 'page.pem'), join(base, 'page.key.pem')],
  )
})

const incarnation = 'ab'.repeat(16)
const member = { id: 'node-2', address: '10.0.0.2:7100', incarnation, nodeKey: 'MCow' }

const refused: readonly (readonly [name: string, content: unknown, message: RegExp])[] = [
  ['a misspelt key', { ...least, raft: { tickMS: 5 } }, /raft\.tickMS.*mean `raft\.tickMs`/],
  ['a misspelt section', { ...least, rafft: { tickMs: 5 } }, /no key `rafft`/],
  ['a section that is no object', { ...least, raft: 7 }, /`raft` must be an object/],
  ['a missing key', { ...least, nodeId: undefined }, /`nodeId`.*missing/],
  ['a number as text', { ...least, raft: { tickMs: '5' } }, /`raft\.tickMs`.*integer/],
  ['a fraction', { ...least, raft: { tickMs: 1.5 } }, /`raft\.tickMs`.*integer/],
  ['below the least', { ...least, raft: { tickMs: 0 } }, /`raft\.tickMs`.*>= 1/],
  ['an unknown level', { ...least, log: { level: 'loud' } }, /`log\.level`.*trace/],
  ['an address without port', { ...least, listen: { peer: 'host' } }, /`listen\.peer`/],
  ['an unfit node id', { ...least, nodeId: 'Node 1' }, /`nodeId`/],
  [
    'elections faster than heartbeats',
    { ...least, raft: { heartbeatTicks: 100 } },
    /`raft\.electionTicksMin`.*heartbeatTicks/,
  ],
  [
    'no room to draw a timeout from',
    { ...least, raft: { electionTicksMax: 100 } },
    /`raft\.electionTicksMax`/,
  ],
  ['joining without an incarnation', { ...least, join: true }, /`incarnation`.*`join`/],
  ['an incarnation without joining', { ...least, incarnation }, /`incarnation`.*`join`/],
  [
    'an incarnation that is no hex',
    { ...least, join: true, incarnation: 'X'.repeat(32) },
    /`incarnation`.*32 hex digits/,
  ],
  [
    'a certificate of the page without its key',
    { ...least, ...page, tls: { ...pageTls, pageKeyFile: undefined } },
    /`tls\.pageKeyFile` must be set if/,
  ],
  [
    'a key of the page without its certificate',
    { ...least, ...page, tls: { ...pageTls, pageCertificateFile: undefined } },
    /`tls\.pageKeyFile`.*and only then/,
  ],
  [
    'a certificate of the page without its port',
    { ...least, advertise: page.advertise, tls: pageTls },
    /`listen\.page` is missing/,
  ],
  ['a page port without its URL', { ...least, listen: page.listen }, /`advertise\.page` must give/],
  ['members that are no list', { ...least, members: {} }, /`members`.*array/],
  ['a member without a key', { ...least, members: [{ ...member, nodeKey: undefined }] }, /nodeKey/],
  ['a member without a port', { ...least, members: [{ ...member, address: 'h' }] }, /address/],
  ['a member with more', { ...least, members: [{ ...member, role: 'voter' }] }, /`members/],
  ['a source without a name', { ...least, signals: [{ url: 'http://h' }] }, /`signals.*source/],
  [
    'a password in an address',
    { ...least, signals: [{ source: 'a', url: 'http://u:p@h' }] },
    /`signals.*url`.*pattern/,
  ],
  ['witnesses that are no list', { ...least, witnesses: {} }, /`witnesses`.*array/],
  ['a witness without a key', { ...least, witnesses: [{ url: 'http://w' }] }, /`witnesses.*key/],
  [
    'a witness whose address ends in a slash',
    { ...least, witnesses: [{ key: 'k', url: 'http://w/' }] },
    /`witnesses.*url`.*pattern/,
  ],
  [
    'a password in the address of a witness',
    { ...least, witnesses: [{ key: 'k', url: 'http://a:b@w' }] },
    /`witnesses.*url`.*pattern/,
  ],
  ['no room for a snapshot', { ...least, raft: { snapshotEntries: 0 } }, /snapshotEntries.*>= 1/],
  ['less than no entries kept', { ...least, raft: { keptEntries: -1 } }, /keptEntries.*>= 0/],
  ['no patience at all', { ...least, raft: { pinTicksMax: 0 } }, /pinTicksMax.*>= 1/],
  ['scrubbing once in two years', { ...least, scrub: { everyHours: 17_520 } }, /scrub\.everyHours/],
  ['not JSON', '{', /is not JSON/],
  ['a list', [], /object/],
]

await t.test('refused with the key and what to do', async (t) => {
  for (const [name, content, message] of refused) {
    const file = await fileOf(content)
    await t.rejects(loadNodeConfig({ file }), { code: 'CONFIG_INVALID', message }, name)
  }
  await t.rejects(loadNodeConfig({ file: join(base, 'none.json') }), { code: 'CONFIG_INVALID' })
})

await t.test('a misspelt variable is refused, one of another program is not', async (t) => {
  const file = await fileOf(least)
  await t.rejects(loadNodeConfig({ file, environment: { COUNTERSIGN_RAFT_TICKMS: '5' } }), {
    message: /COUNTERSIGN_RAFT_TICK_MS/,
  })
  await t.resolves(loadNodeConfig({ file, environment: { COUNTERSIGN_DIR: '/x', HOME: '/' } }))
  const ofKubernetes = {
    COUNTERSIGN_HTTP_SERVICE_HOST: '10.96.0.7',
    COUNTERSIGN_HTTP_SERVICE_PORT: '80',
    COUNTERSIGN_HTTP_SERVICE_PORT_WEB: '80',
    COUNTERSIGN_HTTP_PORT: 'tcp://10.96.0.7:80',
    COUNTERSIGN_HTTP_PORT_80_TCP: 'tcp://10.96.0.7:80',
    COUNTERSIGN_HTTP_PORT_80_TCP_ADDR: '10.96.0.7',
  }
  await t.resolves(
    loadNodeConfig({ file, environment: ofKubernetes }),
    'a Service countersign-http',
  )
})

await t.test('test options need the switch', async (t) => {
  const file = await fileOf({ ...least, test: { admitForged: true } })
  await t.rejects(loadNodeConfig({ file }), { message: /COUNTERSIGN_TEST_OPTIONS=1/ })
  const environment = { COUNTERSIGN_TEST_OPTIONS: '1' }
  t.equal((await loadNodeConfig({ file, environment })).test.admitForged, true)
  const cut = await fileOf({ ...least, test: { powerCut: true } })
  await t.rejects(loadNodeConfig({ file: cut }), { message: /test\.powerCut.*TEST_OPTIONS=1/ })
  t.equal((await loadNodeConfig({ file: cut, environment })).test.powerCut, true)
})

await t.test('the reference names every key and every variable is told apart', (t) => {
  const text = renderConfigurationDocs()
  for (const key of settingKeys) t.match(text, `| \`${key}\` |`)
  t.equal(new Set(settingKeys.map(environmentName)).size, settingKeys.length)
  t.end()
})

await t.test(
  'a file is read as its editor shows it, and variables without what ends their line',
  async (t) => {
    for (const [form, save] of Object.entries(savedForms)) {
      const file = join(base, 'saved.json')
      await writeFile(file, save(JSON.stringify(least, null, 2)))
      const environment = { COUNTERSIGN_LOG_LEVEL: 'warn\r', COUNTERSIGN_RAFT_TICK_MS: '20 ' }
      const config = await loadNodeConfig({ file, environment })
      t.match(config, { nodeId: 'node-1', log: { level: 'warn' }, raft: { tickMs: 20 } }, form)
    }
  },
)

await t.test('what is wrong in its form is said in words, with what stands there', async (t) => {
  const cases: readonly (readonly [object, RegExp])[] = [
    [{ listen: { peer: '7100' } }, /^`listen\.peer` must be host:port, .*, not "7100"/],
    [{ listen: { client: 'h:1 ' } }, /^`listen\.client` must be host:port, .*, not "h:1 "/],
    [{ peers: { 'node-2': 'h2' } }, /^`peers\.node-2` must be host:port, .*, not "h2"/],
    [{ nodeId: 'Node 1' }, /^`nodeId` must be lower-case letters, .*, not "Node 1"/],
    [{ peers: { 'a/b~1': 7 } }, /^`peers\.a\/b~1` must be string\./],
    [{ log: { level: 'loud' } }, /^`log\.level` must be one of trace, debug, .*, silent\./],
    [{ members: [{ ...member, nodeKey: '' }] }, /^`members\.0\.nodeKey` must not be empty\./],
  ]
  for (const [more, message] of cases) {
    const loading = loadNodeConfig({ file: await fileOf({ ...least, ...more }) })
    await t.rejects(loading, { code: 'CONFIG_INVALID', message })
  }
})
