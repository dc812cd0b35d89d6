/** The audit record of a deployment: its author, its approvers and the state of the approval. */
import type { Hex16, Id, Ms, Path, Revision } from '../../core/approval/index.js'
import type { RecordedWrite } from './recorded-write.js'
import { deploymentAt } from './names.js'
import type { Deployment } from './document.js'
import { readApproval } from './verdict.js'

export interface RecordedDeployment extends Required<Omit<Deployment, 'plan'>> {
  readonly path: Path
  readonly changeId: Hex16
  readonly revision: Revision
  readonly at: Ms
  /** Null if a rollback restored the approval. `approvers` are then the people who requested the rollback. */
  readonly author: Id | null
  readonly approvers: readonly Id[]
  /** `replaced` means that a newer approval of the same digest and target exists. */
  readonly state: 'active' | 'revoked' | 'replaced'
  readonly ended: { readonly changeId: Hex16; readonly at: Ms; readonly by: readonly Id[] } | null
}

/**
 * Builds the record of a write, where `next` is the following write of the path. Returns null if it approves nothing.
 */
export function recordOf(
  write: RecordedWrite,
  next: RecordedWrite | undefined,
): RecordedDeployment | null {
  const deployment = approvedBy(write)
  if (deployment === null) return null
  const { path, changeId, modRevision: revision, at, author, approvers } = write
  // A summary can be long, and `show` has it.
  const { plan: _plan, ...named } = deployment
  return {
    ...named,
    source: deployment.source ?? {},
    path,
    changeId,
    revision,
    at,
    author: author === '' ? null : author,
    approvers,
    state: next === undefined ? 'active' : approvedBy(next) === null ? 'revoked' : 'replaced',
    ended: next === undefined ? null : endOf(next),
  }
}

/** Returns the deployment that an entry approves, if its value matches its path. */
export function approvedBy(entry: Pick<RecordedWrite, 'path' | 'content'>): Deployment | null {
  const key = deploymentAt(entry.path)
  const checked = key && readApproval(entry, key)
  return checked?.kind === 'approved' ? checked.deployment : null
}

function endOf({ changeId, at, author, approvers }: RecordedWrite): RecordedDeployment['ended'] {
  return { changeId, at, by: author === '' ? approvers : [author, ...approvers] }
}
