import type { ExcerptHandover, ReceiptExcerpt } from '../../../../src/core/audit/frozen/fields.js'
import { excerptOf, handoversIn } from '../../../../src/core/audit/receipt/index.js'
import {
  documentOf,
  euHarness,
  follow,
  usHarness,
} from '../../../support/state-machine/federation.js'
import type { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

interface RenewedSource {
  readonly eu: ReceiptHarness
  readonly us: ReceiptHarness
  readonly excerpt: ReceiptExcerpt
  readonly handovers: readonly ExcerptHandover[]
}

/** `us` knows the founders of `eu`. That has replaced them all, and then made a change. */
export async function renewedSource(level: number): Promise<RenewedSource> {
  const eu = euHarness()
  const us = usHarness({}, level)
  const document = documentOf(eu)
  follow(us, document)
  eu.replaceByChanges('node-1', 'node-4', ['node-2', 'node-3', 'node-4'])
  eu.replaceByChanges('node-2', 'node-5', ['node-3', 'node-4', 'node-5'])
  eu.replaceByChanges('node-3', 'node-6', ['node-4', 'node-5', 'node-6'])
  const receipt = await eu.receipt(eu.activated({ '/prod/limit': 1 }))
  const excerpt = excerptOf(receipt, () => true)
  return { eu, us, excerpt, handovers: handoversIn(receipt, document) }
}
