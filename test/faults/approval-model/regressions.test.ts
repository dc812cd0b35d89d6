/** Histories in which the model once found a fault. They are written out, because a seed changes its meaning with the generator. */
import t from 'tap'
import { featureLevelMax, type Rule } from '../../../src/approval/index.js'
import type { Run } from './driver/run.js'
import { replay } from './explore.js'
import type { Step } from './history.js'
import type { Json } from './model/terms.js'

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
): readonly Step[] {
  const set = Object.fromEntries(Object.entries(values).map(([path, value]) => [path, { value }]))
  const approvers = kind === 'emergency' ? ['carol'] : ['carol', 'dave']
  return [
    { word: 'propose', by: 'mallory', change, kind, set },
    ...approvers.map((by): Step => ({ word: 'approve', by, change })),
  ]
}

async function play(rules: readonly Rule[], steps: readonly Step[]): Promise<Run> {
  const founding = {
    level: featureLevelMax,
    machines: [],
    scope: [],
    lowRisk: [],
    rules,
    hasDevices: false,
    isAudited: false,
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
