/** Ends the login of somebody who was removed, by recording their address. */
import { isAccount } from '../../core/approval/index.js'
import { accountOfEmail, ownersOfEmail } from '../../domain/logins/index.js'
import { planAddress } from '../../tasks/people/index.js'
import { Notice } from '../parts/layout.js'
import { UserText } from '../parts/user-text.js'
import { IdentityProposal, type TaskProps } from './identity-proposal.js'
import { AddressForm } from './lasting-login.js'

export function RecordAddress({ cluster, person, query }: TaskProps) {
  const { id } = person
  const email = (query['email'] ?? '').trim().toLowerCase()
  const [owner] = ownersOfEmail(cluster.found.people, email)
  if (owner !== undefined || !isAccount(accountOfEmail(email))) {
    return (
      <div class="panel stack">
        {email !== '' && (
          <Notice tone="warn">
            <UserText of={email} />{' '}
            {owner === undefined ? 'is not an address.' : `belongs to ${owner.id} already.`}
          </Notice>
        )}
        <AddressForm id={id} />
      </div>
    )
  }
  const intro = (
    <p>
      The nodes refuse every login as <UserText of={email} /> while <strong>{id}</strong> is removed
      or suspended.
    </p>
  )
  return (
    <IdentityProposal key={email} {...{ cluster, intro }} change={planAddress(person, email)} />
  )
}
