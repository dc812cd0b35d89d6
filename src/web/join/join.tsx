/** The view behind an invitation's link. Each step follows from the open key and the log, so a reload loses nothing. */
import { useRef } from 'preact/hooks'
import { computeClusterId } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import {
  decodeInvitation,
  isForHuman,
  type MemberInvitation,
} from '../../client/api/invitations/index.js'
import { shortCode } from '../../core/signing/index.js'
import { fetchBytes } from '../http.js'
import { Acknowledge } from '../keys/acknowledge.js'
import { useKeyObstacle } from '../keys/can-sign.js'
import { useKeyStatus } from '../keys/key-status.js'
import { useSigner, type Signer } from '../keys/signer.js'
import { Answered, FailureNote } from '../parts/answered.js'
import { Notice, PageHeader, Panel } from '../parts/layout.js'
import { Facts } from '../parts/table.js'
import { Age, useNow } from '../parts/time.js'
import { linkTo } from '../routes.js'
import { useLive, type StatusView } from '../store.js'
import { useSettled, valueIn } from '../values/node-values.js'
import { HandIn } from './hand-in.js'
import { NewKey } from './new-key.js'

export function Join({ token }: { readonly token: string }) {
  const status = useLive(({ nodeState }) => nodeState?.status)
  return (
    <div class="stack key-held">
      <PageHeader title="Join the cluster" />
      {status !== undefined && <Checked {...{ token, status }} />}
    </div>
  )
}

function Checked({ token, status }: { readonly token: string; readonly status: StatusView }) {
  const checked = useSettled(async () => {
    const invitation = decodeInvitation(token)
    if (invitation.kind !== 'member' || !isForHuman(invitation.terms)) return null
    await requireCluster(invitation.terms.clusterId, status.cluster.id)
    return invitation
  }, status.cluster.id)
  if (checked.kind === 'failed' && checked.failure.code === 'INPUT_INVALID') {
    return (
      <Notice tone="bad">
        {checked.failure.message} Open the whole link, or ask for a new one.
      </Notice>
    )
  }
  return (
    <Answered answer={checked}>
      {(invitation) =>
        invitation === null ? (
          <Notice>
            This invitation is for a machine, or for a cluster that is being founded. It works only
            in a terminal: run <code>countersign join</code> with this link.
          </Notice>
        ) : (
          <Invited {...{ invitation, status }} />
        )
      }
    </Answered>
  )
}

/** Hashes the node's genesis file, before any key is made. `claimed` is the id in the node's status. */
async function requireCluster(invited: string, claimed: string): Promise<void> {
  const found = computeClusterId(new Uint8Array(valueIn(await fetchBytes('/genesis'))))
  const other = [found, claimed].find((id) => id !== invited)
  if (other === undefined) return
  throw new CountersignError(
    'WRONG_CLUSTER',
    `This page belongs to another cluster than the invitation: its fingerprint is ${shortCode(other)}, not ${shortCode(invited)}. Nothing was created. Ask for a new link.`,
  )
}

function Invited({
  invitation,
  status,
}: {
  readonly invitation: MemberInvitation
  readonly status: StatusView
}) {
  const { terms } = invitation
  const signer = useSigner()
  const isOwn = signer?.person === terms.id && signer.clusterId === terms.clusterId
  const isExpired = useNow((nowMs) => nowMs > terms.notAfter)
  return (
    <>
      <div class="panel">
        <Facts
          label="Invitation"
          rows={[
            ['Cluster', `${status.cluster.name}, which matches the invitation`],
            [terms.adds === 'key' ? 'Another key for' : 'You join as', <strong>{terms.id}</strong>],
            terms.groups.length === 0 ? null : ['Groups', terms.groups.join(', ')],
            [isExpired ? 'Expired' : 'Expires', <Age ms={terms.notAfter} />],
          ]}
        />
      </div>
      {isOwn ? (
        <Progress {...{ invitation, signer }} />
      ) : isExpired ? (
        <Notice tone="bad">This invitation has expired. Ask for a new one.</Notice>
      ) : !isSecureContext ? (
        <Notice tone="bad">
          Browsers create keys only on a secure page. Ask for a link with HTTPS, or run{' '}
          <code>countersign join</code> with this link in a terminal.
        </Notice>
      ) : signer !== null ? (
        <Notice tone="warn">
          This browser already signs as {signer.person}, and holds only one key. Open the link on
          another device, or <a href="#/key">remove that key</a> and come back.
        </Notice>
      ) : (
        <NewKey {...{ terms, status }} />
      )}
    </>
  )
}

function Progress({
  invitation,
  signer,
}: {
  readonly invitation: MemberInvitation
  readonly signer: Signer
}) {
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
          <p>
            Tell it to those who approve, in person or in a call. They must see the same
            fingerprint.
          </p>
          {changeId === undefined && proposedIn.current !== undefined && (
            <Notice tone="warn">
              <a href={change}>The change that would add your key</a> is no longer open.
            </Notice>
          )}
          {changeId === undefined ? (
            <HandIn {...{ invitation, signer }} />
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
            {countsFrom === undefined ? 'later' : <Age ms={countsFrom} />}.
          </>
        )}
      </p>
      <p>
        <a href="#/">See what waits for you</a>
      </p>
    </Notice>
  )
}
