/** What a node knows about incidents beyond its log. */
import type { Hex16 } from '../../../../core/approval/index.js'
import type {
  IncidentSummary,
  OngoingIncident,
  ReadFilter,
} from '../../../../domain/queries/index.js'
import type { KnownReplica, RequestHarm } from '../../../../domain/rollouts/index.js'

export interface IncidentNews {
  /** Everybody sees this list, so it names no replica, and no title of a restricted change. */
  readonly ongoing: readonly OngoingIncident[]
  /** The same list, with the titles that this reader may see. */
  ongoingFor(filter: Pick<ReadFilter, 'titled'>): readonly OngoingIncident[]
  /** Returns how the requests of the replica's service have suffered since a recent change. */
  requestHarmOf(replica: KnownReplica): RequestHarm | undefined
  /** Returns for how long this node has seen replicas of the change fail, stay silent or harm requests, or 0 if none does now. */
  unwellForMs(changeId: Hex16): number
  /** Corrects an incident from the log by what its replicas report. */
  current<Incident extends IncidentSummary>(logged: Incident): Incident
}

export const noIncidentNews: IncidentNews = {
  ongoing: [],
  ongoingFor: () => [],
  requestHarmOf: () => undefined,
  unwellForMs: () => 0,
  current: (incident) => incident,
}
