/** How the OpenAPI document describes the routes that only a node has. */
import type { FastifyContextConfig } from 'fastify'
import {
  answerWith,
  anyObject,
  described,
  explained,
  objectOf,
  optional,
  statusOperation,
  text,
  withBearerToken,
  type Operation,
  type Schema,
  type Security,
} from '../http/index.js'
import * as answers from './answer-schemas.js'
import { nodeStatus } from './status-schemas.js'

/** These routes take a read token in a header of their own, because a proxy in front of the page may use `Authorization`. */
const security: Security = [{}, { headerToken: [] }]

function reading(
  operationId: string,
  summary: string,
  answer: Schema,
  more?: Partial<Operation>,
): FastifyContextConfig {
  const response = { 200: answerWith('The answer.', answer) }
  return described({ operationId, summary, security, response, ...more })
}

const bytes: Schema = { type: 'string', format: 'binary' }

function auditLog(base: string, name: string, which: string) {
  const resource =
    '`tile/LEVEL/INDEX`, `tile/entries/INDEX` or `parts/DIGEST`. The index 5 is `005`, and 1234 is `x001/234`. A partial tile or bundle ends in `.p/WIDTH`. Its slashes may be escaped.'
  return {
    checkpoint: described({
      operationId: `get${name}Checkpoint`,
      summary: `Read the latest checkpoint of ${which}`,
      response: { 200: answerWith('A signed note (C2SP tlog-checkpoint).', text, 'text/plain') },
    }),
    resource: described({
      operationId: `get${name}Resource`,
      summary: `Read a tile, a bundle of entries or a part of ${which}`,
      description: 'The layout is C2SP tlog-tiles. See docs/reference/audit-formats.md.',
      url: `${base}/:resource`,
      params: objectOf({ resource: explained(text, resource) }),
      security: withBearerToken,
      response: { 200: answerWith('Its bytes.', bytes, 'application/octet-stream') },
    }),
  }
}

const otlp = {
  'application/json': { schema: anyObject },
  'application/x-protobuf': { schema: bytes },
}

export const operations = {
  status: described({ ...statusOperation(nodeStatus), security }),
  search: reading('searchChanges', 'Search the changes', answers.searchAnswer),
  waiting: reading('listWaiting', 'List the changes that wait for people', answers.waitingAnswer),
  rollbacks: reading('listRollbacks', 'List the recent rollbacks', answers.rollbacksAnswer),
  related: reading(
    'listRelated',
    'List what has become of a change or a value',
    answers.relatedAnswer,
  ),
  deployments: reading('listDeployments', 'List approved deployments', answers.deploymentsAnswer),
  standing: reading(
    'listStanding',
    'List the standing approvals and temporary changes',
    answers.standingAnswer,
  ),
  timeline: reading('getTimeline', 'Read the events of a period', answers.timelineAnswer),
  freezes: reading('listFreezes', 'List the current and coming freezes', answers.freezesAnswer),
  incidents: reading(
    'listIncidents',
    'List the changes that were blamed or rolled back',
    answers.incidentsAnswer,
  ),
  incident: reading('getIncident', 'Read one incident', answers.oneIncidentAnswer),
  incidentSignals: reading(
    'getIncidentMetrics',
    'Read what this node measured around an incident',
    answers.incidentMetricsAnswer,
  ),
  adoption: reading('getAdoption', 'Count the replicas that run a change', answers.adoptionAnswer),
  services: reading('listServices', 'List the services', answers.servicesAnswer),
  service: reading('getService', 'Read one service with its replicas', answers.serviceAnswer),
  receipt: reading('getReceipt', 'Get the receipt of an activated change', anyObject, {
    description: 'See docs/reference/receipts.md.',
    querystring: objectOf({
      lineage: optional(explained(text, '`true` adds the proof of keys and rules from genesis.')),
    }),
  }),
  genesis: described({
    operationId: 'getGenesis',
    summary: 'Get the document that created the cluster',
    response: { 200: answerWith("Its hash is the cluster's id.", anyObject) },
  }),
  log: auditLog('/tlog', 'Log', 'the audit log'),
  witnessedLog: auditLog('/tlog/witnessed', 'WitnessedLog', 'the witnessed audit log'),
  exportMetrics: described({
    operationId: 'exportMetrics',
    summary: 'Send watched metrics from OpenTelemetry',
    description: 'This is OTLP over HTTP. See docs/reference/detectors.md.',
    security: [{ sourceToken: [] }],
    body: { content: otlp },
    response: { 200: { description: 'The metrics were taken.', content: otlp } },
  }),
}
