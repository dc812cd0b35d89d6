/** Calls the worker that verifies receipts with the same code as `countersign audit verify`. */
import type { PageReport } from '../../audit/receipt/in-browser.js'
import { namedRestores } from '../named-restores.js'
import { startWorker } from '../workers.js'
import type { Question, ReceiptQuestion, Verdict, WritesQuestion } from './check-worker.js'

const waiting = new Map<number, (report: Verdict['report']) => void>()
let worker: Worker | null = null
let asked = 0

export function checkReceipt(
  receipt: Uint8Array,
  trusted: ReceiptQuestion['trusted'],
): Promise<PageReport> {
  return answerTo({ receipt, trusted }) as Promise<PageReport>
}

/** Returns the paths that the receipt does not confirm, or null if the receipt or the genesis is not valid. */
export function checkWrites(question: WritesQuestion): Promise<readonly string[] | null> {
  return answerTo(question) as Promise<readonly string[] | null>
}

function answerTo(about: ReceiptQuestion | WritesQuestion): Promise<Verdict['report']> {
  worker ??= started()
  asked += 1
  const question: Question = { number: asked, ...about, restores: namedRestores() }
  worker.postMessage(question)
  return new Promise((resolve) => waiting.set(question.number, resolve))
}

function started(): Worker {
  const made = startWorker('judge')
  made.addEventListener('message', ({ data: { number, report } }: MessageEvent<Verdict>) => {
    waiting.get(number)?.(report)
    waiting.delete(number)
  })
  return made
}
