import { FailureNote } from '../parts/answered.js'
import { Notice, Panel } from '../parts/layout.js'
import { useSigner } from '../keys/signer.js'
import { logIn, logOut, useLogin } from './login.js'

/** Renders nothing if the cluster has no login. */
export function LoginButton() {
  const { issuer, failure, hasEnded } = useLogin()
  if (issuer === undefined) return null
  return (
    <>
      {hasEnded === true && (
        <Notice tone="warn">
          <p role="alert">Your login has ended. Log in again, and you return to this page.</p>
        </Notice>
      )}
      {failure !== undefined && <FailureNote failure={failure} />}
      <p class="buttons">
        <button type="button" class="first" onClick={() => void logIn()}>
          Log in
        </button>
        <span class="quiet">at {new URL(issuer).host}</span>
      </p>
    </>
  )
}

export function LoginPanel() {
  const { issuer, email, person, failure } = useLogin()
  const signer = useSigner()
  if (issuer === undefined) return null
  return (
    <Panel title="Login">
      <div class="stack">
        <p>
          {email !== undefined && (
            <>
              You are logged in as <strong>{email}</strong>.{' '}
            </>
          )}
          A login lets you read. To propose or approve, you need a key.
        </p>
        {email === undefined ? (
          <LoginButton />
        ) : (
          <>
            {failure !== undefined && <FailureNote failure={failure} />}
            <p class="buttons">
              {person === undefined && signer === null && <a href="#/join">Ask to join</a>}
              <button type="button" onClick={() => void logOut()}>
                Log out
              </button>
            </p>
          </>
        )}
      </div>
    </Panel>
  )
}
