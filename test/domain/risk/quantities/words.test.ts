import fc from 'fast-check'
import t from 'tap'
import type { Json } from '../../../../src/core/signing/index.js'
import { checkRows, findingsOf } from './findings.js'

await t.test('a switch is reported by what it is for', async (t) => {
  checkRows(t, [
    ['switch.safeguard-off', 'backups/enabled', true, false],
    ['', 'backups/enabled', false, true],
    ['', 'backups/notify_on_success', true, false],
    ['switch.safeguard-off', 'skip_final_snapshot', false, true],
    ['switch.safeguard-off', 'prevent_destroy', true, false],
    ['switch.safeguard-off', 'pg.conf', 'port = 5432\nfsync = on\n', 'port = 5432\nfsync = off\n'],
    ['switch.danger-on', 'force_destroy', false, true],
    ['', 'force_https', false, true],
    ['switch.danger-on', 'env', ['A=b', 'DEBUG=0'], ['A=b', 'DEBUG=1']],
    ['switch.danger-on', 'args', ['--out=a'], ['--out=a', '--prune']],
    ['', 'readOnlyRootFilesystem', false, true],
    ['', 'dark_theme', true, false],
    ['switch.mode', 'logging', { root: 'WARN' }, { root: 'TRACE' }],
    ['', 'log_level', 'warn', 'info'],
    ['switch.mode', 'acks', 'all', '0'],
    ['', 'acks', 'all', '-1'],
    ['switch.mode', 'reclaimPolicy', 'Retain', 'Delete'],
    ['switch.mode', 'strategy', { type: 'RollingUpdate' }, { type: 'Recreate' }],
    ['', 'strategy', { type: 'Recreate' }, { type: 'RollingUpdate' }],
  ])
  t.match(findingsOf({ debug: false }, { debug: true }, '/dev/shop/'), [{ severity: 'low' }])
})

await t.test('a version should be pinned, and not go far back', async (t) => {
  const digest = `@sha256:${'ab12'.repeat(16)}`
  checkRows(t, [
    ['version.back', 'image', 'reg:5000/shop:v7.3.1', 'reg:5000/shop:v2.9.0'],
    ['version.back', 'release', '2025.02.1', '2023.11.4'],
    ['', 'version', '7.3.1', '7.2.9'],
    ['', 'version', '1.9', '1.10'],
    ['', 'tag', '9e1f3ab', '1234567'],
    ['version.floating', 'image', 'shop:7.3.1', 'shop:latest'],
    ['version.floating', 'image', 'acme/shop:7.3.1', 'acme/shop'],
    ['version.floating', 'image', `shop:7${digest}`, 'shop:7'],
    ['', 'image', 'shop:7', `shop:7${digest}`],
    ['version.floating', 'dependencies', { left: '1.3.0' }, { left: '*' }],
    ['', 'dependencies', { left: '^1.3.0' }, { left: '^1.4.0' }],
    ['', 'image', 'node:20.1', 'node:20.2-alpine'],
    ['', 'engine_version', '16.4', '17.1'],
  ])
})

await t.test('a schedule is compared by how often it runs', async (t) => {
  checkRows(t, [
    ['schedule.frequent', 'export', '15 2 * * *', '* 2 * * *'],
    ['schedule.frequent', 'export', 'rate(1 day)', 'rate(5 minutes)'],
    ['schedule.frequent', 'export', 'cron(0 2 ? * SUN *)', 'cron(0 * * * ? *)'],
    ['', 'export', '@daily', '0 */12 * * *'],
    ['schedule.never', 'export', '0 2 28 * *', '0 2 30 2 *'],
    ['schedule.never', 'export', '0 2 * * *', '0 25 * * *'],
    ['', 'export', '0 2 1 * *', '0 2 L * *'],
  ])
})

await t.test('a network is compared with its neighbours', async (t) => {
  const parts = ['10.8.0.0/24', '10.8.1.0/24']
  const cluster = (pods: string) => ({ pod_cidr: pods, service_cidr: '10.9.0.0/16' })
  checkRows(t, [
    ['', 'allowed', ['10.0.0.0/8'], ['10.8.0.0/16']],
    ['', 'allowed', ['0.0.0.0/0'], ['192.0.2.7/32']],
    ['', 'blocked', ['192.0.2.0/24'], ['192.0.2.0/24', '198.51.100.0/23']],
    ['network.overlap', 'cluster', cluster('10.8.0.0/16'), cluster('10.9.0.0/17')],
    ['network.overlap', 'subnets', parts, [...parts, '10.8.1.128/25']],
    ['', 'subnets', parts, [...parts, '10.8.2.0/24']],
    [
      '',
      'vpc',
      { all: '10.8.0.0/16', a: '10.8.0.0/24' },
      { all: '10.8.0.0/16', a: '10.8.0.0/24', b: '10.8.1.0/24' },
    ],
  ])
})

await t.test('no pair of values makes the rules throw', async () => {
  const key = fc.constantFrom(
    'regex',
    'weights',
    'cron',
    'version',
    'cidr',
    'quorum',
    'members',
    'port',
    'expires',
    'constructor',
  )
  const text = fc.string({ unit: fc.constantFrom(...Array.from('019.:/*-+ ()[\\@%ms')) })
  const { value } = fc.letrec<{ value: Json }>((self) => ({
    value: fc.oneof(
      { maxDepth: 2 },
      text,
      fc.integer({ min: -2, max: 120 }),
      fc.boolean(),
      fc.constant(null),
      fc.array(self('value'), { maxLength: 3 }),
      fc.dictionary(key, self('value')),
    ),
  }))
  const property = fc.property(key, value, value, (name, before, after) =>
    findingsOf({ [name]: before }, { [name]: after }).every(
      ({ message }) => !/NaN|undefined|Infinity/.test(message),
    ),
  )
  fc.assert(property, { seed: 1, numRuns: 1000 })
})
