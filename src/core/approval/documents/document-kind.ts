/** The interface that each kind of document under `/sys/` implements. registry.ts lists the kinds. */
import type { Refusal } from '../../../base/errors.js'
import type { Envelope } from '../../signing/envelope.js'
import type { Verify } from '../../signing/verify.js'
import type { FormCheck } from '../forms/shape.js'
import type { Governed } from '../governed.js'
import type { Readers, Service, Metric, StandingApproval } from './types.js'
import type { AckBody, ChangeKind, Duration, Hex32, Id, Path } from '../types.js'

/** `Value` is the value at the path after a change. It includes `'deleted'` if the document may be deleted. */
export interface DocumentKind<Value> {
  /** A folder with one document per name (`/sys/groups/`), or the path of a single document. */
  readonly path: Path
  /** Validates a name in the folder. By default, names are ids. */
  readonly isName?: (name: string) => boolean
  /** The field that must repeat the name. */
  readonly nameField?: 'id' | 'keyId' | 'name'
  /** The kind of a change that writes it. */
  readonly change: ChangeKind
  /** The first feature level at which a change may write it. */
  readonly level: number
  /** Returns its shape at a feature level. The shape of a released level never changes. */
  readonly check: (level: number) => FormCheck
  /** A cheaper check for a document that the nodes have accepted. It still ensures the type, and texts that are safe to print. */
  readonly checkStored?: FormCheck
  readonly mayDelete: 'deleted' extends Value ? true : false
  /** Checks the transition against the state before and after the change. {@link followsAny} allows all. */
  readonly mayFollow: (after: Value, name: string, input: Succession) => Refusal | null
  /**
   * Reports whether the write loosens a restriction, in which case the current rules' `weakeningDelay` applies.
   * Anything not provably as strict counts. Use {@link neverWeakens} if there is nothing to loosen.
   */
  readonly weakens: (after: Value, name: string, context: WeakeningContext) => boolean
}

export const followsAny = (): null => null
export const neverWeakens = (): boolean => false

export interface Succession {
  readonly before: Governed
  /** The state with all documents of the change applied. */
  readonly after: Governed
  readonly clusterId: Hex32
  readonly featureLevel: number
  readonly verify: Verify
  /** Injected to avoid an import cycle: the body decoder imports the registry. */
  readonly decodeAck: (envelope: Envelope) => DecodedAck
}

export type DecodedAck =
  | { readonly kind: 'ok'; readonly body: AckBody }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/** The parts of the current state that a change can loosen. */
export interface WeakeningContext {
  readonly before: Governed
  readonly featureLevel: number
  readonly deadlines: Deadlines
  readonly readers: ReadonlyMap<Id, Readers>
  /** The standing approvals that have not expired. */
  readonly standing: ReadonlyMap<Id, StandingApproval>
  /** Absent below the feature level at which reduced monitoring counts as weakening. */
  readonly watch?: Watch
}

/** The default deadlines for approving (`open`) and activating (`use`) a change. */
export interface Deadlines {
  readonly open: Duration
  readonly use: Duration
  /** The longest deadlines that could apply if a rule drops its own. If absent, the defaults apply. */
  readonly loosest?: { readonly open: Duration; readonly use: Duration }
}

export interface Watch {
  readonly signals: ReadonlyMap<Id, Metric>
  readonly services: ReadonlyMap<Id, Service>
  /** The metrics that a policy watches. Only changes to these can reduce monitoring. */
  readonly watched: ReadonlySet<Id>
}
