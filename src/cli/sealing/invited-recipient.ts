/** Proposes the key for sealed values that a service has handed in with `join`. */
import { badInput } from '../../base/failures.js'
import { readService } from '../../client/changes/index.js'
import { proposalOfRequest } from '../../client/api/invitations/index.js'
import { proposeOps } from '../changes/propose-change.js'
import { findInvited, type RequestChoice } from '../people/invited.js'
import type { Session } from '../session.js'
import type { TextOptions } from '../shared-options.js'

export async function proposeRecipient(
  session: Session,
  id: string,
  options: RequestChoice & TextOptions,
): Promise<void> {
  // The request is looked up each time, so that a rival that arrives while the user reads stops the proposal.
  await proposeOps(session, async () => {
    const service = await readService(await session.client(), id)
    const choice = { ...options, replaces: service?.recipient }
    const request = await findInvited(session, { adds: 'recipient', id }, choice)
    if (request === undefined) {
      throw badInput(`No request of ${id} waits.`, 'Run `countersign join` on its machine again.')
    }
    const { ops, title } = proposalOfRequest(request, () => service)
    return { ops, title: options.title ?? title, reason: options.reason }
  })
  session.output.note(
    `When the change is active, seal values with \`import --seal-secrets ${id}\` or \`propose --seal PATH --for ${id}\`.`,
  )
}
