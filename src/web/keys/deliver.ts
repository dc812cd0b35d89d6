/**
 * Sends a signed message, and finds out what became of it if the answer is lost. Nothing is signed again for that: the
 * nodes apply the same bytes only once, and answer each copy with the first result.
 */
import type { Composed } from '../../client/api/in-browser.js'
import { membersOf } from '../../base/unknown-json.js'
import { toBase64 } from '../../core/signing/index.js'
import type { ChangeAnswer } from '../../server/api/status-port/index.js'
import { fetchJson, postJson, type Failure, type Settled } from '../http.js'
import { outageText } from '../nodes/majority.js'
import { createState } from '../state.js'
import { currentLive } from '../store.js'

export interface Submitted {
  readonly changeId?: string
  readonly state?: string
  readonly index: number
  readonly activatedAt?: number
}

/** A node answers sooner, if only to say that it reaches no leader. */
const silentAfterMs = 20_000
/** Afterwards the page only reads, because a flip must not take effect long after its person has walked away. */
const resendForMs = 60_000
const againAfterMs = 1000

const unanswered = createState(0)

/** Reports whether the page is finding out what became of a signature. */
export const useIsUnanswered = (): boolean => unanswered.use((count) => count > 0)

const pause = (ms: number): Promise<undefined> => new Promise((resolve) => setTimeout(resolve, ms))

/** `signed` is the request's body. It fails with UNKNOWN_OUTCOME only if this page may not read the outcome. */
export async function deliver(
  message: Composed<object>,
  signed: object,
): Promise<Settled<Submitted>> {
  const resendUntilMs = Date.now() + resendForMs
  const post = () => unlessSilent(postJson<Submitted>('/messages', signed))
  const first = await post()
  if (first !== undefined && !(first.kind === 'failed' && isLost(first.failure))) return first
  const { changeId } = membersOf(message.body)
  unanswered.set(unanswered.get() + 1)
  let found: Settled<Submitted> | undefined
  while (found === undefined) {
    await pause(againAfterMs)
    // The acknowledgement of a key is about no change, and does no harm if it comes late.
    if (typeof changeId === 'string' && Date.now() > resendUntilMs)
      found = await lookUp(message, changeId)
    else found = verdictIn(await post())
  }
  unanswered.set(unanswered.get() - 1)
  return found
}

const unlessSilent = <T>(answer: Promise<T>): Promise<T | undefined> =>
  Promise.race([answer, pause(silentAfterMs)])

const isLost = ({ code }: Failure): boolean =>
  ['UNREACHABLE', 'UNKNOWN_OUTCOME', 'NO_QUORUM', 'INTERNAL'].includes(code)

/** That a copy was turned away, by a proxy or a busy node, says nothing about the first message. */
function verdictIn(answer: Settled<Submitted> | undefined): Settled<Submitted> | undefined {
  if (answer?.kind !== 'failed') return answer
  const { failure } = answer
  return isLost(failure) || failure.retryable || failure.code.startsWith('HTTP_')
    ? undefined
    : answer
}

async function lookUp(
  { bytes }: Composed<object>,
  changeId: string,
): Promise<Settled<Submitted> | undefined> {
  // A node without a majority does not know what the others have committed.
  if (outageText(currentLive()) !== null) return undefined
  const read = fetchJson<ChangeAnswer>(`/changes/${changeId}`, { cache: 'no-store' })
  const answer = await unlessSilent(read)
  if (answer === undefined) return undefined
  if (answer.kind === 'failed') {
    const { code, message, retryable } = answer.failure
    if (retryable) return undefined
    if (code === 'UNKNOWN_CHANGE') return notRecorded
    const text = `It may have been signed, and this page cannot find out. ${message}`
    return { kind: 'failed', failure: { code: 'UNKNOWN_OUTCOME', message: text, retryable: true } }
  }
  const { change, revision: index } = answer.value
  const { revisions, decisions, actions, comments = [], state } = change
  const payload = toBase64(bytes)
  const isRecorded = [...revisions, ...decisions, ...actions, ...comments].some(
    ({ envelope }) => membersOf(envelope)['payload'] === payload,
  )
  return isRecorded ? { kind: 'ready', value: { changeId, state, index } } : notRecorded
}

const notRecorded: Settled<Submitted> = {
  kind: 'failed',
  failure: {
    code: 'UNREACHABLE',
    message: 'The cluster has no record of your signature. You can sign again.',
    retryable: true,
  },
}
