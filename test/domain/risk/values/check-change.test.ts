import t from 'tap'
import type {
  RiskEdit,
  PastOutcome,
  PastChange,
  Subject,
} from '../../../../src/domain/risk/index.js'
import { checkValues } from '../../../../src/domain/risk/rules.js'
import type { Json } from '../../../../src/core/signing/index.js'

type Values = Readonly<Record<string, Json>>

/** A change that writes `after` where `before` stands. */
function change(before: Values, after: Values, history: readonly PastChange[] = []): Subject {
  return {
    changeId: 'now',
    title: '',
    author: 'alice',
    now: 0,
    dependsOn: [],
    open: [],
    edits: editsTo(after, before),
    history,
    configuration: {
      valueAt: (path) => before[path],
      under: (prefix) =>
        Object.entries(before)
          .filter(([path]) => path.startsWith(prefix))
          .sort(([a], [b]) => (a < b ? -1 : 1)),
    },
  }
}

const editsTo = (after: Values, before: Values = {}): readonly RiskEdit[] =>
  Object.entries(after).map(([path, value]) => ({ path, before: before[path], after: value }))

const past = (after: Values, outcome: PastOutcome = 'quiet', changeId = 'past'): PastChange => ({
  changeId,
  author: 'bob',
  activatedAt: 0,
  outcome,
  edits: editsTo(after),
})

const found = (subject: Subject): readonly string[] =>
  checkValues(subject).map(({ path = '', ruleId }) => `${path} ${ruleId.replace('values.', '')}`)

await t.test('a value is checked by what its key had, and its neighbours have', async (t) => {
  const now = { '/prod/pay/timeout_ms': 2500, '/prod/pay/port': 443 }
  t.same(found(change(now, { '/prod/pay/timeout_ms': 3000 })), [])
  t.same(found(change(now, { '/prod/pay/port': 70000 })), ['/prod/pay/port range'])
  t.same(found(change(now, { '/prod/pay/timeout_ms': 3_000_000 })), ['/prod/pay/timeout_ms range'])
  t.same(found(change(now, { '/prod/pay/timeout_ms': '3000' })), ['/prod/pay/timeout_ms kind'])
})

await t.test('what a key had counts, however large the environment is', (t) => {
  const now = { '/prod/pay/weight': 40 }
  const subject = change(now, { '/prod/pay/weight': 4_000_000 })
  const configuration = { ...subject.configuration, under: () => [] }
  t.same(found({ ...subject, configuration }), ['/prod/pay/weight range'])
  t.end()
})

await t.test('members of an object are keys too', async (t) => {
  const subject = change({}, { '/prod/pay/pool': { ports: [80, 99999] } })
  t.same(
    checkValues(subject).map(({ path, message }) => [path, message]),
    [['/prod/pay/pool', 'ports[1]: 99999 is outside the port range']],
  )
})

/** Returns the findings of one edit, as `rule severity`. `earlier` are the values before `before`. */
function rated(
  key: string,
  before: Json | undefined,
  after: Json,
  ...earlier: readonly Json[]
): string {
  const path = `/prod/shop/${key}`
  const values = before === undefined ? [] : [...earlier, before]
  const history = values.map((value, at) => ({
    ...past({}),
    edits: [{ path, before: values[at - 1], after: value }],
  }))
  const now = before === undefined ? {} : { [path]: before }
  return checkValues(change(now, { [path]: after }, history))
    .map(({ ruleId, severity }) => `${ruleId.replace('values.', '')} ${severity}`)
    .join(', ')
}

await t.test('one earlier word is not the whole set of choices', async (t) => {
  t.equal(rated('storage', 'hostPath', 'nfs'), '')
  t.equal(rated('server', 'files1', '10.1.2.3'), '')
  t.equal(rated('balance', 'round_robin', 'round_robbin'), 'choice medium')
  t.equal(rated('cipher', 'aes-gcm-siv', 'aes-ccm-siv'), 'choice low')
  t.equal(rated('cipher', 'aes-gcm-siv', 'aes-gmc-siv'), 'choice medium')
  t.equal(rated('engine', 'mysqldb', 'mysql'), 'choice low')
  t.equal(rated('title', 'Recieved', 'Received'), '')
  const rewritten = [1, 2, 3, 4, 5, 6, 7].map((size) => ({ size, plan: 'basic' }))
  t.equal(rated('db', { size: 8, plan: 'basic' }, { size: 8, plan: 'gold' }, ...rewritten), '')
  const switched = ['blue', 'green', 'blue', 'green', 'blue']
  t.equal(rated('slot', 'green', 'teal', ...switched), 'choice medium')
  t.equal(rated('slot', 'green', 'blue', ...switched), '')
})

await t.test('a whole number does not exclude a fraction or a unit', async (t) => {
  t.equal(rated('limits', { cpu: 1 }, { cpu: 0.25 }), '')
  t.equal(rated('cpu', 2, '1500m'), '')
  t.equal(rated('image', { tag: 12 }, { tag: '12.4-alpine' }), '')
  t.equal(rated('timeout', 2, 0.5), '')
  t.equal(rated('probe', { timeout: 30 }, { timeout: '30s' }), '')
  t.equal(rated('timeout', '1m', '45s'), '')
  t.equal(rated('timeout_ms', 2, 0.5), 'type medium')
  t.equal(rated('replicas', 2, 2.5), 'type medium')
  t.equal(rated('limits', { cpu: 1 }, { cpu: 'two' }), 'type medium')
  t.equal(rated('memory', '256Mi', '256Gi'), 'range medium')
})

await t.test('the items of a list are compared by identity, also inside a text', async (t) => {
  const debug = { name: 'DEBUG', value: 'false' }
  const queue = { name: 'QUEUE_URL', value: 'amqp://queue' }
  t.equal(rated('env', [debug], [queue, debug]), '')
  t.equal(rated('env', [queue], [debug, { ...queue, value: 'queue' }]), 'address medium')
  t.equal(rated('command', ['fetch', 'https://a.example'], ['sleep', '5']), '')
  t.equal(rated('env', 'A=1\nPORT=80\n', 'A=1\nPORT=80800\n'), 'range medium')
})

await t.test('the name of a new key counts only against an attempt at its form', async (t) => {
  t.equal(rated('workers', undefined, 'redis://jobs'), '')
  t.equal(rated('logo_url', undefined, 'logo.png'), '')
  t.equal(rated('use_proxy', undefined, 'gateway:3128'), '')
  t.equal(rated('rule', undefined, { ports: [{ port: 'metrics' }] }), '')
  t.equal(rated('workers', undefined, 'four'), 'type medium')
  t.equal(rated('host', undefined, '10.0.0.300'), 'address medium')
  t.equal(rated('timeout', undefined, '3O'), 'unit medium')
})

await t.test('a change is not blamed for a fault that it mends or leaves alone', async (t) => {
  t.equal(rated('cache', { enabled: 3 }, { enabled: true }), '')
  t.equal(rated('pool', { min: 9, max: 5, idle: 1 }, { min: 9, max: 5, idle: 2 }), '')
})

await t.test('a value that did harm is no example, and is remembered', async (t) => {
  const now = { '/a/mode': 'slow' }
  const quiet = [past({ '/a/mode': 'slow' }), past({ '/a/mode': 'fast' })]
  t.same(found(change(now, { '/a/mode': 'fast' }, quiet)), [])
  const harmful = [past({ '/a/mode': 'fast' }, 'blamed', 'c-7'), past({ '/a/mode': 'slow' })]
  const findings = checkValues(change(now, { '/a/mode': 'fast' }, harmful))
  t.match(findings, [
    { ruleId: 'values.failed-before', severity: 'high', message: /c-7, .* blamed/ },
  ])
})

await t.test('keys that changed together are missed', async (t) => {
  const now = { '/a/x': 1, '/a/y': 1, '/a/z': 1 }
  const both = Array.from({ length: 3 }, () => past({ '/a/x': 1, '/a/y': 1 }))
  const [finding] = checkValues(change(now, { '/a/x': 2 }, [...both, past({ '/a/x': 1 })]))
  t.match(finding, { ruleId: 'values.missing-change', severity: 'low', message: '/a/y in 3 of 4' })
  t.same(found(change(now, { '/a/x': 2, '/a/y': 2 }, both)), [])
  t.same(found(change(now, { '/a/x': 2 }, both.slice(1))), [], 'seen twice only')
  t.same(found(change({ '/a/x': 1 }, { '/a/x': 2 }, both)), [], 'the other is gone')
})

await t.test('a new key that is nearly another', async (t) => {
  const now = { '/a/interval': 5, '/a/address': 'x' }
  t.same(found(change(now, { '/a/intreval': 5 })), ['/a/intreval name'])
})

await t.test('documents of the cluster itself are not checked here', async (t) => {
  t.same(found(change({}, { '/sys/people/a': { port: 'none' } })), [])
})
