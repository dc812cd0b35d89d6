/** What a node knows of the units that read the configuration, and what that says about one change. */
import type {
  Id,
  Ms,
  Reader,
  Revision,
  UnitCounts,
  UnitProblem,
  UnitProblemKind,
} from '../../approval/index.js'

/** One unit as one reporter describes it. Times are on the clock of the node or edge that holds it. */
export interface KnownUnit extends Reader {
  /** The person who signed the report. */
  readonly signer: Id
  /** The person whom the signer speaks for; the signer itself if nobody else. */
  readonly person: Id
  readonly reads: readonly string[]
  readonly revision: Revision
  /** When it was first heard with this revision. */
  readonly revisionSince: Ms
  readonly heardAt: Ms
  /** `unknown`: the node or edge that reports for it is silent. `unreporting`: it reads, and sends no reports. */
  readonly presence: 'reporting' | 'unknown' | 'unreporting'
  readonly problem?: UnitProblem & { readonly since: Ms }
}

/** A unit that does not run a change as it should. `pending`: it is reached, and has not applied it yet. */
export interface Straggler {
  readonly unit: string
  readonly person: Id
  readonly state: UnitProblemKind | 'pending' | 'unknown' | 'unreporting'
  readonly revision: Revision
  readonly since: Ms
  readonly why?: string
}

/** The answer to "is it live?" for one change. After its rollback, it is about the restored values. */
export interface Adoption extends UnitCounts {
  readonly changeId: string
  readonly of: 'change' | 'rollback'
  /** All reporting units that read one of its paths, reached or not. */
  readonly units: number
  /** How many units are in each state of a straggler. */
  readonly states: Readonly<Partial<Record<Straggler['state'], number>>>
  /** Some of each state, failures first. */
  readonly stragglers: readonly Straggler[]
  /** True if every stage has begun and every reporting unit has the values. False if no unit reports. */
  readonly isComplete: boolean
  /** What the current stage lacks, as a sentence. Absent if it does not wait for reports. */
  readonly waitsFor?: string
}
