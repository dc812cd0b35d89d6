/** HTTP client for an external witness (C2SP tlog-witness). The caller verifies the answers. */
import { CountersignError } from '../../../base/errors.js'
import { readBounded } from '../../../base/read-bounded.js'
import { withTimeout } from '../../../base/with-timeout.js'
import { fetchExternal, type OutgoingRequest } from '../../../base/proxy-fetch.js'
import { nodesProofName } from '../../../core/audit/receipt/index.js'
import {
  decodeVerifierKey,
  noteKeyTypes,
  sha256OfText,
  toHex,
  type VerifierKey,
} from '../../../core/signing/index.js'
import type { NodeConfig } from '../config/index.js'

/** An answer is a few signature lines, or a checkpoint note. */
const answerBytesMax = 64 * 1024
/** Time from the request to the last byte. It includes the witness's disk sync. */
const answerTimeoutMs = 10_000

interface WitnessAnswer {
  readonly status: number
  readonly body: string
}

export interface WitnessLink {
  /** A cosignature key (type 0x04). */
  readonly key: VerifierKey
  /** Base URL, without a trailing slash. */
  readonly url: string
  /** Sends an add-checkpoint request. Rejects if no complete answer arrives. */
  submit(question: string, signal: AbortSignal): Promise<WitnessAnswer>
  /** Fetches the last checkpoint that the witness cosigned for this log. Not every witness supports this. */
  latest(origin: string, signal: AbortSignal): Promise<WitnessAnswer>
  /** Sends the proof of the cluster's nodes, if the witness takes one. Resolves with true if it has learned from it. */
  tellNodes(origin: string, proof: () => Promise<Uint8Array>, signal: AbortSignal): Promise<boolean>
}

export function httpWitness(key: VerifierKey, url: string): WitnessLink {
  const ask = (path: string, request: OutgoingRequest): Promise<WitnessAnswer> =>
    withTimeout(answerTimeoutMs, request.signal, async (signal) => {
      const response = await fetchExternal(`${url}/${path}`, {
        ...request,
        signal,
        redirect: 'error',
      })
      const body = await readBounded(response.body, answerBytesMax)
      if (body === null) throw new Error('the answer is too long')
      return { status: response.status, body: body.toString() }
    })
  return {
    key,
    url,
    submit: (question, signal) => ask('add-checkpoint', { method: 'POST', body: question, signal }),
    latest: (origin, signal) => ask(`${sha256OfText(origin)}/checkpoint`, { signal }),
    async tellNodes(origin, proof, signal) {
      const path = `${sha256OfText(origin)}/${nodesProofName}`
      // The proof names approvers and addresses, so another kind of witness does not get it.
      if ((await ask(path, { signal })).status !== 200) return false
      const body = new TextDecoder().decode(await proof())
      return (await ask(path, { method: 'POST', body, signal })).status === 200
    },
  }
}

/** Throws CONFIG_INVALID for an invalid or duplicate key. */
export function configuredWitnesses({
  witnesses,
}: Pick<NodeConfig, 'witnesses'>): readonly WitnessLink[] {
  const known = new Set<string>()
  return witnesses.map(({ key: text, url }) => {
    const key = decodeVerifierKey(text)
    if (key.kind === 'refused') throw invalid(text, key.why)
    if (key.value.type !== noteKeyTypes.cosignature) {
      throw invalid(text, 'a witness key must have type 0x04 (Ed25519 cosignature)')
    }
    // Cosignatures are kept by name, and one key under two names must not count as two witnesses.
    for (const one of [key.value.name, toHex(key.value.publicKey)]) {
      if (known.has(one)) throw invalid(text, 'this name or key is listed twice')
      known.add(one)
    }
    return httpWitness(key.value, url)
  })
}

function invalid(text: string, why: string): CountersignError {
  const message = `\`witnesses\`: ${JSON.stringify(text)}: ${why}.`
  return new CountersignError('CONFIG_INVALID', message, { details: { key: 'witnesses' } })
}
