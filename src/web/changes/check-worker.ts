/** Verifies receipts in a worker, so that the cryptography does not block the page. */
import { checkForPage, clusterIn, type PageReport } from '../../audit/receipt/in-browser.js'
import { createWriteCheck, type ClaimedWrite } from '../../client/in-browser.js'
import { encodeCanonical, type JsonObject } from '../../signing/index.js'

export interface ReceiptQuestion {
  readonly receipt: Uint8Array
  /** The id of the cluster, or the bytes of its genesis.json. */
  readonly trusted: string | Uint8Array
}

export interface WritesQuestion {
  readonly clusterId: string
  /** The receipt of the change that made the writes, or genesis. */
  readonly proof: Uint8Array
  readonly isFounded: boolean
  readonly writes: readonly ClaimedWrite[]
}

interface Asked {
  readonly number: number
  /** The names of the restores that this browser trusts. */
  readonly restores: readonly string[]
}

export type Question = Asked & (ReceiptQuestion | WritesQuestion)

export interface Verdict {
  readonly number: number
  readonly report: PageReport | readonly string[] | null
}

addEventListener('message', ({ data }: MessageEvent<Question>) => {
  const report = 'writes' in data ? unconfirmedIn(data) : reportOn(data)
  const answer: Verdict = { number: data.number, report }
  postMessage(answer)
})

function unconfirmedIn(question: Asked & WritesQuestion): readonly string[] | null {
  const { clusterId, proof, isFounded, writes, restores } = question
  try {
    const file = JSON.parse(new TextDecoder().decode(proof)) as JsonObject
    // Every receipt carries genesis.
    const genesis = encodeCanonical(isFounded ? file : (file['genesis'] ?? null))
    if (clusterIn(genesis)?.clusterId !== clusterId) return null
    return createWriteCheck({ genesis, restores })(isFounded ? null : proof, writes)
  } catch {
    return null
  }
}

function reportOn({ receipt, trusted, restores }: Asked & ReceiptQuestion): PageReport {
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
