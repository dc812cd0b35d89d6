/** What a gate is asked to have approved. The gate's flow is the same for each kind: a digest or a release. */
import type { Hex16, Hex32, Id, Path, Revision } from '../../core/approval/index.js'
import { type DeploymentClaim, type Deployment } from '../../domain/deployments/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import type { Objection } from '../../domain/changes/index.js'
import type { Json } from '../../core/signing/index.js'
import type { ChangeView, HistoryView } from '../../domain/queries/index.js'

export interface GateSubject extends DeploymentClaim {
  /** The default title of its change. */
  readonly title: string
  /** With the path, it goes into the id of the change. It is the same in all runs of a job. */
  readonly name: string
  /** False for a file or a bare digest without `--name`. Nothing says that it makes one that waits needless. */
  readonly isNamed: boolean
  /** The digests that it runs. */
  readonly images: readonly Deployment[]
  /** An approval up to the revision `expired` counts as absent. */
  readonly status: (identity: GateIdentity, expired: Revision) => Promise<DeploymentStatus>
  /** Checks in the signed bytes that the change asks for this and does nothing else. */
  readonly asksFor: (change: ChangeView, clusterId: Hex32) => boolean
  /** Words a later write that ended the approval. */
  readonly endedBy: (write: HistoryView, approving: Hex16) => GateObstacle
  /** Returns unescaped sentences for a job that passes. */
  readonly remarks?: (client: CountersignClient) => Promise<readonly string[]>
}

export interface GateIdentity {
  readonly client: Pick<CountersignClient, 'getChange' | 'history' | 'listChanges'>
  readonly clusterId: Hex32
  /** The person that the gate runs as, if any. */
  readonly person: Id | undefined
}

/** It blocks new proposals until `--again` names its change. */
export interface GateObstacle extends Omit<Objection, 'kind'> {
  readonly kind: Objection['kind'] | 'superseded' | 'lapsed'
  /** The write that ended an approval. Its reason is read only when the obstacle is reported. */
  readonly write?: HistoryView
  /** Set if it has ended the change that this one was to follow. */
  readonly isOfFirst?: true
  /** The change that its change follows. A job gives both of its gates the same `--again`, which may name that. */
  readonly first?: Hex16
  /** Set if the two only have like names, and may be different things. Giving this as `--name` says that they are. */
  readonly ownName?: string
  /** Set if it is the approval of another digest. */
  readonly digest?: string
}

/** An approval that a majority must confirm: each write of the path from `revision` on must pass `holds`. */
export interface ApprovalToConfirm {
  readonly path: Path
  readonly revision: Revision
  readonly holds: (write: HistoryView) => boolean
}

export type DeploymentStatus =
  | ApprovedSubject
  | { readonly kind: 'asked'; readonly change: ChangeView }
  | Unrequested

export interface ApprovedSubject {
  readonly kind: 'approved'
  readonly changeId: Hex16
  readonly revision: Revision
  /** Other approvals that it needs, such as those of a release's images. */
  readonly needs: readonly ApprovalToConfirm[]
}

export interface Unrequested {
  readonly kind: 'unasked'
  readonly obstacles: readonly GateObstacle[]
  /** The newest change on the path, in any state. */
  readonly newest: Hex16 | null
  /** The latest change that asked for the same in vain. */
  readonly attempt: ChangeView | undefined
  /** The value is there already, and is to be approved once more. */
  readonly isRenewal: boolean
  /** What to propose. `modRevision` is the path's revision, or 0 if the path is not set. */
  readonly writes: readonly {
    readonly path: Path
    readonly value: Json
    readonly modRevision: Revision
  }[]
  /** Approvals that must not change before the proposal is activated. */
  readonly asserts: readonly { readonly path: Path; readonly modRevision: Revision }[]
}
