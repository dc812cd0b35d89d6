/**
 * What readers get to see: plain data, derived from the state, never a part of it. server/ and
 * cli/ show these; the client derives digests from the envelopes in them by itself.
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
  Stage,
  Tier,
} from '../../approval/index.js'
import type { Refusal } from '../../base/errors.js'
import type { Envelope } from '../../signing/index.js'
import type { Activation, EntryContent, MachineEvent } from '../events.js'

export interface EntryView {
  readonly path: Path
  readonly content: EntryContent
  readonly createRevision: Revision
  readonly modRevision: Revision
  /** Empty for what genesis wrote. */
  readonly changeId: Hex16 | ''
  /** Of a path `/sys/keys/<keyId>`. */
  readonly key?: KeyStanding
  /** Of a path to which a new value is on its way. */
  readonly rollout?: EntryRollout
}

/** Who reads the configuration. `tree`: the latest write, even if it is not fully rolled out. */
export type Viewer = Reader | 'tree'

/** Of a read that takes its reader's access into account itself, because it counts what it looks at. */
export interface Restricted {
  /** Absent: every path is open. A change is left out if any of its revisions has a closed one. */
  readonly sees?: (path: Path) => boolean
}

/** A value that goes out in stages. Whoever has it sees its `modRevision` as that of the entry. */
export interface EntryRollout extends RolloutProgress {
  readonly changeId: Hex16
  /** The base for a proposal. */
  readonly modRevision: Revision
}

export interface RolloutProgress {
  /** The one that has begun, from 0. */
  readonly stage: number
  /** How many there are; everybody has the value from the last one on. */
  readonly stages: number
  /** Percent of all readers that name themselves; those with the labels of a stage come on top. */
  readonly share: number
}

/**
 * `planned`: it is not active yet. `held`: the time of the stage is over, and something is in the way of the
 * next one. `everywhere`: everybody has it. `ended`: it was rolled back before.
 */
export type RolloutState = 'planned' | 'running' | 'held' | 'paused' | 'everywhere' | 'ended'

export interface RolloutSummary extends RolloutProgress {
  readonly state: RolloutState
}

export interface RolloutView extends RolloutSummary {
  /** The stages as they were signed. */
  readonly plan: readonly Stage[]
  /** When each began; none while the change is not active. */
  readonly moves: readonly StageMove[]
  /** The stage is watched until then; absent until the first Tick after it began. */
  readonly until?: Ms
  /** Of `paused`. */
  readonly paused?: {
    readonly at: Ms
    readonly by: readonly Id[]
    /** It wrote over a path of the change. */
    readonly emergency?: Hex16
  }
  /** Those who have asked to pause it, or while it is paused to resume it, and are not enough yet. */
  readonly asked: readonly Id[]
}

/** Of a change that has not reached everybody. */
export interface RunningRollout extends RolloutSummary {
  readonly changeId: Hex16
  readonly title: string
  readonly until?: Ms
}

export interface StageMove {
  readonly stage: number
  readonly index: Revision
  readonly at: Ms
}

/** What the state machine keeps of a key beside its document; times are log time. */
export interface KeyStanding {
  /** `pending`: it has not acknowledged the log. `waiting`: its cool-off is not over. */
  readonly state: 'pending' | 'waiting' | 'active' | 'revoked'
  /** Absent for a key of genesis, and until the first Tick after the registration. */
  readonly registeredAt?: Ms
  readonly acknowledgedAt?: Ms
  /** Its approvals count in changes opened from then on; absent as `registeredAt` is. */
  readonly countsFrom?: Ms
}

/** One past write of a path. */
export interface HistoryView {
  readonly path: Path
  readonly modRevision: Revision
  readonly previousModRevision: Revision
  readonly at: Ms
  readonly changeId: Hex16 | ''
  readonly title: string
  /** Empty for genesis, and where a change was rolled back: `approvers` asked for that, or nobody. */
  readonly author: Id | ''
  readonly approvers: readonly Id[]
  readonly content: EntryContent | { readonly kind: 'deleted' }
  /** Of a write that not everybody has yet. */
  readonly rollout?: EntryRollout
}

export interface RevisionView {
  readonly revision: number
  readonly contentDigest: Hex32
  readonly author: Id
  readonly index: Revision
  readonly at: Ms
  readonly superseded: boolean
  readonly envelope: Envelope
  /** Detached parts as they came: canonical JSON `{salt, value}`. */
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
  /** It is the person's latest decision and fills, or may fill, a seat now. */
  readonly counts: boolean
  /** Why it does not count. */
  readonly whyNot?: Refusal
}

/** What a person did to a change without judging its content. */
export interface ActionView {
  readonly person: Id
  readonly action: 'withdraw' | 'activate' | 'rollback' | 'pause' | 'resume'
  readonly index: Revision
  readonly at: Ms
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
}

/** A report of an analyser, with the bytes that it signed. */
export interface RiskReportView {
  readonly person: Id
  readonly revision: number
  readonly tier: Tier
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  /** The report itself, as it came: canonical JSON `{salt, value}`. */
  readonly detached: readonly Uint8Array[]
  /** The bar of the change follows this one, and approvals name it. */
  readonly counts: boolean
}

export interface SeatView {
  readonly policy: Id
  readonly rule: Id
  readonly line: number
  readonly group: Id
  readonly filledBy?: Id
  /** Who could fill an empty seat now; empty when filled. */
  readonly candidates: readonly Id[]
}

/** Why a change is where it is, and who can move it. */
export interface Explanation {
  /** In the order of the guard; empty when nothing stands in the way. */
  readonly blocked: readonly Refusal[]
  readonly seats: readonly SeatView[]
  readonly floor: { readonly need: number; readonly have: number; readonly by: readonly Id[] }
  /** Who may veto, withdraw; what happens next by itself and when (log time). */
  readonly mayWithdraw: readonly Id[]
  /** The person whose rejection does not count, because the change only takes away their rights. */
  readonly hasNoVeto?: Id
  readonly next?: { readonly at: Ms; readonly what: 'opens' | 'expires' | 'activates' | 'advances' }
}

/** Whether people stand behind an emergency (docs/protocol.md#approval-model). */
export interface ReviewSummary {
  /** `overdue`: nobody ratified it in time, and it could not be undone. */
  readonly state: 'open' | 'overdue' | 'ratified'
  /** Log time; absent until the first Tick after it took effect. */
  readonly until?: Ms
}

export interface ReviewView extends ReviewSummary {
  /** Of `overdue`: what was in the way of undoing it; else empty. */
  readonly why: string
  /** To be filled by those who ratify it; none once they have. */
  readonly seats: readonly SeatView[]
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
  /** Log index of revision 1; orders and pages the list. */
  readonly openedIndex: Revision
  /** Log index of the last entry that touched it. */
  readonly updatedIndex: Revision
  readonly approvals: number
  readonly activatedIndex?: Revision
  /** Of an emergency that took effect. */
  readonly review?: ReviewSummary
  /** Of a change with stages that took effect. */
  readonly rollout?: RolloutSummary
}

/** When a change came to what its author waits for. */
export interface Milestones {
  /** Its approvals are enough. */
  readonly approvedAt?: Ms
  readonly activatedAt?: Ms
  /** It ended without taking effect. */
  readonly closedAt?: Ms
  /** Of an open change. */
  readonly expiresAt?: Ms
}

export interface RollbackStep {
  readonly path: Path
  /** `restores` what stood there before, `deletes` what was not there, `writes` what the change itself names. */
  readonly does: 'restores' | 'deletes' | 'writes'
}

/** How a change can be rolled back without new approvals (docs/protocol.md#approval-model). */
export interface RollbackView {
  /** `planned`: once the change is active. `open`: now. `closed`: not any more. */
  readonly state: 'none' | 'planned' | 'open' | 'closed'
  /** Of `none` one word, of `closed` a sentence; else empty. */
  readonly why: string
  readonly steps: readonly RollbackStep[]
  /** Paths that it leaves as they are. */
  readonly stays: readonly Path[]
  /** A line of each rule has to be filled. */
  readonly by: readonly GrantRule[]
  /** Who may ask for it, as the groups are now. */
  readonly people: readonly Id[]
  /** Those of them who have. */
  readonly asked: readonly Id[]
  readonly triggers: readonly Id[]
  /** From the beginning of the bake. */
  readonly forMs: Ms
  readonly until?: Ms
  /** Later changes that build on this one, the newest first. */
  readonly first: readonly Hex16[]
  /** Nine of ten rollbacks took no longer; absent while there was none. */
  readonly expectedMs?: Ms
}

export interface ChangeView extends ChangeSummary {
  readonly rulesDigest: Hex32
  readonly rules: readonly EffectiveRule[]
  /** Of the report that counts. */
  readonly riskDigest: Hex32 | 'none'
  /** What the rules ask is asked at this tier; `none`: no rule asks for the risk. */
  readonly tier: Tier | 'none'
  /** Of all revisions, in log order. */
  readonly reports: readonly RiskReportView[]
  readonly revisions: readonly RevisionView[]
  readonly decisions: readonly DecisionView[]
  /** In log order, like the decisions. */
  readonly actions: readonly ActionView[]
  readonly openDeadline?: Ms
  readonly useDeadline?: Ms
  readonly approvedAt?: Ms
  readonly closed?: { readonly at: Ms; readonly index: Revision; readonly reason?: Refusal }
  readonly activation?: Activation
  readonly explanation: Explanation
  /** Absent when the change was closed before it took effect. */
  readonly wayBack?: RollbackView
  readonly review?: ReviewView
  /** Of a change with stages, unless it was closed before it took effect. */
  readonly rollout?: RolloutView
  /** Next `seq` that the asker may use on this change; for the person named in the query. */
  readonly nextSeq: number
  /** What a decision on the current revision names in `seen`; from feature level 11 on. */
  readonly challenge?: Seen
}

export interface DiffView {
  readonly path: Path
  readonly modRevision: Revision
  readonly before?: EntryContent
  readonly after?: EntryContent
}

/** The same checks without a write (gRPC Preview). */
export interface PreviewView {
  readonly result:
    { readonly kind: 'accepted' } | { readonly kind: 'refused'; readonly refusal: Refusal }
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
  /** 32 bytes hex; equal on every node at an equal index. */
  readonly stateDigest: Hex32
  readonly changesByState: Readonly<Record<ChangeState, number>>
  readonly refusals: number
  readonly noise: number
  /** The index that an acknowledgement has to name: 0 without noise, 1 if all is from before feature level 11. */
  readonly lastNoiseIndex: number
  /** There is noise, and people have acknowledged all of it. */
  readonly noiseAcknowledged: boolean
  /** Emergencies that have to be ratified, the most urgent first. */
  readonly unratified: readonly WaitingReview[]
  /** In the order in which they took effect. */
  readonly rollouts: readonly RunningRollout[]
}

/** A node as the governed documents have it. */
export interface NodeMember {
  readonly id: Id
  /** host:port of the peer protocol. */
  readonly address: string
  readonly role: 'voter' | 'learner'
  readonly incarnation: Hex16
  /** Raw Ed25519 key that signs stamps. */
  readonly nodeKey: Uint8Array
}

/** Who the cluster's nodes are by its approved documents; Raft follows with its configuration. */
export interface Membership {
  /** Log index of the last change under `/sys/nodes/`, deletions too; 1 for genesis. */
  readonly revision: Revision
  /** By id. */
  readonly nodes: readonly NodeMember[]
  /** Used ids that are gone, sorted; never given away again. Empty at feature level 1. */
  readonly removed: readonly Id[]
  /**
   * The same as their last documents had them, by id: Raft's configuration holds them for a while
   * longer, and a node that starts in between must find them.
   */
  readonly departed: readonly Pick<NodeMember, 'id' | 'address' | 'incarnation'>[]
}

/** What the clock needs to know: is anything timed pending, and when is the next deadline. */
export interface TimedPending {
  readonly pending: boolean
  /** A new key's age, or a deadline, starts at the next Tick. */
  readonly startsWait: boolean
  /** Only changes that wait for people are pending, and no timer of theirs needs to start promptly. */
  readonly isUnhurried?: true
  /** From when on a Tick may raise the feature level, if an approved change waits for that. */
  readonly raiseAt?: Ms
  readonly next?: Ms
}
