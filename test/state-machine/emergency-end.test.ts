/** Whatever people do in between: no emergency outlives its time without somebody who stands behind it. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { casesOf } from '../support/property-seed.js'
import { broken, operators, worldOf } from '../support/state-machine/emergencies.js'
import { day, hour, minute, type World } from '../support/state-machine/harness.js'

const paths = fc.subarray(['/prod/a', '/prod/b'], { minLength: 1 })

const event = fc.oneof(
  fc.record({ does: fc.constant('break' as const), paths }),
  fc.record({ does: fc.constant('write' as const), paths }),
  fc.record({
    does: fc.constant('ratify' as const),
    which: fc.nat(1),
    by: fc.subarray(['carol', 'dave', 'erin'], { minLength: 1 }),
  }),
  fc.record({ does: fc.constant('wait' as const), ms: fc.constantFrom(minute, 9 * hour, day) }),
)

type Event = typeof event extends fc.Arbitrary<infer Each> ? Each : never

/** Ids of the emergencies, after the time of all is over. */
function play(world: World, events: readonly Event[]): readonly string[] {
  const emergencies: string[] = []
  for (const [value, each] of events.entries()) {
    switch (each.does) {
      case 'wait':
        world.tick(each.ms)
        break
      case 'ratify': {
        const changeId = emergencies[each.which]
        if (changeId === undefined) break
        for (const by of each.by) world.decide('ratify', by, changeId)
        break
      }
      case 'break':
        emergencies.push(broken(world, valuesAt(each.paths, value)))
        break
      case 'write':
        world.carry({ by: 'alice', set: valuesAt(each.paths, value) }, operators)
    }
  }
  world.tick(minute)
  world.tick(day)
  return emergencies
}

function valuesAt(at: readonly string[], value: number): Readonly<Record<string, number>> {
  return Object.fromEntries(at.map((path) => [path, 100 + value]))
}

function contentAt(world: World, path: string, revision: number): unknown {
  const writes = world.machine.reads.history(path, { limit: 99 })
  return writes.find(({ modRevision }) => modRevision === revision)?.content ?? { kind: 'deleted' }
}

await t.test('each was ratified, or undone exactly, or is written over', (t) => {
  const seen = new Set<string>()
  const holds = (events: readonly Event[]): void => {
    const world = worldOf()
    for (const changeId of play(world, events)) {
      const { state, review, activation, closed } = world.change(changeId)
      const written = activation?.written ?? []
      seen.add(review?.state ?? state)
      if (state === 'ROLLED_BACK') {
        for (const { path, previousModRevision } of written) {
          const now = contentAt(world, path, closed?.index ?? 0)
          assert.deepEqual(now, contentAt(world, path, previousModRevision))
        }
      } else if (review?.state === 'overdue') {
        assert.ok(written.some(({ path, modRevision }) => world.modRevision(path) > modRevision))
      } else {
        assert.equal(review?.state, 'ratified')
      }
    }
    assert.equal(world.machine.timedPending().pending, false)
  }
  fc.assert(fc.property(fc.array(event, { maxLength: 8 }), holds), { numRuns: casesOf(90) })
  t.same([...seen].sort(), ['ROLLED_BACK', 'overdue', 'ratified'])
  t.end()
})
