/** Turns a receipt into a case for the clients in other languages, with what this code proves from it. */
import { decodeBody, featureLevelMax } from '../../../src/core/approval/index.js'
import { renderReceipt, type Receipt } from '../../../src/core/audit/receipt/index.js'
import type { ForgedLineage } from '../../core/audit/receipt/lineage-cases.js'
import { provenBy, restsOnUse, type ReceiptCase } from './receipt-verdict.js'

export function caseOf(
  name: string,
  receipt: Receipt,
  more: Partial<ReceiptCase> = {},
): ReceiptCase {
  const [, ofOrigin = ''] = receipt.proof.checkpoint.origin.split('/')
  const { receipt: text = renderReceipt(receipt), clusterId = ofOrigin } = more
  const proves = provenBy(text, clusterId)
  const use = proves !== null && restsOnUse(text, clusterId) && ({ restsOnUse: true } as const)
  return { name, clusterId, receipt: text, proves, ...use, ...more }
}

export function caseOfForgery({ name, receipt, verdict }: ForgedLineage): ReceiptCase {
  // The clients do not tell a malformed proposal from that of a later version.
  const isMalformed = decodeBody(receipt.revision, featureLevelMax).kind === 'refused'
  const code = isMalformed ? 'PROOF_UNDECIDED' : `PROOF_${verdict.toUpperCase()}`
  return caseOf(`lineage: ${name}`, receipt, { code })
}
