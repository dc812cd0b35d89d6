/** The methods of `Services`. */
import type {
  ServiceCell,
  ServiceHealth,
  ServiceUnit,
  UnitState,
} from '../../domain/queries/index.js'
import { countersign } from '../protobuf.js'
import {
  answer,
  flag,
  list,
  message,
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
import { countsByState, problemKinds } from './reports.js'
import { rolloutSummary } from './rollout.js'
import { end, standingState } from './standing.js'

const v1 = countersign.v1

const health = word<ServiceHealth>(
  'failing',
  'degraded',
  'drifted',
  'behind',
  'suspended',
  'updating',
  'unknown',
  'no-units',
  'restricted',
  'healthy',
)
const state = word<UnitState>(
  ...problemKinds,
  'unknown',
  'drifted',
  'behind',
  'updating',
  'unready',
  'starting',
  'healthy',
  'unreporting',
)
const change = { changeId: text, title: text }
const updateFields = { ...change, of: word('change', 'rollback', 'end') }
const update = message(() => v1.ServiceUpdate, updateFields)
const artifact = { name: text, digest: text }

const deployment = message(() => v1.ServiceDeployment, {
  target: text,
  kind: word('artifact', 'release'),
  ...artifact,
  state: word('approved', 'revoked', 'rolled-back', 'ended'),
  changeId: text,
})

const reported = message(() => v1.ReportedArtifact, { name: text, digest: optional(text) })

const artifacts = message(() => v1.RunningArtifacts, {
  units: number,
  unreported: number,
  listed: list(
    message(() => v1.RunningArtifact, {
      artifact: spread(reported),
      units: number,
      state: optional(
        word('approved', 'superseded', 'unapproved', 'revoked', 'rolled-back', 'ended'),
      ),
      target: optional(text),
    }),
  ),
  total: number,
})

const position = message(() => v1.SwitchPosition, {
  path: text,
  value: optional(text),
  end: optional(end),
})

const configuration = message(() => v1.Configuration, {
  ...updateFields,
  without: texts,
  isLatest: flag,
  isDrifted: optional(flag),
  isOnlyWritten: optional(flag),
})

const cell = message(() => v1.ServiceCell, {
  environment: text,
  record: optional(text),
  folder: text,
  reads: texts,
  health,
  units: number,
  states: countsByState(state),
  running: list(
    message(() => v1.RunningConfiguration, { configuration: spread(configuration), units: number }),
  ),
  updates: optional(
    list(
      message(() => v1.UpdateProgress, { update: spread(update), units: number, readers: number }),
    ),
  ),
  unread: optional(list(message(() => v1.UnreadPrefix, { prefix: text, units: number }))),
  deployments: optional(list(deployment)),
  artifacts: optional(artifacts),
  requestHarm: optional(text),
  rollouts: list(message(() => v1.ServiceRollout, { ...change, rollout: spread(rolloutSummary) })),
  waiting: list(
    message(() => v1.ServiceWait, {
      ...change,
      state: word('OPEN', 'APPROVED'),
      notBefore: optional(uint64),
      after: optional(text),
      afterEnvironment: optional(text),
      deploys: optional(message(() => v1.WaitingArtifact, artifact)),
      hasFailedTrial: optional(flag),
    }),
  ),
  temporary: list(message(() => v1.ServiceTemporary, { ...change, end })),
  switches: list(
    message(() => v1.ServiceSwitch, {
      name: text,
      state: standingState,
      until: uint64,
      text,
      positions: optional(list(position)),
      positionsTotal: optional(number),
    }),
  ),
  counts: message(() => v1.ServiceCounts, {
    running: number,
    rollouts: number,
    waiting: number,
    temporary: number,
    switches: number,
    updates: optional(number),
    deployments: optional(number),
  }),
  source: optional(
    message(() => v1.SourceComparison, {
      environment: text,
      folder: text,
      differing: number,
      sealed: number,
    }),
  ),
  isPartial: flag,
}) satisfies Converts<ServiceCell>

const unit = message(() => v1.ServiceUnit, {
  unit: text,
  environment: text,
  person: text,
  via: optional(text),
  state,
  since: uint64,
  why: optional(text),
  runs: optional(configuration),
  lacks: optional(list(update)),
  lacksTotal: optional(number),
  unread: optional(texts),
  artifact: optional(reported),
}) satisfies Converts<ServiceUnit>

const difference = message(() => v1.SettingDifference, {
  environment: text,
  path: text,
  value: optional(text),
  sourceValue: optional(text),
  sharedPath: optional(text),
})

const row = { name: text, health, cells: list(cell) }

export const servicesMethods = {
  list: unary(
    'Services/List',
    request(() => v1.ListServicesRequest, { local: flag }),
    answer(() => v1.ListServicesResponse, {
      environments: texts,
      services: list(message(() => v1.ServiceRow, row)),
      total: number,
      revision: uint64,
    }),
  ),
  get: unary(
    'Services/Get',
    request(() => v1.GetServiceRequest, { name: text, unit: text, local: flag }),
    answer(() => v1.GetServiceResponse, {
      ...row,
      units: list(unit),
      unitsTotal: number,
      differences: list(difference),
      revision: uint64,
    }),
  ),
}
