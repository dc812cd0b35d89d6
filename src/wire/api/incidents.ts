import type {
  DetectionView,
  IncidentStep,
  IncidentSummary,
  IncidentView,
  OngoingIncident,
  TimelineEvent,
} from '../../domain/queries/index.js'
import { countersign } from '../protobuf.js'
import { changeSummary } from './change-view.js'
import {
  answer,
  explicit,
  flag,
  list,
  message,
  named,
  number,
  optional,
  request,
  spread,
  text,
  texts,
  uint64,
  unary,
  word,
  type Converts,
} from './message.js'
import { changeStates, signedMessage } from './values.js'

const v1 = countersign.v1

const summary = message(() => v1.IncidentSummary, {
  changeId: text,
  title: text,
  state: named('incident.state', word('open', 'rolled-back', 'frozen', 'watched')),
  trigger: optional(text),
  beganIndex: uint64,
  activatedAt: uint64,
  firstBadAt: optional(uint64),
  detectedAt: uint64,
  endedAt: optional(uint64),
  timeToDetectMs: explicit(uint64),
  timeToRestoreMs: explicit(uint64),
  recoveredAt: optional(uint64),
  timeToRecoverMs: explicit(uint64),
  awaitsRecovery: optional(flag),
  endedBy: optional(text),
  endedByChange: optional(text),
  failedWith: optional(text),
}) satisfies Converts<IncidentSummary>

const step = message(() => v1.IncidentStep, {
  at: uint64,
  index: uint64,
  what: named(
    'step.what',
    word(
      ...(['activated', 'staged', 'paused', 'resumed'] as const),
      ...(['blamed', 'asked', 'frozen', 'rolled-back'] as const),
    ),
  ),
  by: texts,
  through: optional(text),
  stage: explicit(number),
}) satisfies Converts<IncidentStep>

const detection = message(() => v1.Detection, {
  person: text,
  node: text,
  trigger: text,
  action: named('detection.action', word('rollback', 'freeze')),
  sources: texts,
  from: uint64,
  to: uint64,
  scorePpm: number,
  leadPpm: number,
  index: uint64,
  at: uint64,
  messageDigest: text,
  message: spread(signedMessage),
}) satisfies Converts<DetectionView>

const incident = message(() => v1.Incident, {
  summary: spread(named('The summary of the incident', summary)),
  timeline: list(step),
  detections: list(detection),
  omitted: number,
  obstacle: text,
  inTheWay: texts,
  leaves: optional(
    message(() => v1.IncidentLeaves, {
      last: uint64,
      activated: explicit(uint64),
      takenBack: explicit(uint64),
    }),
  ),
}) satisfies Converts<IncidentView>

export const ongoingIncident = message(() => v1.OngoingIncident, {
  changeId: text,
  title: text,
  state: text,
  since: uint64,
  failing: number,
  silent: number,
  hasEnded: optional(flag),
  verdict: optional(text),
  requestHarm: optional(text),
}) satisfies Converts<OngoingIncident>

const timelineEvent = message(() => v1.TimelineEvent, {
  kind: named(
    'event.kind',
    word(
      'activation',
      'deployment',
      'stage',
      'rollback',
      'restore',
      'isolated',
      'released',
      'replaced',
    ),
  ),
  at: uint64,
  index: uint64,
  changeId: text,
  title: text,
  state: word(...changeStates),
  isEmergency: flag,
  by: texts,
  path: text,
  pathCount: number,
  stage: optional(message(() => v1.TimelineStage, { number, of: number })),
  node: optional(text),
  standing: optional(text),
  isEnd: optional(flag),
}) satisfies Converts<TimelineEvent>

export const incidentsMethods = {
  timeline: unary(
    'Incidents/Timeline',
    request(() => v1.TimelineRequest, {
      prefix: text,
      from: uint64,
      limit: number,
      before: uint64,
      local: flag,
    }),
    answer(() => v1.TimelineResponse, {
      events: list(timelineEvent),
      changes: list(changeSummary),
      revision: uint64,
      next: uint64,
    }),
  ),
  list: unary(
    'Incidents/List',
    request(() => v1.ListIncidentsRequest, {
      limit: number,
      /** 0 starts at the newest incident. */
      before: uint64,
      local: flag,
    }),
    answer(() => v1.ListIncidentsResponse, {
      incidents: list(summary),
      revision: uint64,
      /** 0 on the last page. */
      next: uint64,
    }),
  ),
  get: unary(
    'Incidents/Get',
    request(() => v1.GetIncidentRequest, { changeId: text, local: flag }),
    answer(() => v1.GetIncidentResponse, {
      incident: named('The incident', incident),
      revision: uint64,
    }),
  ),
}
