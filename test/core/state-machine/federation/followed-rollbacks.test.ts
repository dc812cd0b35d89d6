// @integration
/** The rollback of a change that has arrived, after the document of its source was changed. */
import t from 'tap'
import type { FederatedCluster } from '../../../../src/core/approval/index.js'
import { documentOf, follow, proofOf, usQuorum } from '../../../support/state-machine/federation.js'
import { outcome } from '../../../support/state-machine/harness.js'
import { carriedChange, rollBackIn, sourceNamed } from './rolled-back-source.js'

type Update = (before: FederatedCluster, index: number) => Partial<FederatedCluster>

const updates: Readonly<Record<string, Update>> = {
  'an approver is removed': ({ people }) => ({
    people: people.filter(({ person }) => person !== 'bob'),
  }),
  'more approvals are needed': () => ({ need: 3 }),
  'its paths are no longer carried': (_, since) => ({
    carry: [{ from: '/staging/', to: '/staging/' }],
    since,
  }),
}

for (const [what, update] of Object.entries(updates)) {
  await t.test(`a rollback follows from level 19 on, also after ${what}`, async (t) => {
    for (const level of [18, 19]) {
      const { eu, us, rollBack, bringRollback } = await carriedChange(level)
      follow(us, documentOf(eu, update(documentOf(eu), eu.index)))
      const back = bringRollback(await rollBack())
      t.match(outcome(back), level === 19 ? 'OPEN' : /^ORIGIN_/)
      if (level === 18) continue
      t.equal(us.value('/prod/limit'), 25, 'it waits for the approvals here')
      for (const by of usQuorum) us.approve(by, back.changeId)
      t.equal(us.value('/prod/limit'), undefined)
    }
  })
}

await t.test('a majority of the nodes there must certify the rollback', async (t) => {
  const { eu, us, changeId, rollBack, bringRollback } = await carriedChange(19)
  const active = await proofOf(eu, changeId)
  t.equal(outcome(bringRollback(active)), 'ORIGIN_INVALID', 'it is active there')
  const proof = await rollBack()
  t.equal(outcome(bringRollback({ ...active, state: proof.state })), 'ORIGIN_INVALID')
  const nodes = documentOf(eu).nodes.map((node) => ({ ...node, cosignerKey: node.logKey }))
  follow(us, documentOf(eu, { nodes }))
  t.equal(outcome(bringRollback(proof)), 'ORIGIN_INVALID', 'other nodes have signed')
})

await t.test('another cluster under the same name rolls back nothing of the first', async (t) => {
  const { us, changeId, bringRollback } = await carriedChange(19)
  const other = sourceNamed('other', 19)
  follow(us, documentOf(other))
  t.equal(other.activated({ '/prod/limit': 25 }), changeId)
  t.equal(outcome(bringRollback(await rollBackIn(other, changeId))), 'ORIGIN_INVALID')
})

await t.test('a rollback cannot claim a time, for which a rule may ask less', async (t) => {
  for (const level of [18, 19]) {
    const { rollBack, bringRollback } = await carriedChange(level)
    const back = bringRollback(await rollBack(), { stood: '24h' })
    t.equal(outcome(back), level === 19 ? 'ORIGIN_INVALID' : 'OPEN')
  }
})
