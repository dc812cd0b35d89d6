/** Plays an accident on a fleet that its seed describes, and returns which properties of rollbacks it broke. */
import { SeededRandom } from '../../../support/random.js'
import { symptoms } from '../replicas/sim-program.js'
import { hasChange } from './sim-fleet.js'
import { SimShop, type ShopScenario } from './sim-shop.js'

const minute = 60_000

async function rollOut(shop: SimShop): Promise<string> {
  const id = shop.change('shop', '20s')
  await expectEverywhere(shop, id)
  await shop.pass(shop.random.int(12_000, 40_000))
  return id
}

function expectEverywhere(shop: SimShop, id: string, withinMs = 6 * minute): Promise<void> {
  const isEverywhere = (): boolean => shop.replicas.every((replica) => shop.runs(replica, id))
  return shop.expectWithin(withinMs, isEverywhere, 'way forward: a good change did not arrive')
}

function expectServing(shop: SimShop): Promise<void> {
  const isHealthy = (): boolean => shop.serving === shop.replicas.length
  return shop.expectWithin(4 * minute, isHealthy, 'way back: the service did not recover')
}

function expectNoBlame(shop: SimShop, but?: string): void {
  shop.expect(
    shop.undone.every((id) => id === but),
    'evidence: a harmless change was rolled back',
  )
}

function expectDoubt(shop: SimShop, id: string): Promise<void> {
  const isTold = (): boolean => shop.cluster.findingsAbout(id).length > 0
  return shop.expectWithin(2 * minute, isTold, 'evidence: nobody was told why nothing is undone')
}

async function moveCache(shop: SimShop): Promise<string> {
  await shop.open({ cache: 1 })
  await rollOut(shop)
  const id = shop.change('cache', '1m')
  await shop.pass(minute, () => shop.fleets.cache.replicas.some((one) => shop.runs(one, id)))
  shop.setDependency('down')
  await shop.pass(3 * minute)
  return id
}

const stories = {
  async 'hosts are lost after a rotation'(shop) {
    await shop.open()
    const id = await rollOut(shop)
    shop.isBad = (changes) => !changes.includes(id)
    const lost = shop.random.sample(shop.replicas, Math.ceil(shop.replicas.length / 4))
    const backMs = shop.cluster.clock.nowMs + shop.random.pick([20_000, Infinity])
    for (const replica of lost) shop.fleets.shop.kill(replica, backMs)
    await expectDoubt(shop, id)
    await shop.pass(2 * minute)
    expectNoBlame(shop)
  },

  async 'the database is down during a stage'(shop) {
    await shop.open()
    const id = shop.change('shop', '1m')
    await shop.pass(shop.scenario.startMs + shop.random.int(3000, 40_000))
    shop.setDependency('down')
    await shop.pass(shop.random.int(10_000, 2 * minute))
    shop.setDependency('up')
    await expectEverywhere(shop, id)
    expectNoBlame(shop)
  },

  async 'a server moves away from its clients'(shop) {
    const id = await moveCache(shop)
    expectNoBlame(shop)
    shop.expect(shop.stageOf(id) === 1, 'evidence: a stage passed while the callers failed')
  },

  async 'a server moves away from clients that are known to call it'(shop) {
    const calls = [{ service: 'cache', timeoutMs: 100, retries: 0, milliCalls: 1000 }]
    const set = {
      '/sys/services/shop': { name: 'shop', reads: ['/prod/shop/**'], calls },
      '/sys/services/cache': { name: 'cache', reads: ['/prod/cache/**'], calls: [] },
    }
    shop.cluster.activate('d'.repeat(32), { set, kind: 'policy' })
    const id = await moveCache(shop)
    await expectDoubt(shop, id)
    expectNoBlame(shop)
    shop.cluster.rollBack(id)
    shop.setDependency('up')
    await shop.pass(2 * minute)
    expectNoBlame(shop, id)
  },

  async 'a person rolls back a healthy change'(shop) {
    await shop.open()
    const id = await rollOut(shop)
    shop.cluster.rollBack(id)
    const isGone = (): boolean => !shop.replicas.some((replica) => shop.runs(replica, id))
    await shop.expectWithin(3 * minute, isGone, 'way back: a rollback did not arrive')
  },

  async 'a person rolls back to a retired password'(shop) {
    await shop.open()
    const working = [await rollOut(shop)]
    shop.isBad = (changes) => !working.some((id) => changes.includes(id))
    for (const id of working) shop.cluster.rollBack(id)
    await shop.pass(3 * minute)
    // A program that ends during a blip starts with the values of the cluster.
    if (shop.scenario.symptom === 'is unwell') {
      for (const state of ['down', 'up'] as const) {
        shop.setDependency(state)
        await shop.pass(10_000)
      }
    }
    const isSpared = (): boolean =>
      shop.harmed.size <= 1 && shop.serving >= shop.replicas.length - 1
    shop.expect(isSpared(), 'rollback: it went on after it had harmed a unit')
    expectNoBlame(shop, working[0])
    const isStaged = shop.random.chance(0.5)
    // A fix elsewhere must be tried on the harmed replica, and a stage finds that one only by its name.
    const isElsewhere = shop.scenario.names === 'last' && shop.random.chance(0.5)
    working.push(
      shop.change('shop', isStaged ? '1m' : undefined, isElsewhere ? undefined : working[0]),
    )
    await shop.pass(2 * minute)
    await expectServing(shop)
    shop.expect(isSpared(), 'rollback: it went on when a fix had reached the harmed unit')
  },

  async 'a value suits only the small units'(shop) {
    await shop.open()
    const id = shop.change('shop', '20s')
    await shop.pass(shop.scenario.startMs + 10_000)
    const small = shop.replicas.filter((replica) => shop.runs(replica, id))
    shop.isBad = (changes, replica) => changes.includes(id) && !small.includes(replica)
    await shop.expectWithin(
      5 * minute,
      () => shop.undone.includes(id),
      'way back: the change stayed',
    )
    await expectServing(shop)
    shop.expect(
      shop.harmed.size <= 1,
      'budget: units did not wait for the verdict on the one before',
    )
    expectNoBlame(shop, id)
  },

  async 'a value harms the smaller of two services'(shop) {
    await shop.open({ cart: 2 })
    const id = shop.change('shop', '3m')
    shop.isBad = (changes, replica) =>
      changes.includes(id) && shop.fleets.cart.replicas.includes(replica)
    await shop.expectWithin(
      6 * minute,
      () => shop.undone.includes(id),
      'way back: the change stayed',
    )
    shop.expect(shop.stageOf(id) === 1, 'budget: a service had no unit in the first stage')
    shop.expect(shop.harmed.size <= 1, 'budget: a harmful change was given to more than its share')
  },

  async 'a change cures a service whose password has expired'(shop) {
    await shop.open()
    let id = ''
    shop.isBad = (changes) => !changes.includes(id)
    shop.setDependency('down')
    await shop.pass(30_000)
    id = shop.change('shop', '10m')
    await shop.expectWithin(
      3 * minute,
      () => {
        for (const replica of shop.replicas)
          replica.isBroken = !hasChange(replica.process?.program.loading, id)
        return shop.serving === shop.replicas.length
      },
      'way forward: failing units waited for the time of a stage that had cured one',
    )
    expectNoBlame(shop)
  },
} satisfies Record<string, (shop: SimShop) => Promise<void>>

export interface AccidentScenario extends ShopScenario {
  readonly story: keyof typeof stories
}

export function accidentOf(seed: number): AccidentScenario {
  const random = new SeededRandom(seed)
  const story = random.pick(Object.keys(stories) as AccidentScenario['story'][])
  const size = random.pick([2, 3, 4, 4, 10, 20])
  const names = random.pick(['last', 'last', 'change'] as const)
  return {
    seed,
    story,
    size,
    // A stage selects by name, so it cannot reach replicas that all die at once and never come back under their names.
    names: story.includes('cures') ? 'last' : names,
    symptom: random.pick([...symptoms, 'is unwell', 'is unwell']),
    // A turn can only contain harm that shows before the program counts as healthy.
    failsAfterMs: 0,
    startMs: random.pick([1000, 1000, 3000, 12_000]),
    restartMs: random.pick([1000, 3000, 10_000]),
    hasEdge: random.chance(0.2),
    sharesKey: random.chance(0.5),
    takesTurns: true,
  }
}

export async function simulateAccident(scenario: AccidentScenario): Promise<readonly string[]> {
  const shop = new SimShop(scenario)
  await stories[scenario.story](shop)
  return [...shop.broken]
}
