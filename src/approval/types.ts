/**
 * What is signed, and the ids in it. Documents: documents/types.ts. Shapes are exact: an absent
 * optional field is left out, unknown fields are refused, sets are sorted by code units.
 *
 * Units: `Ms` is log time in milliseconds since the Unix epoch; `Revision` is a log index.
 */
import type { Json } from '../signing/index.js'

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
/** `<integer><unit>` with d h m s in falling order, as written: `15m`, `8h30m`. */
export type Duration = string

// ---- signed bodies ------------------------------------------------------------------------

export type ChangeKind =
  'config' | 'policy' | 'identity' | 'schema' | 'node' | 'freeze' | 'rollback' | 'emergency'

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

/** A step of a change that goes out to its readers in stages: whom it reaches, and for how long it is watched. */
export type Stage =
  /** Percent of all readers that name themselves. */
  | { readonly share: number; readonly bake: Duration }
  /** Readers that have all of these labels. */
  | { readonly labels: readonly Label[]; readonly bake: Duration }

/** A process or host that reads the configuration and gives its name. */
export interface Reader {
  readonly unit: string
  readonly labels?: readonly Label[]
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

/** The same took effect in another cluster, which a detached part proves (docs/operating.md#federation). */
export interface Origin {
  /** Names the document `/sys/federation/<from>`, which the proposal asserts. */
  readonly from: Id
  /** The change there, and what its people approved. */
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** It has stood there for so long at least. */
  readonly stood: Duration
  readonly proofDigest: Hex32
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

/** Stops the next stages of a change, or lets them come again: type `stage`. */
export interface StageBody extends Head {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  readonly action: 'pause' | 'resume'
  readonly seq: number
  readonly commentDigest?: Hex32
}

/** What an analyser says of one revision: type `risk`, signed by a key of use `analyse`. */
export interface RiskBody extends Head {
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  /** Log index of the state that was looked at. */
  readonly basedOn: Revision
  readonly tier: Tier
  /**
   * The reasons, for people (docs/risk.md): a detached part, since they may speak of detached values.
   * Never read at apply, so an analyser may learn to say more.
   */
  readonly reportDigest: Hex32
}

/** What a detector says of an active change: type `detect`. */
export interface DetectBody extends Head {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** The signal that went wrong: one of the triggers of the change's rollback. */
  readonly trigger: Id
  /** `freeze`: where the rollback cannot be used, nothing more shall happen to these paths for a while. */
  readonly action: 'rollback' | 'freeze'
  /** Sources of the signal whose samples it looked at. */
  readonly sources: readonly Id[]
  /** First and last bad sample, by the clock of its node. */
  readonly from: Ms
  readonly to: Ms
  readonly scorePpm: number
  /** By how much the change is more suspect than the next one. */
  readonly leadPpm: number
  /** Of a detached part: the numbers behind it, for people. */
  readonly evidenceDigest: Hex32
}

/** What a detector can say about a node of the cluster. */
export type NodeAction = 'isolate' | 'release' | 'replace' | 'review'

/** What a detector says of a node: type `detect` as well. It names the change that set the autopilot. */
export interface NodeDetectBody extends Head {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** `review`: whether it worked, where detectors do not end it themselves. */
  readonly action: NodeAction
  readonly node: Id
  /** What is wrong with it, sorted; none when it is well. */
  readonly symptoms: readonly Id[]
  /** Voters that this detector finds of no use now, sorted. */
  readonly away: readonly Id[]
  /** Of `replace`: the learner that takes the place. */
  readonly standby?: Id
  /** Of `replace`: the node of this detector leads, and the standby holds its log. */
  readonly caughtUp?: 'yes' | 'no'
  /** Of `release` and `review`: what the action before it was good for. */
  readonly outcome?: Outcome
  /** By the clock of its node. */
  readonly since: Ms
  readonly scorePpm: number
  readonly evidenceDigest: Hex32
}

export type Outcome = 'worked' | 'failed'

export interface AckBody extends Head {
  readonly seen: Seen
}

/** What a service has measured: type `samples`. It never goes into the log. */
export interface SamplesBody {
  readonly v: 1
  readonly clusterId: Hex32
  readonly person: Id
  readonly keyId: Hex32
  readonly samples: readonly {
    readonly signal: Id
    readonly source: Id
    /** Where the source tells units apart: which one measured it. */
    readonly unit?: string
    readonly at: Ms
    readonly value: number
  }[]
}

/** Signed by a node key; `node` and the node's key stand where a person's would. */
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

/** Proves who reads, for a short while; see docs/security.md#read-access. */
export interface ReadTokenBody extends Head {
  /** The servers at which it is good. */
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
