// @slow
/** No cache changes the verdict on a receipt, whether it is honest or forged (docs/internals/core.md#caches). */
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import {
  checkReceiptFile,
  decodeReceiptFile,
  type Trust,
} from '../../../../src/core/audit/receipt/index.js'
import { caches } from '../../../../src/base/caches.js'
import { readRepositoryFile } from '../../../support/repository.js'
import { receiptCases } from '../../../system/clients/receipt-cases.js'
import { provenBy, type ReceiptCase } from '../../../system/clients/receipt-verdict.js'

const recorded = readRepositoryFile('test/fixtures/receipts.ndjson')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as ReceiptCase)

/** A reader keeps one object for what it trusts, and some caches are keyed by it. */
const trusted = new Map<string, Trust>()

function report({ receipt, clusterId }: ReceiptCase): unknown {
  const trust = trusted.get(clusterId) ?? { kind: 'genesis', clusterId }
  trusted.set(clusterId, trust)
  const decoded = decodeReceiptFile(Buffer.from(receipt))
  return decoded.kind === 'refused' ? decoded : checkReceiptFile(decoded.value, trust)
}

await t.test('the recorded receipts prove the same without caches', async (t) => {
  for (const { name, receipt, clusterId, proves } of recorded) {
    const proven = caches.whileOff(() => provenBy(receipt, clusterId))
    t.strictSame(proven, proves, name)
  }
})

await t.test('a reader that has seen other receipts reports the same findings', async (t) => {
  const cases = [...recorded, ...(await receiptCases(false))]
  const differs = (one: ReceiptCase): boolean =>
    !isDeepStrictEqual(
      report(one),
      caches.whileOff(() => report(one)),
    )
  t.strictSame(
    cases.filter(differs).map(({ name }) => name),
    [],
  )
  t.ok(cases.some(({ proves }) => proves === null) && cases.some(({ proves }) => proves !== null))
})
