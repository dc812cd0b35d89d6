/** What is known of a service in trouble, and what the person on call is told of it (docs/guides/on-call.md). */
import type {
  AllowedValues,
  Hex16,
  Id,
  Ms,
  NamedPolicy,
  Path,
  Person,
} from '../../core/approval/index.js'
import type { Adoption } from '../rollouts/index.js'
import type {
  EntryView,
  IncidentSummary,
  ServiceCell,
  ServiceHealth,
  ServiceReplica,
  StandingView,
  TimelineEvent,
} from '../queries/index.js'
import type { Phrase } from '../wording/index.js'
import type { ChangeContext } from '../changes/index.js'

/** One service in one environment. */
export interface NamedCell {
  readonly name: string
  readonly cell: ServiceCell
}

export interface TroubleChangeFacts extends Omit<ChangeContext, 'groups'> {
  readonly adoption: Adoption | undefined
  readonly incident: IncidentSummary | undefined
}

export interface RecentEvent extends TimelineEvent {
  readonly difference: string | undefined
}

export interface SwitchFacts {
  readonly approval: StandingView
  readonly choice: readonly AllowedValues[]
  /** Undefined if the values could not be read. */
  readonly current: ReadonlyMap<Path, EntryView> | undefined
}

/** The nodes have already left out all that the person may not read. */
export interface TroubleFacts {
  /** Undefined for an incident whose change is not read by exactly one known service. */
  readonly service: NamedCell | undefined
  readonly worstUnit: ServiceReplica | undefined
  /** True if that replica is silent, and the nodes keep refusing a key of its service. */
  readonly isKeyRefused?: boolean
  /** Newest first. Undefined if they could not be read. */
  readonly events: readonly RecentEvent[] | undefined
  /** The latest change, those with an incident, and those that roll out. */
  readonly changes: readonly TroubleChangeFacts[]
  /** The changes of that kind that are restricted, or that the node did not send. */
  readonly unread: readonly Hex16[]
  readonly switches: readonly SwitchFacts[]
  readonly hasMoreSwitches: boolean
}

/** Who asks, and what decides which signatures the nodes would accept. */
export interface TroubleCircumstances extends Pick<ChangeContext, 'groups'> {
  /** Undefined if it is not known who asks. Each step then names those who can take it. */
  readonly person: Id | undefined
  readonly author: Person | undefined
  /** Undefined if the policies or the groups could not be read. */
  readonly policies: readonly NamedPolicy[] | undefined
  readonly isAutomationOff: boolean
  readonly hasLeader: boolean
  readonly nowMs: Ms
}

export interface TroubleStep {
  readonly kind:
    | 'inspect'
    | 'follow'
    | 'resume'
    | 'hurry'
    | 'rollback'
    | 'pause'
    | 'end'
    | 'switch'
    | 'undo-rollback'
    | 'propose-rollback'
    | 'emergency'
  /** The id of the change, the name of the service or of the standing approval, or the folder of the emergency. */
  readonly target: string
  /** True if it takes effect without any further signature. */
  readonly isAlone: boolean
  readonly label: string
  readonly text: string
  /** `NAME`, `VALUE` and `WHY` stand for what the person has to fill in. */
  readonly command: string
}

export interface TroubleSection {
  readonly kind: 'changed' | 'response' | 'first' | 'alone' | 'with-others'
  readonly title: string
  readonly steps: readonly TroubleStep[]
  readonly lines: readonly Phrase[]
}

/** All of its text is safe to print, apart from `service`, which is for programs and links. */
export interface Trouble {
  readonly service?: {
    readonly name: string
    readonly environment: string
    readonly health: ServiceHealth
  }
  readonly changeIds: readonly Hex16[]
  readonly headline: string
  readonly symptoms: readonly Phrase[]
  readonly sections: readonly TroubleSection[]
}
