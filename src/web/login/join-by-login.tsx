/** Joining without an invitation: make a key, and let the provider confirm it. */
import { useState } from 'preact/hooks'
import { isId } from '../../core/approval/index.js'
import { nonceOf } from '../../client/api/invitations/index.js'
import type { CurrentAnswer } from '../../server/api/admin/index.js'
import { useAnswer } from '../http.js'
import { HandIn } from '../join/hand-in.js'
import { NewKey } from '../join/new-key.js'
import { Progress } from '../join/progress.js'
import { useSigner, type Signer } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Field, Notice, PageHeader } from '../parts/layout.js'
import { useLive, type StatusView } from '../store.js'
import { LoginButton } from './login-button.js'
import { keptIdToken, logIn, useLogin } from './login.js'

export function JoinByLogin() {
  const status = useLive(({ nodeState }) => nodeState?.status)
  const signer = useSigner()
  return (
    <div class="stack key-held">
      <PageHeader title="Join the cluster" />
      {signer === null ? (
        status && <Start status={status} />
      ) : (
        <Progress
          signer={signer}
          advice="Those who approve see your address, and may ask for this too."
        >
          <Request signer={signer} />
        </Progress>
      )}
    </div>
  )
}

function Start({ status }: { readonly status: StatusView }) {
  const { issuer, email, person } = useLogin()
  if (issuer === undefined)
    return <Notice>Ask a member for an invitation, and open its link.</Notice>
  if (email === undefined) return <LoginButton />
  if (person === undefined) return <ChooseId {...{ email, status }} />
  return (
    <Notice>
      You have joined as {person}. <a href="#/key">Open your key</a>, or ask a member to invite you
      for another.
    </Notice>
  )
}

function ChooseId({ email, status }: { readonly email: string; readonly status: StatusView }) {
  const [id, setId] = useState(email.replace(/@.*/, '').replace(/[^a-z0-9]+/g, '-'))
  const known = useAnswer<CurrentAnswer>(isId(id) ? `/values/current?path=/sys/people/${id}` : null)
  const isTaken = known.kind === 'ready' && known.value.entry !== null
  const problem = !isId(id)
    ? 'Use lower-case letters, digits and "-".'
    : isTaken
      ? 'This id is taken. If it is yours, ask a member to invite you for another key.'
      : null
  return (
    <>
      <div class="panel stack">
        <p>
          You ask to join as <strong>{email}</strong>. Members then approve your key, and choose
          your groups.
        </p>
        <Field label="Your id in the cluster" hint="It cannot be changed later." problem={problem}>
          <input
            value={id}
            onInput={({ currentTarget }) => setId(currentTarget.value)}
            aria-invalid={problem !== null}
            spellcheck={false}
            autocapitalize="off"
          />
        </Field>
      </div>
      {known.kind === 'failed' && <FailureNote failure={known.failure} />}
      {known.kind === 'ready' && problem === null && (
        <NewKey
          terms={{ id, clusterId: status.cluster.id }}
          status={status}
          onKept={(signer) => logIn(nonceOf(signer))}
        />
      )}
    </>
  )
}

function Request({ signer }: { readonly signer: Signer }) {
  const { failure } = useLogin()
  const idToken = keptIdToken(nonceOf(signer))
  const logInButton = (
    <>
      {failure !== undefined && <FailureNote failure={failure} />}
      <p class="buttons">
        <button type="button" class="first" onClick={() => void logIn(nonceOf(signer))}>
          Log in for this key
        </button>
      </p>
    </>
  )
  if (idToken === undefined) return logInButton
  return (
    <HandIn
      signer={signer}
      requestOf={(key) => ({ idToken, key })}
      rivalText="Another key has asked to join with your address or id"
      whenExpired={logInButton}
    />
  )
}
