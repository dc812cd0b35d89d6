/** Proposes the values of a change that waits, or that has not reached all replicas, as an emergency. */
import { isOpen } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { rebaseLayouts, requestOf } from '../../client/api/in-browser.js'
import { isMidRollout, titleOfHurry, type ChangeRequest } from '../../client/changes/index.js'
import type { OpenedChange } from '../changes/open-answer.js'
import { nodeClient } from '../node-client.js'
import type { Query } from '../routes.js'
import { ProposalForm } from '../values/proposal-form.js'
import { AboutChange } from './about-change.js'

export function Emergency({ query }: { readonly query: Query }) {
  return (
    <AboutChange
      title={'hotfix' in query ? 'Make it a hotfix' : 'Make it an emergency'}
      given={query['change'] ?? ''}
      prepare={requestOfCopy}
    >
      {(fixed, earlier) => (
        <ProposalForm fixed={fixed} edits={[]} copies={earlier} isFixed>
          <p>
            This proposes the same again as an emergency, which has no stages and needs fewer
            approvals. Others must ratify it in time, or it loses that approval. Say why it cannot
            wait.
          </p>
        </ProposalForm>
      )}
    </AboutChange>
  )
}

async function requestOfCopy({ change, opened }: OpenedChange): Promise<ChangeRequest> {
  if (change.kind !== 'config' || !(isOpen(change) || isMidRollout(change)))
    throw badInput('Only an ordinary change that waits, or is still rolling out, can be hurried.')
  // The form asks for the reason of the emergency.
  const { reason: _reason, ...copy } = requestOf(opened, false)
  return {
    ...copy,
    ...(isMidRollout(change) && { title: titleOfHurry(change) }),
    ops: await rebaseLayouts(nodeClient, opened.body, copy.ops),
    emergency: true,
  }
}
