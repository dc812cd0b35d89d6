import { useState } from 'preact/hooks'
import { escapeLine } from '../../domain/wording/index.js'
import { keyKindText } from '../../domain/governance/index.js'
import type { KeyStanding } from '../../domain/queries/index.js'
import { shortCode } from '../../core/signing/index.js'
import { useLogin } from '../login/login.js'
import { FailureNote } from '../parts/answered.js'
import { Badge, Id } from '../parts/badge.js'
import { Notice, Panel } from '../parts/layout.js'
import { Facts } from '../parts/table.js'
import { Time, Upcoming } from '../parts/time.js'
import { linkTo } from '../routes.js'
import { saveFile } from '../save-file.js'
import { currentAudience } from '../store.js'
import { useAttempt } from '../settled.js'
import { Acknowledge } from './acknowledge.js'
import { useKeyObstacle } from './can-sign.js'
import { keyRequestOf } from './key-request.js'
import { isShutOut, useKeyStatus } from './key-status.js'
import { unlockReading } from './read-token.js'
import { forgetSigner, keepSigner, takeSigner, type PageSigner } from './signer.js'

export function BrowserKey({ signer }: { readonly signer: PageSigner }) {
  const status = useKeyStatus()
  const obstacle = useKeyObstacle()
  const known = status.kind === 'registered' ? status : undefined
  const isDue =
    known?.standing.state === 'pending' || (status.kind === 'unreadable' && !isShutOut(status))
  const { passkey } = signer
  const { attempt, failure } = useAttempt()
  const remove = (): void => {
    if (signer.isMadeHere !== true || confirm(removeQuestion)) attempt(forgetSigner)
  }
  return (
    <div class="stack key-held">
      <div class="panel stack">
        <p>
          This browser signs as <strong>{signer.person}</strong>. No script can read the private
          key, not even this page.
        </p>
        <Facts
          label="Key"
          rows={[
            [
              'Fingerprint',
              <>
                <code class="key-code">{shortCode(signer.keyId)}</code>
                <p class="quiet">
                  Those who approve a new key see its fingerprint. Tell them yours.
                </p>
              </>,
            ],
            ['Key id', <Id of={signer.keyId} />],
            ['Cluster id', <Id of={signer.clusterId} />],
            passkey === undefined ? null : ['Kind', keyKindText(passkey)],
            passkey === undefined ? null : ['Signs on', passkey.authenticator.origins?.join(', ')],
            known === undefined ? null : ['Can', known.key.uses.join(', ')],
            known === undefined && status.kind !== 'unregistered'
              ? null
              : ['State', <KeyState of={known?.standing} />],
          ]}
        />
        {status.kind === 'unreadable' && <FailureNote failure={status.failure} />}
        {known !== undefined && obstacle !== null && !isDue && (
          <Notice tone="warn">{obstacle.text}</Notice>
        )}
        <Acknowledge signer={signer} isDue={isDue} />
        {failure !== null && <Notice tone="bad">{failure.message}</Notice>}
        <p class="buttons">
          <button type="button" class="danger" onClick={remove}>
            Remove from this browser
          </button>
          <span class="quiet">To use another key, remove this one first.</span>
        </p>
      </div>
      {passkey !== undefined && known !== undefined && <UnlockReading signer={signer} />}
      {status.kind === 'unregistered' &&
        (status.changeId === undefined ? (
          <Register signer={signer} />
        ) : (
          <Notice>
            <a href={linkTo(['changes', status.changeId])}>The change that registers this key</a>{' '}
            has not taken effect yet. Once it has, acknowledge the key here.
          </Notice>
        ))}
      {signer.sealedFile !== undefined && <Export signer={signer} />}
    </div>
  )
}

const removeQuestion =
  'Remove this key? It was created in this browser. Unless you have exported it, it is lost for good.'

function KeyState({ of: key }: { readonly of: KeyStanding | undefined }) {
  switch (key?.state) {
    case undefined:
      return <Badge>not registered yet</Badge>
    case 'pending':
      return <Badge tone="open">registered, and waits for you to acknowledge it</Badge>
    case 'waiting':
      return (
        <Badge tone="open">
          new: its approvals count in changes that are proposed{' '}
          {key.countsFrom === undefined ? (
            'after its waiting time'
          ) : (
            <>
              <Upcoming ms={key.countsFrom} /> or later
            </>
          )}
        </Badge>
      )
    case 'active':
      return <Badge tone="good">active</Badge>
    case 'revoked':
      return <Badge tone="bad">revoked</Badge>
  }
}

/** A button that signs a read token, since a passkey cannot sign without the user's touch. */
function UnlockReading({ signer }: { readonly signer: PageSigner }) {
  const [untilMs, setUntil] = useState<number | null>(null)
  const { attempt, failure } = useAttempt()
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
          <button type="button" onClick={() => attempt(() => unlockReading(signer).then(setUntil))}>
            Show restricted values
          </button>
        </p>
      </div>
    </Panel>
  )
}

function Register({ signer }: { readonly signer: PageSigner }) {
  const { person } = signer
  const { email, person: member } = useLogin()
  const file = `${person}.key-request.json`
  const { attempt, failure } = useAttempt()
  const save = async (): Promise<void> => {
    saveFile(file, `${JSON.stringify(await keyRequestOf(signer), null, 2)}\n`)
  }
  return (
    <Panel title="Register the key">
      {email !== undefined && member === undefined && (
        <p>
          <a href="#/join">Ask to join with your login</a>, or send the request yourself:
        </p>
      )}
      <ol class="key-steps">
        <li>
          <button type="button" class="plain" onClick={() => attempt(save)}>
            Save the request
          </button>
          . It contains no secret.
          {signer.passkey !== undefined && ' Your passkey signs it, so it takes a touch.'}
          {failure !== null && <FailureNote failure={failure} />}
        </li>
        <li>
          Send it to a colleague who can add people. They run
          <code>
            countersign person add {person} --kind human --group GROUP --key-file {file}
          </code>
          or, if you have a key already,
          <code>
            countersign key add {person} --key-file {file}
          </code>
        </li>
        <li>When that change is active, come back here and acknowledge the key.</li>
      </ol>
    </Panel>
  )
}

/** Needs no passphrase, because the file was encrypted when the key was created. */
function Export({ signer: { sealedFile = '', ...without } }: { readonly signer: PageSigner }) {
  const { attempt, failure } = useAttempt()
  const drop = async (): Promise<void> => {
    if (!confirm(dropQuestion)) return
    await keepSigner(without)
    takeSigner(without)
  }
  return (
    <Panel title="Export">
      <div class="stack">
        <p>
          The key file is encrypted with the passphrase that you chose. Open it in another browser,
          or give it to the command line with <code>--key</code>. Once it is in a safe place, delete
          the copy here, so that nobody can take it and guess the passphrase.
        </p>
        {failure !== null && <Notice tone="bad">{failure.message}</Notice>}
        <p class="buttons">
          <button type="button" onClick={() => saveFile(`${without.person}.key.pem`, sealedFile)}>
            Save the key file
          </button>
          <button type="button" onClick={() => attempt(drop)}>
            Delete the encrypted copy
          </button>
        </p>
      </div>
    </Panel>
  )
}

const dropQuestion =
  'Delete the encrypted copy? This browser can still sign, but it can never export the key again.'
