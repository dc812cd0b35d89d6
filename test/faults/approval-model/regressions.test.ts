// @integration
/** Histories in which the model once found a fault. They are written out, because a seed changes its meaning with the generator. */
import t from 'tap'
import { featureLevelMax, type Rule } from '../../../src/core/approval/index.js'
import { day, monday } from '../../support/state-machine/harness.js'
import type { Run } from './driver/run.js'
import { replay } from './explore.js'
import type { Step } from './history.js'
import { mark } from './model/secrecy.js'
import type { Json, Proposal } from './model/terms.js'
import { detectors } from './world.js'

const operators = (count: number): NonNullable<Rule['need']> => [{ count, group: 'operators' }]
const prod: Rule = {
  id: 'prod',
  paths: ['/prod/**'],
  propose: { groups: ['operators'] },
  need: operators(2),
}
const glass: Rule = {
  ...prod,
  id: 'glass',
  kind: 'emergency',
  need: operators(1),
  bake: { for: '2h', overlap: 'allow' },
  rollback: { plan: 'inverse', by: operators(1) },
  ttl: '30m',
  ratify: { need: operators(2), within: '10m', else: 'inverse' },
}

function approved(
  change: number,
  kind: string,
  values: Readonly<Record<string, Json>>,
  more?: Partial<Proposal>,
): readonly Step[] {
  const set = Object.fromEntries(
    Object.entries(values).map(([path, value]) => [path, value === null ? null : { value }]),
  )
  const approvers = kind === 'emergency' ? ['carol'] : ['carol', 'dave']
  return [
    { word: 'propose', by: 'mallory', change, kind, set, ...more },
    ...approvers.map((by): Step => ({ word: 'approve', by, change })),
  ]
}

async function play(
  rules: readonly Rule[],
  steps: readonly Step[],
  { isSigned = false } = {},
): Promise<Run> {
  const founding = {
    level: featureLevelMax,
    machines: ['reporter', ...detectors],
    scope: [],
    lowRisk: [],
    rules,
    hasDevices: false,
    isAudited: false,
    isSigned,
  }
  const run = await replay({ founding, steps })
  if (run === null) throw new Error('The cluster cannot be founded.')
  return run
}

await t.test('a first value skips stages only if no other spelling of it is in use', async (t) => {
  const stages = [
    { share: 50, bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const rules: readonly Rule[] = [
    { ...prod, stages, rollback: { plan: 'inverse', by: operators(1) } },
    glass,
  ]
  const till = {
    id: 'till',
    displayName: 'till',
    kind: 'service',
    status: 'active',
    scope: ['/prod/shop/**'],
  }
  const steps = [
    ...approved(2, 'identity', { '/sys/people/till': till }),
    ...approved(3, 'config', { '/prod/shop/db.port': 1 }),
  ]
  const unused = await play(rules, steps)
  t.strictSame(unused.model.faults, [])
  t.equal(unused.stateOf(3), 'ACTIVE')

  const used = await play(rules, [
    ...approved(1, 'emergency', { '/prod/shop-db/port': 2 }),
    ...steps,
  ])
  t.strictSame(used.model.faults, [])
  t.equal(used.outcomes.find(({ refusal }) => refusal)?.refusal?.code, 'STAGES_REQUIRED')
})

await t.test('a rollback under a later layout gives no text a type that nobody saw', async (t) => {
  const layout = {
    order: { '/admin': ['user'], '': ['db'], '/db': ['port'] },
    bare: ['/db/port', '/admin/user'],
  }
  const run = await play(
    [prod, glass],
    [
      ...approved(1, 'emergency', { '/prod/shop/db/port': 'no', '/prod/shop/admin/user': 'no' }),
      ...approved(2, 'emergency', { '/prod/shop/admin/user': 'root' }),
      ...approved(3, 'config', { '/prod/shop/~layout': layout }),
      { word: 'rollback', by: 'carol', change: 2 },
    ],
  )
  t.strictSame(run.model.faults, [])
  t.strictSame(
    [run.stateOf(2), run.stateOf(3)],
    ['ROLLED_BACK', undefined],
    'the layout is refused',
  )
})

const pass = (...times: readonly string[]): readonly Step[] =>
  times.map((after) => ({ word: 'stamp', after }))
const port = '/prod/shop/db/port'
const host = '/prod/shop/db/host'

await t.test(
  'a temporary deletion ends, although the end above it had nothing to write',
  async (t) => {
    const run = await play(
      [prod],
      [
        ...approved(1, 'config', { [port]: 1 }),
        ...approved(2, 'config', { [port]: null }, { lasts: '1h' }),
        ...approved(3, 'config', { [port]: 2 }, { lasts: '5m' }),
        ...approved(4, 'config', { [port]: null }, { lasts: '5m' }),
        ...pass('1s', '5m', '1h', '1s'),
      ],
    )
    t.strictSame(run.model.faults, [])
    t.strictSame(run.model.ledger.values('last'), { [port]: { value: 1 } })
  },
)

await t.test(
  'a temporary emergency that has ended at one path still lapses under a rollout',
  async (t) => {
    const stages = [
      { share: 50, bake: '1d' },
      { share: 100, bake: '5m' },
    ]
    const run = await play(
      [{ ...prod, rollback: { plan: 'inverse', by: operators(1) } }, glass],
      [
        ...approved(1, 'emergency', { [port]: 1, [host]: 'a' }, { lasts: '1m' }),
        ...approved(2, 'config', { [port]: 2 }, { stages }),
        ...pass('1s', '1m', '1h', '1s', '1s', '1s'),
      ],
    )
    t.strictSame(run.model.faults, [])
    t.notSame(run.model.ledger.values('last')[port], { value: 1 })
  },
)

await t.test('the stages of a choice wait for the reports of units', async (t) => {
  const stages = [
    { share: 50, bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const bake = { for: '15m', reports: { from: ['reporters'], applied: 80 } }
  const terms = {
    people: ['bob'],
    groups: [],
    until: monday + day,
    perDay: 1,
    stages: 'required',
    choices: [[{ path: port, values: [1] }]],
  }
  const run = await play(
    [{ ...prod, stages, bake, rollback: { plan: 'inverse', by: operators(1) } }],
    [
      ...approved(3, 'policy', {
        '/sys/services/shop': { name: 'shop', reads: [port], calls: [] },
      }),
      ...approved(1, 'policy', { '/sys/standing/a': terms }),
      {
        word: 'propose',
        by: 'bob',
        change: 2,
        kind: 'config',
        set: { [port]: { value: 1 } },
        standing: 'a',
        stages,
      },
      ...pass('1s', '1h'),
    ],
  )
  t.strictSame(run.model.faults, [])
  t.strictSame(run.model.ledger.views(), [{ [port]: { value: 1 } }, {}])
})

await t.test('temporary access does not stay because it took the place of another', async (t) => {
  const readers = (id: string): Record<string, Json> => ({
    '/sys/readers/a': { paths: [port], people: [id], groups: ['leads'] },
  })
  const run = await play(
    [prod],
    [
      ...approved(1, 'policy', readers('dave')),
      ...approved(2, 'policy', readers('mallory'), { lasts: '5m' }),
      ...pass('1s', '1h'),
    ],
  )
  t.strictSame(run.model.faults, [])
  t.notOk(run.model.ledger.government.mayRead('mallory', port))
})

await t.test('an emergency lapses over a temporary one that has ended', async (t) => {
  const run = await play(
    [prod, glass],
    [
      ...approved(1, 'emergency', { [port]: 1, [host]: 'a' }, { lasts: '1m' }),
      ...approved(2, 'emergency', { [port]: 2, '/prod/shop/timeout': 2 }),
      ...pass('1s', '1m', '1h'),
    ],
  )
  t.strictSame(run.model.faults, [])
  t.strictSame(run.model.ledger.views(), [{}])
})

await t.test('an end does not bring back an emergency that is overdue', async (t) => {
  const run = await play(
    [prod, glass],
    [
      ...approved(1, 'emergency', { [port]: 1 }),
      ...approved(2, 'config', { [port]: 2 }, { lasts: '3h' }),
      ...pass('1s', '1h', '3h'),
    ],
  )
  t.strictSame(run.model.faults, [])
  t.strictSame(run.model.ledger.views(), [{}])
})

await t.test('a value that is written again is shown with its new name', async (t) => {
  const run = await play(
    [prod],
    [
      ...approved(1, 'config', { [port]: mark(4) }),
      ...approved(2, 'config', {
        [port]: mark(4),
        '/prod/~layout': {
          order: { '': ['shop/db', 'shop'], '/shop': ['db'], '/shop/db': ['port'] },
        },
        '/prod/shop/~layout': { order: { '': ['db'], '/db': ['host'] } },
      }),
    ],
  )
  t.strictSame(run.model.faults, [])
})

await t.test('a lapse follows at the tick after the emergency over it is ratified', async (t) => {
  const timeout = '/prod/shop/timeout'
  const run = await play(
    [prod, glass],
    [
      ...approved(3, 'emergency', { [port]: 1, [host]: 'a' }),
      ...pass('1s'),
      ...approved(4, 'emergency', { [port]: 2, [timeout]: 2 }),
      ...pass('6m'),
      ...approved(8, 'emergency', { [timeout]: 3 }),
      ...pass('6m'),
      ...['carol', 'dave'].map((by): Step => ({ word: 'ratify', by, change: 4 })),
      ...pass('1s'),
    ],
  )
  t.strictSame(run.model.faults, [])
  t.strictSame(run.model.ledger.views(), [{ [port]: { value: 2 }, [timeout]: { value: 2 } }])
})

await t.test(
  'a preview hides the restricted changes that a lifted freeze would move',
  async (t) => {
    const sys: Rule = {
      id: 'sys',
      paths: ['/sys/**'],
      bake: { for: '2h', overlap: 'allow' },
      rollback: { plan: 'inverse', by: operators(1) },
    }
    const paths = ['/prod/**']
    const freeze = {
      paths,
      from: monday,
      until: monday + day,
      stops: ['ordinary'],
      reason: 'Audit',
    }
    const run = await play(
      [prod, sys],
      [
        ...approved(1, 'policy', {
          '/sys/readers/a': { paths, people: ['carol', 'dave'], groups: [] },
        }),
        ...pass('6m'),
        ...approved(2, 'freeze', { '/sys/freezes/a': freeze }),
        ...approved(3, 'config', { [`/prod/shop/db/${mark(0)}`]: 1 }),
      ],
    )
    t.equal(run.stateOf(3), 'APPROVED')
    t.strictSame(run.model.faults, [])
  },
)

await t.test('an emergency is no rival of a member in a mapping beyond its rule', async (t) => {
  const hidden = { paths: ['/prod/shop/db'], people: ['carol', 'dave'], groups: [] }
  const run = await play(
    [prod, { ...glass, paths: ['/prod/shop/db.*'] }],
    [
      ...approved(1, 'config', { '/prod/shop/db': { port: 1 } }),
      ...approved(2, 'emergency', { '/prod/shop/db.port': 2 }),
      ...approved(3, 'emergency', { '/prod/shop/db.pool': 2 }),
      ...approved(4, 'policy', { '/sys/readers/a': hidden }),
      ...approved(5, 'emergency', { '/prod/shop/db.user': 2 }),
    ],
  )
  t.strictSame(run.model.faults, [])
  t.strictSame([run.stateOf(2), run.stateOf(3)], [undefined, 'ACTIVE'])
  t.equal(run.stateOf(5), undefined, 'a refusal does not tell the names in a hidden mapping')
})

await t.test('a member with the same words in another place holds up no emergency', async (t) => {
  const cache = '/prod/shop/cache'
  const ttl = '/prod/shop/CACHE_TTL'
  const rows: readonly (readonly [mapping: Json, path: string, value: Json, passes: boolean])[] = [
    [{ dns: { ttl: 5 } }, ttl, 8, true],
    [{ 'ttl-max': 5 }, ttl, 8, true],
    [{ 'ttl-max': 5 }, ttl, { max: 8 }, false],
    [{ dns: { ttl: 5 } }, '/prod/shop/CACHE_DNS_TTL', 8, false],
    [[{ ttl: 5 }], '/prod/shop/CACHE_1_TTL', 8, false],
    [{}, cache, { dns: { ttl: 8 } }, true],
    [{}, cache, { ttl: 8 }, false],
  ]
  for (const [mapping, path, value, passes] of rows) {
    const run = await play(
      [prod, { ...glass, paths: [path] }],
      [
        ...approved(1, 'config', { [cache]: mapping, [ttl]: 1 }),
        ...approved(2, 'emergency', { [path]: value }),
      ],
    )
    t.equal(run.stateOf(1), 'ACTIVE')
    t.equal(run.stateOf(2) === 'ACTIVE', passes, JSON.stringify([mapping, path, value]))
  }
})

const undoable: Rule = {
  ...prod,
  bake: { for: '2h', overlap: 'allow' },
  rollback: { plan: 'inverse', by: operators(1) },
}

const switchable = approved(1, 'policy', {
  '/sys/standing/a': {
    until: monday + 30 * day,
    perDay: 100,
    people: ['bob'],
    groups: [],
    stages: 'none',
    choices: [[{ path: host, values: ['on', 'off', 'half'] }]],
  },
})

const switched = (change: number, value: Json): Step => ({
  word: 'propose',
  by: 'bob',
  change,
  kind: 'config',
  standing: 'a',
  lasts: '5m',
  set: { [host]: { value } },
})

await t.test('readers verify the end of a switch over a creation that was undone', async (t) => {
  const run = await play(
    [undoable],
    [
      ...switchable,
      ...approved(2, 'config', { [host]: 1 }),
      switched(3, 'off'),
      { word: 'rollback', by: 'alice', change: 2 },
      ...pass('1s', '3h'),
    ],
    { isSigned: true },
  )
  t.strictSame(run.model.faults, [])
  t.strictSame([run.stateOf(2), run.stateOf(3)], ['ROLLED_BACK', 'ROLLED_BACK'])
})

await t.test('an emergency that deletes lapses after two ends above it', async (t) => {
  const run = await play(
    [prod, glass],
    [
      ...approved(1, 'config', { [port]: 1 }),
      ...approved(2, 'emergency', { [port]: null }),
      ...approved(3, 'config', { [port]: 2 }, { lasts: '15m' }),
      ...approved(4, 'config', { [port]: null }, { lasts: '1h' }),
      ...pass('1s', '3h', '1s'),
    ],
    { isSigned: true },
  )
  t.strictSame(run.model.faults, [])
  t.equal(run.stateOf(2), 'ROLLED_BACK')
})

await t.test('an older switch with the same value gives a later one no rollback', async (t) => {
  const run = await play(
    [undoable],
    [
      ...switchable,
      ...['off', 'half', 'on', 'off'].map((value, at) => switched(at + 2, value)),
      ...[4, 5].map((change): Step => ({ word: 'rollback', by: 'alice', change })),
    ],
  )
  t.strictSame(run.model.faults, [])
  t.strictSame([run.stateOf(4), run.stateOf(5)], ['ROLLED_BACK', 'ACTIVE'])
})
