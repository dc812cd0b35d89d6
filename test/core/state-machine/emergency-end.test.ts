// @integration
/** Whatever people do in between: no emergency outlives its time without somebody who stands behind it. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { casesOf } from '../../support/property-seed.js'
import { activeEmergency, operators, harnessOf } from '../../support/state-machine/emergencies.js'
import { day, hour, minute, type StateMachineHarness } from '../../support/state-machine/harness.js'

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
function play(harness: StateMachineHarness, events: readonly Event[]): readonly string[] {
  const emergencies: string[] = []
  for (const [value, each] of events.entries()) {
    switch (each.does) {
      case 'wait':
        harness.tick(each.ms)
        break
      case 'ratify': {
        const changeId = emergencies[each.which]
        if (changeId === undefined) break
        for (const by of each.by) harness.decide('ratify', by, changeId)
        break
      }
      case 'break':
        emergencies.push(activeEmergency(harness, valuesAt(each.paths, value)))
        break
      case 'write':
        harness.carry({ by: 'alice', set: valuesAt(each.paths, value) }, operators)
    }
  }
  harness.tick(minute)
  harness.tick(day)
  return emergencies
}

function valuesAt(at: readonly string[], value: number): Readonly<Record<string, number>> {
  return Object.fromEntries(at.map((path) => [path, 100 + value]))
}

function contentAt(harness: StateMachineHarness, path: string, revision: number): unknown {
  const writes = harness.machine.reads.history(path, { limit: 99 })
  return writes.find(({ modRevision }) => modRevision === revision)?.content ?? { kind: 'deleted' }
}

await t.test('each was ratified, or undone exactly, or is written over', (t) => {
  const seen = new Set<string>()
  const holds = (events: readonly Event[]): void => {
    const harness = harnessOf()
    for (const changeId of play(harness, events)) {
      const { state, review, activation, closed } = harness.change(changeId)
      const written = activation?.written ?? []
      seen.add(review?.state ?? state)
      if (state === 'ROLLED_BACK') {
        for (const { path, previousModRevision } of written) {
          const now = contentAt(harness, path, closed?.index ?? 0)
          assert.deepEqual(now, contentAt(harness, path, previousModRevision))
        }
      } else if (review?.state === 'overdue') {
        assert.ok(written.some(({ path, modRevision }) => harness.modRevision(path) > modRevision))
      } else {
        assert.equal(review?.state, 'ratified')
      }
    }
    assert.equal(harness.machine.timedPending().pending, false)
  }
  fc.assert(fc.property(fc.array(event, { maxLength: 8 }), holds), { numRuns: casesOf(90) })
  t.same([...seen].sort(), ['ROLLED_BACK', 'overdue', 'ratified'])
  t.end()
})
