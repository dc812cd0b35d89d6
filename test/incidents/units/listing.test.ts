/** The list of units while reports go on arriving between its steps. */
import fc from 'fast-check'
import t from 'tap'
import type { UnitReport } from '../../../src/approval/index.js'
import { atOnce, type Steps } from '../../../src/base/steps.js'
import { UnitRegistry, type KnownUnit } from '../../../src/incidents/index.js'

const size = 300

function setup(): {
  registry: UnitRegistry
  hear: (n: number, fields?: Partial<UnitReport>) => void
} {
  const registry = new UnitRegistry({ startedAt: 0 })
  const hear = (n: number, fields: Partial<UnitReport> = {}): void => {
    const units = [{ unit: `shop-${n}`, reads: ['/prod/'], revision: 5, ...fields }]
    registry.take({ person: 'shop', everyMs: 1000, units }, 0)
  }
  for (let n = 0; n < size; n++) hear(n)
  return { registry, hear }
}

function begun(registry: UnitRegistry): Steps<readonly KnownUnit[]> {
  const steps = registry.units()
  if (steps.next().done === true) throw new Error('The list took one step.')
  return steps
}

const placesOf = (units: readonly KnownUnit[]): string[] =>
  units.map(({ unit, presence, stops = [] }) => `${unit} ${presence} ${stops.length}`)

await t.test('units that leave, return or take a place meanwhile are listed as they were', (t) => {
  // The numbers beyond the fleet are new names.
  const news = fc.array(fc.tuple(fc.integer({ min: 0, max: size + 50 }), fc.boolean()), {
    minLength: 20,
    maxLength: 60,
  })
  fc.assert(
    fc.property(news, fc.array(news, { minLength: 1 }), (before, meanwhile) => {
      const [twin, listed] = [setup(), setup()]
      const tell = ({ hear }: typeof twin, reports: typeof before): void => {
        for (const [n, leaves] of reports) hear(n, leaves ? { presence: 'left' } : {})
      }
      tell(twin, before)
      tell(listed, before)
      const steps = listed.registry.units()
      let step = steps.next()
      for (; step.done !== true; step = steps.next()) tell(listed, meanwhile.pop() ?? [])
      t.same(placesOf(step.value), placesOf(atOnce(twin.registry.units())))
    }),
    { seed: 1, numRuns: 50 },
  )
  t.end()
})

await t.test('all who ask share one list, which is never older than their question', (t) => {
  const { registry, hear } = setup()
  const [first, second] = [begun(registry), begun(registry)]
  hear(size)
  const [third, fourth] = [begun(registry), begun(registry)]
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
