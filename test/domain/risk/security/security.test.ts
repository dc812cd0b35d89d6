import fc from 'fast-check'
import t from 'tap'
import { findSecurityFaults } from '../../../../src/domain/risk/rules.js'
import type { Json } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'
import { viewOf } from '../view.js'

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
  ['/prod/gw/allow', ['10.1.0.0/16'], ['10.1.0.0/16', '10.2.0.0/16'], 'wider-network low'],
  ['/prod/gw/allow', ['10.1.0.0/16'], ['10.1.0.0/16', '52.0.0.0/8'], 'wider-network medium'],
  ['/prod/gw/allow', ['10.1.0.0/16', '172.16.0.1'], ['10.0.0.0/8'], 'wider-network medium'],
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

await check('one more entry on a list is only remarked on', [
  ['/prod/api/allowed_domains', ['a.example'], ['a.example', 'b.example'], 'wider-access low'],
  ['/prod/api/allowed_users', ['ann'], ['ann', 'admin'], 'wider-access low'],
  ['/prod/api/blocked_users', ['a', 'b', 'c'], ['a', 'b'], 'wider-access low'],
  ['/prod/api/blocked_users', ['a', 'b', 'c'], [], 'wider-access medium'],
  ['/prod/api/admin_users', ['ann'], ['ann', 'ben'], 'wider-access medium'],
  ['/prod/ingress/hosts', ['a.example'], ['a.example', 'b.example'], ''],
  [
    '/prod/api/add_admin_users',
    ['if user in staff:'],
    ['if user in staff:', 'add(user, a, b, c)'],
    '',
  ],
  ['/prod/backup/exclude', ['tmp', 'cache'], [], ''],
])

await check('hardening is no widening', [
  ['/prod/pod', { capabilities: {} }, { capabilities: { drop: ['ALL'] } }, ''],
  ['/prod/pod', { capabilities: { drop: ['NET_RAW'] } }, { capabilities: { drop: ['ALL'] } }, ''],
  ['/prod/fw/rules', [], [{ action: 'deny', source: '0.0.0.0/0' }], ''],
  ['/prod/fw', {}, { deny: { cidrs: ['0.0.0.0/0'] } }, ''],
  [
    '/prod/fw',
    {},
    { egress: [{ cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] }] },
    'wider-network low',
  ],
  ['/prod/ui', { anonymous: { enabled: true } }, { anonymous: { enabled: false } }, ''],
  ['/prod/db/tls_disabled_protocols', undefined, ['TLSv1', 'TLSv1.1'], ''],
  ['/prod/db/ssl_protocols', 'all', 'all -TLSv1 -SSLv3', ''],
  ['/prod/bucket/block_public_access', false, true, ''],
  ['/prod/fw/default_action', 'allow', 'deny', ''],
  ['/prod/pod/runAsUser', 0, 1000, ''],
])

await check('a word of security in a name does not make it a protection', [
  ['/prod/cert-manager', {}, { webhook: { enabled: false } }, ''],
  ['/prod/ui', {}, { auth: { gitlab: { enabled: false } } }, ''],
  ['/prod/ui/auto_login', true, false, ''],
  ['/prod/ui/auth_debug', true, false, ''],
  ['/prod/ui/hsts_preload', true, false, 'tls-off low'],
  ['/prod/ui/ssl_session_timeout', 5, 10, ''],
  ['/prod/pay/sandbox', true, false, ''],
  ['/prod/pod/defaultMode', 256, 288, 'wider-mode medium'],
  ['/prod/pod/defaultMode', 420, 256, ''],
  ['/sys/groups/operators', { members: ['ann'] }, { members: ['ann', 'ben'] }, ''],
])

await check('weakenings inside lists and texts', [
  [
    '/prod/ui',
    { anonymous: { enabled: false } },
    { anonymous: { enabled: true } },
    'authentication-off high',
  ],
  [
    '/prod/ui/auth',
    { oidc: { enabled: true } },
    { oidc: { enabled: false } },
    'authentication-off medium',
  ],
  ['/prod/ui/require_login', true, false, 'authentication-off high'],
  ['/prod/db/validate_certs', true, false, 'certificate-off high'],
  ['/prod/db/encryption_at_rest', true, false, 'tls-off high'],
  ['/prod/db/ssl_protocols', 'TLSv1.2', 'TLSv1 TLSv1.2', 'old-protocol high'],
  ['/prod/db/url', 'pg://db/a?sslmode=require', 'pg://db/a?sslmode=disable', 'tls-off high'],
  ['/prod/db/url', 'https://db.example', 'http://db:8080', 'tls-off medium'],
  ['/prod/app/env', 'A=1\nCORS_ORIGINS=a.example\n', 'A=1\nCORS_ORIGINS=*\n', 'wider-access high'],
  ['/prod/app/env', [], [{ name: 'DB_PASSWORD', value: 'correct horse' }], 'secret high'],
  ['/prod/auth/skip_paths', ['/health'], ['/health', '/*'], 'wider-access high'],
])

await check('rights on the host, public resources, and refusals that end', [
  ['/prod/pod/privileged', false, true, 'privileged high'],
  ['/prod/pod', {}, { allowPrivilegeEscalation: true }, 'privileged medium'],
  ['/prod/pod/runAsNonRoot', true, false, 'privileged high'],
  ['/prod/pod/runAsRoot', false, true, 'privileged high'],
  ['/prod/pod/runAsUser', 1000, 0, 'privileged high'],
  ['/prod/pod/runAsUser', undefined, 0, 'privileged low'],
  ['/prod/pod/readOnlyRootFilesystem', true, false, 'privileged medium'],
  [
    '/prod/pod/capabilities',
    { add: ['CHOWN'] },
    { add: ['CHOWN', 'SYS_ADMIN'] },
    'wider-access high',
  ],
  ['/prod/bucket/acl', 'private', 'public-read', 'public high'],
  ['/prod/bucket/BlockPublicAcls', true, false, 'public high'],
  ['/prod/db/publicly_accessible', false, true, 'public high'],
  ['/prod/lb/scheme', 'internal', 'internet-facing', 'public high'],
  ['/prod/bucket/members', ['group:ops'], ['group:ops', 'allUsers'], 'wider-access high'],
  [
    '/prod/iam',
    { Statement: [{ Action: 's3:Get' }] },
    { Statement: [{ Action: '*' }] },
    'wider-access high',
  ],
  ['/prod/api/cors_allow_all_origins', false, true, 'wider-access high'],
  ['/prod/fw/default_action', 'deny', 'allow', 'deny-to-allow high'],
  ['/prod/filter/mode', 'block', 'monitor', 'deny-to-allow medium'],
])

const random = 'q9Zt4LxB7vKp2RwN8sYd5HfJ'

await check('names and public addresses are no keys', [
  ['/prod/ui/host', '', 'www.{{ .Values.s3PublicBucketSuffix }}', ''],
  ['/prod/ui/setting', '', 'useS3CompatibleBucketPolicy', ''],
  ['/prod/ui/search', '', 'https://vpc-q9zt4lxb7vkp2rwn8syd5hfj.es.example.com', ''],
  ['/prod/ui/tenant', '', '3f2b8c1e-9d4a-4e7b-a6c5-0b1d2e3f4a5b', ''],
  ['/prod/ui/snapshot', '', `s3://backups/${random}`, ''],
  ['/prod/ui/known_hosts', '', `git.example ssh-ed25519 AAAA${random}`, ''],
  ['/prod/ui/suite', '', 'ecdh-nistp384WithGcmOnly', ''],
  ['/prod/ui/suite', '', `aes256-${random}`, 'random-text medium'],
  ['/prod/ui/logo_url', '', `https://files.example.com/${random}`, ''],
  ['/prod/ui/header', '', `https://files.example.com/${random}/top.png`, ''],
  ['/prod/ui/banner', '', `See <a href="https://forms.example.com/${random}">this</a>`, ''],
  ['/prod/ui/survey', '', `https://forms.example.com/${random}`, 'random-text low'],
  ['/prod/ui/notify', '', `https://hooks.example.com/${random}`, 'random-text medium'],
  ['/prod/ui/feed', '', `https://example.com/a.html?token=${random}`, 'random-text medium'],
  ['/prod/ui/errors', '', `https://${random}@errors.example.com/7`, 'random-text medium'],
  ['/prod/ui/notes', [random], [random, 'more'], ''],
  ['/prod/ui/env', 'A=1\nB=2\n', `A=1\n# ${random}\nB=2\n`, 'random-text medium'],
  ['/prod/ui/env', 'A=1\nB=2\n', `A=1\nB=2\nIMAGE_TAG=${random}\n`, ''],
  ['/prod/db/existingSecret', undefined, 'database-login', ''],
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

await t.test('an added entry is named, however long the list is', async (t) => {
  const before = Array.from({ length: 20_000 }, (_, at) => `${at}.example`)
  const edit = { path: '/prod/api/allowed_hosts', before, after: [...before, 'new.example'] }
  t.match(findSecurityFaults({ edits: [edit] }), [{ message: /^also allows new.example$/ }])
})

await t.test('a default in the first import of a service turns nothing off', (t) => {
  const after = { replicas: 2, image: 'shop:1', port: 80, ssl: { enabled: false } }
  const first = {
    edits: [{ path: '/prod/shop/values', before: undefined, after }],
    configuration: viewOf({}),
  }
  t.match(findSecurityFaults(first), [{ ruleId: 'security.tls-off', severity: 'low' }])
  t.match(findSecurityFaults({ ...first, isTierCounted: true }), [{ severity: 'medium' }])
  const configuration = viewOf({ '/prod/shop/name': 'shop' })
  t.match(findSecurityFaults({ ...first, configuration }), [{ severity: 'high' }])
  t.end()
})
