/** The JSON answers of a node's status port, as the OpenAPI document describes them. */
import type {
  IncidentSummary,
  RelatedChange,
  RolledBack,
  ServiceDetail,
  ServiceList,
  ServiceRow,
  StandingList,
} from '../../../domain/queries/index.js'
import type { Adoption } from '../../../domain/rollouts/index.js'
import {
  anyObject,
  boolean,
  explained,
  integer,
  listOf,
  number,
  objectOf,
  objects,
  optional,
  orNull,
  text,
  texts,
  type SchemaFields,
} from '../http/index.js'
import type { ListedChangeRow, RelatedAnswer, SearchAnswer } from './changes/changes-view.js'
import type { DeploymentsAnswer } from './changes/deployments-view.js'
import type { IncidentAnswer, IncidentMetrics, RollbacksAnswer } from './incidents/incident-view.js'
import type { FreezeRow, FreezesAnswer, TimelineAnswer } from './incidents/timeline-view.js'
import type { WaitingAnswer, WaitingList, WaitingRow } from './changes/waiting-view.js'

type WithRevision<T> = T & { readonly revision: number }

const revision = explained(integer, 'The index at which this was read.')
const moment = explained(number, 'Milliseconds since the Unix epoch.')
const cursor = explained(orNull(text), 'Pass it as `cursor`. A short page is not the end: null is.')

const change: SchemaFields<ListedChangeRow> = {
  changeId: text,
  kind: text,
  state: text,
  title: text,
  difference: explained(
    text,
    'What it does, in one line. Empty unless the caller may read values.',
  ),
  author: text,
  sponsor: orNull(text),
  revision: integer,
  contentDigest: text,
  shortCode: explained(text, 'The fingerprint.'),
  paths: explained(texts, 'The first few of `pathCount`.'),
  pathCount: integer,
  openedAtMs: moment,
  openedIndex: integer,
  updatedIndex: integer,
  commentedIndex: integer,
  activatedIndex: orNull(integer),
  decidedAtMs: orNull(moment),
  rollout: orNull(anyObject),
  standing: orNull(text),
  end: orNull(anyObject),
  approvedBy: texts,
  rejectedBy: texts,
  missing: listOf(objectOf<ListedChangeRow['missing'][number]>({ group: text, candidates: texts })),
  ratification: orNull(anyObject),
  checks: objects,
  trials: optional(objects),
  risk: orNull(anyObject),
  hasOnlySecrets: optional(boolean),
  reason: orNull(objectOf<NonNullable<ListedChangeRow['reason']>>({ code: text, message: text })),
}

export const searchAnswer = objectOf<SearchAnswer>({
  changes: listOf(objectOf<ListedChangeRow>(change, 'Change')),
  next: cursor,
  searched: integer,
  revision,
})

const waitingChange = objectOf<WaitingRow>(
  { ...change, needs: text, askedBy: texts, due: orNull(anyObject), isUrgent: boolean },
  'WaitingChange',
)

const waitingList = objectOf<WaitingList>(
  { count: integer, changes: listOf(waitingChange) },
  'WaitingList',
)

export const waitingAnswer = objectOf<WaitingAnswer>({
  own: waitingList,
  rollouts: waitingList,
  others: waitingList,
  keys: objects,
  revision,
})

const relatedChange = objectOf<RelatedChange>(
  {
    relation: explained(
      text,
      'Such as `brought-back` or `promotion`. Later versions may add words.',
    ),
    changeId: text,
    title: text,
    state: text,
    author: text,
    openedAt: moment,
    paths: texts,
    hasMorePaths: boolean,
  },
  'RelatedChange',
)

export const relatedAnswer = objectOf<RelatedAnswer>({ related: listOf(relatedChange), revision })

const rollback = objectOf<RolledBack>(
  {
    changeId: text,
    title: text,
    at: moment,
    trigger: orNull(text),
    by: texts,
    byRestore: optional(boolean),
    broughtBack: optional(listOf(relatedChange)),
  },
  'Rollback',
)

export const rollbacksAnswer = objectOf<RollbacksAnswer>({ rollbacks: listOf(rollback), revision })

const deployment = objectOf<DeploymentsAnswer['deployments'][number]>(
  {
    target: text,
    digest: text,
    artifact: text,
    source: anyObject,
    state: explained(text, '`active`, `revoked` or `replaced`.'),
    path: text,
    changeId: text,
    revision: integer,
    at: moment,
    author: orNull(text),
    approvers: texts,
    ended: orNull(anyObject),
    emergency: explained(orNull(anyObject), 'For an emergency, whether it `isRatified`.'),
    overtakenBy: optional(text),
  },
  'Deployment',
)

export const deploymentsAnswer = objectOf<DeploymentsAnswer>({
  deployments: listOf(deployment),
  current: explained(
    listOf(deployment),
    'The latest approval that holds and is not overtaken, for each target. Other artifacts of a target follow if they have overtaken a version.',
  ),
  overtaken: explained(
    listOf(deployment),
    'The approvals that one of `current` has overtaken. They took effect after it.',
  ),
  hasMoreCurrent: boolean,
  releases: objects,
  hasMoreReleases: boolean,
  next: cursor,
  revision,
})

export const standingAnswer = objectOf<WithRevision<StandingList>>({
  approvals: objects,
  temporary: objects,
  revision,
})

const freeze = objectOf<FreezeRow>(
  {
    id: text,
    changeId: text,
    paths: texts,
    from: moment,
    until: moment,
    reason: orNull(text),
    stops: optional(texts),
  },
  'Freeze',
)

const freezes: SchemaFields<FreezesAnswer> = { freezes: listOf(freeze), nowMs: moment }

export const freezesAnswer = objectOf<FreezesAnswer>(freezes)

export const timelineAnswer = objectOf<TimelineAnswer>({
  ...freezes,
  from: moment,
  to: moment,
  events: explained(objects, 'The newest first.'),
  isComplete: explained(boolean, 'False if older events may be missing.'),
  next: optional(integer),
  node: anyObject,
  failures: objects,
  series: objects,
  signals: texts,
  differences: anyObject,
  revision,
})

const incident: SchemaFields<IncidentSummary> = {
  changeId: text,
  title: text,
  state: text,
  trigger: optional(text),
  beganIndex: integer,
  activatedAt: moment,
  firstBadAt: optional(moment),
  detectedAt: moment,
  endedAt: optional(moment),
  timeToDetectMs: optional(number),
  timeToRestoreMs: optional(number),
  recoveredAt: optional(moment),
  timeToRecoverMs: optional(number),
  awaitsRecovery: optional(boolean),
  endedBy: optional(text),
  endedByChange: optional(text),
  failedWith: optional(text),
}

export const incidentsAnswer = objectOf({
  incidents: listOf(objectOf<IncidentSummary>(incident, 'IncidentSummary')),
  next: explained(orNull(integer), 'Pass it as `before`. Null on the last page.'),
  revision,
})

export const oneIncidentAnswer = objectOf({
  incident: objectOf<IncidentAnswer>(
    {
      ...incident,
      before: objects,
      detections: objects,
      timeline: objects,
      omitted: integer,
      obstacle: explained(text, 'Why the pre-approved rollback cannot run. Empty if it can.'),
      inTheWay: explained(texts, 'Later changes that must be rolled back first.'),
      keepsRunning: optional(text),
      leaves: optional(anyObject),
    },
    'Incident',
  ),
  revision,
})

export const incidentMetricsAnswer = objectOf<IncidentMetrics>({
  nodeId: text,
  from: moment,
  to: moment,
  signals: objects,
  wentLive: objects,
})

export const adoptionAnswer = objectOf<Adoption>({
  changeId: text,
  of: explained(text, '`change` or `rollback`.'),
  units: explained(integer, 'The reporting replicas that read one of its paths.'),
  reached: integer,
  applied: integer,
  written: optional(integer),
  early: optional(integer),
  failed: integer,
  states: anyObject,
  stragglers: objects,
  isComplete: explained(boolean, 'True once every reporting replica has the values.'),
  isOverwritten: optional(boolean),
  waitsFor: optional(text),
  nextSteps: optional(texts),
  verdict: optional(anyObject),
  requests: optional(objects),
})

const service: SchemaFields<ServiceRow> = { name: text, health: text, cells: objects }

export const servicesAnswer = objectOf<WithRevision<ServiceList>>({
  environments: texts,
  services: listOf(objectOf<ServiceRow>(service, 'Service')),
  total: integer,
  revision,
})

export const serviceAnswer = objectOf<WithRevision<ServiceDetail>>({
  ...service,
  units: objects,
  unitsTotal: integer,
  differences: objects,
  revision,
})
