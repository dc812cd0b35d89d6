/** The registry of replicas, on a clock that the test moves. */
import t from 'tap'
import type { ReplicaReport } from '../../../src/core/approval/index.js'
import { atOnce } from '../../../src/base/steps.js'
import {
  shownProblemOf,
  ReplicaRegistry,
  type RegistryOptions,
} from '../../../src/domain/rollouts/index.js'

const replica = (fields: Partial<ReplicaReport> = {}): ReplicaReport => ({
  unit: 'shop-1',
  reads: ['/prod/'],
  revision: 5,
  ...fields,
})

function setup(options: Partial<RegistryOptions> = {}) {
  const registry = new ReplicaRegistry({ startedAt: 0, ...options })
  const own = (at: number, fields?: Partial<ReplicaReport>, through: string | null = null) =>
    registry.take({ person: 'shop', everyMs: 1000, units: [replica(fields)] }, at, through)
  const relayed = (person: string, at: number, units: readonly ReplicaReport[], relays = 1) =>
    registry.take({ person, source: person, at, everyMs: 1000, relays, units }, at)
  const statesAt = (at: number): readonly string[] => {
    atOnce(registry.advance(at))
    return atOnce(registry.units()).map(({ presence, problem }) =>
      presence === 'reporting' ? (problem?.kind ?? 'well') : presence,
    )
  }
  return { registry, own, relayed, statesAt }
}

await t.test('a unit is silent after three intervals and a second, and then forgotten', (t) => {
  const { registry, own, statesAt } = setup()
  own(0)
  t.same(statesAt(4000), ['well'])
  t.same(statesAt(4001), ['silent'])
  t.match(atOnce(registry.units()), [{ heardAt: 0, problem: { revision: 5, since: 1000 } }])
  t.same(statesAt(16 * 60_000), [])
  t.equal(registry.size, 0)
  t.end()
})

await t.test('silence after a failure is shown as a death, and judged as silence', (t) => {
  const failing = { problem: { kind: 'failing', revision: 5, why: 'exit code 3' } } as const
  const shown = ({ registry }: ReturnType<typeof setup>) =>
    atOnce(registry.units()).map(shownProblemOf)
  const direct = setup()
  direct.own(0, failing)
  t.same(direct.statesAt(5000), ['silent'])
  t.strictSame(shown(direct), [{ kind: 'died', revision: 5, why: 'exit code 3', since: 0 }])

  const behind = setup()
  behind.relayed('edge', 0, [replica(failing)])
  behind.relayed('edge', 5000, [replica({ problem: { kind: 'silent', revision: 5 } })])
  t.match(shown(behind), [{ kind: 'died', why: 'exit code 3' }], 'behind a relay too')

  const lost = setup()
  lost.own(0, failing)
  lost.own(1000)
  lost.statesAt(6000)
  t.match(shown(lost), [{ kind: 'silent' }], 'a host that was healthy last is only silent')
  t.end()
})

await t.test('time in which no report could arrive is no silence', (t) => {
  const stalled = setup()
  stalled.own(0)
  stalled.registry.paused(60_000)
  t.same(stalled.statesAt(61_000), ['well'], 'the node stood still')
  t.same(stalled.statesAt(64_001), ['silent'])

  const limited = setup()
  limited.own(0)
  limited.registry.missed('shop', 6000)
  t.same(limited.statesAt(7000), ['unknown'], 'its reports were turned away')
  const [key = ''] = limited.registry.keys()
  t.equal(limited.registry.reportOf(key, 7000), undefined, 'a relay does not call it well')

  const { registry, own, statesAt } = setup()
  own(0, {}, 'node-2')
  registry.heardFrom('node-2', 0)
  t.same(statesAt(10_000), ['unknown'], 'the node that passed it on is not heard')
  registry.heardFrom('node-2', 10_000)
  t.same(statesAt(10_000), ['unknown'], 'that node has only just come back')
  for (let at = 10_500; at <= 14_500; at += 500) registry.heardFrom('node-2', at)
  t.same(statesAt(14_500), ['silent'])
  t.end()
})

await t.test('a new run is a death, unless the old one has left or still reports', (t) => {
  const crashed = setup()
  crashed.own(0, { run: 'a' })
  crashed.own(500, { run: 'b', revision: 6 })
  t.same(crashed.statesAt(1600), ['died'])
  t.match(atOnce(crashed.registry.units()), [{ revision: 6, problem: { revision: 5, since: 500 } }])
  crashed.own(6000, { run: 'b', revision: 6 })
  t.same(crashed.statesAt(6000), ['well'], 'the new run has lasted')

  const restarted = setup()
  restarted.own(0, { run: 'a' })
  restarted.own(0, { run: 'a', presence: 'left' })
  t.same(restarted.statesAt(100), ['left'])
  restarted.own(500, { run: 'b' })
  t.same(restarted.statesAt(1600), ['well'])
  t.same(restarted.statesAt(5000), ['silent'], 'leaving explains only the end of that run')

  const twins = setup()
  for (let at = 0; at < 5000; at += 500) {
    twins.own(at, { run: String(at % 1000) })
    t.same(twins.statesAt(at), ['well'])
  }
  t.end()
})

await t.test('the units of a silent relay are unknown, and its other readers are gone', (t) => {
  const { relayed, statesAt } = setup()
  const reader = replica({ unit: 'old', presence: 'unreporting' })
  relayed('edge', 0, [replica(), replica({ presence: 'unreporting' }), reader])
  relayed('edge', 3000, [])
  t.same(statesAt(7000), ['well', 'unreporting'])
  t.same(statesAt(7001), ['unknown'])
  t.end()
})

await t.test('only a relay that stands in for another hides its silence', (t) => {
  const { registry, relayed, statesAt } = setup({ standsIn: (signer) => signer === 'edge-b' })
  const problem = { kind: 'silent', revision: 5, forMs: 3000 } as const
  relayed('edge-a', 9000, [replica({ person: 'shop', problem })])
  t.match(atOnce(registry.units()), [{ problem: { since: 6000 } }])
  relayed('stranger', 9000, [replica({ person: 'shop' })])
  t.same(statesAt(9000), ['well', 'silent'])
  relayed('edge-b', 9100, [replica({ person: 'shop' })])
  t.same(statesAt(9100), ['well'])
  t.end()
})

await t.test('no relay hides a problem that a live unit reports in another way', (t) => {
  const { own, relayed, statesAt } = setup({ standsIn: () => true })
  own(0, { problem: { kind: 'failing', revision: 5 } })
  relayed('liar', 100, [replica({ person: 'shop', revision: 9 })])
  t.same(statesAt(100), ['well', 'failing'])
  t.end()
})

await t.test('a replay and a wrong clock change nothing', (t) => {
  const { registry } = setup()
  const take = (at: number, revision: number) =>
    registry.take(
      { person: 'shop', source: 's', at, everyMs: 1000, units: [replica({ revision })] },
      100,
    )
  const outcomes = [take(100, 1), take(100, 2), take(99, 3), take(60_101, 4)]
  t.same(outcomes, ['taken', 'repeated', 'replayed', 'untimely'])
  t.match(atOnce(registry.units()), [{ revision: 1 }])
  t.end()
})

await t.test('a signer that fills the registry leaves room for the others', (t) => {
  const { registry, own, relayed } = setup({ unitsPerSignerMax: 200, unitsMax: 200 })
  const many = Array.from({ length: 201 }, (_one, at) => replica({ unit: `made-up-${at}` }))
  t.equal(relayed('flood', 0, many), 'full')
  t.equal(own(0), 'taken')
  t.equal(atOnce(registry.units()).length, 201)
  t.end()
})

await t.test('the view is complete when every relay is known, or after a while anyway', (t) => {
  const { registry, relayed } = setup()
  t.notOk(registry.isComplete(4999))
  relayed('edge', 5000, [replica()], 2)
  t.notOk(registry.isComplete(5000))
  t.ok(registry.isComplete(35_000))
  relayed('edge', 6000, [replica({ unit: 'shop-2' })], 2)
  t.ok(registry.isComplete(6000))
  t.end()
})

await t.test('a killed unit that returns with more or fewer prefixes takes its own place', (t) => {
  const one = ['/prod/shop/']
  const both = ['/prod/shared/', '/prod/shop/']
  function isReplaced(reads: string[], next: Partial<ReplicaReport>, ranBeside = false): boolean {
    const { registry, own, statesAt } = setup()
    own(0, { run: 'a', reads })
    if (ranBeside) own(0, { run: 'b', ...next })
    own(2000, { run: 'c', ...next })
    t.equal(statesAt(5000)[0], 'silent')
    return atOnce(registry.units())[0]?.isReplaced === true
  }
  t.ok(isReplaced(one, { reads: both }))
  t.ok(isReplaced(both, { reads: one }))
  t.notOk(isReplaced(one, { reads: both }, true), 'another program has restarted')
  t.notOk(isReplaced(both, { reads: ['/prod/jobs/', '/prod/shared/'] }), 'it reads other paths')
  t.notOk(isReplaced(one, { reads: both, unit: 'jobs-1' }), 'it has another name')
  t.end()
})

await t.test(
  'a unit that returns with another prefix does not also replace a dead replica',
  (t) => {
    const both = ['/prod/shared/', '/prod/shop/']
    const { registry, own, statesAt } = setup()
    own(0, { unit: 'web-1', run: 'a', reads: ['/prod/shop/'] })
    own(0, { unit: 'web-2', run: 'b', reads: both })
    own(2000, { unit: 'web-1', run: 'c', reads: both })
    t.same(statesAt(5000).slice(0, 2), ['silent', 'silent'])
    const replaced = atOnce(registry.units()).filter(({ isReplaced }) => isReplaced === true)
    t.same(
      replaced.map(({ unit }) => unit),
      ['web-1'],
    )
    t.end()
  },
)
