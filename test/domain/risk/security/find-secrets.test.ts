/** The detector that an author's machine runs on values and texts. */
import t from 'tap'
import type { Json } from '../../../../src/core/signing/index.js'
import { proseHoldsSecret } from '../../../../src/domain/risk/index.js'
import { addsSecret, withoutSecrets } from '../../../../src/domain/risk/secrets.js'
import { pathsWithSecrets } from '../../../../src/tasks/file-sync/index.js'
import {
  password,
  randomHex,
  randomText,
  secretSettings,
  token,
  tokens,
  webhook,
} from '../../../support/made-up-secrets.js'

const at = (name: string): string => `/prod/shop/${name}`
const isSealedByImport = (path: string, value: Json): boolean =>
  pathsWithSecrets([{ path, modRevision: 0, after: { kind: 'value', value } }]).has(path)

await t.test('`propose` refuses all the secrets that `import` seals', async (t) => {
  // A name such as `id` says that a random text is public, so only the format is left to go by.
  const byForm = Object.values(tokens).map((value) => ['id', value] as const)
  for (const [name, value] of [...Object.entries(secretSettings), ...byForm]) {
    const label = `${name}=${JSON.stringify(value).slice(0, 12)}`
    t.ok(isSealedByImport(at(name), value), label)
    t.ok(addsSecret(at(name), value), label)
    t.notOk(addsSecret(at(name), value, value), `${label} is active already`)
    t.notOk(addsSecret(at(name), withoutSecrets(at(name), value)), `${label} is masked`)
  }
})

await t.test('a name that stands beside its value counts', async (t) => {
  const env = [{ name: 'BASIC_AUTH', value: `shop:${password}` }]
  t.ok(addsSecret(at('env'), env))
  t.notMatch(JSON.stringify(withoutSecrets(at('env'), env)), password)
})

await t.test('identifiers and references pass', async (t) => {
  const harmless: Readonly<Record<string, Json>> = {
    current: randomHex(40),
    SENTRY_RELEASE: `shop@${randomHex(40)}`,
    worker: `registry.example/shop@sha256:${randomHex(64)}`,
    auth: `registry.example/auth@sha256:${randomHex(64)}`,
    'auth/app': `registry.example/auth:${randomHex(40)}`,
    AUTH_IMAGE: `registry.example/auth:${randomHex(40)}`,
    ARTIFACT: randomHex(64),
    LAST_CHANGE: randomHex(32),
    TICKET: 'https://tickets.example/browse/OPS-1234',
    RUNBOOK_URL: `https://docs.example/document/d/${randomText(44)}/edit`,
    PASSWORD_FILE: '/run/secrets/db-1',
    DB_PASSWORD: '${DB_PASSWORD}',
    existingSecret: 'shop-db-v2',
    TOKEN: 'old',
    TOKEN_TTL: 3600,
    tenant: '3f2b8c1e-7a4d-4e9b-8c21-5d6e7f8a9b0c',
  }
  for (const [name, value] of Object.entries(harmless)) t.notOk(addsSecret(at(name), value), name)
})

await t.test('the members of `passwords` are secrets, unless they are rules', async (t) => {
  for (const user of ['ops', 'backend', 'svc_manager', 'api-user-id', 'storage'])
    t.ok(isSealedByImport(at(`passwords/${user}`), 'winter2027'), user)
  t.ok(addsSecret(at('passwords'), { ops: 'winter2027' }))
  const rules = {
    algorithm: 'argon2id',
    defaultHasher: 'pbkdf2_sha256',
    hash: 'argon2id',
    max_age: '7776000s',
    min_length: 12,
    pattern: '[A-Za-z0-9]{8,}',
    rotation: 'quarterly',
    table: 'password_resets_v2',
  }
  for (const [name, value] of Object.entries(rules))
    t.notOk(addsSecret(at(`passwords/${name}`), value), name)
})

await t.test('an edit beside an active secret passes, and a further secret does not', async (t) => {
  const file = `port: 80\nhook: ${webhook}\n`
  t.notOk(addsSecret(at('app.yaml'), file.replace('80', '81'), file))
  t.ok(addsSecret(at('app.yaml'), `${file}mailer: ${randomText(32)}\n`, file))
  const mapping = { port: 80, hook: webhook }
  t.notOk(addsSecret(at('app'), { ...mapping, port: 81 }, mapping))
  t.ok(addsSecret(at('app'), { ...mapping, hook: `${webhook}x` }, mapping))
})

await t.test('in a document, only the form of a secret counts', async (t) => {
  t.notOk(addsSecret('/sys/people/bob', { keys: [{ key: randomText(44) }], secrets: 'sealed' }))
  t.ok(addsSecret('/sys/freezes/x', { reason: `Alerts go to ${webhook}` }))
})

await t.test('a secret is found in a sentence', async (t) => {
  for (const [kind, secret] of Object.entries(tokens))
    t.ok(proseHoldsSecret(`Use ${secret} from now on.`), kind)
  for (const text of [
    `The new password is ${password}.`,
    `the API key for staging is now "${password}"`,
    `Set DB_PASSWORD=${password}`,
    `Run it with --token ${randomHex(32)}`,
    `curl -H 'Authorization: Bearer ${randomText(16)}'`,
    `Try ${randomText(32)}`,
    `See https://ci.example/run?token=${randomHex(32)}`,
  ])
    t.ok(proseHoldsSecret(text), text)
})

await t.test('ordinary sentences pass', async (t) => {
  for (const text of [
    'Rotate the database password',
    'Rotate the password: OPS-1234',
    'New token: expires 2027-01-31, see #412',
    'The token is valid for 3600s, and the secret is base64.',
    'Read the secret from PASSWORD_FILE=/run/secrets/db-1',
    'Use the secret shop-db-v2 on web-7d9f8b6c5d-x2k4p',
    'The password is wrong on node-12, and the token is stale on k8s-prod1',
    `Fix the token refresh (${randomHex(7)})`,
    `Reverts the token of change ${randomHex(32)}, from commit ${randomHex(40)}`,
    `Deploy registry.example/shop@sha256:${randomHex(64)}`,
    `Add the key SHA256:${randomText(43)}`,
    `See https://docs.example/document/d/${randomText(44)}/edit#heading=h.1`,
    'See https://tickets.example/browse/OPS-1234?focusedCommentId=1029384',
    'The address has the form postgres://user:password@host/db',
    'Not a secret: /prod/maps/api_key\nNot a secret: /v2/token',
    'Passwort ändern: später',
  ])
    t.notOk(proseHoldsSecret(text), text)
})

await t.test('a secret is found at the end of a large text of any shape', async (t) => {
  const pieces = ['a', 'a ', 'token: ', 'password=x1-y ', 'https://a/', '?key=', '1', '$2b$', '.']
  for (const piece of [...pieces, `${randomHex(40)} `, 'a: b\n']) {
    const text = piece.repeat(100_000 / piece.length)
    // A scan that is not linear would run into the time limit of the test.
    t.type(addsSecret(at('large'), text), 'boolean')
    t.type(proseHoldsSecret(text), 'boolean')
    t.ok(addsSecret(at('large'), `${text} ${token}`) && proseHoldsSecret(`${text} ${token}`), piece)
  }
})
