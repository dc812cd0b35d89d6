// @slow
/** What replicas and nodes do when requests fail or are slow, and all replicas have the change. */
import t from 'tap'
import { durationBoundsMs } from '../../../../src/core/approval/index.js'
import { minute } from '../../../support/state-machine/harness.js'
import type { Load } from '../replicas/sim-program.js'
import { hasChange } from './sim-fleet.js'
import { SimShop, type ShopScenario } from './sim-shop.js'
import { readStatus } from './sim-status.js'
import { fleetOf } from './simulate-pair.js'

/** `REQUEST_SEED=N` plays the stories with other requests. */
const seed = Number(process.env['REQUEST_SEED'] ?? 1)
type Harm = 'errors' | 'slowness'

/** A shop whose replicas stay healthy. Each answers four requests a second, of which one in 1,000 fails. */
class BusyShop extends SimShop {
  isHarmed: (load: Load) => boolean = () => false
  hasTraffic: (load: Load) => boolean = () => true
  /** What has been seen in `watch`. */
  readonly seen = { starts: 0, mostStarting: 0, mostWithout: 0, verdicts: new Set<string>() }

  constructor(habits: Partial<ShopScenario>, harm: Harm) {
    const usual = { size: 3, names: 'last', symptom: 'is unwell', hasEdge: false } as const
    super({ ...fleetOf(seed), ...usual, ...habits })
    const random = this.random.fork()
    this.answers = (load) => {
      if (!this.hasTraffic(load)) return undefined
      const now = this.isHarmed(load) ? harm : undefined
      const bucket = random.int(1, 2) + (now === 'slowness' ? 3 : 0)
      return {
        total: 1,
        errors: Number(random.chance(now === 'errors' ? 0.2 : 0.001)),
        durations: [...durationBoundsMs, Infinity].map((_, at) => Number(at === bucket)),
      }
    }
  }

  /** Returns a change that all replicas have taken. */
  async take(fields: Parameters<SimShop['write']>[2] = {}, path = '/prod/shop/pool') {
    const id = this.write([path], undefined, fields)
    await this.pass(minute, () => this.having(id) === this.replicas.length)
    return id
  }

  having(id: string): number {
    return this.replicas.filter((replica) => this.runs(replica, id)).length
  }

  /** Lets the time pass, or until a change is undone. */
  async watch(id: string, ms: number): Promise<void> {
    const { seen } = this
    const programs = () => this.replicas.flatMap(({ process }) => process?.program ?? [])
    const loads = new Set(programs().map(({ loading }) => loading))
    await this.pass(ms, () => {
      const fresh = programs().flatMap(({ loading }) => (loads.has(loading) ? [] : (loading ?? [])))
      for (const load of fresh) loads.add(load)
      if (this.undone.length > 0) return true
      seen.starts += fresh.length
      seen.mostStarting = Math.max(seen.mostStarting, this.replicas.length - this.serving)
      seen.mostWithout = Math.max(seen.mostWithout, this.replicas.length - this.having(id))
      for (const kind of this.cluster.findingsAbout(id)) seen.verdicts.add(kind)
      return false
    })
  }
}

async function open(habits: Partial<ShopScenario> = {}, harm: Harm = 'errors'): Promise<BusyShop> {
  const shop = new BusyShop(habits, harm)
  await shop.open()
  await shop.pass(minute)
  return shop
}

for (const [habits, harm] of [
  [{ size: 2 }, 'errors'],
  [{ size: 3, hasEdge: true }, 'slowness'],
] as const) {
  await t.test(`a change without stages is confirmed and undone: ${harm}`, async (t) => {
    const shop = await open(habits, harm)
    const id = await shop.take()
    shop.isHarmed = (load) => hasChange(load, id)
    await shop.watch(id, 10 * minute)
    t.same(shop.undone, [id])
    t.match(shop.seen, { starts: 2, mostStarting: 1, mostWithout: 1 })
    t.notOk(shop.seen.verdicts.has('harmful') || shop.seen.verdicts.has('lasting'))
    await shop.pass(minute)
    t.same([shop.having(id), shop.serving, [...shop.broken]], [0, habits.size, []])
  })
}

await t.test('of two changes, only the harmful one is undone', async (t) => {
  const shop = await open()
  const id = await shop.take()
  await shop.take({}, '/prod/shop/banner')
  shop.isHarmed = (load) => hasChange(load, id)
  await shop.watch(id, 12 * minute)
  t.same([shop.undone, shop.seen.mostStarting], [[id], 1])
})

await t.test('a long shared outage clears the change, in one attempt', async (t) => {
  const shop = await open({ size: 2 })
  const id = await shop.take()
  shop.isHarmed = () => true
  await shop.watch(id, 12 * minute)
  t.match(shop.seen, { starts: 2, mostStarting: 1, mostWithout: 1 }, 'one went there and back')
  t.same([shop.undone, shop.having(id)], [[], 2])
  t.match((await readStatus(shop.cluster)).text, 'tried the earlier values, and that did not help')
})

await t.test('an outage that ends during the attempt proves nothing', async (t) => {
  const shop = await open()
  const id = await shop.take()
  shop.isHarmed = () => true
  await shop.pass(5 * minute, () => shop.having(id) < 3)
  t.equal(shop.having(id), 2)
  shop.isHarmed = () => false
  await shop.watch(id, 3 * minute)
  t.same([shop.undone, shop.having(id), shop.seen.starts], [[], 3, 1])
})

await t.test('an outage that pauses while the first looks well proves nothing', async (t) => {
  const shop = await open({ size: 2 })
  const id = await shop.take()
  const isSecondRestarted = (): boolean =>
    shop.replicas.some(({ process }) => process?.lastReport?.comparison?.kind === 'approved')
  shop.isHarmed = (load) => hasChange(load, id)
  await shop.pass(6 * minute, isSecondRestarted)
  t.ok(isSecondRestarted())
  shop.isHarmed = () => true
  await shop.watch(id, 4 * minute)
  t.same([shop.undone, shop.having(id), shop.seen.mostStarting], [[], 2, 1])
})

await t.test('a fault that any restart cures is not blamed', async (t) => {
  const shop = await open()
  const id = await shop.take()
  const stuckAt = shop.cluster.clock.wallMs() + 1
  shop.isHarmed = ({ readyMs }) => readyMs < stuckAt
  await shop.watch(id, 9 * minute)
  t.same([shop.undone, shop.having(id), shop.seen.mostStarting], [[], 3, 1])
  t.match((await readStatus(shop.cluster)).text, 'a restart with this change helped as well')
})

await t.test('an attempt without traffic shows nothing', async (t) => {
  const shop = await open({ size: 2 })
  const id = await shop.take()
  shop.isHarmed = () => true
  shop.hasTraffic = (load) => hasChange(load, id)
  await shop.watch(id, 9 * minute)
  t.same([shop.undone, shop.having(id), shop.seen.starts], [[], 2, 2])
  t.same([...shop.seen.verdicts].sort(), ['comparing', 'untested'])
})

await t.test('earlier values that crash the program cost one replica a restart', async (t) => {
  const shop = await open({ size: 2, symptom: 'crashes' })
  const id = await shop.take()
  shop.isHarmed = () => true
  shop.failsNow = (load) => !hasChange(load, id)
  await shop.watch(id, 5 * minute)
  t.same([shop.undone, shop.having(id), shop.serving], [[], 2, 2])
  t.match(shop.seen, { starts: 2, mostStarting: 1 })
})

const sealed = { ciphertext: 'AAAA', keyReference: 'vault' }
const secret = { action: 'put', path: '/prod/shop/pool', sealed } as const
for (const [name, size, fields, verdict] of [
  ['the only replica of a service', 1, {}, 'untested'],
  ['a replica with a new secret', 2, { set: {}, ops: [secret] }, 'protected'],
] as const) {
  await t.test(`${name} is not restarted, and people are told`, async (t) => {
    const shop = await open({ size })
    const id = await shop.take(fields)
    shop.isHarmed = (load) => hasChange(load, id)
    await shop.watch(id, 4 * minute)
    t.same([shop.undone, shop.seen.starts, [...shop.seen.verdicts]], [[], 0, [verdict]])
  })
}
