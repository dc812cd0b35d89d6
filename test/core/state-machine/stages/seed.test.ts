/** No person can work out beforehand which replicas a stage will reach. */
import t from 'tap'
import { featureLevelPath, type Stage } from '../../../../src/core/approval/index.js'
import { isReached } from '../../../../src/core/approval/delivery.js'
import { deliveryIn } from '../../../../src/core/audit/receipt/index.js'
import { withDelivery } from '../../../../src/daemons/edge/rollouts.js'
import { EdgeView } from '../../../../src/daemons/edge/view.js'
import { minute, type ProposeFields } from '../../../support/state-machine/harness.js'
import { quorum, ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { approvedBy } from '../../../support/state-machine/replacements.js'
import { replicas } from '../../../support/state-machine/staged-changes.js'

const path = '/prod/a'
const stages: readonly Stage[] = [30, 60, 100].map((share) => ({ share, bake: '5m' }))
const staged: ProposeFields = { by: 'alice', set: { [path]: 2 }, stages }

function harnessAt(level: number): ReceiptHarness {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '5m' }, rollback } }, level)
  harness.tick(minute)
  return harness
}

const reachedIn = (reads: Pick<EdgeView, 'get'>): readonly string[] =>
  replicas.filter((one) => reads.get(path, one) !== undefined).map(({ unit }) => unit)

const reachedById = (changeId: string, stage: number): readonly string[] =>
  replicas.filter((one) => isReached(stages, stage, changeId, one)).map(({ unit }) => unit)

/** Returns the replicas of the first stage. The clock of the second node does not move log time, but it is signed. */
function firstStage({
  fields = {},
  approvers = quorum,
  padding = 0,
  aheadMs = 0,
}): readonly string[] {
  const harness = harnessAt(16)
  const changeId = approvedBy(harness, { ...staged, ...fields, activate: 'manual' }, approvers)
  const ms = harness.now + minute
  harness.apply(
    harness.tickCommand([
      { node: 'node-1', ms },
      { node: 'node-2', ms: ms + aheadMs },
    ]),
  )
  for (let n = 0; n < padding; n++) harness.skip()
  harness.activate('alice', changeId)
  return reachedIn(harness.machine.reads)
}

await t.test(
  'the signatures of the nodes decide the units, and nothing that people send',
  async (t) => {
    const usual = firstStage({})
    t.same(firstStage({ fields: { changeId: 'e7'.repeat(16), title: 'Chosen' } }), usual)
    t.same(firstStage({ approvers: quorum.toReversed() }), usual)
    t.same(firstStage({ padding: 3 }), usual)
    t.notSame(firstStage({ aheadMs: 1 }), usual)
  },
)

await t.test(
  'a Tick is in the audit log while a staged change is open, so a replay finds the seed',
  async (t) => {
    for (const [fields, leaves] of [
      [staged, 1],
      [{ by: 'alice' }, 0],
    ] as const) {
      const harness = harnessAt(16)
      harness.propose(fields)
      harness.tick()
      t.equal(harness.tick().leaves.length, leaves)
    }
  },
)

await t.test('a rollout that began below level 16 keeps its units after the raise', async (t) => {
  const harness = harnessAt(15)
  const { changeId } = harness.carry(staged, quorum)
  harness.activated({ [featureLevelPath]: 16 }, { kind: 'node' })
  t.same(reachedIn(harness.machine.reads), reachedById(changeId, 0))
  harness.tick()
  harness.tick(5 * minute)
  t.same(reachedIn(harness.machine.reads), reachedById(changeId, 1))
})

await t.test(
  'an edge takes the seed from the receipt, unless it began the rollout without it',
  async (t) => {
    const harness = harnessAt(16)
    const { changeId } = harness.carry(staged, quorum)
    harness.tick()
    harness.tick(5 * minute)
    harness.certify()
    const proven = deliveryIn(await harness.receipt(changeId), changeId)
    const edge = new EdgeView([])
    const upgraded = new EdgeView([])
    for (const batch of harness.machine.writtenSince(0, '/prod/', 'every-stage')) {
      edge.apply(withDelivery(batch, proven))
      const isOld = upgraded.latest === null
      upgraded.apply(withDelivery(batch, isOld && proven ? { ...proven, seed: undefined } : proven))
    }
    t.same(reachedIn(edge), reachedIn(harness.machine.reads))
    t.notSame(reachedIn(edge), reachedById(changeId, 1))
    t.same(reachedIn(upgraded), reachedById(changeId, 1))
  },
)
