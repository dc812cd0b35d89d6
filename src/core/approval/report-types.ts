/** What replicas say of themselves (docs/reference/unit-reports.md). */
import type { Hex16, Hex32, Id, Ms, Reader, Revision, ReplicaProblem } from './types.js'

/** What one replica says of itself. */
export interface ReplicaReport extends Reader, ReportDetails {
  /** The prefixes and paths that it reads, as a watch names them. */
  readonly reads: readonly string[]
  /** It runs with everything that was delivered to it up to this revision. */
  readonly revision: Revision
  /** Random, and new at each start of the replica, so that a crash between two reports shows. */
  readonly run?: string
  readonly problem?: ReplicaProblem
  /** `left`: it has shut down in good order. `unreporting`: it only reads, and its node or edge speaks for it. */
  readonly presence?: 'left' | 'unreporting'
  /** The person whom a node or an edge has authenticated as the sender. Absent if that is the signer. */
  readonly person?: Id
}

/** Type `report`: what replicas have applied. It never goes into the log. */
export interface ReportBody {
  readonly v: 1
  readonly clusterId: Hex32
  readonly person: Id
  readonly keyId: Hex32
  /** Random, and new at each start of the signing process. */
  readonly source: Hex16
  /** The signer's clock. It rises with each report of a source. */
  readonly at: Ms
  /** The source reports at least this often. */
  readonly everyMs: number
  /**
   * Set by a node or an edge that reports for others: how many replicas it has in all. It sends only some each time, and
   * its own silence says nothing about them.
   */
  readonly relays?: number
  readonly units: readonly ReplicaReport[]
}

/** A report without a signature. The node or edge that receives it signs for its replicas. */
export type PlainReport = Pick<ReportBody, 'everyMs' | 'units'>

/** What a replica can say besides its revision and its problem. */
export interface ReportDetails {
  /** The image or version that it runs. Any program can report, so the text is not safe to print. */
  readonly artifact?: string
  readonly readMode?: ReadMode
  /** It runs nothing, because it waits for its first values. */
  readonly isWaiting?: boolean
  /** The deliveries that it lacks because its check refuses them. */
  readonly heldBack?: readonly Revision[]
  /** The deliveries that it has tried and given up, or cannot verify. */
  readonly skipped?: readonly Revision[]
  /** The deliveries after its `revision` that it has too. */
  readonly ahead?: readonly Revision[]
  /** The activations that it took as a new replica, before their stages reached it. No rollout depends on it. */
  readonly early?: readonly Revision[]
  readonly turn?: ReportedTurn
  readonly comparison?: ReportedAttempt
  /** It has accepted newer values, which its program gets at its next start. */
  readonly isRestartDue?: boolean
  /** `exec` only signals the program at a change, which cannot alter its environment. */
  readonly isOnlySignalled?: boolean
  /** It has written its files, and does not know whether its program has loaded them. No rollout depends on it. */
  readonly isOnlyWritten?: boolean
  /** It has no health check, so its silence about problems says little. No rollout depends on it. */
  readonly hasNoHealthCheck?: boolean
  /** When it noticed that its files were edited or deleted. No rollout depends on it. */
  readonly driftedAt?: Ms
  /** How the health check has failed, while its program is still within its time to start. No rollout depends on it. */
  readonly unready?: string
  readonly requests?: RequestCounts
}

/** The requests that a replica's program has answered in this run, without health checks. No count ever falls. */
export interface RequestCounts {
  readonly total: number
  /** Those that failed by the program's fault, as with a status of 500 or more. */
  readonly errors: number
  /** How many took up to each of `durationBoundsMs` and more than the bound before, and lastly how many took longer. */
  readonly durations?: readonly number[]
}

/** A replica waits for its turn to take the values of this revision, or has taken them and does not know the outcome yet. */
export interface ReportedTurn {
  readonly state: 'waiting' | 'taking'
  readonly revision: Revision
  /** Behind stopped turns, the deliveries that it could take alone, or the one that it takes. */
  readonly alone?: readonly Revision[]
  /** True if a node has told it that the turns are stopped. Only `status` shows that. */
  readonly isStopped?: boolean
}

/** A replica's part in a comparison. */
export interface ReportedAttempt {
  /**
   * It offers an attempt, tries the values from before a change, or has restarted with the approved ones. With `ended`,
   * its program has crashed, and it will offer again after the next crash. With `ready`, it is about to follow an order.
   * With `returning`, an attempt about its requests is over, and it does not serve in full yet.
   */
  readonly kind: 'offer' | 'ended' | 'ready' | 'earlier' | 'approved' | 'returning'
  /** Set for `earlier` and `approved`, as is `health`. */
  readonly changeId?: Hex16
  readonly health?: 'starting' | 'healthy' | 'failing' | 'declined'
}

/** How a replica reads its values, for the review of services (docs/reference/trials.md#the-review-of-services). */
export interface ReadMode {
  readonly kind: 'environment' | 'files' | 'library'
  /** The name that the replica gives its service. */
  readonly service?: Id
  readonly hasIdentity: boolean
  /** The names of `exec --allow`. */
  readonly allowed?: readonly string[]
  /** What its files read. */
  readonly inputs?: readonly FileInput[]
  /** The paths and prefixes that reach its program through the local port, without a restart or reload. */
  readonly live?: readonly string[]
}

export interface FileInput {
  /** A path, or a prefix that ends in "/". */
  readonly from: string
  /** Further prefixes whose values go into the same file or environment. */
  readonly shared?: readonly string[]
  /**
   * A format, or `text-or-FORMAT` if a string is written as it is. A tag of a template takes a `line`, a `scalar`, a
   * `value` other than null, or `any`.
   */
  readonly as: string
  readonly isOptional?: boolean
  /** The flags are left out, because the local port serves them. */
  readonly omitsFlags?: boolean
}
