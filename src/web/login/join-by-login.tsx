/** Joining without an invitation: make a key, and let the provider confirm it. */
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { isId } from '../../core/approval/index.js'
import { nonceOf } from '../../client/api/invitations/index.js'
import type { CurrentAnswer } from '../../server/api/status-port/index.js'
import { useAnswer, type Failure } from '../http.js'
import { HandIn } from '../join/hand-in.js'
import { NewKey } from '../join/new-key.js'
import { Progress } from '../join/progress.js'
import { useKeyStatus } from '../keys/key-status.js'
import { forgetSigner, keepSigner, useSigner, type PageSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Field, Notice, PageHeader } from '../parts/layout.js'
import { useAttempt } from '../settled.js'
import { useLive, type HttpStatusView } from '../store.js'
import { LoginButton } from './login-button.js'
import { keptIdToken, logIn, useLogin } from './login.js'

export function JoinByLogin() {
  const status = useLive(({ nodeState }) => nodeState?.status)
  const signer = useSigner()
  const { issuer, email } = useLogin()
  // Only a reader sees whether a change with the key is open.
  const needsLogin =
    useKeyStatus().kind === 'unregistered' && issuer !== undefined && email === undefined
  return (
    <div class="stack key-held">
      <PageHeader title="Join the cluster" />
      {signer === null ? (
        status && <Start status={status} />
      ) : needsLogin ? (
        <LoginButton />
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

function Start({ status }: { readonly status: HttpStatusView }) {
  const { issuer, email, person } = useLogin()
  if (issuer === undefined)
    return <Notice>Ask a member for an invitation, and open its link.</Notice>
  if (email === undefined) return <LoginButton />
  if (person === undefined) {
    return (
      <ChooseId email={email} first={email.replace(/@.*/, '').replace(/[^a-z0-9]+/g, '-')}>
        {(id) => (
          <NewKey
            terms={{ id, clusterId: status.cluster.id }}
            status={status}
            onKept={(signer) => logIn(nonceOf(signer))}
          />
        )}
      </ChooseId>
    )
  }
  return (
    <Notice>
      You have joined as {person}. <a href="#/key">Open your key</a>, or ask a member to invite you
      for another.
    </Notice>
  )
}

interface ChooseIdProps {
  readonly email: string
  readonly first: string
  /** The next step, for an id that is free. */
  readonly children: (id: string) => ComponentChildren
}

function ChooseId({ email, first, children }: ChooseIdProps) {
  const [id, setId] = useState(first)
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
      {known.kind === 'ready' && problem === null && children(id)}
    </>
  )
}

function Request({ signer }: { readonly signer: PageSigner }) {
  const { email = '', failure: ofLogin } = useLogin()
  const { attempt, failure: ofKey } = useAttempt()
  const [isChoosing, setChoosing] = useState(false)
  const idToken = keptIdToken(nonceOf(signer))
  const failure = ofKey ?? ofLogin
  const button = (name: string, act: () => Promise<void>) => (
    <button type="button" class="first" onClick={() => attempt(act)}>
      {name}
    </button>
  )
  const row = (buttons: ComponentChildren) => (
    <>
      {failure !== undefined && <FailureNote failure={failure} />}
      <p class="buttons">{buttons}</p>
    </>
  )
  const logInRow = row(button('Log in for this key', () => logIn(nonceOf(signer))))
  if (idToken === undefined) return logInRow
  if (isChoosing) {
    // The key stays, so the new request replaces the old one, and no passkey is left over.
    const askAs = async (person: string): Promise<void> => {
      await keepSigner({ ...signer, person })
      await logIn(nonceOf({ ...signer, person }))
    }
    return (
      <ChooseId email={email} first={signer.person}>
        {(id) => row(button(`Ask to join as ${id}`, () => askAs(id)))}
      </ChooseId>
    )
  }
  const actions = (refusal?: Failure): ComponentChildren => {
    if (refusal?.code === 'EXPIRED') return logInRow
    if (refusal?.details?.isRejected === true)
      return row(button('Dismiss, and remove this key', forgetSigner))
    return row(
      <button type="button" onClick={() => setChoosing(true)}>
        Choose another id
      </button>,
    )
  }
  return (
    <HandIn
      signer={signer}
      requestOf={(key) => ({ idToken, key })}
      rivalText="Another key has asked to join with your address or id"
      actions={actions}
    />
  )
}
