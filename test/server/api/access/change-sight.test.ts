/** A change that ever wanted to write what is closed is closed as a whole, and nothing says that it is there. */
import t from 'tap'
import { configFor, everybody, nodeFor } from '../../../../src/server/api/access/index.js'
import type { ConfigReads } from '../../../../src/server/node/ports/index.js'
import { LiveUpdates } from '../../../../src/server/api/status-port/page/live.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { json, signerOf } from '../../../support/state-machine/harness.js'
import { approved, rolloutHarness } from '../../../support/state-machine/required-rollouts.js'
import { FakeNode, openedAt } from '../../../support/fake-admin-node.js'
import { warnOfHidingRevision } from '../../../../src/domain/queries/index.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

const quorum = ['bob', 'carol']
const secret = '/prod/secret/limit'

function setup(harness = new AuditHarness({}, 8), glob = '/prod/secret/**') {
  const closed = { paths: [glob], people: ['alice'], groups: [] }
  const set = { '/sys/readers/secret': json(closed) }
  harness.carry({ by: 'alice', set, kind: 'policy' }, quorum)
  const node = Object.assign(new FakeNode(), { machine: harness.machine })
  const { reads } = harness.machine
  Object.defineProperty(node, 'present', {
    value: { clusterId: () => harness.clusterId, ...reads },
  })
  const forNobody = nodeFor(node, everybody)
  const ask = async (query: (reads: ConfigReads) => unknown) =>
    (await forNobody.read('local', query)).value
  return { harness, node, forNobody, ask }
}

await t.test('a revision that was superseded stays closed', async (t) => {
  const { harness, ask } = setup()
  const { changeId } = harness.propose({ by: 'alice', set: { [secret]: 'hidden' } })
  harness.revise(changeId, { by: 'alice', set: { '/prod/open': 1 } })
  const refused = { code: 'TOKEN_NEEDED', details: { changeId } }
  await t.rejects(
    ask((reads) => reads.change(changeId)),
    refused,
  )
  const listed = await ask((reads) => reads.changes({ limit: 10 }))
  t.notMatch(JSON.stringify(listed), changeId)
})

await t.test('such a revision is warned of, and does not hide the receipt', async (t) => {
  const harness = new ReceiptHarness({}, 15)
  const { node } = setup(harness)
  const { changeId } = harness.propose({ by: 'alice', set: { [secret]: 'hidden' } })
  harness.revise(changeId, { by: 'alice', set: { '/prod/open': 1 } })
  t.match(warnOfHidingRevision(harness.machine.reads, harness.change(changeId)), [secret])
  for (const by of quorum) harness.approve(by, changeId)
  const closed = harness.activated({ [secret]: 1, '/prod/other': 1 })
  const admit = async (id: string) =>
    configFor(node, everybody).admitReceipt(id, await harness.receiptBytes(id))
  await t.resolves(admit(changeId))
  await t.rejects(admit(closed), { code: 'TOKEN_NEEDED' })
})

await t.test('a refusal does not name what the change writes', async (t) => {
  const { harness, ask } = setup()
  const { changeId } = harness.propose({ by: 'alice', set: { [secret]: 1 } })
  const thrown = await ask((reads) => reads.change(changeId)).catch((error: unknown) => error)
  t.match(thrown, { code: 'TOKEN_NEEDED' })
  t.notMatch(JSON.stringify([thrown, (thrown as Error).message]), 'secret')
})

await t.test('nobody gets a closed change explained by a preview that names it', async (t) => {
  const { harness, ask } = setup()
  const { changeId } = harness.propose({ by: 'alice', set: { [secret]: 1 } })
  const forged = harness.proposeCommand({
    by: 'bob',
    changeId,
    revision: 2,
    previousDigest: '0'.repeat(64),
    set: { '/prod/open': 1 },
    signer: signerOf('stranger'),
  })
  await t.rejects(
    ask((reads) => reads.preview(forged)),
    { code: 'TOKEN_NEEDED' },
  )
})

await t.test(
  'the live view goes on when something closed is changed, and is silent about it',
  async (t) => {
    const { harness, forNobody: node } = setup()
    const clock = () => ({ nowMs: openedAt, tickMs: 10 })
    const teller = new LiveUpdates({ node, signals: undefined, response: undefined, clock })
    const { changeId: closed } = harness.propose({ by: 'alice', set: { [secret]: 1 } })
    const { changeId: open } = harness.propose({ by: 'alice', set: { '/prod/open': 1 } })
    const { whole, news } = await teller.look({
      touched: new Set([closed, open]),
      needsSnapshot: true,
    })
    t.match(JSON.parse(news), { changes: [{ changeId: open }] })
    // The glob of the restriction is public, and its change's row names it.
    t.notMatch(`${whole ?? ''} ${news}`, /secret\/(?!\*\*)|\+ limit/)
    t.notMatch(`${whole ?? ''} ${news}`, closed)
  },
)

await t.test('a short page does not cost a look for each thing that is closed', async (t) => {
  const { harness, node } = setup()
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/open': 1 } })
  for (let count = 0; count < 60; count++) harness.propose({ by: 'bob', set: { [secret]: count } })
  let looks = 0
  const { reads } = harness.machine
  const counting: typeof reads = {
    ...reads,
    changes: (filter) => {
      looks++
      return reads.changes(filter)
    },
  }
  node.read = (_consistency, query) => Promise.resolve({ value: query(counting), revision: 1 })
  const { value } = await nodeFor(node, everybody).read('local', (seen) =>
    seen.changes({ limit: 1 }),
  )
  t.match(value, [{ changeId }])
  t.equal(value.length, 1)
  t.equal(looks, 1)
})

await t.test('a preview of a promotion does not confirm a guess of its source', async (t) => {
  const { harness, ask } = setup(rolloutHarness({}), '/staging/**')
  approved(harness, { set: { '/staging/a': 1 } })
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 1 } })
  const revising = { changeId, revision: 2, previousDigest: harness.change(changeId).contentDigest }
  for (const fields of [{}, revising]) {
    for (const guess of [1, 2]) {
      const forged = harness.proposeCommand({ by: 'alice', set: { '/live/a': guess }, ...fields })
      await t.rejects(
        ask((reads) => reads.preview(forged)),
        { code: 'TOKEN_NEEDED', details: { path: '/staging/a' } },
      )
    }
  }
})
