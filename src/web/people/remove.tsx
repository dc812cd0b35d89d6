/** Removes a person, a pipeline or a service. */
import { isPrivacy } from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import { readRestrictions } from '../../client/changes/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import {
  activeKeysOf,
  agentsOf,
  lastingLoginText,
  lostSponsorText,
  planRemoval,
  readerListsOf,
} from '../../tasks/people/index.js'
import { founderKeysOf } from '../../tasks/provisioning/founder-keys.js'
import { laterReadsText } from '../../tasks/secret-exposure/index.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { Answered } from '../parts/answered.js'
import { Notice } from '../parts/layout.js'
import { useSettled } from '../settled.js'
import { IdentityProposal, type TaskProps } from './identity-proposal.js'
import { InvitationsOf } from './invitations.js'
import { taskLink } from './links.js'
import { SeenSecrets, useSecretSearch } from './seen-secrets.js'

export function Remove({ cluster, person }: TaskProps) {
  const { found, genesis } = cluster
  const { id } = person
  const isOwn = useSigner()?.person === id
  const search = useSecretSearch()
  const answer = useSettled(async () => {
    const [readers, login, restrictions] = await Promise.all([
      readerListsOf(nodeClient, id),
      lastingLoginText(nodeClient, person),
      readRestrictions(nodeClient),
    ])
    return {
      change: planRemoval(found, genesis, person, readers),
      login,
      isPrivate: restrictions.some(isPrivacy),
    }
  }, '')
  const agents = agentsOf(found, id)
  const keys = activeKeysOf(found, person)
  const founder = founderKeysOf(found.governed, genesis, person)
  const intro = (
    <>
      <p>
        Once it is approved, this removes {isOwn ? 'you' : <strong>{id}</strong>} for good, and
        revokes {counted(keys.length, 'key')}. The name {id} cannot be used again.
      </p>
      {agents.length > 0 && (
        <Notice tone="warn">
          {agents.map(lostSponsorText).join(' ')}{' '}
          <a href={taskLink('hand-over', { id })}>Choose a new sponsor</a>, before or after the
          removal.
        </Notice>
      )}
    </>
  )
  return (
    <Answered answer={answer}>
      {({ change, login, isPrivate }) => (
        <IdentityProposal {...{ cluster, change, intro }}>
          <InvitationsOf
            {...{ cluster, keys }}
            title={`Invitations by ${id} that will stop working`}
          />
          <section class="people-secrets">
            <h2>Secrets to rotate afterwards</h2>
            <Answered answer={search}>
              {(secrets) => (
                <SeenSecrets
                  found={secrets}
                  id={id}
                  isHuman={person.kind === 'human'}
                  agents={agents.map((agent) => agent.id)}
                />
              )}
            </Answered>
            <p class="quiet">You find this list again under People, Removed.</p>
          </section>
          {login !== undefined && (
            <Notice tone="warn">
              {escapeLine(login)} Once this change is active, its page asks for the address, which
              ends that.
            </Notice>
          )}
          <details>
            <summary>What {id} may still have</summary>
            <p>{laterReadsText(id, isPrivate)}</p>
          </details>
          {founder !== undefined && (
            <Notice>
              {id} is a founder. If {id} set the cluster up, ask an operator to replace the key that
              issues the certificates of nodes
              {founder.hasFirstReporterKey && ', and the first key that reports on rollouts'}.
            </Notice>
          )}
        </IdentityProposal>
      )}
    </Answered>
  )
}
