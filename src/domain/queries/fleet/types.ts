/** The view of services (docs/guides/on-call.md#see-all-services). A node makes it, and the terminal and the page render it. */
import type { Hex16, Id, Ms, Path, ReplicaProblemKind } from '../../../core/approval/index.js'
import type { EndView, RolloutSummary, StandingView } from '../views.js'

/** docs/reference/services.md#health explains each state. */
export type ServiceHealth =
  | 'failing'
  | 'degraded'
  | 'drifted'
  | 'behind'
  | 'suspended'
  | 'updating'
  | 'unknown'
  | 'no-units'
  | 'healthy'
  | 'restricted'

/**
 * `behind`: it lacks values that have reached it, or a default prefix. `updating`: it does so only until its turn is over. `starting`: it runs
 * nothing yet. `unknown`: its edge or node is silent. `unreporting`: it only reads. `drifted`: its files were edited.
 * `unready`: its health check has not passed since its restart or reload, and it still has time.
 */
export type ReplicaState =
  | ReplicaProblemKind
  | 'unknown'
  | 'drifted'
  | 'behind'
  | 'unready'
  | 'updating'
  | 'starting'
  | 'healthy'
  | 'unreporting'

export interface NamedChange {
  readonly changeId: Hex16
  readonly title: string
}

/** The values that one change has brought. `changeId` is empty for those from genesis. */
export interface ServiceUpdate extends NamedChange {
  /** `rollback` and `end` are the values that returned when that change was rolled back, or ended as planned. */
  readonly of: 'change' | 'rollback' | 'end'
}

export interface UpdateProgress extends ServiceUpdate {
  /** The replicas that have these values. */
  readonly units: number
  /** The replicas that read one of their paths. */
  readonly readers: number
}

/** A default prefix of the service, and the number of its replicas that were started without it. */
export interface UnreadPrefix {
  readonly prefix: string
  readonly units: number
}

/** What was approved for a deployment target. Only its replicas can say whether it runs. */
export interface ServiceDeployment {
  readonly target: string
  readonly kind: 'artifact' | 'release'
  /** The name of the image or file. For a release it is the commit, which may be empty. */
  readonly name: string
  readonly digest: string
  readonly state: 'approved' | 'revoked' | 'rolled-back' | 'ended'
  /** The change that has approved it, or else the one that has revoked it. */
  readonly changeId: Hex16
}

/** The image or version that a replica says it runs. It has a name, a digest, or both. */
export interface ReportedArtifact {
  /** Any text. It is empty for a bare digest. */
  readonly name: string
  readonly digest?: string
}

export interface RunningArtifact extends ReportedArtifact {
  readonly units: number
  /**
   * Absent if nothing shows how it relates to the approvals. `superseded`: its approval holds, but another version was
   * approved since. `unapproved`: the target has approvals of this name, but none of this digest.
   */
  readonly state?: ServiceDeployment['state'] | 'superseded' | 'unapproved'
  /** The target that `state` is about. */
  readonly target?: string
}

/** What the replicas of a cell say they run. Those that are silent or have left do not count. */
export interface RunningArtifacts {
  readonly units: number
  /** The replicas that name no artifact. */
  readonly unreported: number
  /** Those that differ from the approvals come first. `total` counts them all. */
  readonly listed: readonly RunningArtifact[]
  readonly total: number
}

/** A set of values, named after the newest write in it. `changeId` is empty for values from genesis, and for none. */
export interface FleetConfiguration extends ServiceUpdate {
  /** Some earlier changes that are left out, because they are held back or their stages have not come. */
  readonly without: readonly Hex16[]
  /** True if these are the newest approved values. */
  readonly isLatest: boolean
  /** True if the files with these values were edited or deleted on the replica. */
  readonly isDrifted?: boolean
  /** True if the replica, or one of the replicas, has written files with these values, which its program may not have loaded. */
  readonly isOnlyWritten?: boolean
}

export interface RunningConfiguration extends FleetConfiguration {
  readonly units: number
}

export interface ServiceRollout extends NamedChange, RolloutSummary {}

export interface ServiceWait extends NamedChange {
  readonly state: 'OPEN' | 'APPROVED'
  /** Set if it is scheduled for a time that has not come. */
  readonly notBefore?: Ms
  /** The linked change that goes first. */
  readonly after?: Hex16
  /** The environment of that change, if the caller may read it. */
  readonly afterEnvironment?: string
  /** Set if all that it does is to approve this image or file. */
  readonly deploys?: Pick<ServiceDeployment, 'name' | 'digest'>
  /** Set if the trial of any service has failed with it. */
  readonly hasFailedTrial?: boolean
}

export interface ServiceTemporary extends NamedChange {
  readonly end: EndView
}

/** The latest value of a path that a standing approval may set. */
export interface SwitchPosition extends Pick<SettingDifference, 'path' | 'value'> {
  /** Set if the value is temporary. */
  readonly end?: EndView
}

/** A standing approval that covers some of the service's paths. */
export interface ServiceSwitch extends Pick<StandingView, 'name' | 'state'> {
  readonly until: Ms
  /** Who may set which of these paths to what, such as `bob may alone set /prod/shop/POOL to 5 or 10`. */
  readonly text: string
  /** The first of those paths that the caller may read. `positionsTotal` counts them all. */
  readonly positions?: readonly SwitchPosition[]
  readonly positionsTotal?: number
}

/** How the latest values differ from those in the environment that they are promoted from. */
export interface SourceComparison {
  readonly environment: string
  readonly folder: string
  readonly differing: number
  /** The secrets that both sides have. They cannot be compared, and are not counted as differing. */
  readonly sealed: number
}

/** One service in one environment. Its lists are cut short, and `counts` has their full lengths. */
export interface ServiceCell {
  /** Empty if its folder names no environment. */
  readonly environment: string
  /** The name under which it has joined or is described. Absent if it is known only by its replicas. */
  readonly record?: Id
  /** Its own prefix, or the path of its release. Empty if it reads nothing. */
  readonly folder: string
  /** All prefixes and paths that it reads, shared ones too. */
  readonly reads: readonly string[]
  readonly health: ServiceHealth
  /** `errors` or `slowness`, if its requests have been surely worse since a recent change. */
  readonly requestHarm?: string
  /** The replicas that report. Those that only read are counted in `states` alone. */
  readonly units: number
  readonly states: Readonly<Partial<Record<ReplicaState, number>>>
  /** The replicas by the values that they run, newest first. */
  readonly running: readonly RunningConfiguration[]
  /** The updates that some replica lacks, newest first. If none lacks any, it has the newest one. */
  readonly updates?: readonly UpdateProgress[]
  readonly unread?: readonly UnreadPrefix[]
  /** The newest approved version of each artifact, and a newer one whose approval is gone. */
  readonly deployments?: readonly ServiceDeployment[]
  /** Absent if no replica names one, or if the caller may not read all of its folder and its targets. */
  readonly artifacts?: RunningArtifacts
  readonly rollouts: readonly ServiceRollout[]
  readonly waiting: readonly ServiceWait[]
  readonly temporary: readonly ServiceTemporary[]
  readonly switches: readonly ServiceSwitch[]
  readonly counts: Readonly<
    Record<'running' | 'rollouts' | 'waiting' | 'temporary' | 'switches', number> &
      Partial<Record<'updates' | 'deployments', number>>
  >
  readonly source?: SourceComparison
  /** True if the caller may not read all its paths. The cell then speaks only of the others. */
  readonly isPartial: boolean
}

export interface ServiceRow {
  /** Unique among the rows. It may hold slashes. */
  readonly name: string
  /** The worst of its cells. */
  readonly health: ServiceHealth
  /** At most one for each environment, sources first. */
  readonly cells: readonly ServiceCell[]
}

export interface ServiceList {
  /** Sources first. */
  readonly environments: readonly string[]
  /** Trouble first, and then by name. */
  readonly services: readonly ServiceRow[]
  /** The number of all services, also of those that did not fit into the answer. */
  readonly total: number
}

export interface ServiceReplica {
  readonly unit: string
  readonly environment: string
  /** The person or service whose key it uses. */
  readonly person: Id
  /** The edge or node that reports for it. */
  readonly via?: Id
  readonly state: ReplicaState
  /** When its problem began. Without one, when the node first heard this run. */
  readonly since: Ms
  readonly why?: string
  /** Absent if it runs nothing, or does not say what. */
  readonly runs?: FleetConfiguration
  /** The newest updates that it does not have. `lacksTotal` counts them all. */
  readonly lacks?: readonly ServiceUpdate[]
  readonly lacksTotal?: number
  /** The default prefixes of its service that it does not read. */
  readonly unread?: readonly string[]
  /** What it has last said that it runs. */
  readonly artifact?: ReportedArtifact
}

export interface SettingDifference {
  readonly environment: string
  readonly path: Path
  /** The value as JSON, `(sealed)` or `(long value)`. Absent if the path is not set. */
  readonly value?: string
  /** Like `value`, in the source environment. */
  readonly sourceValue?: string
  /** Set if `value` comes from a shared prefix. `path` then only gives the name, after the service's own folder. */
  readonly sharedPath?: Path
}

export interface ServiceQuery {
  /** The name of a row, or of one of its records. */
  readonly name: string
  /** Only the replicas whose names contain this text are listed. */
  readonly unit?: string
}

export interface ServiceDetail extends ServiceRow {
  /** Trouble first. */
  readonly units: readonly ServiceReplica[]
  /** The number of all replicas that match the query. */
  readonly unitsTotal: number
  /** The first of each environment, by path. `source` of its cell counts them all. */
  readonly differences: readonly SettingDifference[]
}
