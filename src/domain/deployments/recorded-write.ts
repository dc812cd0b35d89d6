import type { Hex16, Id, Ms, Path, Revision } from '../../core/approval/index.js'
import type { EntryContent } from '../../core/state-machine/index.js'

/** What this folder needs of one row of a path's history. */
export interface RecordedWrite {
  readonly path: Path
  readonly modRevision: Revision
  readonly at: Ms
  readonly changeId: Hex16 | ''
  /** Empty for genesis and for a rollback. */
  readonly author: Id | ''
  readonly approvers: readonly Id[]
  readonly content: EntryContent | { readonly kind: 'deleted' }
  /** Set while the write is not fully rolled out. */
  readonly rollout?: object
}
