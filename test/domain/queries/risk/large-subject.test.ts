// @slow
/** In a large configuration the subject of an analysis is read in small steps, stays bounded, and has what matters. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { analysesWith } from '../../../../src/server/node/analysis/analyses.js'
import { assess } from '../../../../src/domain/risk/index.js'
import { encodeDetached, type Json } from '../../../../src/core/signing/index.js'
import { AuditHarness, quorum } from '../../../support/state-machine/audit-harness.js'
import { storedCopyOf } from '../../../core/state-machine/stored-copy.js'
import { minute } from '../../../support/state-machine/harness.js'

const harness = new AuditHarness(
  {
    prod: {
      bake: { for: '1s' },
      rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
    },
  },
  11,
)
harness.tick(minute)

const hundredsOf = (folder: string, from: number, value: Json): Record<string, Json> =>
  Object.fromEntries(
    Array.from({ length: 200 }, (_, n) => [`${folder}/key-${from + n}-weight`, value]),
  )
function carry(set: Record<string, Json>) {
  const carried = harness.carry({ by: 'alice', set }, quorum)
  // Its bake begins with one Tick and ends with the next.
  harness.tick(minute)
  harness.tick(minute)
  return carried
}

// A large change that was rolled back, then an import that is larger than all budgets.
carry(hundredsOf('/prod/old', 0, 1))
const failed = carry(hundredsOf('/prod/old', 0, 2))
carry(hundredsOf('/prod/old', 0, 1))
const small = carry({ '/prod/zone/pool_min': 2, '/prod/zone/pool_max': 8 })
const rival = harness.propose({ by: 'carol', set: { '/prod/zone/pool_min': 3 } })
for (let from = 10_000; from < 18_000; from += 200) carry(hundredsOf('/prod/flat', from, 5))
for (let n = 0; n < 110; n++) {
  harness.propose({ by: n % 2 === 0 ? 'alice' : 'bob', set: { [`/prod/new/${n}`]: n } })
}
const { bytes, ...detached } = encodeDetached('x'.repeat(80_000), '11'.repeat(16))
const ops = [{ action: 'put', path: '/prod/zone/banner', detached }] as const
harness.carry({ by: 'alice', ops, detached: [bytes] }, quorum)
harness.tick(minute)
harness.tick(minute)

const proposal = (set: Record<string, Json>) => harness.proposeCommand({ by: 'alice', set })
const subjectOf = (set: Record<string, Json>) =>
  atOnce(harness.machine.reads.proposedSubject(proposal(set)))!
const findingsOf = (set: Record<string, Json>) =>
  assess(subjectOf(set), analysesWith([]), 'test').findings
const rules = (set: Record<string, Json>) => findingsOf(set).map(({ ruleId }) => ruleId)

await t.test('each step reads a few records, and a second subject hardly any', async (t) => {
  const { machine, take } = await storedCopyOf(harness)
  const first = take(machine.reads.proposedSubject(proposal({ '/prod/shop/a': 1 })))
  t.ok(first.most <= 3, `${first.most} in one step`)
  t.ok(first.all < 8000, `${first.all} of the 16,000 values and writes`)
  const second = take(machine.reads.proposedSubject(proposal({ '/prod/shop/b': 1 })))
  t.ok(second.all < 10, String(second.all))
})

await t.test('an import does not push earlier changes out of sight', (t) => {
  t.match(findingsOf({ '/prod/old/key-7-weight': 2 }), [
    { ruleId: 'values.failed-before', message: failed.changeId.slice(0, 8) },
  ])
  const { history } = subjectOf({ '/prod/old/key-7-weight': 2 })
  t.match(
    history.find(({ changeId }) => changeId === failed.changeId),
    { isExcerpt: true, outcome: 'rolled-back', edits: { length: 1 } },
  )
  t.equal(history.find(({ changeId }) => changeId === small.changeId)?.edits.length, 2)
  t.end()
})

await t.test('neighbours and rivals are found wherever the path sorts', (t) => {
  t.same(rules({ '/prod/zone/pool_min': 9 }), ['conflict.same-path', 'quantity.relation'])
  t.match(subjectOf({ '/prod/zone/pool_min': 9 }).open, {
    length: 1,
    0: { changeId: rival.changeId },
  })
  t.same(rules({ '/prod/flat/key-17000-wieght': 5 }), ['values.name'])
  t.end()
})

await t.test('of a large neighbour only the name is passed on', (t) => {
  t.same(rules({ '/prod/zone/bannner': 'x' }), ['values.name'])
  const { configuration } = subjectOf({ '/prod/zone/other': 1 })
  t.equal(configuration.valueAt('/prod/zone/banner'), null)
  t.match(subjectOf({ '/prod/zone/banner': 'y' }).edits, [{ before: 'x'.repeat(80_000) }])
  t.end()
})

await t.test('the subject says what was left out', (t) => {
  t.same(subjectOf({ '/prod/zone/other': 1 }).limits, ['large-values', 'environment'])
  t.same(subjectOf({ '/prod/flat/other': 1 }).limits, ['folder', 'environment'])
  t.same(subjectOf({ '/dev/other': 1 }).limits, [])
  t.end()
})

await t.test('a snapshot that replaces the state ends the reading', async (t) => {
  const { machine } = await storedCopyOf(harness)
  const steps = machine.reads.proposedSubject(proposal({ '/prod/shop/a': 1 }))
  steps.next()
  const applied = { index: harness.index, digest: harness.machine.recomputeDigest() }
  machine.replaceState(harness.machine.records(), applied)
  t.same(steps.next(), { done: true, value: undefined })
})

await t.test('a preview and the record of blames do not read the latest changes', async (t) => {
  const { machine, readsOf } = await storedCopyOf(harness)
  t.ok(readsOf(() => machine.reads.preview(proposal({ '/prod/shop/a': 1 }))) < 10)
  t.ok(readsOf(() => machine.reads.blameRecord()) < 10)
})
