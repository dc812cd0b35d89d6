/** The view behind an invitation's link.  */
import { computeClusterId } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import {
  decodeInvitation,
  isForHuman,
  signRequest,
  type MemberInvitation,
} from '../../client/api/invitations/index.js'
import { shortCode } from '../../core/signing/index.js'
import { fetchBytes } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Answered } from '../parts/answered.js'
import { Notice, PageHeader } from '../parts/layout.js'
import { Facts } from '../parts/table.js'
import { Age, useNow } from '../parts/time.js'
import { useLive, type HttpStatusView } from '../store.js'
import { useSettled, valueIn } from '../settled.js'
import { HandIn } from './hand-in.js'
import { NewKey } from './new-key.js'
import { Progress } from './progress.js'

export function Join({ token }: { readonly token: string }) {
  const status = useLive(({ nodeState }) => nodeState?.status)
  return (
    <div class="stack key-held">
      <PageHeader title="Join the cluster" />
      {status !== undefined && <Checked {...{ token, status }} />}
    </div>
  )
}

function Checked({ token, status }: { readonly token: string; readonly status: HttpStatusView }) {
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
  readonly status: HttpStatusView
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
        <Progress
          signer={signer}
          advice="Tell it to those who approve, in person or in a call. They must see the same fingerprint."
        >
          <HandIn
            signer={signer}
            requestOf={(key) => signRequest(invitation, { key })}
            rivalText="This invitation was also used with another key"
          />
        </Progress>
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
