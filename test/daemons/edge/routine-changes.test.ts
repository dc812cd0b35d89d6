// @slow
/** However choices, temporary changes, stages and rollbacks pile up, verifying readers and edges have what a node has. */
import { deepStrictEqual, strictEqual } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import { Proofs } from '../../../src/client/api/proofs.js'
import { ProvenCursor } from '../../../src/client/api/proven-cursor.js'
import { withDelivery } from '../../../src/daemons/edge/rollouts.js'
import { EdgeView } from '../../../src/daemons/edge/view.js'
import { encodeCanonical } from '../../../src/core/signing/index.js'
import {
  chosen,
  flag,
  looser,
  pass,
  replicas,
  routineHarness,
} from '../../core/audit/receipt/standing-cases.js'
import { casesOf } from '../../support/property-seed.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import { day, group, hour, json, minute } from '../../support/state-machine/harness.js'
import { quorum, type ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { canary, everybody } from '../../support/state-machine/required-rollouts.js'
import {
  routineHarness as storyHarness,
  RoutineScene,
} from '../../support/state-machine/routine-scene.js'
import { standingStories } from '../../support/state-machine/standing-stories.js'
import { temporaryStories } from '../../support/state-machine/temporary-stories.js'

const acts = fc.record({
  act: fc.constantFrom(
    'choose',
    'choose',
    'approve',
    'approve',
    'stage',
    'urge',
    'regroup',
    'loosen',
    'undo',
    'undo',
    'end',
    'resume',
  ),
  set: fc.constantFrom(
    { [flag]: 'on' },
    { [flag]: 'off' },
    { [replicas]: 2 },
    { [flag]: null },
    { [flag]: 'off', [replicas]: 3 },
  ),
  end: fc.constantFrom({}, { lasts: '6m' }, { lasts: '25m' }, { lasts: '2d' }),
  /** How many changes ago the one is that the act is about. */
  back: fc.integer({ min: 1, max: 3 }),
  waitMs: fc.constantFrom(0, 0, minute, 7 * minute, 16 * minute, 21 * minute, day),
})
type Act = typeof acts extends fc.Arbitrary<infer One> ? One : never

/** Many of these acts are refused, which does no harm. */
function play(harness: ReceiptHarness, script: readonly Act[]): void {
  const ids: string[] = []
  for (const { act, set, end, back, waitMs } of script) {
    const propose = (fields: object, approvers: readonly string[]): void => {
      const { changeId } = harness.propose({ by: 'alice', set, ...end, ...fields })
      for (const by of approvers) harness.approve(by, changeId)
      if (harness.state(changeId) !== 'none') ids.push(changeId)
    }
    const earlier = ids.at(-back) ?? ids[0] ?? harness.newChangeId()
    const oncall = group('oncall', ['alice', 'bob', 'dave', 'erin'].slice(0, back + 1))
    if (act === 'choose') propose({ standing: 'routine' }, [])
    if (act === 'approve') propose({}, quorum)
    if (act === 'stage') propose({ stages: [canary, everybody] }, quorum)
    if (act === 'urge') propose(emergency(set), ['bob'])
    if (act === 'regroup') propose({ set: { '/sys/groups/oncall': json(oncall) } }, quorum)
    if (act === 'loosen') propose({ set: looser(15 - back) }, quorum)
    if (act === 'undo') for (const by of quorum) harness.askRollback(by, earlier)
    if (act === 'end') harness.withdraw('bob', earlier)
    if (act === 'resume') for (const by of quorum) harness.steer('resume', by, earlier)
    if (waitMs > 0) pass(harness, waitMs)
  }
}

const proofsOf = ({ genesis }: ReceiptHarness): Proofs =>
  new Proofs({ genesis: encodeCanonical(json(genesis)) })
const inCanary = { unit: 'one', labels: [{ name: 'canary', value: 'yes' }] }

/** Throws unless each kind of reader verifies all that it is sent, and an edge ends with the values of the node. */
async function follow(harness: ReceiptHarness): Promise<void> {
  harness.certify()
  const { machine } = harness
  const proofs = proofsOf(harness)
  const edge = new EdgeView([])
  for (const audience of ['every-stage', inCanary, undefined] as const) {
    const isEdge = audience === 'every-stage'
    const cursor = new ProvenCursor(1, '/', proofs, isEdge)
    const batches = [...machine.writtenSince(1, '/', audience)]
    for (const [at, batch] of batches.entries()) {
      const receipt = await harness.receiptBytes(batch.changeId)
      const more = batches[at + 1]?.revision === batch.revision
      strictEqual(String(cursor.takes({ kind: 'batch', more, ...batch, receipt })), 'true')
      const delivery = machine.reads.delivered(batch.changeId)?.delivery
      if (isEdge) edge.apply(withDelivery(batch, delivery?.stages && delivery))
    }
    if (isEdge) continue
    for (const path of new Set(batches.flatMap(({ written }) => written.map((one) => one.path)))) {
      const entry = machine.reads.get(path, audience)
      deepStrictEqual(edge.get(path, audience)?.content, entry?.content)
      if (entry) proofs.checkEntry(entry, proofs.open(await harness.receiptBytes(entry.changeId)))
    }
  }
}

await t.test('readers follow every story of the state machine', async (t) => {
  for (const [title, , tell] of [...standingStories, ...temporaryStories]) {
    const harness = storyHarness()
    tell(new RoutineScene(harness, 'shop'))
    await t.resolves(follow(harness), title)
  }
})

await t.test(
  'property: every watch and every value verifies, inside and outside a stage',
  async (t) => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(acts, { minLength: 1, maxLength: 16, size: 'max' }),
        async (script) => {
          const harness = routineHarness()
          play(harness, script)
          await follow(harness)
        },
      ),
      { numRuns: casesOf(15) },
    )
    t.pass('no story was refused')
  },
)

await t.test(
  'a watch marks an end, and notices that the change before it was withheld',
  async (t) => {
    const harness = routineHarness()
    const from = harness.index
    const changeId = chosen(harness, { [flag]: 'off' }, { lasts: '1h' })
    pass(harness, hour)
    harness.certify()
    const receipt = await harness.receiptBytes(changeId)
    const cursor = new ProvenCursor(from, '/prod/', proofsOf(harness))
    const batches = [...harness.machine.writtenSince(from, '/prod/')]
    const taken = [...batches.slice(1), ...batches].map((batch) => {
      const answer = cursor.takes({ kind: 'batch', more: false, ...batch, receipt })
      return answer === true ? cursor.marks : /left out/.test(String(answer))
    })
    t.strictSame(taken, [true, {}, { isRollback: true, isEnd: true }])
  },
)
