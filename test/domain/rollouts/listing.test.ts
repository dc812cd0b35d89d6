// @integration
/** The list of replicas while reports go on arriving between its steps. */
import fc from 'fast-check'
import t from 'tap'
import type { ReplicaReport } from '../../../src/core/approval/index.js'
import { atOnce, type Steps } from '../../../src/base/steps.js'
import { ReplicaRegistry, type KnownReplica } from '../../../src/domain/rollouts/index.js'

const size = 300

function setup(): {
  registry: ReplicaRegistry
  hear: (n: number, fields?: Partial<ReplicaReport>) => void
} {
  const registry = new ReplicaRegistry({ startedAt: 0 })
  const hear = (n: number, fields: Partial<ReplicaReport> = {}): void => {
    const units = [{ unit: `shop-${n}`, reads: ['/prod/'], revision: 5, ...fields }]
    registry.take({ person: 'shop', everyMs: 1000, units }, 0)
  }
  for (let n = 0; n < size; n++) hear(n)
  return { registry, hear }
}

function begun(registry: ReplicaRegistry): Steps<readonly KnownReplica[]> {
  const steps = registry.units()
  if (steps.next().done === true) throw new Error('The list took one step.')
  return steps
}

/** A few names, spread over the fleet and beyond it, so that the events meet. */
const report = fc.record({
  unit: fc.constantFrom(0, 70, 150, 299, 300, 301).map((n) => `shop-${n}`),
  revision: fc.constantFrom(5, 6),
  run: fc.constantFrom('a', 'b'),
  fate: fc.constantFrom<Partial<ReplicaReport>>(
    {},
    {},
    { presence: 'left' },
    { problem: { kind: 'failing', revision: 5 } },
  ),
  relay: fc.constantFrom(null, null, 'edge-1', 'edge-2'),
  afterMs: fc.constantFrom(1, 1, 600, 2500),
})
type Event = typeof report extends fc.Arbitrary<infer One> ? One : never

/** Returns a function that lets time pass in the registry, and then has it hear the report. */
function player(registry: ReplicaRegistry): (event: Event) => void {
  let at = 0
  return ({ fate, relay, afterMs, ...fields }) => {
    atOnce(registry.advance((at += afterMs)))
    const units = [{ reads: ['/prod/'], person: 'shop', ...fields, ...fate }]
    const sender = relay === null ? {} : { source: relay, at, relays: 1 }
    registry.take({ person: 'shop', everyMs: 1000, units, ...sender }, at)
  }
}

await t.test(
  'whatever happens between its steps, it shows the units as they were when it began',
  (t) => {
    // The time at which a relay was heard, and the trouble of a service, belong to no one replica.
    const shown = (replicas: readonly KnownReplica[]): string[] =>
      replicas.map((replica) =>
        JSON.stringify({ ...replica, heardAt: undefined, isSettling: undefined }),
      )
    const events = fc.array(report, { maxLength: 12, size: 'max' })
    fc.assert(
      fc.property(events, fc.array(events, { minLength: 8 }), (before, meanwhile) => {
        const twin = setup().registry
        const { registry } = setup()
        const play = player(registry)
        before.forEach(player(twin))
        before.forEach(play)
        const steps = registry.units()
        const rest = [...meanwhile]
        let step = steps.next()
        for (; step.done !== true; step = steps.next()) rest.pop()?.forEach(play)
        t.same(shown(step.value), shown(atOnce(twin.units())))
      }),
      { seed: 1, numRuns: 100 },
    )
    t.end()
  },
)

await t.test('a unit does not look heard by the report that tells of its failure', (t) => {
  const { registry } = setup()
  const relay = (at: number, fields: Partial<ReplicaReport> = {}): void => {
    const units = [{ unit: 'far', reads: ['/prod/'], revision: 5, ...fields }]
    registry.take({ person: 'shop', source: 'edge', at, everyMs: 1000, relays: 1, units }, at)
  }
  relay(1)
  const steps = begun(registry)
  relay(900, { problem: { kind: 'failing', revision: 5 } })
  t.match(atOnce(steps).at(-1), { unit: 'far', heardAt: 1 })
  t.end()
})

await t.test(
  'a unit is shown as it was, also if another of its entries is forgotten first',
  (t) => {
    const { registry } = setup()
    const relay = (person: string, at: number, revision: number): void => {
      const units = [{ unit: 'far', person: 'shop', reads: ['/prod/'], revision }]
      registry.take({ person, everyMs: 1000, units }, at)
    }
    const later = 20 * 60_000
    relay('edge', 0, 5)
    relay('shop', later, 5)
    const steps = begun(registry)
    atOnce(registry.advance(later))
    relay('shop', later, 6)
    t.match(atOnce(steps).at(-1), { unit: 'far', signer: 'shop', revision: 5 })
    t.end()
  },
)

await t.test('a list that has failed is made again', (t) => {
  let isBroken = true
  const standsIn = (): boolean => {
    if (isBroken) throw new Error('The state cannot be read.')
    return true
  }
  const registry = new ReplicaRegistry({ startedAt: 0, standsIn })
  const units = [{ unit: 'shop-1', person: 'shop', reads: ['/prod/'], revision: 5 }]
  for (const person of ['edge-1', 'edge-2']) registry.take({ person, everyMs: 1000, units }, 0)
  t.throws(() => atOnce(registry.units()), /cannot be read/)
  isBroken = false
  t.equal(atOnce(registry.units()).length, 1)
  t.end()
})

await t.test('all who ask share one list, which is never older than their question', (t) => {
  const { registry, hear } = setup()
  const first = begun(registry)
  const second = begun(registry)
  hear(size)
  const third = begun(registry)
  const fourth = begun(registry)
  const later = atOnce(fourth)
  t.equal(later.length, size + 1)
  t.equal(atOnce(third), later)
  t.equal(atOnce(registry.units()), later, 'it is kept until there is news')
  t.equal(atOnce(first), atOnce(second))
  t.end()
})

await t.test('a list that its asker has given up is not served later', (t) => {
  const { registry, hear } = setup()
  begun(registry)
  hear(0, { revision: 6 })
  t.match(atOnce(registry.units())[0], { unit: 'shop-0', revision: 6 })
  t.end()
})

await t.test('a fleet falls silent in several steps', (t) => {
  const { registry } = setup()
  const silent = (): number => atOnce(registry.units()).filter(({ problem }) => problem).length
  const steps = registry.advance(10_000)
  steps.next()
  t.ok(silent() > 0 && silent() < size)
  atOnce(steps)
  t.equal(silent(), size)
  t.end()
})
