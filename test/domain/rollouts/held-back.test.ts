import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { queueKeyOf, queueOf, turnAt, ReplicaRegistry } from '../../../src/domain/rollouts/index.js'
import type { KnownReplica } from '../../../src/domain/rollouts/types.js'
import { failureOf } from '../../../src/domain/rollouts/stage-evidence.js'
import { evaluated, fleet, inTurn, plainChange, problem, replica } from './fleet.js'

const changes = [10, 20, 30, 40].map((index) => plainChange(index))

/** The state of a replica that holds back 10 and 20 with each change. A `!` marks the changes that would be rolled back. */
function verdicts(fields: Partial<KnownReplica>): string {
  const one = replica('shop-1', { revision: 30, heldBack: [10, 20], ...fields })
  return changes
    .map((change) => {
      const { standings, reporters, criteria } = evaluated(change, [one], ...changes)
      return `${standings[0]?.state ?? ''}${atOnce(failureOf(reporters, criteria)) === null ? '' : '!'}`
    })
    .join(' ')
}

await t.test('a unit refuses the changes that it holds back, and no other', async (t) => {
  t.equal(verdicts(problem('refused', 20)), 'refused! refused! applied pending')
  t.equal(verdicts(problem('refused', 40)), 'refused! refused! applied refused!')
  t.equal(verdicts(problem('failing', 30)), 'refused! refused! failing! failing')
})

await t.test('a skipped change is not applied, whatever the unit has taken since', async (t) => {
  t.equal(verdicts({ heldBack: [], skipped: [20] }), 'applied pending applied pending')
})

await t.test('a unit that lists nothing has not applied the change that it refuses', async (t) => {
  const states = verdicts({ heldBack: [], ...problem('refused', 20) }).split(' ')
  t.strictSame(states.slice(0, 3), ['applied', 'refused!', 'applied'])
})

await t.test('a unit that lists nothing, and has gone past what it refuses', async (t) => {
  const waiting = { revision: 30, ...problem('refused', 20), ...inTurn('waiting', 40) }
  const queued = changes.map((reach) => ({ reach, applied: 90 }))
  const queue = atOnce(queueOf(fleet(3, waiting), queued))
  t.strictSame(
    fleet(3).map((one) => turnAt(queue, queueKeyOf(one), 60_000).state),
    ['go', 'wait', 'wait'],
    'restarts in its turn',
  )

  const registry = new ReplicaRegistry({ startedAt: 0 })
  const refused = { kind: 'refused', revision: 20 } as const
  const seen: (string | undefined)[] = []
  for (let second = 1; second <= 10; second++) {
    const run = second === 1 ? 'first' : 'second'
    const units = [{ unit: 'shop-1', reads: ['/prod/'], revision: 30, run, problem: refused }]
    registry.take(
      { person: 'shop', everyMs: 1000, units, source: run, at: second * 1000 },
      second * 1000,
    )
    atOnce(registry.advance(second * 1000))
    seen.push(atOnce(registry.units())[0]?.problem?.kind)
  }
  t.ok(seen.includes('died'), 'is seen to crash')
})
