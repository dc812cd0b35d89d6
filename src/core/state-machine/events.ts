/** The events of an entry, including refusals. Every node produces the same events in the same order. */
import type { ErrorCode } from '../../base/error-table.js'
import type { Refusal } from '../../base/errors.js'
import type { RuleCheck } from '../approval/documents/types.js'
import type { GrantTerms, ReportTerms } from '../approval/rules/terms.js'
import type { Delivery } from '../approval/delivery.js'
import type {
  ChangeState,
  CheckOutcome,
  DecisionWord,
  Hex16,
  Hex32,
  Id,
  Ms,
  NodeAction,
  Outcome,
  Path,
  Revision,
  Selection,
  Stage,
  TallyBody,
  Tier,
  ReplicaCounts,
} from '../approval/types.js'
import type { Json } from '../signing/json.js'

/** One path of an activation, as watchers receive it. */
export interface WrittenPath {
  readonly path: Path
  readonly modRevision: Revision
  /** 0 if the path did not exist before. */
  readonly previousModRevision: Revision
  readonly createRevision: Revision
  readonly content: EntryContent | { readonly kind: 'deleted' }
}

/** The content of a path. A detached value is identified by its digest, and `value` holds it while it is kept. */
export type EntryContent =
  | { readonly kind: 'value'; readonly value: Json }
  | {
      readonly kind: 'detached'
      readonly digest: Hex32
      readonly size: number
      readonly value: Json
    }
  | { readonly kind: 'sealed'; readonly ciphertext: string; readonly keyReference: string }

export interface CountedApproval {
  readonly person: Id
  readonly keyId: Hex32
  readonly messageDigest: Hex32
  readonly seats: readonly { readonly policy: Id; readonly rule: Id; readonly line: number }[]
}

export interface PassedCheck extends RuleCheck {
  /** The message digests of the passes that counted. */
  readonly counted: readonly Hex32[]
}

/** The pre-approved rollback that the approvers signed with a change. */
export interface Grant extends GrantTerms {
  /** The paths that the rollback leaves alone because a service declares them one-way. Sorted. */
  readonly stays: readonly Path[]
}

/** A change, or a later write on its behalf, that took effect at an index. */
export interface Activation {
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  readonly index: Revision
  readonly at: Ms
  /**
   * `rollback`: the change was rolled back under its grant. `freeze`: it could not be, and its paths are frozen for a
   * while. `isolated`, `released`, `replaced`: the autopilot did that to `node`. In these modes, `counted` lists the
   * requests.
   */
  readonly mode: 'auto' | 'manual' | 'tick' | 'rollback' | 'freeze' | HealingMode
  readonly rulesDigest: Hex32
  readonly riskDigest: Hex32 | 'none'
  /** `none` if no rule depends on risk. `riskDigest` is then `none` too. */
  readonly tier: Tier | 'none'
  readonly weakening: 'yes' | 'no'
  readonly counted: readonly CountedApproval[]
  readonly written: readonly {
    readonly path: Path
    readonly modRevision: Revision
    readonly previousModRevision: Revision
  }[]
  readonly grant?: Grant
  /** Absent if the change needed no check. */
  readonly checks?: readonly PassedCheck[]
  readonly node?: Id
  /** The signed stages of the rollout. Absent if all readers get the change at once. */
  readonly stages?: readonly Stage[]
  /** Decides the positions of the replicas in those stages (feature level 16). */
  readonly seed?: Hex32
  /** Whose reports count as evidence for this change. Absent if its rules ask for none. */
  readonly reports?: ReportTerms
  /** For a use: the change that wrote its standing approval (feature level 16). */
  readonly standing?: Hex16
}

export type HealingMode = 'isolated' | 'released' | 'replaced'

export type MachineEvent =
  | {
      readonly kind: 'proposed'
      readonly changeId: Hex16
      readonly revision: number
      readonly contentDigest: Hex32
      readonly person: Id
      readonly title: string
    }
  | { readonly kind: 'revisionSuperseded'; readonly changeId: Hex16; readonly revision: number }
  | {
      readonly kind: 'decided'
      readonly changeId: Hex16
      readonly revision: number
      /** `rollback` requests the rollback, and `withdraw` an early end. `pause` and `resume` concern the next stages. */
      readonly decision: DecisionWord | 'rollback' | 'pause' | 'resume' | 'withdraw'
      readonly person: Id
      /** The digest that the decision names. */
      readonly rulesDigest: Hex32
    }
  | {
      readonly kind: 'stateChanged'
      readonly changeId: Hex16
      readonly from: ChangeState
      readonly to: ChangeState
      /** The reason, if it has a code, such as STALE_BASE, EXPIRED or RULES_CHANGED. */
      readonly code?: ErrorCode
      readonly message?: string
    }
  | {
      readonly kind: 'activated'
      readonly activation: Activation
      readonly written: readonly WrittenPath[]
    }
  /** The next stage of a change has begun: more readers get its values. */
  | {
      readonly kind: 'staged'
      readonly changeId: Hex16
      readonly index: Revision
      readonly at: Ms
      /** The stage's number. Stage 0 began with the activation. */
      readonly stage: number
      readonly stages: readonly Stage[]
      readonly delivery: Delivery
      /** The activation's writes, without the paths that an emergency change has overwritten since. */
      readonly written: readonly WrittenPath[]
    }
  /** A node's detector has summed up the reports of units about a change. */
  | ({ readonly kind: 'tallied'; readonly node: Id } & Pick<
      TallyBody,
      'changeId' | 'stage' | 'verdict' | 'counts' | 'person'
    >)
  /** A majority of the voters has selected more units for the current stage. They get its values. */
  | {
      readonly kind: 'selected'
      readonly changeId: Hex16
      readonly index: Revision
      readonly at: Ms
      readonly stage: number
      readonly selection: Selection
      readonly delivery: Delivery
      readonly written: readonly WrittenPath[]
    }
  /** A majority of the voters has seen the replicas run the old values again, and well. */
  | {
      readonly kind: 'recovered'
      readonly changeId: Hex16
      readonly by: readonly Id[]
      readonly counts: ReplicaCounts
    }
  /** No further stage begins until people resume the rollout. */
  | {
      readonly kind: 'paused'
      readonly changeId: Hex16
      readonly by: readonly Id[]
      /** The emergency change that paused the rollout by overwriting one of its paths. */
      readonly emergency?: Hex16
    }
  | { readonly kind: 'resumed'; readonly changeId: Hex16; readonly by: readonly Id[] }
  /** An analyser has reported the risk of a revision. */
  | {
      readonly kind: 'riskReported'
      readonly changeId: Hex16
      readonly revision: number
      readonly tier: Tier
      readonly person: Id
    }
  | {
      readonly kind: 'commented'
      readonly changeId: Hex16
      readonly revision: number
      readonly person: Id
      readonly path?: Path
    }
  /** A service has signed the result of a check. */
  | {
      readonly kind: 'checked'
      readonly changeId: Hex16
      readonly revision: number
      readonly name: Id
      readonly outcome: CheckOutcome
      readonly attempt: number
      readonly person: Id
    }
  /** A write has outdated results of this change's checks. */
  | { readonly kind: 'checksOutdated'; readonly changeId: Hex16 }
  /** A node's detector blames a change for a bad signal. */
  | {
      readonly kind: 'detected'
      readonly changeId: Hex16
      readonly trigger: Id
      readonly action: 'rollback' | 'freeze'
      readonly person: Id
      readonly node: Id
    }
  /** A node's detector reports on the health of a node, which may be its own. */
  | {
      readonly kind: 'nodeJudged'
      readonly node: Id
      readonly action: NodeAction
      readonly symptoms: readonly Id[]
      readonly standby?: Id
      readonly caughtUp?: 'yes' | 'no'
      readonly outcome?: Outcome
      readonly person: Id
      readonly speaker: Id
    }
  /** Enough people have ratified an emergency change, and its review is closed. */
  | { readonly kind: 'ratified'; readonly changeId: Hex16; readonly by: readonly Id[] }
  /** An emergency change was not ratified in time and could not be rolled back. People must act. */
  | { readonly kind: 'unratified'; readonly changeId: Hex16; readonly refusal: Refusal }
  /** The standing approval that this change wrote is suspended. */
  | {
      readonly kind: 'suspended'
      readonly changeId: Hex16
      readonly name: Id
      readonly why: 'person' | 'rollback' | 'incident'
    }
  /** A temporary change has ended. `kept` names the paths whose earlier values could not return. */
  | {
      readonly kind: 'ended'
      readonly changeId: Hex16
      readonly kept?: { readonly paths: readonly Path[]; readonly why: string }
    }
  | { readonly kind: 'acknowledged'; readonly person: Id; readonly keyId: Hex32 }
  | { readonly kind: 'timeAdvanced'; readonly ms: Ms }
  /** Enough nodes have cosigned a checkpoint of the audit log. */
  | {
      readonly kind: 'certified'
      readonly size: number
      readonly root: Hex32
      /** The signed note. */
      readonly note: string
    }
  /** An authenticated message was refused by check 7 or a later one. It goes into the audit log. */
  | {
      readonly kind: 'refused'
      readonly person: Id
      readonly messageDigest: Hex32
      readonly changeId?: Hex16
      readonly refusal: Refusal
    }
  /** The log holds an unauthenticated command. It is counted against the leader of `accusedTerm`. */
  | { readonly kind: 'noise'; readonly refusal: Refusal; readonly accusedTerm: number }

/** The answer to the caller. It does not distinguish noise from an authenticated refusal. */
export type CommandResult =
  | {
      readonly kind: 'accepted'
      readonly changeId?: Hex16
      readonly revision?: number
      readonly state?: ChangeState
      /** The index of the entry that first carried this message. */
      readonly index: Revision
      /** Set if this entry (for a retry, the first one) activated the change. */
      readonly activatedAt?: Revision
      /** True if the message was seen before. This is then its first result. */
      readonly repeated: boolean
    }
  | {
      readonly kind: 'refused'
      readonly refusal: Refusal
      readonly index: Revision
      readonly repeated: boolean
    }
