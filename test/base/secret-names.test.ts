import t from 'tap'
import { hintsAtAccess, isCertainSecretName, isSecretName } from '../../src/base/secret-names.js'
import { maskSecrets, pathsWithSecrets } from '../../src/tasks/file-sync/index.js'
import { credentialKindOf, wordsOf } from '../../src/daemons/made-up/index.js'
import { inheritedStandIns } from '../../src/daemons/trial/stand-ins/index.js'
import type { DiffView } from '../../src/domain/queries/index.js'
import { shown } from '../../src/domain/risk/changes/wording.js'
import { checkSecrets, withoutPlainSecrets } from '../../src/domain/risk/index.js'
import { findSecurityFaults } from '../../src/domain/risk/rules.js'
import { addsSecret } from '../../src/domain/risk/secrets.js'
import { shownValue } from '../../src/domain/risk/values/setting.js'
import type { Json } from '../../src/core/signing/index.js'

const namesIn = (text: string): readonly string[] => text.split(/\s+/)
const certain = namesIn(
  'DB_PASSWORD PGPASSWORD requirepass MYSQL_PWD smtpPass api-key SECRET_KEY_BASE',
)
const likely = namesIn(`DB_PW dbPw rootpw olcRootPW LDAP_BINDPW pw DB_PSWD REGISTRY_PSW WIFI_PSK
  PresharedKey HASH_SALT hmac.key Pwd EXTERNAL_TOKEN DB_PW_2 DB_PW_OLD DB_PASS_RO`)
const harmless: Readonly<Record<string, Json>> = {
  PW_MIN_LENGTH: 1024,
  PW_BROWSER: 'chromium',
  DB_PW_FILE: 'db-1.txt',
  PSK_IDENTITY: 'sensor-12',
  PWD: '/app2',
  OLDPWD: '/srv/shop',
  BYPASS: 'cache-1',
  COMPASS: 'north-1',
  BASALT: 'grey-12',
  SALT_MASTER: 'salt-1.example',
  UPWARD: 'always-1',
  MAX_TOKEN: 4096,
  PUBLIC_API_KEY: 'maps-12',
  REQUIRE_PW: true,
  DB_PW: '${DB_PW}',
}

const secret = 'Alder7-fig'
const diffOf = (path: string, value: Json): readonly DiffView[] => [
  { path, modRevision: 0, after: { kind: 'value', value } },
]

function isRefused(path: string, value: Json, isEntered: boolean): boolean {
  const rules = [{ id: 'all', paths: ['/**'], secrets: 'sealed' }] as const
  const policy = { name: 'all', document: { format: 1, rules } } as const
  return (
    checkSecrets(
      [{ path, value, isDetected: isEntered && addsSecret(path, value) }],
      () => [policy],
      () => undefined,
    ) !== null
  )
}

/** Returns whether each part of the product that acts on a secret takes the value for one. */
function verdictsOn(name: string, value: Json): Readonly<Record<string, boolean>> {
  const path = `/prod/shop/${name}`
  const findings = findSecurityFaults({ edits: [{ path, before: undefined, after: value }] })
  return {
    sealed: pathsWithSecrets(diffOf(path, value)).has(path),
    refused: isRefused(path, value, true),
    reported: findings.some(({ ruleId }) => ruleId.startsWith('security.secret')),
    withheld: JSON.stringify(withoutPlainSecrets(path, value)) !== JSON.stringify(value),
  }
}

const all = (is: boolean): object => ({ sealed: is, refused: is, reported: is, withheld: is })

await t.test('the nodes refuse only under a certain name', async (t) => {
  for (const name of [...certain, ...likely]) {
    t.ok(isSecretName(name), name)
    t.equal(isCertainSecretName(name), certain.includes(name), name)
    t.equal(isRefused(`/prod/${name}`, secret, false), certain.includes(name), name)
  }
  t.ok(isRefused('/prod/DB_PW', `postgres://shop:${secret}@db`, false), 'a form is certain too')
})

await t.test('all users agree on a secret, wherever its name stands', async (t) => {
  for (const name of [...certain, ...likely]) {
    const expected = all(true)
    t.same(verdictsOn(name, secret), expected, name)
    for (const value of [
      { db: { [name]: secret } },
      [{ name, value: secret }],
      `host=db\nport=1\n${name}=${secret}\n`,
      `host db\nport 1\n${name} ${secret}\n`,
    ])
      t.same(verdictsOn('settings', value), expected, JSON.stringify(value))
    const quoted = [
      maskSecrets(diffOf(`/prod/${name}`, secret)),
      shown({ words: wordsOf(name).split(' ') }, secret),
      shownValue({ name, text: secret }),
      inheritedStandIns({ [name]: secret }),
    ]
    t.notMatch(JSON.stringify(quoted), secret, name)
    t.ok(hintsAtAccess(name), name)
    t.match(credentialKindOf(wordsOf(name)), /^(password|token)$/, name)
  }
})

await t.test(
  'under a name that mostly points elsewhere, the value decides what is refused',
  async (t) => {
    for (const name of namesIn('HTTP_PROXY_PASS uwsgi_pass PULL_SECRET existingSecret')) {
      t.same(verdictsOn(name, 'shop-db'), { ...all(false), sealed: true }, name)
      t.same(verdictsOn(name, secret), { ...all(false), sealed: true, refused: true }, name)
    }
  },
)

await t.test('all users agree on what only resembles a secret', async (t) => {
  for (const [name, value] of Object.entries(harmless)) {
    t.same(verdictsOn(name, value), all(false), name)
    t.same(verdictsOn('env', `A=1\n${name}=${JSON.stringify(value)}\n`), all(false), name)
  }
})
