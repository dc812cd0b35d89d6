/** The steps from a new key to a member. Each follows from the open key and the log, so a reload loses nothing. */
import type { ComponentChildren } from 'preact'
import { useRef } from 'preact/hooks'
import { shortCode } from '../../core/signing/index.js'
import { Acknowledge } from '../keys/acknowledge.js'
import { useKeyObstacle } from '../keys/can-sign.js'
import { useKeyStatus } from '../keys/key-status.js'
import type { PageSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Notice, Panel } from '../parts/layout.js'
import { Upcoming } from '../parts/time.js'
import { linkTo } from '../routes.js'

interface ProgressProps {
  readonly signer: PageSigner
  /** What to do with the fingerprint. */
  readonly advice: string
  /** Hands the request in, while no open change has it. */
  readonly children: ComponentChildren
}

export function Progress({ signer, advice, children }: ProgressProps) {
  const status = useKeyStatus()
  const obstacle = useKeyObstacle()
  const proposedIn = useRef<string | undefined>(undefined)
  if (status.kind === 'checking') return null
  if (status.kind === 'unreadable') return <FailureNote failure={status.failure} />
  if (status.kind === 'unregistered') {
    const { changeId } = status
    proposedIn.current = changeId ?? proposedIn.current
    const change = linkTo(['changes', proposedIn.current ?? ''])
    return (
      <Panel title="Your fingerprint">
        <div class="stack">
          <p>
            <code class="key-code">{shortCode(signer.keyId)}</code>
          </p>
          <p>{advice}</p>
          {changeId === undefined && proposedIn.current !== undefined && (
            <Notice tone="warn">
              <a href={change}>The change that would add your key</a> is no longer open.
            </Notice>
          )}
          {changeId === undefined ? (
            children
          ) : (
            <p role="status">
              <a href={change}>The change that adds your key</a> is proposed. It has not taken
              effect yet.
            </p>
          )}
        </div>
      </Panel>
    )
  }
  const { state, countsFrom } = status.standing
  if (state === 'pending') {
    return (
      <Panel title="Your key is approved">
        <p>One step is left: your key confirms that it has arrived.</p>
        <Acknowledge signer={signer} isDue isAutomatic={signer.passkey === undefined} />
      </Panel>
    )
  }
  if (obstacle !== null) return <Notice tone="warn">{obstacle.text}</Notice>
  return (
    <Notice tone="good">
      <p role="status">
        You have joined. This browser signs as {signer.person}.{' '}
        {state === 'waiting' && (
          <>
            Your approvals count in changes that are proposed after the cool-off, which ends{' '}
            {countsFrom === undefined ? 'later' : <Upcoming ms={countsFrom} />}.
          </>
        )}
      </p>
      <p>
        <a href="#/">See what waits for you</a>
      </p>
    </Notice>
  )
}
