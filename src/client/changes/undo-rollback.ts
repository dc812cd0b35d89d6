/** The request that brings back what a rollback took away. */
import { definedFields } from '../../base/defined-fields.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { OpenedRevision } from '../api/index.js'
import { requestOfUndoneRollback, type ClusterReads } from '../api/internal.js'
import type { ChangeRequest } from './change-request.js'

export const stagesAgainText =
  'It never reached its last stage, so it goes through its stages again.'

/** The request has `isPlanCopied` if the change goes through its stages again. */
export async function requestOfUndoing(
  client: ClusterReads,
  { change, opened }: { readonly change: ChangeView; readonly opened: OpenedRevision },
): Promise<ChangeRequest> {
  const request = await requestOfUndoneRollback(client, change)
  if (change.rollout?.state !== 'ended') return request
  const { isUnstaged: _unstaged, rollback: _rollback, ...values } = request
  return { ...values, ...definedFields(opened.body, ['stages', 'rollback']), isPlanCopied: true }
}
