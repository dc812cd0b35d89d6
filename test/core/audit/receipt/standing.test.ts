// @integration
/** A receipt proves a use by its standing approval, and an end by the change that was signed with it. */
import t from 'tap'
import { parseTrustPolicy, renderTrustPolicy } from '../../../../src/core/audit/index.js'
import {
  checkReceipt,
  provenSigners,
  renderReceipt,
  type Receipt,
  type Trust,
} from '../../../../src/core/audit/receipt/index.js'
import { checkNamedFile, trustInPolicy } from '../../../../src/tasks/verify-log/index.js'
import { forgedUses, honestEnds, honestUses } from './standing-cases.js'

const uses = await honestUses()
const ends = await honestEnds()

function trustIn({ proof }: Receipt): Trust {
  return { kind: 'genesis', clusterId: proof.checkpoint.origin.split('/')[1] ?? '' }
}

function outcome(receipt: Receipt, trust = trustIn(receipt)): string {
  const { verdict, findings } = checkReceipt(receipt, trust)
  return `${verdict}: ${findings.findLast((each) => each.verdict === verdict)?.found ?? ''}`
}

function shown(receipt: Receipt): string {
  const file = { name: 'file', bytes: Buffer.from(renderReceipt(receipt)) }
  return checkNamedFile(file, trustIn(receipt)).lines.join('\n')
}

await t.test('uses and ends are proven from genesis', async (t) => {
  for (const [name, receipt] of Object.entries({ ...uses, ...ends }))
    t.match(outcome(receipt), /^valid: .* proven from genesis/, name)
})

await t.test(
  'all nodes and the author together prove nothing that the quorum has not signed',
  async (t) => {
    for (const { name, receipt, verdict, why } of await forgedUses())
      t.match(outcome(receipt), new RegExp(`^${verdict}: .*${why.source}`), name)
  },
)

await t.test('what returns is the value beneath all that is over', async (t) => {
  const { withoutGrant, extended, rolledBackOverEnded, overRollout, rolledBackOverChoice } = ends
  for (const receipt of [
    withoutGrant,
    extended,
    rolledBackOverEnded,
    overRollout,
    rolledBackOverChoice,
  ]) {
    const { written = [] } = checkReceipt(receipt, trustIn(receipt)).change?.takenBack ?? {}
    t.same(
      written.map(({ content }) => content),
      [{ kind: 'value', value: 'first' }, { kind: 'deleted' }],
    )
  }
})

await t.test(
  'a receipt says who chose under whose approval, and tells an end from a rollback',
  async (t) => {
    t.match(
      shown(uses.choice),
      /chosen by bob under the standing approval routine \(change \w+, approved by bob, carol\)/,
    )
    t.match(shown(uses.form), 'by agent, approved by dave under the standing approval images')
    t.match(shown(ends.running), /active since .*, for 1h/)
    for (const receipt of [uses.ended, ends.overRollout]) {
      t.match(shown(receipt), /^ended at index/m)
      t.notMatch(shown(receipt), /roll/)
    }
    t.match(shown(uses.rolledBack), /^rolled back at index/m)
  },
)

await t.test('a trust policy refuses uses, also where a rollback restores one', async (t) => {
  const strictTrust = (receipt: Receipt): Trust => {
    const nodes = provenSigners(receipt, trustIn(receipt))
    const text = nodes === null ? '' : renderTrustPolicy({ ...nodes, refusesStanding: true })
    return trustInPolicy('policy', Buffer.from(text))
  }
  const refusing = (receipt: Receipt): string => outcome(receipt, strictTrust(receipt))
  for (const [name, receipt] of Object.entries(uses))
    t.match(refusing(receipt), /^undecided: the trust policy refuses/, name)
  for (const [name, receipt] of Object.entries(ends)) t.match(refusing(receipt), /^valid/, name)
  const file = { name: 'use', bytes: Buffer.from(renderReceipt(uses.ended)) }
  t.match(checkNamedFile(file, strictTrust(uses.ended)).failure?.details['next'], 'refuse standing')
  t.match(parseTrustPolicy(Buffer.from('quorum none\nrefuse uses\n')), {
    why: 'line 2: a refuse line is: refuse standing',
  })
})
