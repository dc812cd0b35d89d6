/**
 * Founding through the chart's relay (cluster/pod/relay.ts), where nobody can reach the founder's computer. Both sides call
 * the relay. The founder signs each answer with the key that the invitation pins, so the relay can withhold one, but
 * cannot make or change one.
 */
import { createHash, randomUUID, sign, verify, X509Certificate } from 'node:crypto'
import { pause } from '../../../base/backoff.js'
import { parseRequest } from '../../../base/parse-request.js'
import { causeMessageOf, messageOf } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import { fetchExternal } from '../../../base/proxy-fetch.js'
import { readBounded } from '../../../base/read-bounded.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import { encodeInvitation, type FoundingInvitation } from '../../../client/api/invitations/index.js'
import { pae, type Json } from '../../../core/signing/index.js'
import type { FoundingAnswer } from './answer.js'
import {
  decodeArrival,
  steps,
  type Arrival,
  type FounderKeys,
  type ArrivalStep,
} from './arrival.js'
import { foundingLimits } from './limits.js'
import { pinOf, type FoundingListener, type ListenerIdentity } from './listener.js'
import { Reception, type Founder } from './reception.js'

export interface RelayedOptions extends Founder {
  readonly invitation: FoundingInvitation
  readonly identity: ListenerIdentity
  /** Called with null when the relay answers, and otherwise with the reason, each time that this changes. */
  readonly onContact: (problem: string | null) => void
}

const retryMs = 1000

/** Returns the text of the founder's answer. `url` differs from the invitation's for a pod beside the relay. */
export async function callThroughRelay(
  invitation: FoundingInvitation,
  { url, step, handedIn }: { url: string; step: ArrivalStep; handedIn: FounderKeys },
  signal: AbortSignal,
): Promise<string> {
  // With the nonce, an earlier answer does not fit this call.
  const call = JSON.stringify({ nonce: randomUUID(), step, handedIn })
  const said = membersOf(await post(invitation, `${url}founding/call`, call, signal))
  const answer = textOf(said['answer'])
  const certificate = textOf(said['certificate'])
  const signature = Buffer.from(textOf(said['signature']), 'base64')
  if (isSigned(invitation, certificate, signedBytes(call, answer), signature)) return answer
  throw failure(
    'CERTIFICATE_MISFIT',
    `The answer from ${url} is not from the founder who made this invitation.`,
    'Nothing was taken from it. Tell the founder: somebody else may have the invitation.',
  )
}

/** Takes calls from the relay until it is closed. A relay that does not exist yet is waited for. */
export function answerThroughRelay(options: RelayedOptions): FoundingListener {
  const { invitation, identity, onContact } = options
  const reception = new Reception(options)
  const stop = new AbortController()
  const answering = new Set<Promise<unknown>>()
  const toRelay = (route: string, body: object, signal?: AbortSignal): Promise<unknown> =>
    post(invitation, `${invitation.address}founding/${route}`, JSON.stringify(body), signal)

  async function answerCall(id: string, call: string): Promise<void> {
    const answer = JSON.stringify(await respond(reception, call))
    const signature = sign('sha256', signedBytes(call, answer), identity.privateKey)
    const { certificate } = identity
    await toRelay(`answer/${encodeURIComponent(id)}`, {
      answer,
      certificate,
      signature: signature.toString('base64'),
    })
  }

  async function takeCalls(): Promise<void> {
    const calls = listOf(await toRelay('take', {}, stop.signal)).map(membersOf)
    for (const { id, call } of calls.slice(0, foundingLimits.connectionsMax - answering.size)) {
      // A joiner whose answer is lost calls again.
      const work = answerCall(textOf(id), textOf(call)).catch(() => undefined)
      answering.add(work)
      void work.finally(() => answering.delete(work))
    }
    if (calls.length === 0) await pause(100, stop.signal)
  }

  async function run(): Promise<void> {
    let told: string | null | undefined
    for (;;) {
      const problem = await takeCalls().then(() => null, causeMessageOf)
      if (stop.signal.aborted) return
      if (problem !== told) onContact((told = problem))
      if (problem !== null) await pause(retryMs, stop.signal)
    }
  }

  const running = run()
  return {
    wake: () => {
      reception.wake()
    },
    async close() {
      stop.abort()
      await running
      await reception.finish()
      await Promise.all(answering)
    },
  }
}

async function respond(reception: Reception, call: string): Promise<FoundingAnswer> {
  let step: ArrivalStep | undefined
  let arrival: Arrival
  try {
    if (call.length > foundingLimits.requestBytesMax) throw new Error('The request is too large.')
    const request = parseRequest(call)
    if (request === undefined) throw new Error('The request is not JSON.')
    const fields = membersOf(request)
    step = steps.find((name) => name === fields['step'])
    if (step === undefined) throw new Error('The founder runs another version of Countersign.')
    arrival = decodeArrival(fields['handedIn'] as Json)
  } catch (thrown) {
    return { state: 'refused', reason: messageOf(thrown) }
  }
  return reception.respond(step, arrival, 'the relay')
}

function signedBytes(call: string, answer: string): Uint8Array {
  const body = Buffer.concat([createHash('sha256').update(call).digest(), Buffer.from(answer)])
  return pae('application/vnd.countersign.founding-answer', body)
}

function isSigned(
  { pin }: FoundingInvitation,
  certificate: string,
  bytes: Uint8Array,
  signature: Uint8Array,
): boolean {
  try {
    const { publicKey } = new X509Certificate(certificate)
    return pinOf(certificate) === pin && verify('sha256', bytes, publicKey, signature)
  } catch {
    return false
  }
}

const statusTexts: Readonly<Record<number, string>> = {
  403: 'the chart has another invitation',
  408: 'the relay runs, but `countersign init --invite` does not',
}

async function post(
  invitation: FoundingInvitation,
  url: string,
  body: string,
  signal?: AbortSignal,
): Promise<unknown> {
  const limit = new AbortController()
  const giveUp = (): void => {
    limit.abort(new Error('no answer in time'))
  }
  const timer = setTimeout(giveUp, foundingLimits.connectionMsMax)
  signal?.throwIfAborted()
  signal?.addEventListener('abort', giveUp)
  try {
    const response = await fetchExternal(url, {
      method: 'POST',
      headers: {
        authorization: `Bearer ${encodeInvitation(invitation)}`,
        'content-type': 'application/json',
      },
      body,
      redirect: 'manual',
      signal: limit.signal,
    })
    const bytes = await readBounded(response.body, foundingLimits.answerBytesMax)
    if (!response.ok) throw new Error(statusTexts[response.status] ?? `HTTP ${response.status}`)
    if (bytes === null) throw new Error('the answer is too large')
    return JSON.parse(bytes.toString())
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', giveUp)
  }
}
