import type { PageReport } from '../../audit/receipt/in-browser.js'
import { namedRestores } from '../named-restores.js'
import { startWorker } from '../workers.js'
import type { CheckRequest, ReceiptRequest, CheckReply, WritesRequest } from './check-worker.js'

const waiting = new Map<number, (report: CheckReply['report']) => void>()
let worker: Worker | null = null
let asked = 0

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

function answerTo(about: ReceiptRequest | WritesRequest): Promise<CheckReply['report']> {
  worker ??= started()
  asked += 1
  const request: CheckRequest = { number: asked, ...about, restores: namedRestores() }
  worker.postMessage(request)
  return new Promise((resolve) => waiting.set(request.number, resolve))
}

function started(): Worker {
  const made = startWorker('judge')
  made.addEventListener('message', ({ data: { number, report } }: MessageEvent<CheckReply>) => {
    waiting.get(number)?.(report)
    waiting.delete(number)
  })
  return made
}
