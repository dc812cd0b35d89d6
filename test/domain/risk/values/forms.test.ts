import t from 'tap'
import { formByName } from '../../../../src/domain/risk/values/known-values.js'
import { mismatchOf, type ValueForm } from '../../../../src/domain/risk/values/forms.js'

const named: Readonly<Record<string, readonly string[]>> = {
  port: ['server.port', 'clientPort', 'peerport', 'HTTPPort'],
  'named port': ['service.targetPort', 'probe.httpGet.port'],
  'port mappings': ['web.ports', 'listen-ports'],
  switch: [
    'tcpNoDelay',
    'enforceMinRacks',
    'cache.enabled',
    'enable-pprof',
    'allow.user.at.host',
    'restart.on.startup',
  ],
  count: [
    'worker.threads',
    'threads.max',
    'retry_attempts',
    'cpu-vcores',
    'max.connections.per.ip',
  ],
  duration: ['session.timeout', 'poll-interval-ms', 'retain_seconds', 'connecttimeout'],
  size: ['max.bytes', 'heap_mb', 'blocksize', 'work_mem', 'cache-size-gb'],
  extent: ['max-files', 'validate.evictions.max', 'queue.capacity', 'paging_num'],
  amount: ['load.threshold', 'openFileLimit'],
  number: ['fill.ratio', 'page_cost'],
  host: ['bind.address', 'advertised.host'],
  url: ['metadata.url'],
  path: ['data.dir', 'pidfile', 'trust.file'],
  permissions: ['data.umask', 'socketperm'],
  class: ['codec.class'],
  'log level': ['log.level', 'loglevel', 'logging_level'],
  'tls version': ['tls-protocols', 'ssl.enabled.protocols'],
}

await t.test('a name says what stands there, in any system', async (t) => {
  for (const [form, names] of Object.entries(named)) {
    for (const name of names) t.equal(formByName(name), form, name)
  }
})

await t.test('most names say nothing', async (t) => {
  const silent = [
    'transport',
    'support',
    'user.name',
    'minimum.version',
    'level',
    'mode',
    'i18n.en-GB',
    'weigh-sockets-as-cores',
  ]
  for (const name of silent) t.equal(formByName(name), undefined, name)
})

const values: readonly (readonly [ValueForm, fits: readonly string[], not: readonly string[]])[] = [
  ['switch', ['true', 'off', '1', ''], ['2', 'maybe']],
  ['count', ['7', '-1', 'unlimited', '${n}'], ['7.5', '7s', 'seven']],
  [
    'duration',
    ['30', '30s', '05:00', '1m30s', '1h 30min', 'PT30S', '0 3 * * *', '*/5 * * * *', '@daily'],
    ['2.5', '30parsecs', '1m30parsecs', 'true', '/x'],
  ],
  [
    'port mappings',
    [
      '80',
      '8000:80',
      '127.0.0.1:8000:80/tcp',
      '[::1]:53:53/udp',
      '3000-3005:3000-3005',
      '80:80,443:443',
    ],
    ['80800', '8000:80800', '1.2.3:80:80', 'web', '-1', '80:-1'],
  ],
  ['named port', ['80', 'http-server'], ['80800', 'a b']],
  ['size', ['64MB', '0.4', '40%'], ['4.5', '64XB', 'big']],
  ['port', ['0', '65535', '80,443'], ['70000', '-5', '80.5', 'http']],
  [
    'host',
    ['localhost', '*', '10.0.0.1:80', '[::1]:80', 'a@b.org'],
    ['10.0.0', '10.0.0.256', 'a:99999', 'a b'],
  ],
  [
    'url',
    [
      'http://a/b',
      'file:/tmp/x',
      '/static/',
      'redis://:pw@h:1',
      'mongodb://a,b:2,c/db',
      'urn:a:b',
      '{scheme}://x',
    ],
    ['http:', 'a', 'http://10.0.0.300/'],
  ],
  ['path', ['/a/b/', 'a', 'hdfs://h/x', 'C:\\a', '/v1/(\\w+)', '/to/\\1'], ['/a//b', '/a\\b']],
  ['permissions', ['0750', '644', 'rwxr-x---', 'u=rw,g=r', '0o644'], ['0780', 'all']],
  ['class', ['org.example.A', 'file', 'A,B'], ['SOME_CONSTANT', '/a']],
  ['full class', ['org.example.A$B'], ['A']],
  ['log level', ['INFO', '2'], ['LOUD']],
  ['tls version', ['TLSv1.2 TLSv1.3', 'TLSv1.2,TLSv1.3', '"all" "-TLSv1"'], ['TLSv', 'modern']],
]

await t.test('each form takes its values and no others', async (t) => {
  for (const [form, fits, not] of values) {
    for (const text of fits) t.equal(mismatchOf(form, text), undefined, `${form}: ${text}`)
    for (const text of not) t.ok(mismatchOf(form, text), `${form}: ${text}`)
  }
})
