/** Makes the files of evidence in the browser, with the code of `countersign audit export --evidence`. */
import { documentsIn, standingPrefix, type Readers } from '../../core/approval/index.js'
import { tileAt, tileWidthMax } from '../../core/audit/index.js'
import { isErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { readRedactions } from '../../client/changes/index.js'
import {
  checkProofLines,
  csvLines,
  differenceCsvLines,
  isWithoutReceipt,
  proofLines,
  readersFolder,
  reportLines,
  type CheckedEvidence,
  type EvidenceCheck,
  type evidenceFiles,
  type ProofSource,
  type EvidenceScope,
} from '../../tasks/evidence/index.js'
import type { JsonObject } from '../../core/signing/index.js'
import { fetchBytes, fetchJson, type Settled } from '../http.js'
import { readToken } from '../keys/read-token.js'
import { namedRestores } from '../named-restores.js'
import { nodeClient } from '../node-client.js'
import { ServedLog } from './served-log.js'
import type { ChangesView, EntriesAnswer } from '../../server/api/status-port/index.js'

export interface MadeEvidence extends Pick<EvidenceCheck, 'verdict' | 'findings'> {
  readonly evidence: CheckedEvidence
  /** Without `evidence.hasProof`, the proof is empty. */
  readonly files: Readonly<Record<keyof typeof evidenceFiles, Blob>>
}

interface Making {
  readonly clusterId: string
  readonly version: string
  readonly hasProof: boolean
  readonly signal: AbortSignal
  readonly onProgress: (text: string) => void
}

/** Lines are moved into a blob in batches, so that the browser can keep a large proof on its disk. */
const linesPerBlob = 256

/** Throws PROOF_INVALID, the node's errors, or the reason of `signal`. */
export async function makeEvidence(scope: EvidenceScope, making: Making): Promise<MadeEvidence> {
  const { clusterId, version, signal, hasProof } = making
  const onProgress = (text: string): void => {
    signal.throwIfAborted()
    making.onProgress(text)
  }
  const source = await servedSource()
  const blobs: Blob[] = []
  const batch: string[] = []
  async function* kept(): AsyncGenerator<string> {
    for await (const line of proofLines(source, scope, { version, onProgress })) {
      if (hasProof && batch.push(`${line}\n`) === linesPerBlob)
        blobs.push(new Blob(batch.splice(0)))
      yield line
    }
  }
  const trust = { kind: 'genesis', clusterId, restores: namedRestores(), namedIn: 'page' } as const
  const { verdict, findings, evidence } = await checkProofLines(kept(), trust, { hasProof })
  if (evidence === null || verdict === 'invalid') {
    const why = findings.find((each) => each.verdict === 'invalid')?.found ?? ''
    const message = `This node sent a proof that is not valid: ${why}. Use another node, and tell the operator.`
    throw new CountersignError('PROOF_INVALID', message)
  }
  const files = {
    csv: new Blob([...csvLines(evidence)]),
    differences: new Blob([...differenceCsvLines(evidence)]),
    report: new Blob([...reportLines(evidence)]),
    proof: new Blob([...blobs, ...batch]),
  }
  return { verdict, findings, evidence, files }
}

async function servedSource(): Promise<ProofSource> {
  const log = new ServedLog()
  const signed = await log.checkpoint()
  return {
    signed,
    genesis: valueOf(await fetchJson<JsonObject>('/genesis')),
    restrictions: () => restrictionsAfter(''),
    redactions: () => readRedactions(nodeClient),
    standingChanges: () => standingChangesBefore(Number.MAX_SAFE_INTEGER),
    read: async (path) =>
      valueOf(await fetchJson(`/values/current?path=${encodeURIComponent(path)}`)),
    hashes: (index) => log.tile({ level: 0, index: BigInt(index), width: tileWidthMax }),
    async bundle(index) {
      const tile = tileAt(0, BigInt(index), signed.checkpoint.size)
      return tile === null ? [] : log.bundle(tile, await readToken())
    },
    nodes: async () => log.nodes(await readToken()),
    part: async (digest) => log.part(digest, await readToken()),
    async receipt(changeId) {
      const answer = await fetchBytes(`/receipts/${changeId}`)
      if (answer.kind === 'failed' && isWithoutReceipt(answer.failure.code)) return null
      return new Uint8Array(valueOf(answer))
    },
  }
}

/** Throws CALLER_REFUSED if this node shows the caller no values at all. */
async function restrictionsAfter(after: string): Promise<readonly Readers[]> {
  const address = `/values/entries?prefix=${readersFolder}${after && `&after=${after}`}`
  const { items, next } = valueOf(await fetchJson<EntriesAnswer>(address))
  const later = next === null ? [] : await restrictionsAfter(next)
  return [...documentsIn('readers', items), ...later]
}

async function standingChangesBefore(before: number): Promise<ChangesView['changes']> {
  const address = `/changes?prefix=${standingPrefix}&before=${before}`
  const { changes, next } = valueOf(await fetchJson<ChangesView>(address))
  return [...changes, ...(next === null ? [] : await standingChangesBefore(next))]
}

function valueOf<T>(answer: Settled<T>): T {
  if (answer.kind === 'ready') return answer.value
  const { code, message } = answer.failure
  throw new CountersignError(isErrorCode(code) ? code : 'LOG_UNAVAILABLE', message)
}
