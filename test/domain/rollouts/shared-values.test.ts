/** The first stage of a value that several services read. */
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import {
  failureOf,
  lackOf,
  selectionOf,
  type KnownReplica,
} from '../../../src/domain/rollouts/index.js'
import { serviceOf } from '../../../src/domain/rollouts/known-replica.js'
import {
  evaluated,
  fleet,
  naming,
  ofService,
  problem,
  rollout,
  selecting,
  replica,
} from './fleet.js'

const readMode = { kind: 'environment', hasIdentity: false } as const
const service = (
  person: string,
  count: number,
  fields: Partial<KnownReplica> = {},
): KnownReplica[] => fleet(count, { person, reads: [`/${person}/`, '/prod/'], readMode, ...fields })

/** Returns the keys that have a replica in the stage once the nodes select no more. */
function selectedKeys(replicas: readonly KnownReplica[]): ReadonlySet<string> {
  let reach = rollout()
  for (let index = 11; index < 16; index++) {
    const { reporters } = evaluated(reach, replicas)
    reach = selecting(reach, atOnce(selectionOf(reach, reporters, 10)), index)
  }
  return new Set(
    replicas.filter((one) => reach.deliveredAt(one) !== undefined).map(({ person }) => person),
  )
}

await t.test('each of twenty services gets a unit, also if it gives no name', async (t) => {
  for (const count of [1, 3]) {
    const small = Array.from({ length: 19 }, (_, n) => service(`s${n}`, count)).flat()
    t.equal(selectedKeys([...service('shop', 100), ...small]).size, 20)
  }
})

await t.test('a key with very many services leaves a unit to each of the others', async (t) => {
  const many = Array.from({ length: 100 }, (_, n) =>
    replica(`a${n}`, { person: 'a', readMode: ofService(`a-${n}`) }),
  )
  const others = ['cart', 'shop', 'till', 'web'].flatMap((name) => service(name, 2))
  t.equal(selectedKeys([...many, ...others]).size, 5)
})

await t.test(
  'a large service neither passes the stage for a small one, nor outvotes it',
  async (t) => {
    const large = service('shop', 50, { revision: 11 })
    const reach = rollout(naming('cart-0', ...large.map((one) => one.unit)))
    const verdict = (fields: Partial<KnownReplica>) => {
      const { reporters, criteria } = evaluated(reach, [...large, ...service('cart', 1, fields)])
      return [atOnce(lackOf(reporters, criteria)), atOnce(failureOf(reporters, criteria))?.reached]
    }
    const lack = '0 of 1 replicas of cart have applied it, and 90 % must'
    t.strictSame(verdict({}), [lack, undefined])
    t.strictSame(verdict({ revision: 11, ...problem('failing', 11) }), [lack, 1])
    t.strictSame(verdict({ revision: 11 }), [null, undefined])
  },
)

await t.test('services with one key and a common prefix are told apart by their own', async (t) => {
  const replicas = ['shop', 'cart'].flatMap((name) => service(name, 2, { person: 'reporter' }))
  t.equal(new Set(replicas.map(serviceOf)).size, 2)
})
