import fc from 'fast-check'
import t from 'tap'
import { findSecurityFaults } from '../../../src/risk/rules.js'
import type { Json } from '../../../src/signing/index.js'
import '../../support/property-seed.js'

type Row = readonly [
  path: string,
  before: Json | undefined,
  after: Json | undefined,
  expected: string,
]

function rulesOf(path: string, before: Json | undefined, after: Json | undefined): string {
  return findSecurityFaults({ edits: [{ path, before, after }] })
    .map(({ ruleId, severity }) => `${ruleId.replace('security.', '')} ${severity}`)
    .join(', ')
}

async function check(name: string, rows: readonly Row[]): Promise<void> {
  await t.test(name, (t) => {
    for (const [path, before, after, expected] of rows) {
      const said = `${path}: ${JSON.stringify({ before, after })}`
      t.equal(rulesOf(path, before, after), expected, said)
    }
    t.end()
  })
}

await check('a network that takes in more is a widening, another one is not', [
  ['/prod/gw/allow', '10.0.0.0/8', '0.0.0.0/0', 'wider-network high'],
  ['/prod/gw/allow', ['10.0.0.0/8'], ['10.0.0.0/8', '::/0'], 'wider-network high'],
  ['/prod/gw/allow', ['10.1.0.0/16'], ['10.0.0.0/8'], 'wider-network medium'],
  ['/prod/gw/peers', ['10.1.0.0/16'], ['10.0.0.0/8'], 'wider-network medium'],
  ['/prod/gw/allow', ['10.1.0.0/16'], ['10.1.0.0/16', '10.2.0.0/16'], 'wider-network medium'],
  ['/prod/gw/allow', ['2001:db8::/48'], ['2001:db8::/32'], 'wider-network medium'],
  ['/prod/gw/listen', '127.0.0.1', '0.0.0.0', 'wider-network medium'],
  ['/prod/gw/allow', undefined, '0.0.0.0/0', 'wider-network high'],
  ['/prod/gw/allow', undefined, '10.0.0.0/8', ''],
  ['/prod/gw/allow', '10.0.0.0/8', '10.1.0.0/16', ''],
  ['/prod/gw/allow', '10.0.0.0/8', '192.168.0.0/16', ''],
  ['/prod/gw/allow', '0.0.0.0/0', undefined, ''],
  ['/prod/gw/servers', ['10.0.0.1'], ['10.0.0.1', '10.0.0.2'], ''],
  ['/prod/gw/deny', ['10.0.0.0/8', '11.0.0.0/8'], ['11.0.0.0/8'], 'wider-network medium'],
  ['/prod/gw/deny', ['10.0.0.0/8'], ['0.0.0.0/0'], ''],
  ['/prod/gw', { allow: ['10.0.0.0/8'] }, { allow: ['0.0.0.0/0'] }, 'wider-network high'],
])

await check('roles, rights and hosts', [
  ['/prod/api/roles', ['ops'], ['ops', 'admin'], 'wider-access high'],
  ['/prod/api/roles', ['ops'], ['admin'], 'wider-access high'],
  ['/prod/api/roles', ['ops', 'dev'], ['ops', 'dev', 'qa'], 'wider-access medium'],
  ['/prod/api/roles', ['ops'], ['dev'], ''],
  ['/prod/api/roles', ['ops', 'dev'], ['dev'], ''],
  ['/prod/api/scopes', ['repo:read'], ['repo:write'], 'wider-access medium'],
  ['/prod/api/scopes', ['repo:read'], ['repo:*'], 'wider-access medium'],
  ['/prod/api/cors_origins', ['https://a.example.com'], ['*'], 'wider-access high'],
  ['/prod/api/allowedHosts', ['a.example.com'], ['*.example.com'], 'wider-access medium'],
  ['/prod/api/blocked_users', ['mallory', 'eve'], ['eve'], 'wider-access medium'],
  ['/prod/api/colours', ['red'], ['red', 'all'], ''],
])

await check('rights on files', [
  ['/prod/app/file_mode', '0640', '0666', 'wider-mode high'],
  ['/prod/app/file_mode', 640, 666, 'wider-mode high'],
  ['/prod/app/file_mode', 'rw-r-----', 'rw-r--r--', 'wider-mode medium'],
  ['/prod/app/file_mode', '0755', '4755', 'wider-mode high'],
  ['/prod/app/file_mode', '0600', '0700', ''],
  ['/prod/app/file_mode', '0666', '0640', ''],
  ['/prod/app/umask', '027', '000', 'wider-mode high'],
  ['/prod/app/umask', '022', '077', ''],
  ['/prod/app/size', 640, 666, ''],
])

await check('protection that is switched off', [
  ['/prod/db/tls', true, false, 'tls-off high'],
  ['/prod/db/tls', undefined, false, 'tls-off high'],
  ['/prod/db/tls', false, true, ''],
  ['/prod/db/tls', false, false, ''],
  ['/prod/db', { tls: { enabled: true } }, { tls: { enabled: false } }, 'tls-off high'],
  ['/prod/db/sslmode', 'verify-full', 'require', 'tls-off medium'],
  ['/prod/db/sslmode', 'require', 'disable', 'tls-off high'],
  ['/prod/db/insecureSkipVerify', false, true, 'certificate-off high'],
  ['/prod/db/insecureSkipVerify', undefined, true, 'certificate-off high'],
  ['/prod/db/skip_tls_verify', 'no', 'yes', 'certificate-off high'],
  ['/prod/db/NODE_TLS_REJECT_UNAUTHORIZED', '1', '0', 'certificate-off high'],
  ['/prod/db/disable_anonymous', true, false, 'authentication-off high'],
  ['/prod/db/allow_anonymous', false, true, 'authentication-off high'],
  ['/prod/db/auth', 'required', 'none', 'authentication-off high'],
  ['/prod/db/tls', 1, 0, 'tls-off high'],
  ['/prod/db/auth_timeout', 30, 0, ''],
  ['/prod/db/auth_timeout', undefined, 0, ''],
  ['/prod/db/url', 'https://u:p@a.example', 'http://u:p@a.example', 'tls-off high'],
  ['/prod/db/url', 'http://a.example', 'https://a.example', ''],
  ['/prod/db/tls_min_version', 'TLSv1.2', 'TLSv1.0', 'old-protocol high'],
  ['/prod/db/tls_min_version', '1.1', '1.3', ''],
])

await check('secrets in plain text', [
  ['/prod/db/password', undefined, 'correct horse', 'secret high'],
  ['/prod/db', { user: 'a' }, { user: 'a', apiKey: 'k-1234567' }, 'secret high'],
  ['/prod/db/password', 'old-one', undefined, ''],
  ['/prod/db/password', undefined, 'vault:db/payments', ''],
  ['/prod/db/password', undefined, '${DB_PASSWORD}', ''],
  ['/prod/db/password_file', undefined, '/run/secrets/db', ''],
  ['/prod/db/token_ttl', '10 minutes', '20 minutes', ''],
  ['/prod/db/note', '', 'q9Zt4LxB7vKp2RwN8sYd5HfJ', 'random-text medium'],
  ['/prod/db/note', '', '9f86d081884c7d659a2feaa0c55ad015', 'random-text medium'],
  ['/prod/db/image', '', 'sha256:9f86d081884c7d659a2feaa0c55ad015', ''],
  ['/prod/db/note', '', 'the timeout of payments is long because the bank is slow', ''],
  ['/prod/db/class', '', 'org.example.payments.timeouts.LongRunningRequestPolicy', ''],
  ['/prod/db/dir', '', '/var/lib/payments/archive/2026/december/transactions', ''],
])

await t.test('no finding repeats a secret, old or new', (t) => {
  const letters = 'ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnpqrstuvwxyz23456789'
  const secret = fc
    .array(fc.constantFrom(...Array.from(letters)), { minLength: 32, maxLength: 64 })
    .map((all) => all.join(''))
    .filter((text) => /[0-9]/.test(text) && new Set(text).size > 20)
  const name = fc.constantFrom('note', 'allowed_tokens', 'roles', 'password', 'url', 'tls', 'mode')
  const value = secret.chain((text) =>
    fc.constantFrom<Json>(text, [text], [text, '*'], { text }, `https://u:${text}@a.example`),
  )
  fc.assert(
    fc.property(name, value, value, (last, before, after) => {
      for (const edit of [
        { before, after },
        { before, after: ['*'] },
        { before: ['ops'], after },
      ]) {
        const edits = [{ path: `/prod/app/${last}`, ...edit }]
        const known = [{ path: `/prod/app/${last}`, what: 'GitHub token' }]
        const said = JSON.stringify([
          findSecurityFaults({ edits }),
          findSecurityFaults({ edits }, known),
        ])
        for (const text of JSON.stringify([before, after]).match(/[A-Za-z2-9]{32,}/g) ?? []) {
          if (said.includes(text.slice(0, 12))) return false
        }
      }
      return true
    }),
  )
  t.end()
})

await t.test('a known secret is told once, with what to do', (t) => {
  const edits = [{ path: '/prod/db/password', before: 'old-password', after: 'new-password' }]
  const [finding, ...more] = findSecurityFaults({ edits }, [
    { path: '/prod/db/password', what: 'GitHub token' },
  ])
  t.same(more, [])
  t.match(finding, { ruleId: 'security.secret', severity: 'high', message: /GitHub token/ })
  t.match(finding?.advice, /replace it/)
  t.end()
})

await t.test('a new member of a group is named, however long the list is', async (t) => {
  const members = ['alice', 'bob', 'carol', 'dave']
  const edit = {
    path: '/sys/groups/operators',
    before: { members },
    after: { members: [...members, 'erin'] },
  }
  t.match(findSecurityFaults({ edits: [edit] }), [
    { ruleId: 'security.wider-access', message: /^adds erin to the group operators$/ },
  ])
})
