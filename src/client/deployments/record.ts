/** Who asked for a deployment, who approved it, and what became of the approval. */
import type { Hex16, Id, Ms, Path, Revision } from '../../approval/index.js'
import type { HistoryView } from '../../state-machine/index.js'
import type { Deployment } from './document.js'
import { judgeEntry } from './judge.js'
import { deploymentAt } from './names.js'

export interface RecordedDeployment extends Required<Deployment> {
  readonly path: Path
  readonly changeId: Hex16
  readonly revision: Revision
  readonly at: Ms
  /** Null where a rollback brought the approval back: `approvers` asked for that. */
  readonly author: Id | null
  readonly approvers: readonly Id[]
  /** `replaced`: by a newer approval of the same digest and target. */
  readonly state: 'active' | 'revoked' | 'replaced'
  readonly ended: { readonly changeId: Hex16; readonly at: Ms; readonly by: readonly Id[] } | null
}

/** `next`: the following write of the same path. Null for a write that approves nothing. */
export function recordOf(
  write: HistoryView,
  next: HistoryView | undefined,
): RecordedDeployment | null {
  const deployment = approvedBy(write)
  if (deployment === null) return null
  const { path, changeId, modRevision: revision, at, author, approvers } = write
  return {
    ...deployment,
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

/** What an entry approves by its own path. */
export function approvedBy(entry: Pick<HistoryView, 'path' | 'content'>): Deployment | null {
  const key = deploymentAt(entry.path)
  const judged = key && judgeEntry(entry, key)
  return judged?.kind === 'approved' ? judged.deployment : null
}

function endOf({ changeId, at, author, approvers }: HistoryView): RecordedDeployment['ended'] {
  return { changeId, at, by: author === '' ? approvers : [author, ...approvers] }
}
