// @integration
/** A receipt proves a step by its standing approval, and by the change that approved the flag. */
import t from 'tap'
import { checkReceipt, type Receipt } from '../../../../src/core/audit/receipt/index.js'
import { comparedSteps, forgedSteps, honestSteps } from './flag-step-cases.js'

function outcome(receipt: Receipt): string {
  const [, clusterId = ''] = receipt.proof.checkpoint.origin.split('/')
  const { verdict, findings } = checkReceipt(receipt, { kind: 'genesis', clusterId })
  return `${verdict}: ${findings.findLast((each) => each.verdict === verdict)?.found ?? ''}`
}

await t.test(
  'steps are proven from genesis, also where a rollback or an end restores one',
  async (t) => {
    const honest = await honestSteps()
    for (const [name, receipt] of Object.entries(honest))
      t.match(outcome(receipt), /^valid: .* proven from genesis/, name)
    t.ok(honest.rolledBack.takenBack)
    t.ok(honest.abortedCreation.takenBack)
    t.ok(honest.restoredByEnd.takenBack)
    t.equal(honest.afterOthers.lineage?.before.length, 2, 'earlier steps are left out')
  },
)

await t.test(
  'all nodes and the author together prove no flag that a quorum has not signed',
  async (t) => {
    for (const { name, receipt, verdict, why } of await forgedSteps())
      t.match(outcome(receipt), new RegExp(`^${verdict}: .*${why.source}`), name)
  },
)

await t.test('a step is exactly its base with a listed share', async (t) => {
  for (const { name, receipt, isValid } of await comparedSteps())
    t.match(outcome(receipt), isValid ? /^valid/ : /^invalid: .*does not cover/, name)
})
