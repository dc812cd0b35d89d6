/** When the word of the service `shop`, whose scope is /prod/shop/, is too little to decide about a change. */
import t from 'tap'
import type { ServiceRecord } from '../../../src/core/approval/index.js'
import { atOnce } from '../../../src/base/steps.js'
import { isOutweighed, Reach, type KnownReplica } from '../../../src/domain/rollouts/index.js'
import { decideNextSteps } from '../../../src/domain/rollouts/verdict/decide.js'
import { explainWait } from '../../../src/domain/rollouts/stage-wait.js'
import { evaluated, fleet, naming, problem, rollout, replica } from './fleet.js'

function service(
  name: string,
  folder = `${name}/`,
  status: ServiceRecord['status'] = 'active',
): ServiceRecord {
  const prefixes = status === 'described' ? [] : [`/prod/${folder}`]
  return { name, status, prefixes, reads: [`/prod/${folder}**`] }
}

const replicasOf = (person: string, folder: string): KnownReplica[] =>
  fleet(50, { person, reads: [`/prod/${folder}`] })

function outweighed(
  names: string,
  others: readonly ServiceRecord[],
  replicas: readonly KnownReplica[] = [],
  speakers = ['shop'],
): boolean {
  const paths = names.split(' ').map((name) => `/prod/${name}`)
  const reach = new Reach({ delivery: { changeId: '', moves: [{ index: 10 }] }, paths })
  const { standings, reporters } = evaluated(reach, [...replicasOf('shop', 'shop/'), ...replicas])
  const witnesses = standings.filter(({ unit }) => speakers.includes(unit.person))
  const register = { services: () => [service('shop'), ...others] }
  return atOnce(isOutweighed(witnesses, reach, reporters, register))
}

const mixed = 'shop/a web/a web/b'
const sharing = [service('cart', 'shop/'), service('till', 'shop/')]

await t.test('one service does not decide about what mostly concerns others', async (t) => {
  t.ok(outweighed(mixed, [service('web')]), 'whatever number of replicas it claims')
  t.ok(outweighed(mixed, [service('web', 'web/', 'described')]))
  t.ok(outweighed(mixed, [], replicasOf('reporter', 'web/')), 'replicas with a shared key')
  t.ok(outweighed('web/a', [service('web')]), 'a change that it does not read')
  t.ok(outweighed('shop/a', sharing), 'a value of three services')
  t.ok(outweighed('shop/db/a', [service('db', 'shop/db/')]), 'the folder of another inside its own')
})

await t.test('it decides about its own changes', async (t) => {
  t.notOk(outweighed('shop/a web/a', [service('web')]), 'half of the paths')
  t.notOk(outweighed('shop web/a', [service('web')]), 'a mapping at its folder')
  t.notOk(outweighed('shop/a', sharing.slice(1)), 'a value of two services')
  t.notOk(outweighed('shop/a', [service('proxy', ''), service('backup', '')]), 'readers of all')
  t.notOk(outweighed('shop/a', [], replicasOf('reporter', 'shop/a')), 'one key cannot shield it')
})

await t.test('paths that nobody reads give no immunity', async (t) => {
  t.notOk(outweighed('pad/a pad/b pad/c shop/a web/a', [service('web')]))
  t.notOk(outweighed(mixed, [service('web', 'web/', 'removed')]))
  t.notOk(outweighed(mixed, [], replicasOf('stranger', 'web/')), 'a reporter that does not count')
})

await t.test('two services decide, and so does a key without a scope', async (t) => {
  t.notOk(outweighed('shop/a', sharing, replicasOf('cart', 'shop/'), ['shop', 'cart']))
  t.notOk(outweighed(mixed, [service('web')], replicasOf('reporter', 'shop/'), ['reporter']))
})

await t.test('approvers are told that they can pass a stage that one service holds', async (t) => {
  const failing = replica('shop-0', { revision: 11, ...problem('failing', 11) })
  const { criteria, standings } = evaluated(rollout(naming('shop-0')), [failing])
  const counts = { healthy: 0, failing: 1, silent: 0 }
  const row = {
    service: 'shop',
    kind: 'outweighed',
    with: counts,
    without: counts,
    canCompare: false,
  } as const
  const verdict = {
    rows: [row],
    steps: decideNextSteps([row.kind]),
    suspects: [],
    isOfRollback: false,
  }
  const terms = { applied: 90, counts: () => true, isWaivable: true, verdict }
  const { nextSteps } = atOnce(explainWait(criteria, standings, terms))
  t.same(verdict.steps, ['inspect', 'rollback'])
  t.match(nextSteps, [/countersign stage resume c+$/])
})
