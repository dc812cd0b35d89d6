/** Hands in the request for a new key, and repeats that while it waits, because nodes keep requests in memory only. */
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import type { HandedIn } from '../../client/api/invitations/index.js'
import { fetchJson, type Answer, type Failure } from '../http.js'
import { keyRequestOf } from '../keys/key-request.js'
import type { PageSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Notice } from '../parts/layout.js'
import { useSettled } from '../settled.js'

const repeatAfterMs = 5000

interface HandInProps {
  readonly signer: PageSigner
  /** Adds the invitation or the login to the key's own request. */
  readonly requestOf: (key: object) => object
  readonly rivalText: string
  /** What can be done while the request waits, or once it is refused. */
  readonly actions?: (failure?: Failure) => ComponentChildren
}

export function HandIn({ signer, requestOf, rivalText, actions }: HandInProps) {
  const [attempt, setAttempt] = useState(0)
  const body = useSettled(
    async () => JSON.stringify(requestOf(await keptRequestOf(signer))),
    `${signer.keyId} ${attempt}`,
  )
  const answer = useRepeatedPost(body.kind === 'ready' ? body.value : null)
  if (body.kind === 'failed') {
    return (
      <>
        <FailureNote failure={body.failure} />
        <p class="buttons">
          <button type="button" class="first" onClick={() => setAttempt(attempt + 1)}>
            Sign the request
          </button>
        </p>
      </>
    )
  }
  if (answer.kind === 'waiting') return <p role="status">Handing in your request …</p>
  if (answer.kind === 'failed')
    return (
      <>
        <FailureNote failure={answer.failure} />
        {actions?.(answer.failure)}
      </>
    )
  const { rivals } = answer.value
  return (
    <>
      <p role="status">
        Your request is handed in. It waits for a member to propose it. Keep this page open, or come
        back to it later.
      </p>
      {rivals.length > 0 && (
        <Notice tone="bad">
          {rivalText}: {rivals.join(', ')}. If that was not you, tell a member of the cluster.
        </Notice>
      )}
      {actions?.()}
    </>
  )
}

/** A key request holds no secret. It is kept so that a passkey needs no touch when the link is opened again. */
async function keptRequestOf(signer: PageSigner): Promise<object> {
  const item = 'countersign key request'
  const kept = JSON.parse(localStorage.getItem(item) ?? '{}') as {
    readonly request?: { readonly keyId: string; readonly person: string }
    readonly madeAtMs?: number
  }
  const isFresh = Date.now() - (kept.madeAtMs ?? 0) < keptForMs
  if (kept.request?.keyId === signer.keyId && kept.request.person === signer.person && isFresh)
    return kept.request
  const request = await keyRequestOf(signer)
  localStorage.setItem(item, JSON.stringify({ request, madeAtMs: Date.now() }))
  return request
}

/** A week leaves most of the proof's life for the approvals. */
const keptForMs = 7 * 86_400_000

/** Stops at a refusal that a repetition cannot change. */
function useRepeatedPost(body: string | null): Answer<HandedIn> {
  const [answer, setAnswer] = useState<Answer<HandedIn>>({ kind: 'waiting' })
  useEffect(() => {
    if (body === null) return
    let isWanted = true
    const post = async (): Promise<void> => {
      const headers = { 'content-type': 'application/json' }
      const next = await fetchJson<HandedIn>('/join-requests', { method: 'POST', headers, body })
      if (!isWanted) return
      setAnswer(next)
      if (next.kind === 'failed' && !next.failure.retryable) return
      setTimeout(() => {
        if (isWanted) void post()
      }, repeatAfterMs)
    }
    void post()
    return () => {
      isWanted = false
    }
  }, [body])
  return answer
}
