/** Asks the worker, which runs the same code as `countersign audit verify`. */
import type { PageReport } from '../../audit/receipt/in-browser.js'
import { namedRestores } from '../named-restores.js'
import { startWorker } from '../workers.js'
import type { Question, Verdict } from './check-worker.js'

const waiting = new Map<number, (report: PageReport) => void>()
let worker: Worker | null = null
let asked = 0

export function checkReceipt(
  receipt: Uint8Array,
  trusted: Question['trusted'],
): Promise<PageReport> {
  worker ??= started()
  asked += 1
  const question: Question = { number: asked, receipt, trusted, restores: namedRestores() }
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
