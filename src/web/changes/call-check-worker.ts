import type { PageReport } from '../../core/audit/receipt/in-browser.js'
import { namedRestores } from '../named-restores.js'
import { connectWorker } from '../workers.js'
import type { ReceiptRequest, CheckReply, WritesRequest } from './check-worker.js'

const ask = connectWorker('judge')

export const startCheckWorker = ask.start

export function checkReceipt(
  receipt: Uint8Array,
  trusted: ReceiptRequest['trusted'],
): Promise<PageReport> {
  return answerTo({ receipt, trusted }) as Promise<PageReport>
}

/** Returns the paths that the receipt does not confirm, or null if the receipt or the genesis is not valid. */
export function checkWrites(request: WritesRequest): Promise<readonly string[] | null> {
  return answerTo(request) as Promise<readonly string[] | null>
}

async function answerTo(about: ReceiptRequest | WritesRequest): Promise<CheckReply['report']> {
  const { report } = (await ask({ ...about, restores: namedRestores() })) as CheckReply
  return report
}
