// @integration
/** A change goes out in stages over one real state machine, and detectors of three nodes watch the replicas. */
import t from 'tap'
import type { Metric, Stage } from '../../../../src/core/approval/index.js'
import { noise } from '../../../domain/incidents/metrics.js'
import { errors, quorum, IncidentHarness } from './incident-harness.js'

const byReplica: Metric = {
  ...errors,
  sources: [
    {
      id: 'prom',
      kind: 'prometheus',
      query: 'sum by (instance) (errors)',
      units: { total: 'sum', by: 'instance' },
    },
  ],
  // The total of all replicas stays far below this threshold while only some are unhealthy.
  threshold: { milli: 1_000_000, of: 2, samples: 3 },
}

const replicas = Array.from({ length: 40 }, (_, n) => `shop-${n}`)
const stages: readonly Stage[] = [
  { share: 10, bake: '1m' },
  { share: 50, bake: '1m' },
  { share: 100, bake: '5m' },
]

/** Each replica reads the setting by its own name, and does as it says. */
class Shop {
  readonly setup = new IncidentHarness({ signal: byReplica, genesis: { featureLevel: 16 } })
  readonly #draw = noise(3)
  /** Something that has nothing to do with any change. */
  outage = 0
  harmful = 'bad'

  constructor() {
    this.pass(60)
  }

  setting(unit: string): unknown {
    const content = this.setup.harness.machine.reads.get('/prod/a', { unit })?.content
    return content === undefined || content.kind === 'sealed' ? undefined : content.value
  }

  pass(seconds: number): void {
    this.setup.passUnits(seconds, replicas, (replica) => {
      const harm = this.setting(replica) === this.harmful ? 8 : 0
      return 2 + this.#draw() / 5 + harm + this.outage * Math.exp(this.#draw())
    })
  }

  goOut(value: string): string {
    const set = { '/prod/a': value }
    return this.setup.harness.carry({ by: 'alice', set, stages }, quorum).changeId
  }

  having(value: string): number {
    return replicas.filter((replica) => this.setting(replica) === value).length
  }
}

await t.test('what harms the first units goes back before the others have it', (t) => {
  const shop = new Shop()
  const changeId = shop.goOut('bad')
  const reached = shop.having('bad')
  t.ok(reached > 0 && reached < replicas.length / 4, `${reached} of ${replicas.length}`)
  shop.pass(40)
  t.equal(shop.setup.harness.state(changeId), 'ACTIVE', 'the warm-up and two samples')
  shop.pass(3)
  t.equal(shop.setup.harness.state(changeId), 'ROLLED_BACK')
  t.equal(shop.having('bad'), 0)
  t.same(shop.setup.said(changeId), ['detector-1 rollback', 'detector-2 rollback'])
  t.end()
})

await t.test('a good change reaches everybody', (t) => {
  const shop = new Shop()
  const changeId = shop.goOut('good')
  shop.pass(150)
  t.equal(shop.having('good'), replicas.length)
  t.same([shop.setup.harness.state(changeId), shop.setup.said(changeId)], ['ACTIVE', []])
  t.end()
})

await t.test('a cold start is not its fault', (t) => {
  const shop = new Shop()
  shop.harmful = 'slow to start'
  const changeId = shop.goOut('slow to start')
  shop.pass(20)
  shop.harmful = 'bad'
  shop.pass(130)
  t.same([shop.setup.harness.state(changeId), shop.setup.said(changeId)], ['ACTIVE', []])
  t.end()
})

await t.test('an outage of all units is not its fault, however unevenly it hits', (t) => {
  const shop = new Shop()
  const changeId = shop.goOut('good')
  shop.pass(10)
  shop.outage = 100
  shop.pass(45)
  t.same([shop.setup.harness.state(changeId), shop.setup.said(changeId)], ['ACTIVE', []])
  t.match(shop.setup.lines, [/this node cannot act on it/])
  t.end()
})
