import { useEffect, useState } from 'preact/hooks'
import { composeAck, notAfterBy } from '../../client/api/in-browser.js'
import type { Failure } from '../http.js'
import { outageText } from '../nodes/majority.js'
import { FailureNote } from '../parts/answered.js'
import { Notice } from '../parts/layout.js'
import { useLive } from '../store.js'
import { refreshKeyStatus } from './key-status.js'
import { send, type PageSigner } from './signer.js'

interface AcknowledgeProps {
  readonly signer: PageSigner
  readonly isDue: boolean
  /** Acknowledges without a click. The button remains for a second try. */
  readonly isAutomatic?: boolean
}

export function Acknowledge({ signer, isDue, isAutomatic = false }: AcknowledgeProps) {
  const logTimeMs = useLive(({ nodeState }) => nodeState?.status.logTimeMs ?? 0)
  const outage = useLive(outageText)
  const [index, setIndex] = useState<number | null>(null)
  const [failure, setFailure] = useState<Failure | null>(null)
  const acknowledge = async (): Promise<void> => {
    const notAfter = notAfterBy(Date.now(), logTimeMs)
    const answer = await send(composeAck({ ...signer, notAfter }), signer)
    setFailure(answer.kind === 'failed' ? answer.failure : null)
    if (answer.kind === 'failed') return
    setIndex(answer.value.index)
    await refreshKeyStatus(signer)
  }
  const startsItself = isAutomatic && isDue && outage === null && index === null
  useEffect(() => {
    if (startsItself) void acknowledge()
  }, [startsItself])
  if (index !== null) return <p role="status">Key acknowledged.</p>
  if (!isDue) return null
  if (outage !== null)
    return <Notice tone="warn">You cannot acknowledge the key now. {outage}</Notice>
  return (
    <>
      {failure !== null && <FailureNote failure={failure} />}
      <p class="buttons">
        <button type="button" class="first" onClick={() => void acknowledge()}>
          Acknowledge new key
        </button>
      </p>
    </>
  )
}
