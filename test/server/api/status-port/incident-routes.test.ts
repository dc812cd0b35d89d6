/** What the status port tells of one incident: of a real state machine, with metrics that are made up. */
import t, { type Test } from 'tap'
import { isReached } from '../../../../src/core/approval/delivery.js'
import type { MetricFacts, MetricsPort } from '../../../../src/server/node/ports/index.js'
import type { Sample } from '../../../../src/domain/incidents/index.js'
import type { SourceFacts } from '../../../../src/server/node/ports/status.js'
import type {
  IncidentAnswer,
  IncidentMetrics,
} from '../../../../src/server/api/status-port/index.js'
import { incidentBeforeMs, seriesShownMax } from '../../../../src/server/api/status-port/limits.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import type { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import {
  startRollout,
  stagedHarness,
  replicas,
} from '../../../support/state-machine/staged-changes.js'
import {
  badChange,
  quorum,
  watchedHarness,
} from '../../../support/state-machine/watched-changes.js'
import { minute, second, type StateMachineHarness } from '../../../support/state-machine/harness.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

const source: SourceFacts = {
  id: 'prom',
  kind: 'prometheus',
  state: 'fresh',
  last: null,
  ageMs: null,
  problem: null,
  units: null,
}

const errors: MetricFacts = {
  name: 'errors',
  unit: '1/s',
  direction: 'up',
  critical: true,
  intervalMs: 5000,
  state: 'fresh',
  failing: false,
  sources: [source],
}

function serverOf(t: Test, harness: StateMachineHarness, metrics?: Partial<MetricsPort>) {
  const node = new FakeNode()
  node.read = (_consistency, query) =>
    Promise.resolve({ value: query(harness.machine.reads), revision: 7 })
  const server = createStatusServer({
    node,
    listen: '127.0.0.1:0',
    wallMs: () => harness.machine.logTime,
    ...(metrics && { signals: { list: () => [errors], ...metrics } as MetricsPort }),
  })
  t.teardown(() => server.close())
  return server
}

/** Makes a bad change that two detectors roll back. */
function incident(harness: AuditHarness): { readonly changeId: string; readonly began: number } {
  const changeId = badChange(harness)
  const began = harness.machine.logTime + 10 * second
  harness.tick(30 * second)
  harness.detect('detector-1', changeId, { from: began })
  harness.tick(5 * second)
  harness.detect('detector-2', changeId, { from: began })
  return { changeId, began }
}

await t.test('an incident with what led to it, and what detectors showed', async (t) => {
  const harness = watchedHarness()
  const { changeId } = incident(harness)
  const server = serverOf(t, harness)
  const answer = await server.inject(`/incidents/${changeId}`)
  const { incident: told } = answer.json<{ incident: IncidentAnswer }>()
  t.match(told, { changeId, state: 'rolled-back', timeline: [{ what: 'activated' }] })
  t.same(
    told.before.map(({ what, by }) => `${what} ${by}`),
    ['proposed alice', ...quorum.map((person) => `approved ${person}`)],
  )
  t.ok(told.detections.every(({ evidence }) => evidence !== null))
  t.notMatch(answer.body, /envelope/, 'signed bytes are in the audit log')
  for (const path of ['', '/signals']) {
    const unknown = await server.inject(`/incidents/${'0'.repeat(32)}${path}`)
    t.equal(unknown.json<{ error: { code: string } }>().error.code, 'UNKNOWN_INCIDENT')
  }
})

await t.test('the signals around it, with what else went live', async (t) => {
  const harness = watchedHarness()
  const innocent = harness.carry({ by: 'alice', set: { '/prod/b': 7 } }, quorum).changeId
  harness.tick(minute)
  const { changeId, began } = incident(harness)
  const asked: [number, number][] = []
  const samples: readonly Sample[] = [
    { at: began, value: 3 },
    { at: began + 5000, value: Number.NaN },
  ]
  const many = { ...errors, name: 'latency', sources: Array.from({ length: 20 }, () => source) }
  const server = serverOf(t, harness, {
    list: () => [many, errors, { ...errors, name: 'other' }],
    samplesOf: (_metric, _source, from, to) => {
      asked.push([from, to])
      return samples
    },
  })
  const around = (await server.inject(`/incidents/${changeId}/signals`)).json<IncidentMetrics>()
  t.match(around, {
    nodeId: 'node-1',
    to: harness.machine.logTime,
    signals: [{ name: 'errors', isBlamed: true, sources: [{ values: [3, null], units: null }] }],
  })
  t.equal(around.signals.length, 1, 'a metric that the change is not watched by is another story')
  t.same(
    around.wentLive.map((one) => one.changeId),
    [innocent, changeId],
  )
  const activated = around.wentLive.at(-1)?.at ?? 0
  t.same(asked, [[activated - incidentBeforeMs, harness.machine.logTime]])
  t.ok(many.sources.length > seriesShownMax)
  t.same((await serverOf(t, harness).inject(`/incidents/${changeId}/signals`)).json(), {
    ...around,
    signals: [],
  })
})

await t.test('units that have the change beside those that have not', async (t) => {
  const harness = stagedHarness(16)
  const changeId = startRollout(harness)
  const seed = harness.machine.reads.delivered(changeId)?.delivery.seed ?? ''
  const at = harness.machine.logTime
  harness.tick(second)
  harness.askRollback('dave', changeId)
  const { plan = [], moves = [] } = harness.change(changeId).rollout ?? {}
  t.ok(plan.length > 1 && moves.length === 1)
  const values = new Map(
    replicas.map((replica) => [replica.unit, isReached(plan, 0, seed, replica) ? 9 : 1]),
  )
  const readers = new Map(replicas.map((replica) => [replica.unit, replica]))
  const server = serverOf(t, harness, {
    list: () => [{ ...errors, sources: [{ ...source, units: replicas.length }] }],
    samplesOf: () => [],
    roundsOf: () => [{ at, values }],
    readerOf: (_metric, _source, unit) => readers.get(unit),
  })
  const around = (await server.inject(`/incidents/${changeId}/signals`)).json<IncidentMetrics>()
  t.same(around.signals[0]?.sources[0]?.units, { times: [at], withChange: [9], others: [1] })
})
