import fc from 'fast-check'
import t from 'tap'
import { withoutRepeats } from '../../../../src/domain/risk/rules.js'
import { checkRows, findingsOf } from './findings.js'

await t.test('a number is reported when it moves far in the direction that hurts', async (t) => {
  checkRows(t, [
    ['quantity.cut', 'fleet/servers', 300, 30],
    ['', 'fleet/servers', 300, 200],
    ['', 'fleet/servers', 30, 120],
    ['quantity.cut', 'replicaCount', 3, 1],
    ['quantity.cut', 'box', { limits: { cpu: 2 } }, { limits: { cpu: '200m' } }],
    ['', 'box', { requests: { cpu: '500m' } }, { requests: { cpu: '100m' } }],
    ['quantity.cut', 'timeouts', { search: '20s' }, { search: '1500ms' }],
    ['quantity.cut', 'logs/keepDays', 90, 7],
    ['quantity.cut', 'page_ttl', '1d', '2h'],
    ['', 'dns/www/ttl', 3600, 300],
    ['quantity.cut', 'env', 'A=b\nPOLL_SECONDS=120\n', 'A=b\nPOLL_SECONDS=3\n'],
    ['quantity.cut', 'java', '-Xmx8g -Da=b', '-Xmx512m -Da=b'],
    [
      'quantity.cut',
      'db',
      [{ name: 'max_connections', value: 900, apply: 'now' }],
      [{ name: 'max_connections', value: 90, apply: 'now' }],
    ],
    ['quantity.grown', 'crawl/concurrency', 16, 512],
    ['', 'prices', { team: 19 }, { team: 24 }],
    ['quantity.grown', 'trace/sample_rate', 0.01, 1],
    ['quantity.grown', 'session_token_ttl', '15m', '30d'],
    ['quantity.grown', 'flux', 3, 400],
    ['', 'flux', 3, 12],
    ['', 'owner_id', 3, 40_000],
    ['quantity.zero', 'uploads/quota', '5Gi', 0],
    ['', 'pool/min_idle', 5, 0],
    ['quantity.unbounded', 'queue/max_length', 5000, -1],
    ['quantity.unbounded', 'statement_timeout', '30s', 'none'],
    ['quantity.negative', 'shipping_fee', 4.5, -4.5],
    ['quantity.retry-storm', 'max_attempts', 2, 25],
    ['quantity.retry-storm', 'retry', { delay: '2s' }, { delay: '10ms' }],
    ['', 'max_attempts', 1, 5],
    ['quantity.health-check', 'livenessProbe', { failureThreshold: 3 }, { failureThreshold: 1 }],
    ['quantity.health-check', 'breaker', { errors: 10 }, { errors: 900 }],
    ['', 'livenessProbe', { periodSeconds: 10 }, { periodSeconds: 5 }],
  ])
})

await t.test('a wrong unit is reported, and a new spelling is not', async (t) => {
  checkRows(t, [
    ['quantity.unit', 'wait', '45s', '45ms'],
    ['quantity.unit', 'wait', '45s', 45],
    ['', 'wait', '45s', 45_000],
    ['', 'wait', '90s', 'PT1M30S'],
    ['quantity.unit', 'memory', '256Mi', '256m'],
    ['', 'heap', '2g', '2048m'],
    ['quantity.unit', 'cache_mb', 2, 2048],
    ['quantity.unit', 'error_ratio', 0.05, 5],
    ['quantity.unit', 'limit', '50r/s', '50r/m'],
    ['', 'call', { timeout_seconds: 20 }, { timeout_ms: 20_000 }],
  ])
})

await t.test('known quantities have ranges and steps that need no factor', async (t) => {
  checkRows(t, [
    ['quantity.impossible', 'keep_percent', 90, 120],
    ['', 'maxSurge', '100%', '200%'],
    ['quantity.impossible', 'link/mtu', 1500, 150],
    ['quantity.rollout', 'flags/cart', { percent: 2 }, { percent: 100 }],
    ['', 'flags/cart', { percent: 50 }, { percent: 100 }],
    ['quantity.rollout', 'maxUnavailable', '10%', '100%'],
    ['', 'pvc', { storage: '100Gi' }, { storage: '200Gi' }],
  ])
})

await t.test('a number must still fit the related ones', async (t) => {
  const pod = (request: string, heap: string) => ({
    env: [{ name: 'JAVA_OPTS', value: `-Xmx${heap}` }],
    resources: { requests: { memory: request }, limits: { memory: '4Gi' } },
  })
  const ring = (quorum: number, ...members: string[]) => ({ quorum, members })
  const web = (port: number, checked: number) => ({ port, health: { port: checked } })
  checkRows(t, [
    ['quantity.relation', 'pod', pod('3Gi', '3g'), pod('5Gi', '3g')],
    ['quantity.relation', 'pod', pod('3Gi', '3g'), pod('3Gi', '6g')],
    ['', 'pod', pod('3Gi', '3g'), pod('4Gi', '2g')],
    ['', 'pod', pod('2Gi', '1g'), pod('2Gi', '3g')],
    ['', 'pod', pod('3Gi', '2g'), pod('1Gi', '2g')],
    ['quantity.relation', 'raft', ring(2, 'a', 'b', 'c'), ring(4, 'a', 'b', 'c')],
    ['quantity.relation', 'raft', ring(2, 'a', 'b', 'c'), ring(2, 'a', 'b', 'c', 'd', 'e')],
    ['', 'raft', ring(2, 'a', 'b', 'c'), ring(3, 'a', 'b', 'c', 'd', 'e')],
    [
      'quantity.relation',
      'lock',
      { renew_every: '20s', ttl: '1m' },
      { renew_every: '90s', ttl: '1m' },
    ],
    ['quantity.port', 'web', web(80, 80), web(81, 80)],
    ['', 'web', web(80, 80), web(81, 81)],
  ])
  const paths = { 'requests/cpu': '500m', 'limits/cpu': 1 }
  t.match(
    findingsOf(paths, { 'requests/cpu': 2 }),
    [{ ruleId: 'quantity.relation' }],
    'also as paths',
  )
})

await t.test('weights must add up, and stay spread', async (t) => {
  const routes = (...weights: number[]) => weights.map((weight, at) => ({ host: `h${at}`, weight }))
  checkRows(t, [
    ['quantity.weights', 'routes', routes(30, 30, 40), routes(5, 5, 90)],
    ['quantity.weights', 'routes', routes(60, 40), routes(60, 60)],
    ['quantity.weights', 'routes', routes(1, 1), routes(0, 0)],
    ['', 'routes', routes(60, 40), routes(45, 55)],
    ['', 'routes', routes(1, 1), routes(1, 1, 1)],
    ['', 'split', { blue: 50, green: 50 }, { blue: 0, green: 100 }],
    ['quantity.weights', 'split', { stable: 0.95, canary: 0.05 }, { stable: 0.05, canary: 0.95 }],
  ])
  const paths = { 'sites/east/weight': 50, 'sites/west/weight': 50 }
  t.match(findingsOf(paths, { 'sites/west/weight': 0 }), [
    { message: /east goes from 50 % to 100 %/ },
  ])
})

await t.test('bounds are checked as the change leaves them, also new ones', async (t) => {
  t.match(findingsOf({}, { pool: { min: 9, max: 5 } })[0], { message: /^min: .* 9 is above max/ })
  const many = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`k${at}`, at]))
  t.match(findingsOf({ ...many, min: 3, max: 5 }, { min: 6 }), [{ ruleId: 'quantity.relation' }])
  t.same(findingsOf({ min: 3, max: 5 }, { min: 6, max: 9 }), [])
})

await t.test('the expiry of a cookie is that of a sign-in, not of a cache', async (t) => {
  t.match(findingsOf({ cookie_expire: '168h' }, { cookie_expire: '8h' }), [
    { message: /must sign in/ },
  ])
})

await t.test('a finding says the values, the factor and the effect', async (t) => {
  t.match(findingsOf({ db: { pool: 80 } }, { db: { pool: 8 } }), [
    {
      path: '/prod/shop/db',
      message: 'pool: 80 -> 8 is 10 times less: work queues up, or is refused',
    },
  ])
})

await t.test(
  'a numeric secret is not compared, and documents under /sys/ are left out',
  async (t) => {
    t.same(
      findingsOf({ pin: 1234, db_password: '11' }, { pin: 98_765_432, db_password: '99999' }),
      [],
    )
    t.same(findingsOf({ servers: 300 }, { servers: 3 }, '/sys/services/'), [])
  },
)

await t.test('a change by less than half is never a finding', async () => {
  const name = fc.constantFrom(
    'replicas',
    'timeout',
    'ttl',
    'retries',
    'price',
    'memory',
    'limit',
    'other',
  )
  const unit = fc.constantFrom('', 's', 'm', 'Mi', 'r/s')
  const property = fc.property(
    name,
    unit,
    fc.integer({ min: 10, max: 1e6 }),
    fc.integer({ min: 70, max: 140 }),
    (key, written, from, percent) => {
      const to = Math.round((from * percent) / 100)
      return findingsOf({ [key]: `${from}${written}` }, { [key]: `${to}${written}` }).length === 0
    },
  )
  fc.assert(property, { seed: 1, numRuns: 300 })
})

await t.test('the pools of all instances must fit the server', async (t) => {
  const service = (replicas: number) => ({ replicas, pool_size: 10, db: { max_connections: 200 } })
  checkRows(t, [
    ['quantity.relation', 'api', service(10), service(30)],
    ['', 'api', service(10), service(20)],
  ])
})

await t.test('bounds and ranges are known under other names and in other forms', async (t) => {
  checkRows(t, [
    ['quantity.relation', 'bid', { floor: 30, cap: 50 }, { floor: 60, cap: 50 }],
    ['quantity.relation', 'jdbc', { minIdle: 6, maxTotal: 9 }, { minIdle: 6, maxTotal: 5 }],
    ['quantity.relation', 'env', 'MIN_JOBS=3\nMAX_JOBS=5\n', 'MIN_JOBS=6\nMAX_JOBS=5\n'],
    ['', 'api', { min_jobs: 3, max_hops: 5 }, { min_jobs: 6, max_hops: 5 }],
    ['switch.danger-on', 'shutdown', false, true],
    ['version.back', 'pins', 'attrs==23.1.0\nsix==1.16.0\n', 'attrs==19.1.0\nsix==1.16.0\n'],
    ['version.floating', 'build', 'FROM golang:1.22\nUSER app\n', 'FROM golang:latest\nUSER app\n'],
  ])
})

await t.test('a field that another rule has reported gets no second finding', async (t) => {
  const own = findingsOf({ api: { port: 80, pool: 90 } }, { api: { port: 99_999, pool: 9 } })
  const range = {
    ...own[0]!,
    ruleId: 'values.range',
    message: 'port: 99999 is outside the port range',
  }
  t.same(
    own.map(({ ruleId }) => ruleId),
    ['quantity.impossible', 'quantity.cut'],
  )
  t.same(withoutRepeats([range], own), [range, own[1]])
})
