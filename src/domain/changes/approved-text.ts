/** Says on whose authority a verified change took effect. */
import type { ProvenChange } from '../../core/audit/receipt/index.js'
import { shortId } from '../../base/short-id.js'

export function approvedText({
  author,
  approvers,
  standing,
}: Pick<ProvenChange, 'author' | 'approvers' | 'standing'>): string {
  const by = approvers.length === 0 ? `chosen by ${author}` : `approved by ${approvers.join(', ')}`
  if (standing === undefined) return by
  const { name, changeId } = standing
  return `${by} under the standing approval ${name} (change ${shortId(changeId)}, approved by ${standing.approvers.join(', ')})`
}
