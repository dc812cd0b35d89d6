/** Verifies receipts in a worker, so that the cryptography does not block the page. */
import { checkForPage, clusterIn, type PageReport } from '../../core/audit/receipt/in-browser.js'
import { createWriteCheck, type ClaimedWrite } from '../../client/api/in-browser.js'
import { encodeCanonical, type JsonObject } from '../../core/signing/index.js'

export interface ReceiptRequest {
  readonly receipt: Uint8Array
  /** The id of the cluster, or the bytes of its genesis.json. */
  readonly trusted: string | Uint8Array
}

export interface WritesRequest {
  readonly clusterId: string
  /** The receipt of the change that made the writes, or genesis. */
  readonly proof: Uint8Array
  readonly isGenesis: boolean
  readonly writes: readonly ClaimedWrite[]
}

interface RequestHead {
  readonly number: number
  /** The names of the restores that this browser trusts. */
  readonly restores: readonly string[]
}

type CheckRequest = RequestHead & (ReceiptRequest | WritesRequest)

export interface CheckReply {
  readonly number: number
  readonly report: PageReport | readonly string[] | null
}

addEventListener('message', ({ data }: MessageEvent<CheckRequest>) => {
  const report = 'writes' in data ? unconfirmedIn(data) : reportOn(data)
  const answer: CheckReply = { number: data.number, report }
  postMessage(answer)
})

function unconfirmedIn(request: RequestHead & WritesRequest): readonly string[] | null {
  const { clusterId, proof, isGenesis, writes, restores } = request
  try {
    const file = JSON.parse(new TextDecoder().decode(proof)) as JsonObject
    // Every receipt carries genesis.
    const genesis = encodeCanonical(isGenesis ? file : (file['genesis'] ?? null))
    if (clusterIn(genesis)?.clusterId !== clusterId) return null
    return createWriteCheck({ genesis, restores })(isGenesis ? null : proof, writes)
  } catch {
    return null
  }
}

function reportOn({ receipt, trusted, restores }: RequestHead & ReceiptRequest): PageReport {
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
