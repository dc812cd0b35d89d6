/** The joiner's side of a founding invitation: hands in a request, and waits for the founder to create the cluster. */
import { once } from 'node:events'
import { request, type IncomingMessage } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from 'node:tls'
import { splitAddress } from '../../../base/address.js'
import { causeMessageOf, CountersignError } from '../../../base/errors.js'
import { badInput, cancelled, failure } from '../../../base/failures.js'
import { readBounded } from '../../../base/read-bounded.js'
import { isRelayUrl, type FoundingInvitation } from '../../../client/api/invitations/index.js'
import { DocumentFields } from '../../../domain/formats/index.js'
import { toHex, type Json } from '../../../core/signing/index.js'
import type { FoundingAnswer } from './answer.js'
import type { FounderKeys, ArrivalStep } from './arrival.js'
import { foundingLimits } from './limits.js'
import { pinOf } from './listener.js'
import { publicFilesIn } from './public-files.js'
import { callThroughRelay } from './relayed.js'

export interface Destination extends FoundingInvitation {
  /** host:port at which this machine reaches the founder's listener or the relay, in place of the invitation's address. */
  readonly instead?: string | undefined
}

export interface Waiting {
  readonly signal: AbortSignal
  /** Called when the founder first has the request, when contact is lost, and when it is back. */
  readonly onContact: (hasContact: boolean) => void
}

const retryMs = 500

/** Once the founder has answered, an outage is waited out until the invitation ends. */
export async function waitForCluster(
  invitation: Destination,
  handedIn: FounderKeys,
  { signal, onContact }: Waiting,
): Promise<Extract<FoundingAnswer, { state: 'created' }>> {
  const latestEnd = performance.now() + foundingLimits.invitationMsMax
  let endsAt = 0
  let hasContact = false
  for (;;) {
    const step: ArrivalStep = hasContact ? 'wait' : 'request'
    const began = performance.now()
    const answer: FoundingAnswer | null = await call(invitation, step, handedIn, signal).catch(
      (thrown: unknown) => {
        if (signal.aborted) throw cancelled('Interrupted. Run the same command again to continue.')
        if (thrown instanceof CountersignError) throw thrown
        if (performance.now() >= endsAt) throw unreachable(invitation, thrown)
        return null
      },
    )
    if (answer?.state === 'created') return answer
    if (answer?.state === 'refused') throw refused(answer.reason)
    if (performance.now() > latestEnd) throw refused('The invitation has expired.')
    if (hasContact !== (answer !== null)) onContact((hasContact = answer !== null))
    if (answer !== null) endsAt = Math.min(latestEnd, performance.now() + answer.remainingMs)
    if (answer === null || step === 'wait')
      await delay(Math.max(0, began + retryMs - performance.now()))
  }
}

/** Lets the founder stop listening. A failure is ignored, because the joiner already has all that it needs. */
export async function reportDone(invitation: Destination, handedIn: FounderKeys): Promise<void> {
  await call(invitation, 'done', handedIn, AbortSignal.timeout(5000)).catch(() => undefined)
}

async function call(
  invitation: Destination,
  step: ArrivalStep,
  handedIn: FounderKeys,
  signal: AbortSignal,
): Promise<FoundingAnswer> {
  const { address, instead } = invitation
  if (!isRelayUrl(address))
    return callListener({ ...invitation, address: instead ?? address }, step, handedIn, signal)
  const url = instead === undefined ? address : `http://${instead}/`
  return decodeAnswer(await callThroughRelay(invitation, { url, step, handedIn }, signal))
}

async function callListener(
  { address, pin, secret }: FoundingInvitation,
  step: ArrivalStep,
  handedIn: FounderKeys,
  signal: AbortSignal,
): Promise<FoundingAnswer> {
  signal.throwIfAborted()
  // The pin takes the place of a CA. Nothing is sent before it has been checked.
  const socket = connect({
    ...splitAddress(address),
    rejectUnauthorized: false,
    minVersion: 'TLSv1.3',
  })
  const giveUp = (): void => {
    socket.destroy(new Error('no answer in time'))
  }
  const timer = setTimeout(giveUp, foundingLimits.connectionMsMax)
  signal.addEventListener('abort', giveUp)
  try {
    await once(socket, 'secureConnect')
    if (pinOf(socket.getPeerCertificate().raw) !== pin) {
      throw failure(
        'CERTIFICATE_MISFIT',
        `The program at ${address} did not make this invitation.`,
        'Nothing was sent to it. Ask the founder for the current invitation.',
      )
    }
    const sent = request({
      createConnection: () => socket,
      method: 'POST',
      path: `/${step}`,
      headers: { authorization: `Bearer ${toHex(secret)}`, host: address },
    }).end(JSON.stringify(handedIn))
    // An error after the headers also ends the response, and is reported there.
    sent.on('error', () => undefined)
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    const answer = await readBounded(response, foundingLimits.answerBytesMax)
    if (answer === null) throw badInput("The founder's answer is too large.")
    return decodeAnswer(answer.toString())
  } finally {
    clearTimeout(timer)
    signal.removeEventListener('abort', giveUp)
    socket.destroy()
  }
}

function decodeAnswer(text: string): FoundingAnswer {
  const fields = new DocumentFields(JSON.parse(text) as Json, "The founder's answer")
  const state = fields.text('state')
  if (state === 'waiting') return { state, remainingMs: fields.whole('remainingMs') }
  if (state === 'refused') return { state, reason: fields.text('reason') }
  const enrolment = fields.any('enrolment')
  const files = publicFilesIn(fields.any('files'))
  return { state: 'created', files, ...(enrolment !== undefined && { enrolment }) }
}

function refused(reason: string): CountersignError {
  const line = reason.replace(/\s+/g, ' ').slice(0, 500)
  return failure(
    'CALLER_REFUSED',
    `The founder refused the request: ${line}`,
    'Talk to the founder. Your keys are kept for the next attempt.',
  )
}

function unreachable(
  { address, instead = address }: Destination,
  cause: unknown,
): CountersignError {
  const next =
    'The invitation may have ended: if the cluster exists, ask a member for a new one. ' +
    `Otherwise ask whether \`countersign init --invite\` still runs, and whether ${isRelayUrl(address) ? 'the chart is installed' : 'its port is open'}. Then run this again. ` +
    'If the cluster was created with your name in it, but you never saw a fingerprint for the cluster, have the founder compare the fingerprint of that key with yours.'
  const message = `The founder does not answer at ${instead}: ${causeMessageOf(cause)}`
  return new CountersignError('UNREACHABLE', message, { cause, details: { next } })
}
