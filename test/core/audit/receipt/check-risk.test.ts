/** If the rules of a change require a risk report, checking its receipt also checks the report. */
import t from 'tap'
import type { Tier } from '../../../../src/core/approval/index.js'
import {
  decodeReceiptFile,
  checkReceipt,
  renderReceipt,
} from '../../../../src/core/audit/receipt/index.js'
import { minute, person } from '../../../support/state-machine/harness.js'
import { founders, ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

const humans = ['alice', 'bob', 'carol', 'dave']
const high = { need: [{ count: 3, group: 'operators' }] }
const harness = new ReceiptHarness({
  humans,
  people: [...humans.map((name) => person(name)), person('analyser', { kind: 'service' })],
  prod: { risk: { high } },
  genesis: { featureLevel: 4, nodes: founders },
})
harness.tick(minute)

async function certified(tier: Tier | 'silent', approvers: readonly string[]) {
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/limit': harness.index } })
  if (tier !== 'silent') harness.report('analyser', changeId, tier)
  for (const by of approvers) harness.approve(by, changeId)
  if (tier === 'silent') {
    harness.tick(minute)
    harness.tick(2 * minute)
  }
  harness.certify()
  return harness.receipt(changeId)
}

const rulesOf = (...given: Parameters<typeof checkReceipt>): string => {
  const { verdict, findings } = checkReceipt(...given)
  return `${verdict}: ${findings.find(({ step }) => step === 'rules')?.found ?? 'no rules'}`
}

const low = await certified('low', ['bob', 'carol'])
const risky = await certified('high', ['bob', 'carol', 'dave'])
const { trust } = harness

await t.test('it carries the report that set the number of approvals', async (t) => {
  t.match(
    rulesOf(low, trust),
    /^valid: 2 of 2 required approvals.*; the risk report required no further approvals$/,
  )
  t.match(rulesOf(risky, trust), /^valid: 3 of 3 required approvals.*; risk tier high$/)
  const silent = await certified('silent', ['bob', 'carol', 'dave'])
  t.equal(silent.risk, null)
  t.match(rulesOf(silent, trust), /^valid: 3 of 3 .*no risk report, so risk tier high applied$/)
  const decoded = decodeReceiptFile(new TextEncoder().encode(renderReceipt(low)))
  t.match(decoded, { value: { receipt: { risk: low.risk } } }, 'it is in the file')
})

await t.test('without the report, or with another, it proves nothing', (t) => {
  t.match(rulesOf({ ...low, risk: null }, trust), /^undecided: the risk report is not/)
  t.match(
    rulesOf({ ...low, risk: risky.risk }, trust),
    /^invalid: the risk report .* does not match the leaf/,
  )
  const { risk } = low
  if (risk === null) throw new Error('there is no report')
  const signature = risk.signature.toReversed()
  t.match(rulesOf({ ...low, risk: { ...risk, signature } }, trust), /^invalid: the signature of/)
  t.end()
})
