/** A new service whose first values come in two staged changes. */
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import {
  failureOf,
  Reach,
  selectionOf,
  type KnownReplica,
} from '../../../src/domain/rollouts/index.js'
import type { ReachedDelivery } from '../../../src/domain/rollouts/reach.js'
import { evaluated, fleet, naming, problem, rollout, replica } from './fleet.js'

/** The other change, which selects the replica at that revision. */
function other(index: number | null, fields: Partial<ReachedDelivery> = {}): Reach {
  const selections = index === null ? [] : [{ cutPpm: 0, units: ['a'], index }]
  const { delivery } = rollout({
    changeId: 'd'.repeat(32),
    moves: [{ index: 8 }],
    selections,
  }).change
  return new Reach({ delivery, paths: ['/prod/b'], addsValues: true, ...fields })
}

function failing(wellRevision: number): KnownReplica {
  const first = problem('failing', 11).problem
  const times = {
    lastAt: first.since,
    lifeMs: 0,
    healthyMs: 0,
    earliestRevision: 0,
    isRepeated: false,
  }
  const trouble = { first, revisions: [11], wellRevision, ...times }
  return replica('a', { revision: 11, problem: first, trouble })
}

function isBlamed(one: KnownReplica, second: Reach): boolean {
  const { reporters, criteria } = evaluated(rollout(naming('a')), [one], second)
  return atOnce(failureOf(reporters, criteria)) !== null
}

await t.test('a failure with a part of the first values counts against no change', (t) => {
  t.notOk(isBlamed(failing(0), other(null)), 'the rest has not come')
  t.notOk(isBlamed(failing(0), other(12)), 'the rest came too late')
  t.ok(isBlamed(failing(0), other(9)), 'it had all of them')
  t.ok(isBlamed(failing(5), other(null)), 'it has run well without the rest')
  t.ok(isBlamed(failing(0), other(null, { addsValues: false })), 'it lacks no value')
  t.ok(isBlamed(failing(0), other(null, { paths: ['/other/b'] })), 'it does not read the rest')
  t.ok(isBlamed(failing(0), other(null, { rolledBackAt: 9 })), 'the rest was rolled back')
  t.end()
})

await t.test('all changes select the same one of the units that run nothing yet', (t) => {
  for (const digit of ['1', '2', '3', '4']) {
    const reach = rollout({ changeId: digit.repeat(32) })
    const { reporters } = evaluated(reach, fleet(5, { revision: 0 }))
    t.same(atOnce(selectionOf(reach, reporters, 10))?.units, ['shop-0'])
  }
  t.end()
})
