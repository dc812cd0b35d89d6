/** Revokes a key that is lost or stolen. */
import { shortCode } from '../../core/signing/index.js'
import { activeKeysOf, planRevocation } from '../../tasks/people/index.js'
import { Empty } from '../parts/answered.js'
import { IdentityProposal, type TaskProps } from './identity-proposal.js'
import { InvitationsOf } from './invitations.js'
import { taskLink } from './links.js'

export function RevokeKey({ cluster, person, query }: TaskProps) {
  const { id, kind } = person
  const key = activeKeysOf(cluster.found, person).find(({ keyId }) => keyId === query['key'])
  if (key === undefined) return <Empty>{id} has no such key, or it is revoked already.</Empty>
  const intro = (
    <p>
      Once it is approved, this revokes the key <code>{shortCode(key.keyId)}</code> of{' '}
      <strong>{id}</strong> for good.{' '}
      {kind === 'human' && <a href={taskLink('invite', { id })}>Give {id} a new key</a>}
    </p>
  )
  return (
    <IdentityProposal {...{ cluster, intro }} change={planRevocation(cluster.found, person, [key])}>
      <InvitationsOf cluster={cluster} keys={[key]} title="Invitations that will stop working" />
    </IdentityProposal>
  )
}
