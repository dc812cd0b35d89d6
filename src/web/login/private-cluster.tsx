import { useState } from 'preact/hooks'
import { keyLink } from '../keys/key-link.js'
import { isShutOut, useKeyStatus } from '../keys/key-status.js'
import { unlockReading } from '../keys/read-token.js'
import { useSigner } from '../keys/signer.js'
import { LoginButton } from './login-button.js'
import { useLogin } from './login.js'
import { failureOf, type Failure } from '../http.js'
import { FailureNote } from '../parts/answered.js'
import { Notice, PageHeader } from '../parts/layout.js'

/** Stands in for the views that a private cluster refuses to a visitor without a login or a token. */
export function PrivateCluster() {
  const signer = useSigner()
  const { issuer } = useLogin()
  const [failure, setFailure] = useState<Failure | null>(null)
  const key = useKeyStatus()
  if (isShutOut(key)) {
    const why = key.kind === 'unreadable' ? key.failure.details?.why : undefined
    return (
      <>
        <PageHeader title="This cluster is private" />
        <div class="stack">
          <Notice tone="warn">
            {why ?? 'Your key has been revoked'}, so you cannot read it with this key.{' '}
            <a href={keyLink()}>Go to your key</a>
          </Notice>
          <LoginButton />
        </div>
      </>
    )
  }
  return (
    <>
      <PageHeader title="This cluster is private" />
      <div class="stack">
        <LoginButton />
        {signer === null ? (
          <p>
            {issuer === undefined
              ? 'Only its members can read its values and changes. If you are one, '
              : 'As a member, you can also '}
            <a href={keyLink()}>open your key</a>.
          </p>
        ) : (
          <p class="buttons">
            <button
              type="button"
              onClick={() =>
                void unlockReading(signer).catch((thrown: unknown) => setFailure(failureOf(thrown)))
              }
            >
              Read with your passkey
            </button>
            <span class="quiet">One touch is good for a few minutes.</span>
          </p>
        )}
        {failure !== null && <FailureNote failure={failure} />}
        {signer === null && issuer === undefined && (
          <p>Otherwise ask a member for an invitation, and open its link.</p>
        )}
      </div>
    </>
  )
}
