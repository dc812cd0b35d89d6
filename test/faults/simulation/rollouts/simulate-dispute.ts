/** Plays stories in which services with a scope disagree about a change, and returns which properties they broke. */
import type { Stage } from '../../../../src/core/approval/index.js'
import { minute } from '../../../support/state-machine/harness.js'
import { hasChange } from './sim-fleet.js'
import { SimShop, type ShopScenario } from './sim-shop.js'

const mostlyOfShop = ['/prod/cache/a', '/prod/shop/a', '/prod/shop/b']
const everybody: Stage = { share: 100, bake: '1m' }
const stages: readonly Stage[] = [{ share: 10, bake: '1m' }, everybody]

function harm(shop: SimShop, id: string, ...services: (keyof SimShop['fleets'])[]): void {
  shop.isBad = (changes, replica) =>
    changes.includes(id) && services.some((name) => shop.fleets[name].replicas.includes(replica))
}

function expectUndone(shop: SimShop, id: string): Promise<void> {
  return shop.expectWithin(4 * minute, () => shop.undone.includes(id), 'the change stayed')
}

async function expectHeld(shop: SimShop, id: string, why: string): Promise<void> {
  const isTold = (): boolean => shop.cluster.findingsAbout(id).includes(why)
  await shop.expectWithin(3 * minute, isTold, 'people were not asked')
  await shop.pass(4 * minute)
  shop.expect(shop.undone.length === 0, 'one service had a change rolled back')
  shop.expect(shop.stageOf(id) === 1, 'the stage passed')
}

/** The shop fails just after a change of the cache. */
async function failAfterCache(shop: SimShop): Promise<string> {
  await shop.open({ cache: 1 })
  const id = shop.change('cache', '1m')
  await shop.pass(minute, () => shop.fleets.cache.replicas.some((one) => shop.runs(one, id)))
  shop.setDependency('down')
  return id
}

export const disputes: Readonly<Record<string, (shop: SimShop) => Promise<void>>> = {
  async 'one service fails with a change that mostly concerns another'(shop) {
    await shop.open({ cache: 10 })
    const id = shop.write(mostlyOfShop, stages)
    harm(shop, id, 'cache')
    await expectHeld(shop, id, 'outweighed')
    shop.expect(shop.harmed.size <= 1, 'the held change harmed further units')
    shop.cluster.waive(id)
    await shop.expectWithin(minute, () => shop.stageOf(id) === 2, 'approvers could not go on')
    await shop.pass(minute)
    shop.expect(shop.undone.length === 0, 'one service overruled the approvers')
  },

  async 'a harmful change is padded with paths that nobody reads'(shop) {
    await shop.open({ cache: 2 })
    const id = shop.write(['/prod/cache/a', '/prod/pad/a', '/prod/pad/b'], stages)
    harm(shop, id, 'cache')
    await expectUndone(shop, id)
  },

  async 'a change breaks two services'(shop) {
    await shop.open({ cache: 2, cart: 2 })
    const id = shop.write(['/prod/cache/a', '/prod/cache/b', '/prod/shop/a'], stages)
    harm(shop, id, 'shop', 'cart')
    await expectUndone(shop, id)
  },

  async 'only one service reports on a change that mostly concerns another'(shop) {
    await shop.open({ shop: 0, cache: 2 })
    const id = shop.write(mostlyOfShop, stages)
    await expectHeld(shop, id, 'untried')
    shop.fleets.shop.add(0)
    await shop.expectWithin(3 * minute, () => shop.stageOf(id) === 2, 'a second one did not help')
  },

  async 'one service is cured by a change that mostly concerns another'(shop) {
    await shop.open({ cache: 1 })
    shop.setDependency('down')
    await shop.pass(30_000)
    const paths = ['/prod/cache/a', '/prod/cache/b', '/prod/shop/a']
    const id = shop.write(paths, [{ share: 10, bake: '10m' }, everybody])
    await shop.pass(2 * minute, () => {
      for (const replica of shop.replicas)
        replica.isBroken = !hasChange(replica.process?.program.loading, id)
      return false
    })
    shop.expect(shop.stageOf(id) === 1, 'it shortened the stage')
  },

  async 'a known caller fails after the change of a server'(shop) {
    const calls = [{ service: 'cache', timeoutMs: 100, retries: 0, milliCalls: 1000 }]
    const set = {
      '/sys/services/shop': { name: 'shop', reads: [], calls },
      '/sys/services/cache': { name: 'cache', reads: [], calls: [] },
    }
    shop.cluster.activate('d'.repeat(32), { set, kind: 'policy' })
    await expectHeld(shop, await failAfterCache(shop), 'callers')
  },

  async 'an unrelated service fails after the change of a server'(shop) {
    const id = await failAfterCache(shop)
    await shop.pass(2 * minute)
    shop.expect(shop.stageOf(id) === 1, 'people had no time to pause it')
    await shop.expectWithin(3 * minute, () => shop.stageOf(id) === 2, 'it held the stage for good')
  },
}

export async function simulateDispute(
  scenario: ShopScenario,
  story: (shop: SimShop) => Promise<void>,
): Promise<readonly string[]> {
  const shop = new SimShop({ ...scenario, size: 4, sharesKey: false, isScoped: true })
  await story(shop)
  return [...shop.broken]
}
