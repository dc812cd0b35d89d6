// @integration
import { existsSync } from 'node:fs'
import { createSecureContext } from 'node:tls'
import t from 'tap'
import {
  findStandIns,
  mentionsStandIn,
  type StandIns,
} from '../../../../src/daemons/trial/stand-ins/index.js'
import {
  issueServerCertificate,
  makeAuthority,
} from '../../../../src/tasks/provisioning/authority.js'

const real = await issueServerCertificate(await makeAuthority('a', { wallMs: 1e12 }), [
  'shop.example',
])
const root = t.testdir({
  shop: {
    'shop.crt': real.certificate,
    'private.key': real.privateKey,
    'private.conf': 'server hidden.example:80;',
    token: 'hunter2',
    'conf.d': { 'a.conf': 'include conf.d/*.conf;\nproxy_pass http://cart:8080;' },
  },
  outside: { 'there.key': real.privateKey, 'there.conf': '', there: {} },
})
const shop = `${root}/shop`
const outside = `${root}/outside`

function find(text: string, active = '', given: readonly string[] = []): Promise<StandIns> {
  const isVisible = async (file: string): Promise<boolean> =>
    file.startsWith(shop) && !/private\.\w+$/.test(file) && existsSync(file)
  return findStandIns({ texts: [text], activeTexts: [active], folders: [shop], given, isVisible })
}

const contentOf = ({ files }: StandIns, name: string): string | undefined =>
  files.find(({ path }) => path.endsWith(`/${name}`))?.content.toString()

await t.test('hosts are found in any format, and mistakes are no hosts', async (t) => {
  const cases: readonly (readonly [string, ...string[]])[] = [
    ['upstream a { server db; server B.example:80 backup; }', 'db', 'b.example'],
    ['targets:\n  - one\n  - "two:9100"\n# old:80', 'one', 'two'],
    ['{"db":{"host":"pg"},"url":"amqp://a:b@queue/x"}', 'pg', 'queue'],
    ['shop = host=pg port=5432', 'pg'],
    ['proxy_pass http://cart/; index index.html;', 'cart'],
    ['access_log syslog:server=logs; keys_zone=a:1m;\nbind :443 ssl crt a.pem', 'logs'],
    ['listen 80a; server 10.0.0.300:80; server locahost:80;'],
    ['upstream orders { } proxy_pass http://ordres;'],
  ]
  for (const [text, ...hosts] of cases) t.same((await find(text)).hosts, hosts, text)
  t.same((await find('proxy_pass http://orders;', 'upstream orders { }')).hosts, [])
  t.same((await find('server a:1; server b:1;', 'server a:1;')).assumed, ['b'])
})

await t.test('only addresses to listen on become local', async (t) => {
  const text =
    'listen 192.0.2.1:80; listen [2001:db8::1]:80; listen [::]:80; server 192.0.2.9:80;\ninterface: 192.0.2.2@53'
  t.same((await find(text)).addresses, ['192.0.2.1', '2001:db8::1', '192.0.2.2'])
})

await t.test('certificates, keys and their companions load together', async (t) => {
  const found = await find(
    'ssl_certificate shop.crt; ssl_certificate_key private.key; ssl_dhparam a.pem;\nbind :443 ssl crt b.pem ca-file c.pem crl-file d.pem',
  )
  const [cert, key, dhparam, both, ca, crl] = [
    'shop.crt',
    'private.key',
    'a.pem',
    'b.pem',
    'c.pem',
    'd.pem',
  ].map((name) => contentOf(found, name) ?? 'missing')
  t.not(key, real.privateKey)
  t.match(dhparam, 'DH PARAMETERS')
  t.doesNotThrow(() => createSecureContext({ cert, key, dhparam, ca, crl }))
  t.doesNotThrow(() => createSecureContext({ cert: both, key: both }))
})

await t.test('visible includes are followed, and private ones are not read', async (t) => {
  const text = 'include conf.d/*.conf; include private.conf;'
  const found = await find(text, text)
  t.same(found.hosts, ['cart'])
  t.equal(contentOf(found, 'private.conf'), '')
})

await t.test('a readable token file stays covered, unless its owner copies it in', async (t) => {
  t.match(contentOf(await find('include token;', 'token_file: token'), 'token'), /^facade0/)
  t.same((await find('token_file: token', '', [`${shop}/token`])).files, [])
})

await t.test('a proposer does not learn whether a hidden path exists', async (t) => {
  const resultFor = async (name: string): Promise<string> => {
    const file = `${outside}/${name}`
    const found = await find(
      `key_file ${file}.key; include ${file}.conf; error_log ${file}/e.log;`,
      'key_file private.key;',
    )
    t.ok(found.scratch.includes(file))
    return JSON.stringify(found).replaceAll(file, '')
  }
  t.equal(await resultFor('there'), await resultFor('absent'))
})

await t.test('missing and mistyped paths get no stand-in and no excuse', async (t) => {
  const active = `key_file ${outside}/there.key; error_log ${outside}/there/e.log;`
  const text = `${active.replaceAll('/there', '/tehre')} include gone.conf; cert_file gone.crt; access_log gone/a.log;`
  const { files, scratch, unseen } = await find(text, active)
  t.notMatch([...files.map(({ path }) => path), ...scratch, ...unseen].join(), /tehre|gone/)
})

await t.test('beside the live service, what it would miss gets no stand-in', async (t) => {
  const text = 'ssl_certificate_key first.key; error_log /var/no-such-folder/e.log;'
  const assumedWith = async (isLive: boolean, active = ''): Promise<readonly string[]> => {
    const isVisible = async (file: string): Promise<boolean> => file === shop
    const request = { texts: [text], activeTexts: [active], folders: [shop], isVisible, isLive }
    return (await findStandIns(request)).assumed
  }
  const both = ['/var/no-such-folder', 'first.key']
  t.same(await assumedWith(true), [])
  t.same(await assumedWith(false), both, 'a machine that only tries')
  t.same(await assumedWith(true, 'access_log /no-such-volume/a.log;'), both, 'a sidecar')
})

await t.test('only a complaint about a stand-in is excused', async (t) => {
  const found = await find(`server db:99999; include ${outside}/x.conf;`)
  const isExcused = (line: string): boolean => mentionsStandIn(line, found, ['/s/apiKey'])
  for (const line of [
    `open() "${outside}/x.conf" failed`,
    'connect ECONNREFUSED',
    'API_KEY must begin with sk_',
    'bad URL "facade0a1"',
  ])
    t.ok(isExcused(line), line)
  for (const line of [
    'invalid port in upstream "db:99999"',
    'unknown directive "pasword facade0a1"',
  ])
    t.notOk(isExcused(line), line)
})

await t.test('a huge text gives a bounded result', async (t) => {
  const lines = Array.from(
    { length: 6000 },
    (_, at) => `server h${at}:80; error_log ${outside}/${at}/e.log; token_file t${at};`,
  )
  const { hosts, scratch, files } = await find(lines.join('\n') + 'a.'.repeat(5e6))
  t.same([hosts.length, scratch.length, files.length], [5000, 200, 500])
})

await t.test("the machine's trust store is not counted as a certificate", async (t) => {
  const countsOf = async (name: string) => (await find(`${name}=${shop}/shop.crt`)).counts
  t.has(await countsOf('SSL_CERT_FILE'), { certificates: 0, files: 0 })
  t.has(await countsOf('TLS_CERT_FILE'), { certificates: 1 })
  t.has(await countsOf('ssl_cert_file'), { certificates: 1 }, 'the setting of PostgreSQL')
})
