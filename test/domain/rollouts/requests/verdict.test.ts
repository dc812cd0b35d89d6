/** What a node concludes from requests. Each shop has run for five minutes, with 20 requests a second on each replica. */
import t from 'tap'
import {
  blamedRequestsText,
  explainVerdict,
  Verdicts,
} from '../../../../src/domain/rollouts/index.js'
import { countingServicesPerSignerMax } from '../../../../src/domain/rollouts/limits.js'
import { replica } from '../fleet.js'
import { SimulatedShop, type Behaviour, type Replica } from './simulated-shop.js'

const broken: Behaviour = { errorRate: 0.3 }

function openShop(replicas = 4, perSecond = 20) {
  const harmful = new Set<string>()
  const world = { fault: (_replica: Replica): Behaviour => ({}) }
  const shop = new SimulatedShop({
    seed: 1,
    replicas,
    perSecond,
    behaviour: (replica) =>
      [...harmful].some((id) => replica.changes.has(id)) ? broken : world.fault(replica),
  })
  shop.run(300)
  const bad = (...given: Parameters<SimulatedShop['change']>): string => {
    const changeId = shop.change(...given)
    harmful.add(changeId)
    return changeId
  }
  const kindOf = (changeId: string): string =>
    shop.rulingOn(changeId)?.verdict.rows[0]?.kind ?? 'none'
  return { shop, world, bad, kindOf }
}

await t.test('the verdict quotes the counts of both groups', async (t) => {
  const { shop, bad } = openShop()
  const changeId = bad([0])
  t.equal(shop.run(20), undefined)
  t.equal(shop.requestsOn(changeId)?.finding, 'warming-up')
  t.equal(shop.run(60), changeId)
  const { verdict, failure } = shop.rulingOn(changeId) ?? {}
  t.strictSame(
    failure?.failed.map(({ unit }) => unit.unit),
    ['shop-0'],
  )
  t.match(verdict && explainVerdict(verdict, () => true), [
    /^More requests fail .* The detectors ask for its rollback\. Counts: with the change, \d+ of \d+ requests failed \([23]\d %\); without it, .*; before it, /,
  ])
})

await t.test('a change that all have is named, with the others that could be it', async (t) => {
  const { shop, bad, kindOf } = openShop()
  const first = bad('all')
  const second = shop.change('all')
  t.equal(shop.run(120), undefined)
  t.strictSame([first, second].map(kindOf), ['untested', 'untested'])
  t.strictSame(shop.rulingOn(first)?.verdict.suspects, [second])
  t.match(shop.rulingOn(first)?.verdict.rows, [{ requests: { finding: 'raised' } }])
  t.match(blamedRequestsText(shop.requestsOn(first)!), /; a replica did better with the earlier/)
})

await t.test('an outage of all replicas holds the stage only while it lasts', async (t) => {
  const { shop, world, kindOf } = openShop()
  const changeId = shop.change([0])
  world.fault = () => broken
  t.equal(shop.run(120), undefined)
  t.equal(kindOf(changeId), 'alike')
  t.ok(shop.verdicts.requests.isSuspect(changeId))
  world.fault = () => ({})
  t.equal(shop.run(50), undefined)
  t.equal(kindOf(changeId), 'none')
  t.notOk(shop.verdicts.requests.isSuspect(changeId))
})

await t.test('a bad host is not held against a change when an outage follows', async (t) => {
  for (const isLastStage of [false, true]) {
    const { shop, world } = openShop()
    world.fault = ({ number }) => (number === 0 ? { errorRate: 0.05 } : {})
    shop.run(900)
    const changeId = shop.change([0])
    t.equal(shop.run(200), undefined)
    if (isLastStage) shop.beginLastStage(changeId)
    world.fault = () => ({ errorRate: 0.8 })
    t.equal(shop.run(200), undefined)
  }
})

await t.test('a slow host is not held against a change when all become slow', async (t) => {
  const { shop, world } = openShop()
  world.fault = ({ number }) => (number === 0 ? { slower: 4 } : {})
  shop.run(900)
  const changeId = shop.change([0])
  shop.run(90)
  world.fault = ({ number }) => ({ slower: number === 0 ? 16 : 4 })
  t.equal(shop.run(200), undefined)
  t.equal(shop.requestsOn(changeId)?.finding, 'raised')
})

await t.test('a new replica may be as slow as the slowest was, and no slower', async (t) => {
  for (const [slower, isUndone] of [
    [4, false],
    [20, true],
  ] as const) {
    const { shop, world } = openShop(10)
    shop.replica(0).says = { presence: 'left' }
    world.fault = ({ number }) => (number === 1 ? { slower: 4 } : {})
    shop.run(1000)
    shop.replica(1).says = { presence: 'left' }
    const changeId = shop.change([0])
    shop.run(10)
    shop.replica(0).says = {}
    world.fault = ({ number }) => (number === 0 ? { slower } : {})
    t.equal(shop.run(200), isUndone ? changeId : undefined)
  }
})

await t.test(
  'a finding ends with the traffic, but not with that of the change alone',
  async (t) => {
    for (const isAll of [true, false]) {
      const { shop, world } = openShop()
      const changeId = shop.change([0])
      world.fault = ({ number }) => (isAll || number === 0 ? broken : {})
      shop.run(isAll ? 120 : 40)
      world.fault = ({ number }) => (isAll || number === 0 ? { busier: 0 } : {})
      shop.run(180)
      t.equal(shop.verdicts.requests.isSuspect(changeId), !isAll)
    }
  },
)

await t.test('a change is followed for its bake, and for a day if harm lasts', async (t) => {
  const { shop, bad } = openShop(2, 2)
  const calm = shop.change('all')
  shop.run(1000)
  t.equal(shop.requestsOn(calm), undefined)
  const changeId = bad('all')
  shop.run(2000)
  t.equal(shop.requestsOn(changeId)?.finding, 'raised')
  shop.second += 24 * 3600
  shop.run(20)
  t.equal(shop.requestsOn(changeId), undefined)
})

await t.test('replicas that wait for a rollback say nothing about another change', async (t) => {
  const { shop, bad } = openShop(10, 5)
  shop.change([0, 1, 2, 3])
  shop.run(90)
  const changeId = bad([0, 1, 2, 3])
  t.equal(shop.run(120), changeId)
  shop.rollBack(changeId, [1, 2, 3])
  t.equal(shop.run(200), undefined)
})

await t.test('rare errors of many replicas are not excused as those of a few', async (t) => {
  const { shop, world } = openShop(100, 0.2)
  const changeId = shop.change(Array.from({ length: 50 }, (_, number) => number))
  world.fault = ({ changes }) => (changes.has(changeId) ? { errorRate: 0.05 } : {})
  t.equal(shop.run(300), changeId)
})

await t.test('a relay cannot let a stage pass by inventing healthy requests', async (t) => {
  const { shop, world } = openShop()
  const changeId = shop.change([0, 1])
  shop.replica(1).says = { signer: 'edge' }
  world.fault = ({ number }) => [broken, { errorRate: 0, busier: 200 }][number] ?? {}
  t.equal(shop.run(120), undefined)
  t.ok(shop.verdicts.requests.isSuspect(changeId))
})

await t.test('the warm-up is left out although a relay passes the counts on late', async (t) => {
  const { shop } = openShop()
  const changeId = shop.change([0])
  shop.replica(0).says = { countedAt: 1000 * (shop.second + 19) }
  shop.run(60)
  t.equal(shop.requestsOn(changeId)?.finding, 'warming-up')
})

await t.test('after a rollback, only counts that showed sure harm remain', async (t) => {
  for (const [seconds, finding] of [
    [40, undefined],
    [120, 'harmed'],
  ] as const) {
    const { shop, bad } = openShop()
    const changeId = bad([0])
    shop.run(seconds)
    shop.rollBack(changeId)
    shop.run(20)
    t.equal(shop.requestsOn(changeId)?.finding, finding)
  }
})

await t.test('counts are shown only to those who may read all that a service reads', async (t) => {
  const { shop } = openShop()
  const changeId = shop.change([0])
  shop.run(20)
  t.equal(shop.verdicts.requests.about(changeId, () => true).length, 1)
  t.strictSame(
    shop.verdicts.requests.about(changeId, () => false),
    [],
  )
})

await t.test('the nodes follow a limited number of services of one signer', async (t) => {
  const replicas = countingServicesPerSignerMax + 1
  const shop = new SimulatedShop({ seed: 1, replicas, perSecond: 1, behaviour: () => ({}) })
  const units = Array.from({ length: replicas }, (_, number) => {
    const says = { reads: [`/prod/${number}/`] }
    shop.replica(number).says = says
    return replica(`shop-${number}`, { ...says, requests: { total: 0, errors: 0 } })
  })
  shop.run(30)
  t.strictSame(
    units.slice(-2).map((one) => shop.verdicts.requests.requestsPerSecond(one) !== undefined),
    [true, false],
  )
})

await t.test('requests never undo a switch or an emergency', async (t) => {
  const { shop, bad, kindOf } = openShop()
  const changeId = bad([0], { isUrgent: true })
  t.equal(shop.run(200), undefined)
  t.equal(kindOf(changeId), 'protected')
})

await t.test('of two changes on one replica, only the harmful later one is undone', async (t) => {
  for (const seconds of [0, 25, 120]) {
    const { shop, bad, kindOf } = openShop()
    const everywhere = shop.change('all')
    const innocent = shop.change([0])
    shop.run(seconds)
    const changeId = bad([0])
    t.equal(shop.run(120), changeId)
    t.strictSame([everywhere, innocent].map(kindOf), ['none', 'none'])
    shop.rollBack(changeId)
    t.equal(shop.run(300), undefined)
  }
})

await t.test('a later change is not blamed for harm that its replica had before', async (t) => {
  for (const harm of [broken, { errorRate: 1 }, { slower: 8 }]) {
    for (const seconds of 'slower' in harm ? [45] : [20, 25, 35, 45]) {
      const { shop, world } = openShop()
      const changeId = shop.change([0])
      world.fault = ({ changes }) => (changes.has(changeId) ? harm : {})
      t.equal(shop.run(seconds), undefined)
      const innocent = shop.change([0])
      t.equal(shop.run(120), changeId, `${JSON.stringify(harm)} for ${seconds} s`)
      t.notOk(shop.rulingOn(innocent)?.failure)
      shop.rollBack(changeId)
      t.equal(shop.run(300), undefined)
      t.match(shop.requestsOn(innocent), { finding: 'no-harm' })
      t.ok(shop.requestsOn(innocent)!.with.errors < 20, 'it is shown without those errors')
    }
  }
})

await t.test('a milder cold start with an earlier change does not clear a later one', async (t) => {
  const { shop, world, bad } = openShop()
  shop.change([0])
  world.fault = ({ number }) => (number === 0 ? { errorRate: 0.05, slower: 8 } : {})
  shop.run(20)
  world.fault = () => ({})
  const changeId = bad([0])
  t.equal(shop.run(120), changeId)
})

await t.test('a slow start with an earlier change does not clear a later one', async (t) => {
  const { shop, world } = openShop()
  shop.change([0])
  world.fault = ({ restartedAt }) => (shop.second < restartedAt + 20 ? { slower: 8 } : {})
  shop.run(20)
  const changeId = shop.change([0])
  world.fault = ({ changes }) => (changes.has(changeId) ? { slower: 8 } : {})
  t.equal(shop.run(120), changeId)
})

await t.test('harm on another replica does not shield a later change', async (t) => {
  const { shop, world, bad } = openShop(10)
  bad([0], { isUrgent: true })
  shop.run(100)
  world.fault = ({ number }) => (number === 1 ? broken : {})
  shop.run(12)
  const changeId = bad([1])
  t.equal(shop.run(120), changeId)
})

await t.test('replicas that have just restarted are not said to do no better', async (t) => {
  for (const seconds of [15, 25, 35]) {
    const { shop, bad, kindOf } = openShop(2)
    const changeId = bad([0])
    shop.run(seconds)
    shop.change([1])
    const kinds = new Set<string>()
    for (let looks = 0; looks < 100 && shop.run(2) === undefined; looks++)
      kinds.add(kindOf(changeId))
    t.strictSame([...kinds], ['none'], `after ${seconds} s`)
    t.equal(kindOf(changeId), 'harmful')
  }
})

await t.test('replicas without requests are not said to do no better', async (t) => {
  const { shop, world, bad, kindOf } = openShop(2)
  world.fault = ({ number }) => (number === 1 ? { busier: 0 } : {})
  const changeId = bad([0])
  t.equal(shop.run(300), undefined)
  t.equal(kindOf(changeId), 'untested')
  world.fault = () => ({})
  const kinds = new Set<string>()
  for (let looks = 0; looks < 20 && shop.run(2) === undefined; looks++) kinds.add(kindOf(changeId))
  t.notOk(kinds.has('alike'), 'nor once they have requests again')
  t.equal(kindOf(changeId), 'harmful')
})

await t.test('a shared outage stays named if the other replica has few requests', async (t) => {
  const { shop, world, kindOf } = openShop(2)
  const changeId = shop.change([0])
  world.fault = ({ number }) => ({ errorRate: 0.9, busier: number === 1 ? 0.005 : 1 })
  shop.run(180)
  const kinds = new Set<string>()
  for (let looks = 0; looks < 30 && shop.run(10) === undefined; looks++) kinds.add(kindOf(changeId))
  t.strictSame([...kinds], ['alike'])
})

await t.test('a shared outage stays named while the other replica restarts', async (t) => {
  const { shop, world, kindOf } = openShop(2)
  const changeId = shop.change([0])
  world.fault = () => broken
  shop.run(120)
  shop.change([1])
  const kinds = new Set<string>()
  for (let looks = 0; looks < 40; looks++) {
    t.equal(shop.run(2), undefined)
    kinds.add(kindOf(changeId))
  }
  t.strictSame([...kinds], ['alike'])
})

await t.test('a stage stays held while the rollback of another change is tried', async (t) => {
  const { shop, bad } = openShop()
  const changeId = bad([0])
  const innocent = shop.change([0])
  t.equal(shop.run(120), innocent, 'nothing tells them apart, so the later one goes first')
  const since = shop.requestsOn(changeId)?.since
  shop.rollBack(innocent)
  for (let seconds = 0; seconds < 120 && shop.run(2) === undefined; seconds += 2)
    t.ok(shop.verdicts.requests.isSuspect(changeId))
  t.match(shop.rulingOn(changeId)?.failure, { requests: { since } })
})

await t.test('a later change does not hide the harm of an earlier one', async (t) => {
  const { shop, bad } = openShop()
  const changeId = bad([0])
  shop.run(5)
  shop.change('all')
  t.equal(shop.run(120), changeId)
})

await t.test('the harm of an undone change does not become usual', async (t) => {
  const { shop, world, bad } = openShop()
  const first = bad([0], { isUrgent: true })
  shop.run(300)
  shop.rollBack(first)
  shop.run(10)
  const second = shop.change([0])
  world.fault = ({ changes }) => (changes.has(second) ? { errorRate: 0.1 } : {})
  t.equal(shop.run(120), second)
})

await t.test('one replica decides only where its failure would', async (t) => {
  const tenOfTwenty = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]
  for (const [liars, isUndone] of [
    [1, false],
    [2, true],
  ] as const) {
    const { shop, world } = openShop(20, 5)
    const changeId = shop.change(tenOfTwenty)
    world.fault = ({ number }) => (number < liars ? { errorRate: 1, slower: 50, busier: 20 } : {})
    t.equal(shop.run(120), isUndone ? changeId : undefined)
  }
})

await t.test('a replica without the change cannot let a harmful stage pass', async (t) => {
  const { shop, world, bad } = openShop()
  const changeId = bad([0])
  world.fault = ({ number }) => (number === 1 ? { errorRate: 1, busier: 20 } : {})
  shop.run(120)
  t.ok(shop.verdicts.requests.isSuspect(changeId))
})

await t.test('too little traffic is said, and holds no stage', async (t) => {
  for (const [perSecond, finding] of [
    [0.2, 'too-few'],
    [5, 'no-harm'],
  ] as const) {
    const { shop } = openShop(4, perSecond)
    const changeId = shop.change([0])
    shop.run(120)
    t.equal(shop.requestsOn(changeId)?.finding, finding)
    t.notOk(shop.verdicts.requests.isSuspect(changeId))
  }
})

await t.test('a node that has restarted compares with the other replicas', async (t) => {
  const { shop, bad } = openShop()
  const changeId = bad([0])
  shop.run(10)
  shop.verdicts = new Verdicts()
  t.equal(shop.run(120), changeId)
})

await t.test('a node that knows no past raises no alarm about usual errors', async (t) => {
  const { shop, world, kindOf } = openShop()
  world.fault = () => broken
  const changeId = shop.change('all')
  shop.verdicts = new Verdicts()
  shop.run(120)
  t.equal(kindOf(changeId), 'none')
  t.equal(shop.requestsOn(changeId)?.finding, 'too-few')
})
