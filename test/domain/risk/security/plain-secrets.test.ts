import t from 'tap'
import type { Rule } from '../../../../src/core/approval/index.js'
import {
  checkSecrets,
  plainSecretsIn,
  withoutPlainSecrets,
} from '../../../../src/domain/risk/index.js'
import { findSecurityFaults } from '../../../../src/domain/risk/rules.js'
import type { Json } from '../../../../src/core/signing/index.js'

const secret = 'Zk3-uW8p-r41Tq'

await t.test('a secret is found by its name or its form, and can be taken out', (t) => {
  const rows: readonly (readonly [string, Json])[] = [
    ['DB_PASSWORD', secret],
    ['accounts', [{ login: 'feed', password: secret }]],
    ['env', [{ name: 'API_TOKEN', value: secret }]],
    ['url', `postgres://shop:${secret}@db/shop`],
    ['my.cnf', `[client]\npassword = ${secret}\n`],
    ['dsn', `Server=db;Password=${secret};`],
  ]
  for (const [name, value] of rows) {
    t.same([...plainSecretsIn(`/prod/${name}`, value)], [secret], name)
    const rest = withoutPlainSecrets(`/prod/${name}`, value)
    t.notOk(JSON.stringify(rest).includes(secret))
    t.equal(plainSecretsIn(`/prod/${name}`, rest).size, 0)
  }
  t.end()
})

await t.test('private keys and common tokens are found under any name', (t) => {
  for (const text of ['-----BEGIN PRIVATE KEY-----\nMC4CAQ', `ghp_${'a1'.repeat(18)}`]) {
    t.same([...plainSecretsIn('/prod/a', text)], [text])
  }
  t.end()
})

await t.test('a secret is found where no = follows its name', (t) => {
  for (const text of [
    `proxy_set_header Authorization "Basic ${secret}";`,
    `port 6379\nrequirepass ${secret}\n`,
    `set $db_password "${secret}";`,
    `app:${secret}@tcp(db:3306)/shop`,
  ]) {
    t.same([...plainSecretsIn('/prod/a', text)], [secret], text)
  }
  const harmless =
    'Authorization: Bearer token\nAuthorization "Bearer ${TOKEN2}"\n# requirepass is off'
  t.same([...plainSecretsIn('/prod/a', harmless)], [])
  t.end()
})

await t.test('references, counts and switches are no secrets', (t) => {
  const value = {
    password: '${DB_PASSWORD}',
    token: '/run/secrets/token',
    secret: '',
    max_token: 4096,
    existingSecret: 'shop-db',
    url: 'postgres://shop:${PASS}@db',
    credentials: 'include',
    'cert-manager.io/inject-ca-from-secret': 'shop/webhook-ca',
  }
  t.same([...plainSecretsIn('/prod/a', value)], [])
  t.end()
})

await t.test('only a new secret under a rule that demands sealing is refused', (t) => {
  const path = '/prod/db/password'
  const check = (rules: readonly Partial<Rule>[], active?: Json) => {
    const whole = rules.map((rule) => ({ id: 'r', paths: ['/prod/**'], ...rule }))
    const policy = { name: 'p', document: { format: 1, rules: whole } } as const
    return checkSecrets(
      [{ path, value: secret }],
      () => [policy],
      () => active,
    )
  }
  const demand = { secrets: 'sealed' } as const
  const exempt = { ...demand, notSecret: ['/prod/db/*'] }
  t.match(check([demand]), { code: 'SECRET_NOT_SEALED', details: { paths: [path] } })
  t.notOk(JSON.stringify(check([demand])).includes(secret))
  t.ok(check([demand], 'an-older-0ne'))
  t.ok(check([demand, exempt]), "one rule's exception does not lift another rule")
  t.equal(check([demand], secret), null)
  t.equal(check([exempt]), null)
  t.equal(check([{}, { ...demand, paths: ['/dev/**'] }]), null)
  t.end()
})

const lookups = [
  'login.get("access_token", "")',
  'os.environ["API_TOKEN"]',
  "ENV.fetch('DB_PASSWORD')",
  'process.env.API_TOKEN',
  'System.getenv("S3_SECRET")',
  'var.db_password',
  'self._token',
  'get_token()',
  'await vault.read(path)',
  "$_ENV['TOKEN']",
  '$this->token',
  'sys.argv[1]',

  'secrets.token_hex(32)',
  'params[:token]',
  'std::env::var("TOKEN")?',
  'fetchToken(user, scope)',

  'base64.b64decode(raw).decode("utf-8")',
  'open("/run/secrets/token").read()',
  'reply.access_token',
  '<%= ENV["TOKEN"] %>',
  '{% vault token %}',
  '((db-password))',
  '__API_TOKEN__',
  '{token}',

  '$db_password',
  '$env:TOKEN',
  '%env(TOKEN)%',
  '`cat token.txt`',
  '!Ref DbPassword',
  '<your token>',
  'Bearer ${TOKEN}',
  'shop-{{ .Release.Name }}',
  'projects/shop/secrets/db/versions/2',
]

await t.test('code and templates that look a secret up are no secret', async (t) => {
  for (const lookup of lookups) {
    const value = { token: lookup, script: `user = 1\napi_token = ${lookup}\nrun()\n` }
    t.same([...plainSecretsIn('/prod/a', value)], [], lookup)
    const findings = findSecurityFaults({
      edits: [{ path: '/prod/a', before: undefined, after: value }],
    })
    t.same(
      findings.filter(({ ruleId }) => ruleId === 'security.secret').map(({ message }) => message),
      [],
      lookup,
    )
  }
  for (const code of [
    'connect(password=db_password, user=name)',
    'def login(token: Optional[str], password: str):',
    'url = f"postgres://{user}:{password}@db"',
    'if pem.startswith("-----BEGIN PRIVATE KEY-----"):',
    'connect(password=os.getenv("PW"), host="db01.eu2", options=["a", "sslmode"])',
  ]) {
    t.same([...plainSecretsIn('/prod/a', code)], [], code)
  }
})

await t.test('a secret inside code, or one that resembles code, is found', async (t) => {
  for (const text of [
    `os.getenv("PASSWORD", "${secret}")`,
    `process.env.PASSWORD || '${secret}'`,
    `Secret("${secret}")`,
    `lookup()\ntoken = "${secret}"`,
    `login(token="${secret}")`,
    `${secret}\${SUFFIX}`,
    'Summer(2024)',
    'my.pass1',
    'my_secret_password',
    'pass(w0rd',
    '$ecret-1',
  ]) {
    for (const value of [{ password: text }, `password = ${text}`]) {
      t.not(plainSecretsIn('/prod/a', value).size, 0, text)
      t.notMatch(JSON.stringify(withoutPlainSecrets('/prod/a', value)), secret)
    }
  }
})

await t.test('the rule that forbids plain secrets is not taken for one', (t) => {
  const found = (secrets: string): readonly string[] =>
    findSecurityFaults({
      edits: [{ path: '/sys/policies/a', before: undefined, after: { rules: [{ secrets }] } }],
    }).map(({ ruleId }) => ruleId)
  t.same([found('sealed'), found(secret)], [[], ['security.secret']])
  t.end()
})
