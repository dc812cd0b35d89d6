/** Verifies receipts in a worker, so that the cryptography does not block the page. */
import { checkForPage, clusterIn, type PageReport } from '../../audit/receipt/in-browser.js'

export interface Question {
  readonly number: number
  readonly receipt: Uint8Array
  /** The id of the cluster, or the bytes of its genesis.json. */
  readonly trusted: string | Uint8Array
  readonly restores: readonly string[]
}

export interface Verdict {
  readonly number: number
  readonly report: PageReport
}

addEventListener('message', ({ data }: MessageEvent<Question>) => {
  const answer: Verdict = { number: data.number, report: reportOn(data) }
  postMessage(answer)
})

function reportOn({ receipt, trusted, restores }: Question): PageReport {
  try {
    const clusterId = typeof trusted === 'string' ? trusted : clusterIn(trusted)?.clusterId
    if (clusterId === undefined)
      return undecided('genesis', 'this file is not the genesis.json of a cluster')
    return checkForPage(receipt, clusterId, restores)
  } catch (thrown) {
    return undecided('verifier', String(thrown))
  }
}

function undecided(step: string, found: string): PageReport {
  return { verdict: 'undecided', findings: [{ step, verdict: 'undecided', found }], change: null }
}
