/** A stage that cures failing replicas passes without the rest of its time. */
import t from 'tap'
import { replicaReportsTrigger } from '../../../../src/core/approval/index.js'
import { curedText } from '../../../../src/domain/rollouts/words/index.js'
import type { JsonObject } from '../../../../src/core/signing/index.js'
import { minute, outcome, second } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { approved } from '../../../support/state-machine/required-rollouts.js'
import {
  reported,
  selecting,
  stages,
  tally,
  withDetectors,
} from '../../../support/state-machine/tallies.js'

const cured = { cured: true }

function started(level = 16) {
  const harness = new ReceiptHarness(withDetectors(reported), level)
  harness.tick(minute)
  const changeId = approved(harness, { set: { '/prod/a': 2 }, stages })
  harness.tick(second)
  const say = (node: number, fields?: JsonObject) => outcome(tally(harness, node, changeId, fields))
  for (const node of [1, 2]) say(node, selecting(['shop-1']))
  return {
    harness,
    changeId,
    say,
    mayPassEarly: () => harness.machine.reads.delivered(changeId)?.mayPassEarly,
    stageAfter: (ms: number) => {
      harness.tick(ms)
      return harness.change(changeId).rollout?.stage
    },
  }
}

await t.test('the cures of a majority end one stage at the next Tick', async (t) => {
  const { harness, changeId, say, mayPassEarly, stageAfter } = started()
  for (const node of [1, 2]) say(node)
  say(1, cured)
  t.equal(say(1, { ...cured, since: 1 }), 'REPLAYED')
  t.equal(stageAfter(second), 0, 'one node shortens nothing')
  t.ok(mayPassEarly())
  say(2, cured)
  t.notOk(mayPassEarly())
  t.match(harness.machine.timedPending(), { pending: true, next: harness.now + 1 })
  t.equal(stageAfter(1), 1)
  t.equal(stageAfter(second), 1, 'the next stage needs its own evidence')
  t.match(curedText(harness.change(changeId).rollout ?? { moves: [] }), /^Stage 1 passed early/)
})

await t.test('a stage that lasted its time is not called short', async (t) => {
  const { harness, changeId, say, mayPassEarly, stageAfter } = started()
  harness.tick(10 * minute)
  t.notOk(mayPassEarly())
  for (const node of [1, 2]) say(node, cured)
  t.equal(stageAfter(1), 1)
  t.equal(harness.change(changeId).rollout?.moves[0]?.cured, undefined)
})

await t.test('blame and a freeze hold a stage that has cured', async (t) => {
  for (const hold of ['blame', 'freeze']) {
    const { harness, changeId, say, mayPassEarly, stageAfter } = started()
    const freeze = {
      paths: ['/prod/**'],
      from: harness.now,
      until: harness.now + minute,
      reason: 'Sale',
    }
    if (hold === 'blame') harness.detect('detector-3', changeId, { trigger: replicaReportsTrigger })
    else approved(harness, { set: { '/sys/freezes/sale': freeze } })
    t.notOk(mayPassEarly())
    for (const node of [1, 2]) say(node, cured)
    t.equal(stageAfter(second), 0, hold)
    t.equal(stageAfter(2 * minute), 0, 'the cures are too old by then')
    t.ok(mayPassEarly())
  }
})

await t.test('only a pass at feature level 16 can tell of a cure', async (t) => {
  const old = started(15)
  t.notOk(old.mayPassEarly())
  t.equal(old.say(1, cured), 'BODY_INVALID')
  const { say } = started()
  t.equal(say(1, { cured: false }), 'BODY_INVALID')
  t.equal(say(1, { ...selecting(['shop-2']), ...cured }), 'BODY_INVALID')
})
