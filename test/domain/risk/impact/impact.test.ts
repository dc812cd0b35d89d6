import t from 'tap'
import type { Service } from '../../../../src/core/approval/index.js'
import { blastRadius } from '../../../../src/domain/risk/impact/impact.js'
import { findImpact, readServices, type Subject } from '../../../../src/domain/risk/index.js'
import { erlangC } from '../../../../src/domain/risk/impact/queueing.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { viewOf } from '../view.js'
import { compareQueues } from './compare-queues.js'
import { queueCases } from './queue-cases.js'

const services: Readonly<Record<string, Omit<Service, 'name'>>> = {
  web: {
    reads: ['/prod/web/**'],
    calls: [{ service: 'api', timeoutMs: '/prod/web/timeout_ms', retries: 0, milliCalls: 1000 }],
    capacity: { servers: 20, microsPerRequest: 5000 },
    milliRequestsPerSecond: '/prod/web/load',
  },
  api: {
    reads: ['/prod/api/**', '/prod/*/timeout_ms'],
    calls: [
      {
        service: 'db',
        timeoutMs: 500,
        retries: '/prod/api/retries',
        milliCalls: 2000,
        pool: '/prod/api/pool',
      },
    ],
    capacity: { servers: 16, microsPerRequest: 10_000 },
  },
  db: { reads: ['/prod/db'], calls: [], capacity: { servers: 4, microsPerRequest: 8000 } },
  batch: { reads: [], calls: [] },
}
const values: Readonly<Record<string, Json>> = {
  '/prod/api/pool': 20,
  '/prod/api/retries': 0,
  '/prod/web/load': 150_000,
  '/prod/web/timeout_ms': 1000,
  ...Object.fromEntries(
    Object.entries(services).map(([name, rest]) => [
      `/sys/services/${name}`,
      { name, ...rest } as unknown as Json,
    ]),
  ),
}
const configuration = viewOf(values)

function rulesOf(changed: Readonly<Record<string, Json>>): string[] {
  const edits = Object.entries(changed).map(([path, after]) => ({
    path,
    before: values[path],
    after,
  }))
  return findImpact({ edits, configuration })
    .filter(({ ruleId }) => ruleId !== 'impact.blast-radius')
    .map(({ ruleId, message }) => `${ruleId.replace('load.', '')}: ${message}`)
}

await t.test('who reads a path, and who depends on those', (t) => {
  const radius = (...paths: readonly string[]): unknown =>
    blastRadius(
      paths.map((path) => ({ path })),
      readServices(configuration),
    )
  t.same(radius('/prod/db'), { readers: ['db'], dependants: ['api', 'web'] })
  t.same(radius('/prod/web/timeout_ms'), { readers: ['web', 'api'], dependants: [] })
  t.same(radius('/prod/web/x/y', '/prod/db'), { readers: ['web', 'db'], dependants: ['api'] })
  t.same(radius('/prod/dbs', '/test/web/a'), { readers: [], dependants: [] })
  t.same(
    blastRadius([{ path: '/prod/dbs' }], readServices(configuration), ['api', 'mailer']),
    { readers: ['api', 'mailer'], dependants: ['web'] },
    'whoever watches it reads it too',
  )
  t.match(findImpact({ edits: [{ path: '/prod/db', before: 1, after: 2 }], configuration }), [
    {
      ruleId: 'impact.blast-radius',
      severity: 'low',
      message: 'read by db; also affects their callers: api, web',
    },
  ])
  t.end()
})

await t.test('a new value that no service reads gets a note', (t) => {
  const rows: readonly (readonly [readonly string[], Partial<Subject>, RegExp])[] = [
    [
      ['/prod/webb/flags/a'],
      {},
      /^\/prod\/webb\/flags\/a: no service reads this; Did you mean \/prod\/web\/\?/,
    ],
    [['/prod/mail/a', '/prod/mail/b'], {}, /this and 1 more of its new paths; Check the path/],
    [['/prod/web/a', '/prod/mail/a'], { consumers: ['web'] }, /^\/prod\/mail\/a: no service/],
    [['/prod/mail/a'], { consumers: ['mailer'] }, /^$/],
    [['/prod/mail/a'], { limits: ['documents'] }, /^$/],
    [['/prod/mail/a'], { edits: [{ path: '/prod/mail/a', before: 1, after: 2 }] }, /^$/],
    [['/prod/web/a', '/prod/mail/timeout_ms', '/test/web/a', '/sys/groups/a'], {}, /^$/],
  ]
  for (const [paths, more, expected] of rows) {
    const edits = paths.map((path) => ({ path, before: undefined, after: 1 }))
    const notes = findImpact({ edits, configuration, ...more })
      .filter(({ ruleId, severity }) => ruleId === 'impact.no-reader' && severity === 'low')
      .map(({ path = '', message, advice }) => `${path}: ${message}; ${advice}`)
    t.match(notes.join(), expected, `${paths.join()} ${JSON.stringify(more)}`)
  }
  t.end()
})

await t.test('a value that the load depends on', (t) => {
  t.same(rulesOf({ '/prod/web/load': 160_000 }), [])
  t.match(rulesOf({ '/prod/web/load': 210_000 }), [/^busy: db is 84 % busy/])
  t.match(rulesOf({ '/prod/web/load': 300_000 }), [
    /^overloaded: db cannot handle 600 requests/,
    /^small-pool/,
  ])
  t.match(rulesOf({ '/prod/web/timeout_ms': 400 }), [
    /^late-timeout: api waits 500 ms for db, but web gives up on api after 400 ms/,
  ])
  t.match(rulesOf({ '/prod/api/pool': 2 }), [/^small-pool: api has \d\.\d concurrent calls to db/])
  t.match(rulesOf({ '/prod/api/retries': 3 }), [/^no-recovery: db would not recover/])
  const slower = {
    name: 'db',
    reads: [],
    calls: [],
    capacity: { servers: 3, microsPerRequest: 9000 },
  }
  t.match(rulesOf({ '/sys/services/db': slower }), [/^busy: db/])
  t.end()
})

await t.test('what was flagged before is the business of another change', (t) => {
  const busy = viewOf({ ...values, '/prod/web/load': 210_000 })
  const after = (load: number): readonly string[] =>
    findImpact({
      edits: [{ path: '/prod/web/load', before: 210_000, after: load }],
      configuration: busy,
    }).map(({ ruleId }) => ruleId)
  t.notOk(after(211_000).includes('load.busy'))
  t.ok(after(245_000).includes('load.busy'))
  t.end()
})

await t.test('Erlang C as in the tables, also where factorials overflow', (t) => {
  const textbook = (servers: number, offered: number): number => {
    let term = 1
    let below = 0
    for (let k = 0; k < servers; k++) {
      below += term
      term *= offered / (k + 1)
    }
    const all = term / (1 - offered / servers)
    return all / (below + all)
  }
  t.ok(Math.abs(erlangC(1, 0.7) - 0.7) < 1e-12)
  for (const [servers, offered] of [
    [2, 1],
    [8, 6.5],
    [50, 45],
  ] as const) {
    t.ok(Math.abs(erlangC(servers, offered) - textbook(servers, offered)) < 1e-12)
  }
  const large = erlangC(1000, 950)
  t.ok(large > 0 && large < 1)
  t.end()
})

await t.test('the model agrees with a simulation', (t) => {
  for (const [name, servicesAt] of Object.entries(queueCases)) {
    for (const row of compareQueues(servicesAt(0.7), { seed: 5, requests: 30_000 })) {
      const said = `${name}, ${row.service}: ${JSON.stringify(row)}`
      t.ok(Math.abs(row.utilisationError) < 0.05 && Math.abs(row.responseError) < 0.05, said)
    }
  }
  t.end()
})
