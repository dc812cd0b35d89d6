/**
 * Types of signed bodies and their ids; documents/types.ts has the documents. Shapes are exact: optional fields are
 * omitted, unknown fields are refused, and sets are sorted by code units.
 *
 * `Ms` is log time (the cluster's agreed clock) in milliseconds since the Unix epoch. `Revision` is a log index.
 */
import type { HealthRecord } from './health-record.js'
import type { Json } from '../signing/json.js'

export type Ms = number
export type Revision = number
/** `[a-z0-9][a-z0-9-]{0,62}` */
export type Id = string
/** 32 bytes in lower-case hex. */
export type Hex32 = string
/** 16 bytes in lower-case hex. */
export type Hex16 = string
export type Path = string
export type Glob = string
/** A duration as written, with the units d, h, m, s in that order: `15m`, `8h30m`. */
export type Duration = string

export type ChangeKind =
  | 'config'
  | 'policy'
  | 'identity'
  | 'schema'
  | 'node'
  | 'freeze'
  | 'rollback'
  | 'emergency'

interface Head {
  readonly v: 1
  readonly clusterId: Hex32
  readonly person: Id
  readonly keyId: Hex32
  readonly notAfter: Ms
}

export type Op =
  | { readonly action: 'put'; readonly path: Path; readonly value: Json; readonly schemaId?: Id }
  | {
      readonly action: 'put'
      readonly path: Path
      readonly detached: { readonly digest: Hex32; readonly size: number }
      readonly schemaId?: Id
    }
  | {
      readonly action: 'put'
      readonly path: Path
      readonly sealed: { readonly ciphertext: string; readonly keyReference: string }
    }
  | { readonly action: 'delete'; readonly path: Path }

export interface PathRevision {
  readonly path: Path
  readonly modRevision: Revision
}

export interface Label {
  readonly name: string
  readonly value: string
}

/** One stage of a rollout: the readers that it reaches, and how long it is watched. */
export type Stage =
  /** A percentage of the readers that give their name. */
  | { readonly share: number; readonly bake: Duration }
  /** Readers that have all of these labels. */
  | { readonly labels: readonly Label[]; readonly bake: Duration }

/** A process or host that reads the configuration and gives its name. */
export interface Reader {
  readonly unit: string
  readonly labels?: readonly Label[]
}

/**
 * The replicas that a share stage has selected, if its rules wait for reports. A share alone would select none of a few
 * replicas, or too many. Each selection includes the earlier ones.
 */
export interface Selection {
  /** Replicas whose position in this rollout is below this. It never exceeds the signed share. */
  readonly cutPpm: number
  /** Further replicas, sorted. They stand in for a reporter that has none below the cut. */
  readonly units: readonly string[]
}

export interface ProposeBody extends Head {
  readonly changeId: Hex16
  readonly revision: number
  readonly previousDigest?: Hex32
  readonly kind: ChangeKind
  readonly target?: { readonly changeId: Hex16; readonly contentDigest: Hex32 }
  readonly title: string
  readonly ops: readonly Op[]
  readonly base: readonly PathRevision[]
  readonly asserts?: readonly PathRevision[]
  readonly deploy?: {
    readonly repository: string
    readonly from: string
    readonly to: string
    readonly artifact?: Hex32
  }
  readonly stages?: readonly Stage[]
  readonly dependsOn?: readonly Hex16[]
  readonly schedule?: { readonly notBefore: Ms }
  readonly activate?: 'auto' | 'manual'
  readonly open?: Duration
  readonly use?: Duration
  readonly rollback?: {
    readonly plan: 'inverse' | 'ops' | 'none'
    readonly ops?: readonly Op[]
    readonly triggers?: readonly Id[]
    readonly until?: Duration
  }
  readonly rationaleDigest?: Hex32
  /** An https URL. The cluster never fetches it (feature level 14). */
  readonly ticket?: string
  /** The name of the standing approval that this change uses (feature level 16). */
  readonly standing?: Id
  /** The change ends by itself this long after its activation (feature level 16). */
  readonly lasts?: Duration
  readonly origin?: Origin
  readonly sponsor?: Id
  /** The accounts that started the proposer's job, as the proposer claims. Their owners count as authors. */
  readonly requestedBy?: readonly string[]
  readonly provenance?: {
    readonly model: string
    readonly promptDigest: string
    readonly tool: string
  }
}

/**
 * Says that the same change took effect in another cluster. The proof is sent beside the body, which has only its
 * digest (docs/operating/federation.md).
 */
export interface Origin {
  /** Names the document `/sys/federation/<from>`, which the proposal asserts. */
  readonly from: Id
  /** The change's id and approved content digest in that cluster. */
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** The change has been active there for at least this long. */
  readonly stood: Duration
  readonly proofDigest: Hex32
  /** The local paths of its secrets, sorted. It waits until a human has added a sealed value for each (feature level 19). */
  readonly secrets?: readonly Path[]
  readonly report?: OriginReport
}

/** What the courier has seen in the other cluster. It is shown to approvers, and nothing proves it (feature level 19). */
export interface OriginReport {
  readonly replicas?: ReplicaCounts
  /** The requests of the replicas with the change, and of the same replicas before they took it. */
  readonly requests?: RequestSummary
  readonly requestsBefore?: RequestSummary
  /** The first of its paths there that are not carried, sorted. */
  readonly leftOut?: readonly Path[]
}

export interface RequestSummary {
  readonly total: number
  readonly errors: number
  /** A typical request took up to this long. Absent if the program does not time its requests. */
  readonly typicalMs?: number
}

export type DecisionWord = 'approve' | 'reject' | 'revoke' | 'ratify'

export interface Seen {
  readonly size: number
  readonly root: Hex32
}

export interface DecisionBody extends Head {
  readonly decision: DecisionWord
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  readonly rulesDigest: Hex32
  readonly riskDigest: Hex32 | 'none'
  readonly seq: number
  readonly seen: Seen
  readonly commentDigest?: Hex32
}

/** Types `withdraw`, `activate` and `rollback`. */
export interface ActionBody extends Head {
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  readonly seq: number
  readonly commentDigest?: Hex32
}

/** Type `comment`: a remark on a revision that decides nothing. */
export interface CommentBody extends Head {
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  /** Above that of the person's last comment on this change. Decisions are numbered separately. */
  readonly seq: number
  readonly commentDigest: Hex32
  /** One of the paths that the revision writes. */
  readonly path?: Path
}

/** Type `stage`: pauses or resumes a rollout. */
export interface StageBody extends Head {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  readonly action: 'pause' | 'resume'
  /** With `resume`: the stage, counted from 0, that may pass without reports of replicas (feature level 15). */
  readonly withoutReports?: number
  readonly seq: number
  readonly commentDigest?: Hex32
}

/** Type `risk`: an analyser's report on one revision, signed by a key with the use `analyse`. */
export interface RiskBody extends Head {
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  /** The log index of the analysed state. */
  readonly basedOn: Revision
  readonly tier: Tier
  /**
   * Digest of the reasons (docs/reference/risk.md). They are a detached part, because they may mention detached values. The state
   * machine never reads them, so their format can grow.
   */
  readonly reportDigest: Hex32
}

/** A trial that cannot tell is `inconclusive`. */
export type CheckOutcome = 'pass' | 'fail' | 'inconclusive'

/** Type `check`: a service's result of one check of one revision, signed by a key with the use `check`. */
export interface CheckBody extends Head {
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  readonly name: Id
  readonly outcome: CheckOutcome
  /** Set for a trial. It tells the programs of one service apart, which each have a result of their own. */
  readonly program?: Id
  /** A pass names the other programs of its service that have yet to answer. */
  readonly awaits?: readonly Id[]
  /** The trial goes on, and its verdict will replace this inconclusive result. */
  readonly interim?: true
  /** Counts this service's results for this check and revision, from 1. */
  readonly attempt: number
  /** The log index of the state that the check saw. */
  readonly basedOn: Revision
  /** The paths that it read, each with all below it. A write there after `basedOn` outdates the result. */
  readonly reads?: readonly Path[]
  /** The check also covered the values of the change's own rollback plan. A pass needs this if there are any. */
  readonly rollbackPlan?: 'checked'
  /** The check covered the choices of the standing approval that the change writes. A pass of one needs this. */
  readonly choices?: 'checked'
  /** Digest of a {@link CheckReport}. It is a detached part, because it may quote values. */
  readonly reportDigest?: Hex32
}

export interface CheckReport {
  readonly text?: string
  /** An http or https URL. */
  readonly link?: string
}

/** Type `detect`: a detector's report about an active change. */
export interface DetectBody extends Head {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** The signal that went wrong: one of the triggers of the change's rollback. */
  readonly trigger: Id
  /** `freeze` blocks changes to these paths for a while, for cases where a rollback is not possible. */
  readonly action: 'rollback' | 'freeze'
  /** The signal's sources whose samples the detector used. */
  readonly sources: readonly Id[]
  /** Times of the first and last bad sample, on the detector's clock. */
  readonly from: Ms
  readonly to: Ms
  readonly scorePpm: number
  /** The margin by which this change is more suspect than the next one. */
  readonly leadPpm: number
  /** Digest of a detached part with the supporting numbers. */
  readonly evidenceDigest: Hex32
}

export type NodeAction = 'isolate' | 'release' | 'replace' | 'review'

/** Also of type `detect`: a detector's report about a node. It names the change that wrote the autopilot settings. */
export interface NodeDetectBody extends Head {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** `review` reports the outcome of an action that detectors do not end themselves. */
  readonly action: NodeAction
  readonly node: Id
  /** The node's symptoms, sorted. Empty if it is healthy. */
  readonly symptoms: readonly Id[]
  /** The voters that this detector considers unavailable, sorted. */
  readonly away: readonly Id[]
  /** For `replace`: the learner that replaces the node. */
  readonly standby?: Id
  /** For `replace`: this detector's node is the leader, and the standby has its log. */
  readonly caughtUp?: 'yes' | 'no'
  /** For `release` and `review`: whether the previous action helped. */
  readonly outcome?: Outcome
  /** When the node's health last changed, on the detector's clock. */
  readonly since: Ms
  readonly scorePpm: number
  readonly evidenceDigest: Hex32
}

export type Outcome = 'worked' | 'failed'

export interface AckBody extends Head {
  readonly seen: Seen
}

/** Type `samples`: a service's measurements. They never go into the log. */
export interface SamplesBody {
  readonly v: 1
  readonly clusterId: Hex32
  readonly person: Id
  readonly keyId: Hex32
  readonly samples: readonly {
    readonly signal: Id
    readonly source: Id
    /** The replica that measured the value, if the source has replicas. */
    readonly unit?: string
    readonly at: Ms
    readonly value: number
  }[]
}

/**
 * `refused`: the replica keeps its last good values. `failing`: it has applied the values and is unhealthy. `reverted`: it
 * lost the cluster after applying them, and went back by itself. An edge that watches the replica adds `silent`, and `died`
 * for a replica that started again without having left.
 */
export type ReplicaProblemKind = 'refused' | 'failing' | 'reverted' | 'silent' | 'died'

export interface ReplicaProblem {
  readonly kind: ReplicaProblemKind
  /** For `refused` and `reverted`, the first revision that it does not have. Otherwise its revision when this began. */
  readonly revision: Revision
  readonly why?: string
  /** How long it has lasted, if the receiver cannot know. Silence counts from the first missing report. */
  readonly forMs?: number
}

export interface ReplicaCounts {
  /** The reporting replicas that the change has reached. */
  readonly reached: number
  readonly applied: number
  readonly failed: number
}

/** Type `tally`: one node's summary of the replicas' reports about a change, signed by its detector. */
export interface TallyBody extends Head {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** Counted from 0; 0 for a change without stages. */
  readonly stage: number
  /**
   * `select`: this stage should reach `selection`. `pass`: this stage has its evidence, and `selection` is for the next.
   * `recovered`: after the rollback, the replicas have the old values again. `stood`: see `record`.
   */
  readonly verdict: 'select' | 'pass' | 'recovered' | 'stood'
  readonly record?: HealthRecord
  /** For `pass`: replicas that failed without the change are healthy with it, so the stage need not last its time. */
  readonly cured?: true
  readonly selection?: Selection
  readonly counts: ReplicaCounts
  /** Since when the verdict holds, on the detector's clock. */
  readonly since: Ms
  /** For `recovered`: when the first replica failed with the change, on the same clock. Absent if none did. */
  readonly harmedAt?: Ms
  /** For `recovered`, if a replica had failed (feature level 16). */
  readonly ending?: Ending
}

/** What ended an incident, as one node saw it. */
export interface Ending {
  /**
   * `change`, `rollback`: the replicas recovered when `changeId`, or its rollback, reached them. `units`: they recovered
   * at another time. `loss`: those that failed never came back.
   */
  readonly by: 'change' | 'rollback' | 'units' | 'loss'
  readonly changeId?: Hex16
  /** Whether replicas began to fail before they had the rollback, or afterwards. */
  readonly failedWith: 'change' | 'rollback' | 'both'
}

/** A node's signed clock reading, from which log time is derived. It has `node` where other bodies have `person`. */
export interface StampBody {
  readonly v: 1
  readonly clusterId: Hex32
  readonly node: Id
  readonly keyId: Hex32
  readonly notAfter: Ms
  readonly ms: Ms
  readonly lastIndex: Revision
}

export type Tier = 'low' | 'medium' | 'high'

/** Proves a reader's identity for a short time (docs/operating/read-access.md). */
export interface ReadTokenBody extends Head {
  /** The servers that accept the token. */
  readonly audience: string
}

export type ChangeState =
  | 'OPEN'
  | 'APPROVED'
  | 'ACTIVE'
  | 'ROLLED_BACK'
  | 'REJECTED'
  | 'WITHDRAWN'
  | 'EXPIRED'
  | 'STALE'
  | 'SUPERSEDED'
  | 'VOIDED'
