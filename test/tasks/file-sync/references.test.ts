import t from 'tap'
import {
  maskedValue,
  pathsWithSecrets,
  standsForSecret,
} from '../../../src/tasks/file-sync/secrets/secrets.js'
import { plainSecretsIn, withoutPlainSecrets } from '../../../src/domain/risk/index.js'
import { findSecurityFaults } from '../../../src/domain/risk/rules.js'
import type { Json } from '../../../src/core/signing/index.js'

const references = [
  '${DB_PASSWORD}',
  '${DB_PASSWORD:?required}',
  '${DB_PASSWORD:?set the password: see step 12}',
  '${DB_PASSWORD?missing}',
  '${DB_PASSWORD:-}',
  '${DB_PASSWORD:-changeme}',
  '${DB_PASSWORD:-${OLD_PASSWORD:?required}}',
  '${DB_PASSWORD:-$OLD_PASSWORD}',
  '${DB_PASSWORD:-/run/secrets/db}',
  '${db.password:}',
  '${db.password:#{null}}',
  '${shop-db-password}',
  '${?DB_PASSWORD}',
  '$${DB_PASSWORD}',
  '$A',
  '$S3_SECRET_2',
  '$(DB_PASSWORD)',
  '$(cat /run/secrets/db)',
  '%(db_password)s',
  '%DB_PASSWORD%',
  '{{ .Values.db.password }}',
  '{{ .Values.db.password | default "" | quote }}',
  '{{ required "a password is needed" .Values.password }}',
  "{{ lookup('env', 'DB_PASSWORD') }}",
  '{{resolve:secretsmanager:ShopSecret:SecretString:password}}',
  '{{ .Release.Name }}-postgresql-credentials-v2',
  '${{ secrets.DB_PASSWORD }}',
  '${env:DB_PASSWORD}',
  '${secret:shop/db-1}',
  '${file:/etc/kafka/db.properties:password}',
  '$__env{DB_PASSWORD}',
  "<%= ENV['DB_PASSWORD'] %>",
  'vault:secret/data/shop#password',
  'op://shop/k7q2x9plm4n8r5t1v6w3y0zabc/password',
]

const secret = 'Zk3uW8pr41Tq'
const secrets = [
  ...[':-', '-', ':=', ':'].map((sign) => `\${DB_PASSWORD${sign}${secret}}`),
  `\${A:-${secret}}`,
  `\${A:-\${B:-${secret}}}`,
  `\${env:A:-${secret}}`,
  `\${db.password:${secret}}`,
  `{{ .Values.a | default "${secret}" }}`,
  `\${{ secrets.A || '${secret}' }}`,
  `\${A}${secret}`,
  ...['$', '$$', '${', '$(', '{{', '%(', 'pa$'].map((start) => start + secret),
  `${secret}$A`,
]

type Place = readonly [path: string, value: Json]

/** The places in which files have a password. */
const placesOf = (text: string): readonly Place[] => [
  ['/prod/DB_PASSWORD', text],
  ['/prod/env', [{ name: 'API_TOKEN', value: text }]],
  ['/prod/environment', [`DB_PASSWORD=${text}`]],
  ['/prod/app.conf', `user = shop\npassword = ${text}\nport = 5432\n`],
  ['/prod/app.yaml', `db:\n  user: shop\n  password: ${text}\n`],
  ['/prod/dsn', `Server=db;Password=${text};Port=1`],
  ['/prod/url', `postgres://\${DB_USER:-shop}:${text}@db:5432/shop`],
]

const isRefused = (path: string, value: Json): boolean => plainSecretsIn(path, value).size > 0

const isSealed = (path: string, value: Json): boolean =>
  pathsWithSecrets([{ path, modRevision: 0, after: { kind: 'value', value } }]).size > 0

const isReported = (path: string, after: Json): boolean =>
  findSecurityFaults({ edits: [{ path, before: undefined, after }] }).some(({ ruleId }) =>
    /secret|random/.test(ruleId),
  )

const where = (places: readonly Place[], holds: (...place: Place) => boolean): readonly string[] =>
  places.filter((place) => holds(...place)).map((place) => JSON.stringify(place))

await t.test('a reference is no secret for import, the risk report or the rule', async (t) => {
  const places: readonly Place[] = [
    ...references.flatMap((text) => [...placesOf(text), ['/prod/LOGIN', text] as const]),
    ['/prod/a', 'arn:aws:secretsmanager:eu-west-1:123456789012:secret:shop-Ab12Cd'],
    ['/prod/a', '${HOST:-db01.example.com}:${PORT:-5432}'],
  ]
  t.same(where(places, isRefused), [])
  t.same(where(places, isReported), [])
  t.same(where(places, isSealed), [])
  t.same(
    places.map(([path, value]) => [path, withoutPlainSecrets(path, value)]),
    places,
  )
})

await t.test('a password in a default, or with a dollar sign, is a secret', async (t) => {
  const places: readonly Place[] = [
    ...secrets.flatMap(placesOf),
    ['/prod/LOGIN', `\${DB_PASSWORD:-${secret}}`],
    ['/prod/a', `\${URL:-postgres://shop:${secret}@db}`],
    ['/prod/a', `$(mysql --password=${secret} shop)`],
    ['/prod/a', `postgres://vault:${secret}@\${HOST}`],
  ]
  const shows = (value: Json): boolean => JSON.stringify(value).includes(secret)
  const masked = places.map(([path, value]): Place => [path, withoutPlainSecrets(path, value)])
  t.same(
    where(places, (...place) => !isSealed(...place)),
    [],
  )
  t.same(
    where(masked, (path, value) => shows(value) || isRefused(path, value)),
    [],
  )
  t.same(
    secrets.filter((text) => !isReported('/prod/password', text)),
    [],
  )
  t.same(
    secrets.filter((text) => shows(maskedValue('/prod/password', text))),
    [],
  )
})

await t.test('references, placeholders and empty values stand for a secret', async (t) => {
  const placeholders = ['changeme', 'CHANGE_ME', 'REDACTED', '***', '(secret)', '<password>']
  const urls = ['${A:?not set}', '***', 'changeme'].map((text) => `mysql://shop:${text}@db?ssl=1`)
  const standing: readonly Json[] = [...references, ...placeholders, ...urls, '', ' ', null, []]
  t.same(
    standing.filter((value) => !standsForSecret(value)),
    [],
  )
  const addresses = [`https://example.com/hook/${secret}`, `mysql://a:${secret}@\${HOST}`]
  const real: readonly Json[] = [...secrets, ...addresses, secret, 123456, ['', secret]]
  t.same(real.filter(standsForSecret), [])
})

/** Gives each variable as a setting, and as a field of one. */
const settingsOf = (lines: readonly string[]): readonly Place[] =>
  lines.flatMap((line): Place[] => {
    const [name = '', value = ''] = line.split(/=(.*)/)
    return [
      [`/prod/shop/${name}`, value],
      ['/prod/shop/web', { [name]: value }],
    ]
  })

await t.test(
  'credentials under other names are sealed and reported, but not refused',
  async (t) => {
    const places = settingsOf([
      `WEB_AUTH=admin:${secret}`,
      'AUTH=admin:admin',
      'AUTH=ann:hunter2',
      'AUTH=ann:p@ss,w0rd!',
      'basicAuth=ann:sunshine',
      'SMTP_LOGIN=ann@example.com:sunshine',
      `CREDS_2=ann:${secret}`,
      `USERS=ann:${secret},ben:${secret}`,
      `REDIS_AUTH=${secret}`,
      'auth=YW5uOnN1bnNoaW5l',
      `AUTH_HEADER=Bearer ${secret}`,
      'UPSTREAM=Basic YW5uOnN1bnNoaW5l',
      'DSN=shop:sunshine@db:5432/shop',
      'DB_URL=jdbc:oracle:thin:shop/sunshine@//db:1521/shop',
      'SENTRY_DSN=https://0a1b2c3d0a1b2c3d@errors.example/1',
    ])
    t.same(
      where(places, (...place) => !isSealed(...place)),
      [],
    )
    t.same(
      where(places, (...place) => !isReported(...place)),
      [],
    )
    t.same(
      where(
        places,
        (path, value) => !JSON.stringify(maskedValue(path, value)).includes('(secret)'),
      ),
      [],
    )
    t.same(where(places, isRefused), [])
  },
)

await t.test('modes, addresses and images under those names stay plain', async (t) => {
  const values = [
    'none',
    'basic',
    'scram-sha-256',
    'OAuth2Bearer',
    'auth:8080',
    'admin:8080',
    'sso.example:8443/check',
    'a:8080,b:8080',
    'https://sso.example/login',
    'keycloak:24.0.1',
    'auth:latest',
    'auth:16-alpine',
    'acme/auth:edge',
    'admin:${PASSWORD}',
    'Bearer ${TOKEN}',
    'Basic authentication',
    'vault:shop/auth1',
    'ann@example.com',
  ]
  const places = settingsOf([
    ...values.flatMap((value) => [`AUTH=${value}`, `LOGIN=${value}`]),
    'AUTH=oidc:google',
    'AUTH_IMAGE=auth:rc1b2',
    'AUTH_SCOPE=user:email',
    'USER=1000:1000',
    'USER=www-data:www-data',
    'ADMIN=mailto:anna@example.com',
    'DSN=mysql:host=db;dbname=shop',
    'DB_URL=postgres://shop@db/shop',
    'DB_URL=jdbc:oracle:thin:@db:1521',
  ])
  t.same(where(places, isSealed), [])
  t.same(where(places, isReported), [])
})
