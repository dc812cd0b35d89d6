/** A button that signs a read token, since a passkey cannot sign without the user's touch. */
import { useState } from 'preact/hooks'
import { escapeLine } from '../../client/review/index.js'
import type { Failure } from '../http.js'
import { FailureNote } from '../parts/answered.js'
import { Panel } from '../parts/layout.js'
import { Time } from '../parts/time.js'
import { currentAudience } from '../store.js'
import { unlockReading } from './read-token.js'
import { failureOf, type Signer } from './signer.js'

export function UnlockReading({ signer }: { readonly signer: Signer }) {
  const [untilMs, setUntil] = useState<number | null>(null)
  const [failure, setFailure] = useState<Failure | null>(null)
  const unlock = (): void => {
    setFailure(null)
    unlockReading(signer).then(setUntil, (thrown: unknown) => setFailure(failureOf(thrown)))
  }
  return (
    <Panel title="Restricted values">
      <div class="stack">
        <p role="status">
          {untilMs === null ? (
            'One touch shows the values and changes that only named people may read, for a few minutes.'
          ) : (
            <>
              Restricted values are shown until <Time ms={untilMs} isShort />.
            </>
          )}
        </p>
        <p class="quiet small">
          It lets servers with the audience {escapeLine(currentAudience())} answer as they would to{' '}
          {signer.person}.
        </p>
        {failure !== null && <FailureNote failure={failure} />}
        <p class="buttons">
          <button type="button" onClick={unlock}>
            Show restricted values
          </button>
        </p>
      </div>
    </Panel>
  )
}
