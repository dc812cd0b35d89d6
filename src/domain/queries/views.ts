/**
 * The views that readers get: plain data derived from the state. server/ and cli/ show them. The client does not trust
 * their digests, and computes its own from the envelopes.
 */
import type {
  ChangeKind,
  ChangeState,
  DecisionWord,
  EffectiveRule,
  GrantRule,
  Hex16,
  Hex32,
  Id,
  Ms,
  Path,
  Reader,
  Revision,
  Seen,
  Selection,
  Stage,
  TallyBody,
  Tier,
  ReplicaCounts,
  HealthRecord,
  StandingApproval,
} from '../../core/approval/index.js'
import type { ErrorCode } from '../../base/error-table.js'
import type { Refusal } from '../../base/errors.js'
import type { Envelope } from '../../core/signing/index.js'
import type { Activation, EntryContent, MachineEvent } from '../../core/state-machine/events.js'
import type { CheckSummary, CheckView } from '../../core/state-machine/checks/standing.js'
import type { ReadFilter } from './access/read-filter.js'
import type { TrialSummary, TrialView } from './changes/trials-view.js'
import type { Simulation } from '../flags/index.js'
import type { WatchForecast } from '../rollouts/index.js'

export interface EntryView {
  readonly path: Path
  readonly content: EntryContent
  readonly createRevision: Revision
  readonly modRevision: Revision
  /** Empty for a value from genesis. */
  readonly changeId: Hex16 | ''
  /** Set for a path `/sys/keys/<keyId>`. */
  readonly key?: KeyStanding
  /** Set while a new value for the path is being rolled out. */
  readonly rollout?: EntryRollout
}

/** The reader of the configuration. `tree` gets the latest write, even if it is not fully rolled out. */
export type Viewer = Reader | 'tree'

/** The access filter for a read that limits how much it scans, and so must apply the filter itself. */
export interface Restricted {
  /** Absent if every path is readable. */
  readonly access?: Pick<ReadFilter, 'sees' | 'seesChange'>
}

/** A value in a staged rollout. A reader whom it has reached sees this `modRevision` as the entry's. */
export interface EntryRollout extends RolloutProgress {
  readonly changeId: Hex16
  /** The base revision for a new proposal. */
  readonly modRevision: Revision
}

export interface RolloutProgress {
  /** The current stage, counted from 0. */
  readonly stage: number
  /** The number of stages. The last one reaches all readers. */
  readonly stages: number
  /** The percentage of identified readers that it reaches, in addition to those selected by a stage's labels. */
  readonly share: number
}

/**
 * `planned`: the change is not active yet. `held`: the stage's time is over, and something blocks the next.
 * `everywhere`: it is fully rolled out. `ended`: it was rolled back before that.
 */
export type RolloutState = 'planned' | 'running' | 'held' | 'paused' | 'everywhere' | 'ended'

export interface RolloutSummary extends RolloutProgress {
  readonly state: RolloutState
}

export interface RolloutView extends RolloutSummary {
  /** The stages as they were signed. */
  readonly plan: readonly Stage[]
  /** When each stage began. Empty until the change is active. */
  readonly moves: readonly StageMove[]
  /** The end of the stage's bake. Absent until the first Tick after the stage began. */
  readonly until?: Ms
  /** Set in the state `paused`. */
  readonly paused?: {
    readonly at: Ms
    readonly by: readonly Id[]
    /** The emergency change or the choice that overwrote one of its paths. */
    readonly emergency?: Hex16
    /** Set if that was a choice: the name of its standing approval. */
    readonly standing?: Id
  }
  /** The people who have requested a pause (while paused, a resume), and are not enough yet. */
  readonly asked: readonly Id[]
  /** The replicas that the nodes have selected, if the stages wait for reports. Absent before the first selection. */
  readonly selections?: readonly SelectionView[]
  /** The nodes' tallies about the current stage that count now. Absent if there are none. */
  readonly tallies?: readonly TallyView[]
}

export interface SelectionView extends Selection {
  readonly index: Revision
  readonly at: Ms
}

/** A change that is not fully rolled out. */
export interface RunningRollout extends RolloutSummary {
  readonly changeId: Hex16
  readonly title: string
  readonly until?: Ms
}

/** A node's summary of the replicas' reports about a change. */
export interface TallyView extends Pick<
  TallyBody,
  'person' | 'stage' | 'verdict' | 'selection' | 'counts' | 'since'
> {
  /** Set on a pass which says that the stage has cured failing replicas. */
  readonly cured?: boolean
  readonly node: Id
  readonly index: Revision
  readonly at: Ms
}

export interface StageMove {
  readonly stage: number
  /** Set if this stage ended before its time, because it cured failing replicas. */
  readonly cured?: boolean
  readonly index: Revision
  readonly at: Ms
}

/** The state of a key, beyond its document. Times are log time. */
export interface KeyStanding {
  /** `pending`: the key has not acknowledged the log. `waiting`: its cool-off is not over. */
  readonly state: 'pending' | 'waiting' | 'active' | 'revoked'
  /** Absent for a key from genesis, and until the first Tick after the registration. */
  readonly registeredAt?: Ms
  readonly acknowledgedAt?: Ms
  /** The key can approve changes opened from this time on. Absent when `registeredAt` is. */
  readonly countsFrom?: Ms
}

export interface HistoryView {
  readonly path: Path
  readonly modRevision: Revision
  readonly previousModRevision: Revision
  readonly at: Ms
  readonly changeId: Hex16 | ''
  readonly title: string
  /** Empty for genesis and for a rollback. For a rollback, `approvers` lists the people who requested it, if any. */
  readonly author: Id | ''
  readonly approvers: readonly Id[]
  readonly content: EntryContent | { readonly kind: 'deleted' }
  /** Set while the write is not fully rolled out. */
  readonly rollout?: EntryRollout
  /** The name of the standing approval under which it was written. */
  readonly standing?: Id
  /** Set if the end of a temporary change wrote it. `approvers` are then those who ended it early. */
  readonly isEnd?: boolean
}

export interface RevisionView {
  readonly revision: number
  readonly contentDigest: Hex32
  readonly author: Id
  readonly index: Revision
  readonly at: Ms
  readonly superseded: boolean
  readonly envelope: Envelope
  /** The detached parts as received, each the canonical JSON of `{salt, value}`. */
  readonly detached: readonly Uint8Array[]
}

export interface DecisionView {
  readonly person: Id
  readonly decision: DecisionWord
  readonly revision: number
  readonly seq: number
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  /** True if this is the person's latest decision and it counts now. */
  readonly counts: boolean
  readonly whyNot?: Refusal
}

/** A person's action on a change that is not a decision about its content. */
export interface ActionView {
  readonly person: Id
  readonly action: 'withdraw' | 'activate' | 'rollback' | 'pause' | 'resume'
  readonly index: Revision
  readonly at: Ms
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
}

/** A comment that is no part of a decision. `openComment` of the client returns its verified text. */
export interface CommentView {
  readonly person: Id
  readonly revision: number
  /** Absent for a comment on the whole change. */
  readonly path?: Path
  readonly seq: number
  readonly index: Revision
  readonly at: Ms
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  /** It is a question on an open change. Since then no author has commented or revised, nor has its writer approved. */
  readonly unanswered: boolean
}

/** An analyser's report, with the bytes that it signed. */
export interface RiskReportView {
  readonly person: Id
  readonly revision: number
  readonly tier: Tier
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  /** The report as received: the canonical JSON of `{salt, value}`. */
  readonly detached: readonly Uint8Array[]
  /** True for the report that sets the change's tier, which approvals must name. */
  readonly counts: boolean
}

/** Numbers of approved changes. */
export interface BlockedByChecks {
  readonly failed: number
  readonly pending: number
}

export interface RequiredApprovalView {
  readonly policy: Id
  readonly rule: Id
  readonly line: number
  readonly group: Id
  readonly filledBy?: Id
  /** The people who could give this approval now. Empty once it is given. */
  readonly candidates: readonly Id[]
}

/** Why a change is in its state, and who can advance it. */
export interface Explanation {
  /** The obstacles to activation, in the order in which guard.ts lists them. */
  readonly blocked: readonly Refusal[]
  readonly seats: readonly RequiredApprovalView[]
  readonly floor: { readonly need: number; readonly have: number; readonly by: readonly Id[] }
  /** The people who may withdraw the change. */
  readonly mayWithdraw: readonly Id[]
  /** The person whose rejection does not count, because the change only takes away their rights. */
  readonly hasNoVeto?: Id
  readonly next?: { readonly at: Ms; readonly what: 'opens' | 'expires' | 'activates' | 'advances' }
}

/** The state of an emergency change's ratification (docs/reference/approval-features.md). */
export interface ReviewSummary {
  /** `overdue`: it was not ratified in time, and could not be rolled back. */
  readonly state: 'open' | 'overdue' | 'ratified'
  /** Later changes have replaced all its values, so the deadline raises an alarm and rolls nothing back. */
  readonly isOverwritten?: boolean
  /** It has replaced a secret for good, which has the same effect. */
  readonly retiresSecret?: boolean
  /** The deadline in log time. Absent until the first Tick after the activation. */
  readonly until?: Ms
}

export interface ReviewView extends ReviewSummary {
  /** What blocked the rollback of an `overdue` change. Otherwise empty. */
  readonly why: string
  /** The ratifications required. Empty once the change is ratified. */
  readonly seats: readonly RequiredApprovalView[]
  readonly floor: Explanation['floor']
}

export interface WaitingReview extends ReviewSummary {
  readonly changeId: Hex16
  readonly title: string
}

export interface ChangeSummary {
  readonly changeId: Hex16
  readonly kind: ChangeKind
  readonly state: ChangeState
  readonly title: string
  readonly author: Id
  readonly sponsor?: Id
  readonly revision: number
  readonly contentDigest: Hex32
  readonly paths: readonly Path[]
  readonly openedAt: Ms
  /** The log index of revision 1. The list is ordered and paged by it. */
  readonly openedIndex: Revision
  /** The log index of the last entry that touched the change, other than a comment. */
  readonly updatedIndex: Revision
  /** The log index of its latest comment. */
  readonly commentedIndex?: Revision
  readonly approvals: number
  readonly activatedIndex?: Revision
  /** Set for an emergency change that was activated. */
  readonly review?: ReviewSummary
  /** Set for a staged change that was activated. */
  readonly rollout?: RolloutSummary
  /** The checks that an open change needs, or that an activated one passed. Absent if there are none. */
  readonly checks?: readonly CheckSummary[]
  /** The trials that have a result. Absent if there are none. */
  readonly trials?: readonly TrialSummary[]
  /** The name of the standing approval that it uses. */
  readonly standing?: Id
  /** Set for a temporary change, unless it was rolled back, or closed before activation. */
  readonly end?: EndView
}

/** Once a temporary change has ended, its state is ROLLED_BACK, or ACTIVE if nothing was restored. */
export interface EndView {
  /** `planned`: the change is not active yet. `extended`: another change carries its values on. */
  readonly state: 'planned' | 'running' | 'ended' | 'extended'
  readonly forMs: Ms
  /** Absent until the first Tick after the activation. */
  readonly until?: Ms
  readonly endedAt?: Ms
  /** The people who ended it early. */
  readonly by?: readonly Id[]
  readonly extendedBy?: Hex16
  /** The paths whose earlier values could not return. */
  readonly kept?: { readonly paths: readonly Path[]; readonly why: string }
}

/** What is left of a temporary change. An empty list is absent. */
export interface TemporaryFacts {
  /** The paths that still have its values. */
  readonly holds?: readonly Path[]
  /** The people who may ask to end it early. */
  readonly mayEnd?: readonly Id[]
}

export type TemporaryListed = ChangeListed & TemporaryFacts

/** A standing approval, by the answering node's clock. */
export interface StandingView {
  readonly name: Id
  /** The change that wrote it. A rejection of that change suspends it. */
  readonly changeId: Hex16
  readonly document: StandingApproval
  /** `frozen`: a freeze covers some of its paths. `restored`: it is from before a restore. `quorum-lost`: its approval no longer satisfies the rules. `ended`: its flag was deleted. */
  readonly state:
    | 'in-force'
    | 'used-up'
    | 'frozen'
    | 'suspended'
    | 'expired'
    | 'ended'
    | 'restored'
    | 'quorum-lost'
  /** Empty while it is in force. */
  readonly why: string
  readonly suspended?: {
    readonly at: Ms
    /** Unless a person suspended it, the previous values can still be chosen. */
    readonly why: 'person' | 'rollback' | 'incident'
    readonly by?: Id
    /** The change that was rolled back or blamed. */
    readonly changeId?: Hex16
  }
  /** On this day in UTC. A reader who may not read all its paths is told of no use. */
  readonly usesLeft: number
  readonly approvers: readonly Id[]
  /** Those whom it names now, also through groups, and who may read its paths. */
  readonly people: readonly Id[]
  readonly maySuspend: readonly Id[]
}

export interface StandingList {
  /** Sorted by name. */
  readonly approvals: readonly StandingView[]
  /** Those whose end had to keep values, and then the running ones, the soonest end first. */
  readonly temporary: readonly TemporaryListed[]
}

/** A row of the API's list of changes. */
export interface ChangeListed extends ChangeSummary {
  /** What the change does, in one line of the node's words. It is not signed. Set only if the query asks for it. */
  readonly difference?: string
}

export interface Due {
  /**
   * `reverts`: an emergency change is rolled back unless it is ratified. `opens` and `closes`: its activation window.
   */
  readonly what: 'expires' | 'reverts' | 'opens' | 'closes'
  readonly atMs: number
}

/** A change that waits for one person. */
export interface WaitingListed extends ChangeListed {
  /** `answer`: the person is an author, and somebody has rejected the change or asked about it. */
  readonly needs: 'approval' | 'activation' | 'ratification' | 'answer' | 'check' | 'time'
  readonly due?: Due
  /** True for an emergency change that is not active yet, and for any change due within an hour. */
  readonly isUrgent: boolean
  /** The people who reject the current revision. */
  readonly rejectedBy: readonly Id[]
  /** The people whose comments no author has answered. */
  readonly askedBy: readonly Id[]
}

/** What an active change needs from a person. `waiver`: a signature that lets its stage pass without reports. */
export type RolloutNeed = 'rollback' | 'pause' | 'resume' | 'waiver'

export interface WaitingRollout extends ChangeListed {
  readonly needs: RolloutNeed
}

export interface WaitingFor {
  /** The active changes that wait for the person. They are not part of `count`. Absent if there are none. */
  readonly rollouts?: readonly WaitingRollout[]
  /** The most urgent first. */
  readonly changes: readonly WaitingListed[]
  /** The number of all changes that wait for the person. */
  readonly count: number
  /** The number of changes that wait only for others, or for a time. */
  readonly others: number
  /** The ids of the person's keys that have not acknowledged the log. */
  readonly pendingKeys: readonly Hex32[]
}

/** The times at which a change reached the states that its author waits for. */
export interface Milestones {
  /** When it had enough approvals. */
  readonly approvedAt?: Ms
  readonly activatedAt?: Ms
  readonly closedAt?: Ms
  /** Set for an open change. */
  readonly expiresAt?: Ms
  /** Set while a failed check blocks it: the time of the latest such result. */
  readonly checkFailedAt?: Ms
  /** The time of the latest failed trial that no rule requires, while the change is open or active. */
  readonly trialFailedAt?: Ms
  /** Set while it is approved, no check has failed, and one has no current result. */
  readonly waitsForCheckSince?: Ms
}

export interface RollbackStep {
  readonly path: Path
  /**
   * `restores` the previous value, `deletes` a path that did not exist before, or `writes` a value from the change's
   * own plan.
   */
  readonly does: 'restores' | 'deletes' | 'writes'
  /** Set if the change replaced a temporary value that has ended: the revision that returns instead, or 0 for none. */
  readonly skipsTo?: Revision
}

/** How a change can be rolled back without new approvals (docs/reference/approval-features.md). */
export interface RollbackView {
  /** `planned`: available once the change is active. `open`: available now. `closed`: no longer available. */
  readonly state: 'none' | 'planned' | 'open' | 'closed'
  /** The reason: a keyword if `state` is `none`, a sentence if it is `closed`, and otherwise empty. */
  readonly why: string
  /** The code of the refusal whose sentence is in `why`. */
  readonly code?: ErrorCode
  readonly steps: readonly RollbackStep[]
  /** The paths that the rollback leaves alone. */
  readonly stays: readonly Path[]
  /** The requests needed: for each rule, one of its `{ count, group }` lines must be satisfied. */
  readonly by: readonly GrantRule[]
  /** The people who may request it, by the current groups. */
  readonly people: readonly Id[]
  /** Those of `people` who have requested it. */
  readonly asked: readonly Id[]
  readonly triggers: readonly Id[]
  /** How long it is available, from the start of the bake. */
  readonly forMs: Ms
  readonly until?: Ms
  /** Later changes that build on this one and must be rolled back first, newest first. */
  readonly first: readonly Hex16[]
  /** The open changes that the rollback would make stale. Absent if there are none. */
  readonly closes?: readonly Hex16[]
  /** The standing approvals that it would suspend. Absent if there are none. */
  readonly suspends?: readonly Id[]
  /** The later choices whose values it would overwrite. Absent if there are none. */
  readonly overwrites?: readonly Hex16[]
  /** The 90th percentile of earlier rollbacks' durations. Absent if there were none. */
  readonly expectedMs?: Ms
}

/** A change whose values an open change promotes, and how they have stood. */
export interface SourceView {
  readonly changeId: Hex16
  readonly title: string
  /** The paths from which values are taken. */
  readonly paths: readonly Path[]
  readonly requiredMs: Ms
  /** Since when all readers have had the values. Absent during stages, and until an emergency is ratified. */
  readonly since?: Ms
  /** False if time alone counts. */
  readonly needsRecord: boolean
  /** What a majority of the voters has signed since the proposal, as of `at`. */
  readonly record?: Omit<HealthRecord, 'revision'> & {
    readonly counts: ReplicaCounts
    readonly at: Ms
  }
}

/** When a change can become active and when it expires, in sentences (docs/guides/changes.md#choose-when-it-takes-effect). */
export interface TimingView {
  readonly notes: readonly string[]
  /** Signed times that will not hold, and ways to expire. They are also among the `warnings` of the change. */
  readonly warnings: readonly string[]
  /** Set if it expires before it can become active. `details.isFinal` is false if people can still clear its way. */
  readonly refusal?: Refusal
}

export interface ChangeView extends ChangeSummary, TemporaryFacts {
  readonly rulesDigest: Hex32
  readonly rules: readonly EffectiveRule[]
  /** The digest of the report that counts. */
  readonly riskDigest: Hex32 | 'none'
  /** The tier at which the rules are applied. `none` if no rule depends on risk. */
  readonly tier: Tier | 'none'
  /** The reports on all revisions, in log order. */
  readonly reports: readonly RiskReportView[]
  readonly revisions: readonly RevisionView[]
  readonly decisions: readonly DecisionView[]
  /** In log order, like `decisions`. */
  readonly actions: readonly ActionView[]
  /** In log order. Absent if there are none. */
  readonly comments?: readonly CommentView[]
  readonly openDeadline?: Ms
  readonly useDeadline?: Ms
  readonly approvedAt?: Ms
  readonly closed?: { readonly at: Ms; readonly index: Revision; readonly reason?: Refusal }
  readonly activation?: Activation
  readonly explanation: Explanation
  /** The pre-approved rollback. Absent if the change was closed before activation. */
  readonly wayBack?: RollbackView
  readonly review?: ReviewView
  /** Set for a staged change, unless it was closed before activation. */
  readonly rollout?: RolloutView
  readonly checks?: readonly CheckView[]
  readonly trials?: readonly TrialView[]
  /** Set for an open change that takes promoted values. */
  readonly sources?: readonly SourceView[]
  /** The people whose key signed one of `revisions` and is now revoked. Only for a change that is open or under review. */
  readonly revokedSigners?: readonly Id[]
  /** Set while people can let the current stage pass without reports of replicas. */
  readonly waiver?: Pick<ReviewView, 'seats' | 'floor'> & { readonly candidates: readonly Id[] }
  /** By what the answering node has heard: why its stages protect less than they seem to. */
  readonly warnings?: readonly string[]
  /** For a standing approval: sentences on how long a choice without stages takes to reach all replicas. */
  readonly arrival?: readonly string[]
  /** Set for an open change that running replicas read. Its figures move with their traffic. */
  readonly forecast?: WatchForecast
  /** For an open change: what its flags do to the recent users of each program that has said so. */
  readonly simulations?: readonly Simulation[]
  /** Set for an open change whose times need a word. */
  readonly timing?: TimingView
  /** The next `seq` that the person named in the query may use on this change. */
  readonly nextSeq: number
  /** The value of `seen` for a decision on the current revision, from feature level 11 on. */
  readonly challenge?: Seen
  /** Set if this change wrote the current version of a standing approval. */
  readonly standingApproval?: StandingView
}

export interface DiffView {
  readonly path: Path
  readonly modRevision: Revision
  readonly before?: EntryContent
  readonly after?: EntryContent
}

/** The result of gRPC Preview, which runs the checks without writing. */
export interface PreviewView extends Pick<
  ChangeView,
  'warnings' | 'timing' | 'arrival' | 'forecast'
> {
  readonly result:
    | { readonly kind: 'accepted' }
    | { readonly kind: 'refused'; readonly refusal: Refusal }
  readonly diff: readonly DiffView[]
  readonly rules: readonly EffectiveRule[]
  readonly rulesDigest: Hex32
  readonly explanation?: Explanation
  readonly wayBack?: RollbackView
  readonly events: readonly MachineEvent[]
}

export interface MachineStatus {
  readonly clusterId: Hex32
  readonly clusterName: string
  readonly featureLevel: number
  readonly logTime: Ms
  readonly appliedIndex: Revision
  /** 32 bytes in hex. All nodes have the same digest at the same index. */
  readonly stateDigest: Hex32
  readonly changesByState: Readonly<Record<ChangeState, number>>
  /** How many of the ROLLED_BACK changes are temporary ones that have ended. Absent if none. */
  readonly endedChanges?: number
  readonly refusals: number
  readonly noise: number
  /**
   * The index that acknowledges all unauthenticated entries. 0 if there are none, 1 if all predate feature level 11.
   */
  readonly lastNoiseIndex: number
  /** True if the log has unauthenticated entries (noise) and people have acknowledged all of them. */
  readonly noiseAcknowledged: boolean
  /** Emergency changes that must be ratified, most urgent first. */
  readonly unratified: readonly WaitingReview[]
  /** In order of activation. */
  readonly rollouts: readonly RunningRollout[]
}
