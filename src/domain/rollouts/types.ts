/** What a node knows of the replicas that read the configuration, and what that says about one change. */
import type {
  Hex16,
  ReportedTurn,
  Id,
  Ms,
  Reader,
  ReportDetails,
  Revision,
  ReplicaCounts,
  ReplicaProblem,
  ReplicaProblemKind,
} from '../../core/approval/index.js'
import type { ServiceRequests } from './requests/types.js'

export type RolloutProblem = ReplicaProblem & { readonly since: Ms }

/** Failures between which no run has lasted, such as a crash loop. They have one cause, which came before the first. */
export interface RolloutTrouble {
  readonly first: RolloutProblem
  /** The revisions with which it has failed. */
  readonly revisions: readonly Revision[]
  readonly lastAt: Ms
  readonly isRepeated: boolean
  /** How long the latest failed run had had its values. */
  readonly lifeMs: number
  /** The latest revision that the service had run well, for much longer than that. */
  readonly wellRevision: Revision
  /** How long the replica had been healthy with its values before the first failure. It is 0 if that came in its turn. */
  readonly healthyMs: number
  /** The latest revision with which any replica of the service had been healthy for `provenMs`. */
  readonly provenRevision?: Revision
  /** How many runs before this one had failed with the same revision, each after it had looked well again. */
  readonly relapses?: number
  /** True if the replica had run other values before those of the first failure. */
  readonly hasTakenChange?: boolean
  /** The first revision with which the service was heard. */
  readonly earliestRevision: Revision
  /** Where the replica stood with its turn at the first failure. */
  readonly turn?: ReportedTurn | undefined
}

/** A replica has become healthy with `revision`, after it or the run before it had failed with `failedWith`. */
export interface Cure {
  readonly failedWith: Revision
  readonly revision: Revision
}

/** One replica as one reporter describes it. Times are on the clock of the node or edge that holds it. */
export interface KnownReplica extends Reader, ReportDetails {
  /** The person who signed the report. */
  readonly signer: Id
  /** The person whom the signer speaks for; the signer itself if nobody else. */
  readonly person: Id
  readonly reads: readonly string[]
  readonly revision: Revision
  /** When this run was first heard. */
  readonly startedAt: Ms
  /** When it was first heard with this revision. */
  readonly revisionSince: Ms
  readonly heardAt: Ms
  /** When a relay last passed on its `requests`. */
  readonly countedAt?: Ms
  /** `unknown`: the node or edge that reports for it is silent. `unreporting`: it reads, and sends no reports. */
  readonly presence: 'reporting' | 'unknown' | 'unreporting' | 'left'
  readonly problem?: RolloutProblem
  /** Set if it has fallen silent after it reported this failure. People see it as dead, and the rules as silent. */
  readonly diedOf?: RolloutProblem
  /** What its problem, or its leaving, belongs to. */
  readonly trouble?: RolloutTrouble
  /** The earlier runs in its place that were stopped in quick succession, oldest first. They may have other names. */
  readonly stops?: readonly KnownReplica[]
  /** It follows a failed run, and has not lasted long enough to show that it is healthy. */
  readonly isSettling?: true
  /** The trouble of the run before it. */
  readonly follows?: RolloutTrouble
  readonly cure?: Cure
  /** It is gone, and a replica with another name has come. */
  readonly isReplaced?: true
  /** Set if several processes report under this name at once. */
  readonly processes?: number
}

/** A replica that does not run a change as it should. `pending`: it is reached, and has not applied it yet. */
export interface Straggler {
  readonly unit: string
  readonly person: Id
  readonly state: ReplicaProblemKind | 'pending' | 'unknown' | 'unreporting'
  readonly revision: Revision
  readonly since: Ms
  readonly why?: string
  /** Set if it has died, and no new run has been heard. */
  readonly isGone?: boolean
}

/** The answer to "is it live?" for one change. After its rollback, it is about the restored values. */
export interface Adoption extends ReplicaCounts {
  readonly changeId: string
  readonly of: 'change' | 'rollback'
  /** All reporting replicas that read one of its paths, reached or not. */
  readonly units: number
  /** How many of `applied` have only written files, which their programs may not have loaded. Absent if none. */
  readonly written?: number
  /** How many replicas have it although no stage has reached them, because they were new. Absent if none. */
  readonly early?: number
  /** How many replicas are in each state of a straggler. */
  readonly states: Readonly<Partial<Record<Straggler['state'], number>>>
  /** Some of each state, failures first. */
  readonly stragglers: readonly Straggler[]
  /** True if every stage has begun and every reporting replica has the values. False if no replica reports. */
  readonly isComplete: boolean
  /** A later change has written over values that the rollback restored. Replicas that run that one count as applied. */
  readonly isOverwritten?: boolean
  /** What the current stage lacks, as a sentence. Absent if it does not wait for reports. */
  readonly waitsFor?: string
  /** What people can do about a stage that waits, or about replicas that have not recovered. It holds no text of users. */
  readonly nextSteps?: readonly string[]
  /** Set while replicas that read the change fail. `nextSteps` has it in words. */
  readonly verdict?: Advice
  /** For the services that count their requests, the worst first. */
  readonly requests?: readonly ServiceRequests[]
}

export interface HealthCounts {
  readonly healthy: number
  readonly failing: number
  readonly silent: number
}

/** What the replicas of one service show about a change. verdict/explain.ts has each kind in words. */
export type VerdictKind =
  // The comparison of those with and without the change is clear.
  | 'healthy'
  | 'harmful'
  | 'forward'
  | 'unrelated'
  // It is not.
  | 'early'
  | 'alike'
  | 'few'
  | 'unknown'
  | 'unproven'
  // People must decide.
  | 'protected'
  | 'new'
  | 'outweighed'
  // All have the change, so it is tested.
  | 'untested'
  | 'comparing'
  | 'confirmed'
  | 'cleared'
  | 'restarted'
  | 'lasting'
  // The change is rolled back.
  | 'needed'
  | 'unhelped'

export type NextStep = 'inspect' | 'rollback' | 'forward' | 'undo-rollback'

/** Why reports cannot roll a change back, whatever they say. */
export type RollbackObstacle =
  | { readonly withoutReports: readonly { readonly policy: Id; readonly rule: Id }[] }
  | 'no-rollback'
  | 'no-reports'
  | 'no-detectors'
  | 'turned-off'
  | 'blocked'

export interface VerdictRow {
  readonly service: string
  readonly kind: VerdictKind
  readonly with: HealthCounts
  readonly without: HealthCounts
  readonly canCompare: boolean
  /** Set if the verdict rests on these, and not on replicas that fail. */
  readonly requests?: ServiceRequests
}

/** What a node concludes about a change whose readers are in trouble. */
export interface RolloutVerdict {
  /** One for each such service, the most important first. */
  readonly rows: readonly VerdictRow[]
  /** The best comes first. */
  readonly steps: readonly NextStep[]
  /** The other changes that could be the cause. */
  readonly suspects: readonly Hex16[]
  readonly obstacle?: RollbackObstacle
  readonly isOfRollback: boolean
}

/** A verdict as clients get it. Newer nodes may send kinds and steps that a client does not know. */
export interface Advice {
  /** The {@link VerdictKind} of the first row. */
  readonly kind: string
  /** Each is a {@link NextStep}. */
  readonly steps: readonly string[]
  readonly suspects: readonly Hex16[]
  /** The sentences of `nextSteps` that only name these steps. A client that offers the steps leaves them out. */
  readonly stepTexts: readonly string[]
}

/** Why a stage waits although its own replicas are healthy. */
export type StageHold = 'callers' | 'untried'

/** A healthy replica that runs the values of `running` asks whether it may take those of `revision`. */
export interface TurnQuestion extends Pick<KnownReplica, 'unit' | 'reads'> {
  /** The person whose key it reports with. Empty for the caller's. */
  readonly person: string
  /** The edge that signs its reports, which fills this in itself. Otherwise empty. */
  readonly relay: string
  readonly running: Revision
  readonly revision: Revision
  readonly waitedMs: number
  /** True if it needs no restart. It then takes turns only for rollbacks and for changes with stages. */
  readonly isInPlace: boolean
  /** Set by a failing replica, which asks about a comparison instead. Both revisions are then 0. */
  readonly isFailing?: boolean
}

/** The changes that the other replicas of a service leave out, and that none of them runs. A question for revision 0 gets them. */
export interface LeftOutChanges {
  /** Their programs have got these, and rejected them. */
  readonly rejected?: readonly Hex16[]
  readonly heldBack?: readonly Hex16[]
}

export interface Turn extends LeftOutChanges {
  /** `free`: it needs no turn. `stopped`: the values have harmed another replica. `unknown`: its reports do not arrive. */
  readonly state: 'go' | 'free' | 'wait' | 'stopped' | 'unknown'
  readonly askAgainMs: number
  /** With `stopped`: it is the replica's turn to take this delivery alone. */
  readonly passes?: Revision
  /**
   * For a failing replica, `go` orders an attempt in the comparison of this change. `wait` means that it should stay as it
   * is, `stopped` that no attempt is wanted, and `free` that this node makes no comparisons.
   */
  readonly compared?: Hex16
  /** True if the attempt is with the earlier values, and not a restart with the approved ones. */
  readonly triesEarlier?: boolean
}
