import { createPrivateKey, X509Certificate } from 'node:crypto'
import t from 'tap'
import { markSealed } from '../../../src/client/api/secrets/sealed-mark.js'
import { generateIdentity, sealJson, sealValue } from '../../../src/client/api/secrets/sealing.js'
import { hasMadeUpWord, withSecretStandIns } from '../../../src/daemons/made-up/index.js'
import { deliver } from '../../../src/domain/formats/settings/deliver.js'
import { issueServerCertificate, makeAuthority } from '../../../src/tasks/provisioning/authority.js'
import type { Json } from '../../../src/core/signing/index.js'

const targets = [{ name: 'shop', recipient: (await generateIdentity()).recipient }]

async function sealed(secrets: Record<string, Json>): Promise<Map<string, Json>> {
  const values = new Map<string, Json>()
  for (const [path, value] of Object.entries(secrets))
    values.set(path, markSealed(await sealJson(path, value, targets)))
  return values
}

async function standIn(path: string, secret: Json): Promise<Json | undefined> {
  return withSecretStandIns(await sealed({ [path]: secret })).values.get(path)
}

await t.test('a stand-in has the form of its secret', async (t) => {
  const cases: readonly (readonly [string, string, RegExp])[] = [
    ['/s/password', 'correct horse', /^[\da-f]{13}$/],
    ['/s/SECRET_KEY_BASE', 'a'.repeat(128), /^[\da-f]{128}$/],
    ['/s/cookieKey', Buffer.alloc(32).toString('base64'), /^\w{42}A=$/],
    ['/s/DATABASE_URL', 'postgres://a:b@db/shop', /^postgresql:\/\/\w+:\w+@localhost\//],
    ['/s/redis/url', 'redis://:b@cache', /^redis:/],
    ['/s/databases/shop', 'host=db password=x1', /^host=localhost password=\w+$/],
    ['/s/basic_auth_users/ann', '$2y$10$'.padEnd(60, 'x'), /^\$2b\$04\$\w{53}$/],
  ]
  for (const [path, secret, form] of cases) t.match(await standIn(path, secret), form, path)
  t.equal(await standIn('/s/pin', 987654), 123456)
  t.equal(await standIn('/s/token', 'one secret'), await standIn('/s/token', 'two secret'))
})

await t.test('parts of a list and binary files can be delivered', async (t) => {
  const stored = await sealed({ '/s/users/~sealed/ann/password': 'hunter2hunter2' })
  stored.set('/s/users', [{ name: 'ann', password: { '~sealed': 'ann/password' } }])
  stored.set('/b/key', markSealed(await sealValue('/b/key', new Uint8Array(48), targets)))
  const { values, secrets, count, opaque } = withSecretStandIns(stored)
  t.ok(hasMadeUpWord(String(deliver({ from: '/s/', as: 'yaml' }, values, secrets))))
  t.equal(deliver({ from: '/b/key', as: 'text' }, values, secrets).length, 48)
  t.same([count, opaque], [2, []])
})

await t.test('stand-ins make no clash of values that may be copies', async (t) => {
  const reading = { from: '/s/', shared: ['/shared/'], as: 'environment' } as const
  const stored = await sealed({ '/s/KEY': 'pear', '/shared/KEY': 'pear', '/s/PIN': 'plum' })
  const { values, secrets } = withSecretStandIns(stored.set('/shared/PIN', 'plum'))
  t.same([...deliver(reading, values, secrets).keys()], ['KEY', 'PIN'])
  t.throws(() => deliver(reading, new Map([...values, ['/shared/key', 'pear']]), secrets), /clash/)
})

await t.test('what is sealed whole is named as not tried', async (t) => {
  const whole = {
    '/s/redis.conf': 'port 6379\nrequirepass hunter2\n',
    '/s/site': 'location / { return 200; }\n'.repeat(9),
    '/s/users': [{ password: 'hunter2' }],
    '/s/db': { password: 'hunter2' },
  }
  t.same(withSecretStandIns(await sealed(whole)).opaque, Object.keys(whole))
})

await t.test(
  'a plain certificate keeps its names, and matches the stand-in for its key',
  async (t) => {
    const real = await issueServerCertificate(await makeAuthority('a', { wallMs: 1e12 }), [
      'shop.example',
    ])
    const stored = await sealed({ '/s/tls.key': real.privateKey })
    stored.set('/s/tls.crt', real.certificate).set('/s/ca.crt', real.certificate)
    const { values } = withSecretStandIns(stored)
    const certificate = new X509Certificate(values.get('/s/tls.crt') as string)
    t.ok(certificate.checkPrivateKey(createPrivateKey(values.get('/s/tls.key') as string)))
    t.equal(certificate.subjectAltName, 'DNS:shop.example')
    t.equal(values.get('/s/ca.crt'), real.certificate)
  },
)
