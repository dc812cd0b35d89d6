import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { errorCodes } from '../../src/base/error-table.js'
import { CountersignError, refusal } from '../../src/base/errors.js'
import type { Codec } from '../../src/wire/api/codec.js'
import {
  changesMethods,
  auditMethods,
  clusterMethods,
  configMethods,
  decodeRefusal,
  encodeRefusal,
} from '../../src/wire/index.js'
import { countersign } from '../../src/wire/protobuf.js'
import { founders } from '../support/state-machine/audit-harness.js'
import {
  activeEmergency,
  harnessOf as harnessWithEmergencies,
} from '../support/state-machine/emergencies.js'
import { StateMachineHarness } from '../support/state-machine/harness.js'
import type { ChangeView } from '../../src/domain/queries/views.js'
import { hostileBytes, record } from './arbitraries.js'
import '../support/property-seed.js'

const word = fc.string({ maxLength: 20, unit: 'grapheme' })
const safe = fc.maxSafeNat()
const bytes = fc.uint8Array({ maxLength: 40 }).map((array) => new Uint8Array(array))
const message = record({
  envelope: record({ type: word, body: bytes, signature: bytes, keyId: word }),
  detached: fc.array(bytes, { maxLength: 3 }),
})
const json = fc
  .jsonValue({ maxDepth: 3 })
  .map((value) => JSON.parse(JSON.stringify(value).replaceAll('-0', '0')) as never)
  .filter((value) => !JSON.stringify(value).includes('e') && isIJson(value))
const standing = fc.oneof(
  record({ kind: fc.constant('value' as const), value: json }),
  record({ kind: fc.constant('detached' as const), digest: word, size: safe, value: json }),
  record({ kind: fc.constant('sealed' as const), ciphertext: word, keyReference: word }),
)
const content = fc.oneof(standing, fc.constant({ kind: 'deleted' as const }))
const plainEntry = {
  path: word,
  content: standing,
  createRevision: safe,
  modRevision: safe,
  changeId: word,
}
const moment = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER })
const rollout = record({
  changeId: word,
  modRevision: safe,
  stage: fc.nat(7),
  stages: fc.nat(8),
  share: fc.nat(100),
})
const entry = fc.oneof(
  record(plainEntry),
  record({ ...plainEntry, rollout }),
  record({
    ...plainEntry,
    key: fc.record(
      {
        state: fc.constantFrom('pending', 'waiting', 'active', 'revoked'),
        registeredAt: moment,
        acknowledgedAt: moment,
        countsFrom: moment,
      },
      { requiredKeys: ['state'], noNullPrototype: true },
    ),
  }),
)
const written = record({
  path: word,
  modRevision: safe,
  previousModRevision: safe,
  createRevision: safe,
  content,
})

const operator = { count: 1, group: 'operators' } as const

function isIJson(value: unknown): boolean {
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (typeof value === 'string') return !/[\ud800-\udfff]/.test(value)
  if (typeof value !== 'object' || value === null) return true
  return Object.entries(value).every(([name, inner]) => isIJson(name) && isIJson(inner))
}

function roundTrips<T>(codec: Codec<T>, values: fc.Arbitrary<T>): void {
  fc.assert(
    fc.property(values, (value) => {
      assert.deepStrictEqual(codec.decode(codec.encode(value)), value)
    }),
    { numRuns: 30 },
  )
  fc.assert(
    fc.property(hostileBytes(values.map((value) => codec.encode(value))), (hostile) => {
      try {
        codec.decode(hostile)
        return true
      } catch (error) {
        return error instanceof CountersignError && error.code === 'MALFORMED_REQUEST'
      }
    }),
    { numRuns: 200 },
  )
}

await t.test('requests survive the wire, and hostile bytes are MALFORMED_REQUEST', (t) => {
  const local = fc.boolean()
  const limit = fc.nat(2000)
  const { propose, proposeStream, get, list } = changesMethods
  roundTrips(propose.request, message)
  roundTrips(proposeStream.request, record({ number: safe, message }))
  roundTrips(get.request, record({ changeId: word, local, asker: word }))
  roundTrips(
    list.request,
    record({
      states: fc.array(word),
      prefix: word,
      author: word,
      idPrefix: word,
      limit,
      before: safe,
      local,
    }),
  )
  const labels = fc.array(record({ name: word, value: word }), { minLength: 1, maxLength: 3 })
  const reader = fc.oneof(record({ unit: word }), record({ unit: word, labels }))
  const viewer = fc.oneof(reader, fc.constant('tree' as const))
  const getEntry = { path: word, local }
  roundTrips(
    configMethods.get.request,
    fc.oneof(record(getEntry), record({ ...getEntry, reader: viewer })),
  )
  const listed = { prefix: word, local, limit, after: word }
  const listEntries = fc.oneof(record(listed), record({ ...listed, reader: viewer }))
  roundTrips(configMethods.list.request, listEntries)
  const historyOf = record({ path: word, local, limit, before: safe })
  roundTrips(configMethods.history.request, historyOf)
  roundTrips(
    configMethods.watch.request,
    fc.oneof(
      record({ prefix: word }),
      record({ prefix: word, afterRevision: safe }),
      record({ prefix: word, receipts: word.filter((text) => text !== '') }),
      record({ prefix: word, reader }),
    ),
  )
  t.pass('every request')
  t.end()
})

await t.test('answers survive the wire', (t) => {
  const state = fc.constantFrom('OPEN' as const, 'ACTIVE' as const, 'VOIDED' as const)
  const positive = safe.map((n) => Math.max(1, n))
  const accepted = fc.oneof(
    record({ index: safe, repeated: fc.boolean() }),
    record({
      changeId: word.filter((text) => text !== ''),
      revision: fc.nat(16).map((n) => n + 1),
      state,
      index: safe,
      activatedAt: positive,
      repeated: fc.boolean(),
    }),
  )
  roundTrips(changesMethods.propose.response, accepted)
  const refused = fc
    .tuple(fc.constantFrom(...errorCodes), word)
    .map(([code, text]) => refusal(code, text, { paths: ['/a'], n: 1 }))
  roundTrips(
    changesMethods.proposeStream.response,
    record({
      number: safe,
      result: fc.oneof(
        record({ kind: fc.constant('accepted' as const), accepted }),
        record({ kind: fc.constant('refused' as const), refusal: refused }),
      ),
    }),
  )
  roundTrips(configMethods.get.response, record({ entry, revision: safe }))
  roundTrips(
    configMethods.list.response,
    record({ entries: fc.array(entry, { maxLength: 3 }), revision: safe, next: word }),
  )
  const item = record({
    path: word,
    modRevision: safe,
    previousModRevision: safe,
    at: safe,
    changeId: word,
    title: word,
    author: word,
    approvers: fc.array(word),
    content,
  })
  roundTrips(
    configMethods.history.response,
    record({ items: fc.array(item, { maxLength: 3 }), revision: safe }),
  )
  const batch = {
    kind: fc.constant('batch' as const),
    revision: safe,
    at: safe,
    changeId: word,
    written: fc.array(written, { maxLength: 3 }),
    more: fc.boolean(),
  }
  roundTrips(
    configMethods.watch.response,
    fc.oneof(
      record({ kind: fc.constant('started' as const), revision: safe }),
      record({ kind: fc.constant('progress' as const), revision: safe }),
      record(batch),
      record({ ...batch, receipt: bytes.filter(({ length }) => length > 0) }),
    ),
  )
  t.pass('every answer')
  t.end()
})

await t.test('an emergency says on the wire whether it was ratified', (t) => {
  const harness = harnessWithEmergencies()
  const changeId = activeEmergency(harness)
  const change = changesMethods.get.response
  const list = changesMethods.list.response
  for (const state of ['open', 'ratified']) {
    const view = harness.change(changeId)
    t.match(view.review, { state })
    t.same(change.decode(change.encode({ change: view, revision: 9 })).change, view)
    const listed = { changes: harness.machine.reads.changes({ limit: 10 }), revision: 3, next: 2 }
    t.same(list.decode(list.encode(listed)), listed)
    harness.tick()
    for (const by of ['carol', 'dave']) harness.decide('ratify', by, changeId)
  }
  t.end()
})

await t.test('changes in every state of a story survive the wire', (t) => {
  const harness = new StateMachineHarness()
  harness.tick()
  const views: ChangeView[] = []
  const look = (changeId: string): void => {
    const view = harness.machine.reads.change(changeId, 'bob')
    if (view !== undefined) views.push(view)
  }
  const first = harness.propose({ by: 'alice', set: { '/prod/a': { deep: [1, null, 'x'] } } })
  look(first.changeId)
  harness.approve('bob', first.changeId)
  look(first.changeId)
  const second = harness.propose({ by: 'carol', set: { '/prod/a': 2 } })
  harness.approve('carol', first.changeId)
  look(first.changeId)
  look(second.changeId)
  const third = harness.propose({ by: 'alice', set: { '/prod/b': null } })
  harness.reject('bob', third.changeId)
  harness.withdraw('alice', third.changeId)
  look(third.changeId)
  const watched = { bake: { for: '1h' }, rollback: { plan: 'inverse', by: [operator] } } as const
  const later = new StateMachineHarness({
    prod: watched,
    genesis: { featureLevel: 5, nodes: founders },
  })
  const fourth = later.propose({ by: 'alice', set: { '/prod/a': 1 } })
  const lookAgain = (): void => {
    views.push(later.change(fourth.changeId))
  }
  lookAgain()
  for (const by of ['bob', 'carol']) later.approve(by, fourth.changeId)
  later.tick()
  lookAgain()
  later.askRollback('bob', fourth.changeId)
  lookAgain()
  const ways = views.map(({ wayBack: rollback }) => rollback?.state)
  t.same(new Set(ways), new Set(['none', 'closed', undefined, 'planned', 'open']))
  t.ok(views.some(({ activation }) => activation !== undefined))
  t.ok(views.some(({ closed }) => closed !== undefined))
  const codec = changesMethods.get.response
  for (const change of views) {
    t.same(codec.decode(codec.encode({ change, revision: 9 })), { change, revision: 9 })
  }
  const summaries = harness.machine.reads.changes({ limit: 10 })
  const listed = { changes: summaries, revision: 3, next: 2 }
  const list = changesMethods.list.response
  t.same(list.decode(list.encode(listed)), listed)

  const preview = harness.machine.reads.preview(
    harness.proposeCommand({ by: 'alice', set: { '/prod/new': 1 } }),
  )
  const kept = preview.events.filter(({ kind }) => kind === 'stateChanged')
  const previewCodec = changesMethods.preview.response
  const decoded = previewCodec.decode(
    previewCodec.encode({ preview, risk: { tier: 'low' }, revision: 4 }),
  )
  t.same(decoded, { preview: { ...preview, events: kept }, risk: { tier: 'low' }, revision: 4 })
  t.end()
})

await t.test('a status survives the wire', (t) => {
  const status = {
    nodeId: 'node-1',
    incarnation: '00',
    clusterId: 'aa',
    clusterName: 'example',
    version: '1',
    commit: 'abc',
    ready: true,
    role: 'leader' as const,
    term: 3,
    leaderId: null,
    leaderClientAddress: null,
    clientAddress: 'a:1',
    lastIndex: 9,
    durableIndex: 8,
    commitIndex: 7,
    appliedIndex: 6,
    stateDigest: 'ff',
    logTime: 5,
    featureLevel: 1,
    voters: ['node-1'],
    peers: [
      {
        nodeId: 'node-2',
        state: 'probe' as const,
        matchIndex: 1,
        nextIndex: 2,
        lag: 8,
        silentMs: 10,
        connected: true,
        votes: false,
        catchUpRounds: 3,
        waitsFor: 'slow' as const,
        lastRoundMs: 400,
        roundMsMax: 150,
      },
    ],
    changesByState: { OPEN: 2, ACTIVE: 0 },
    watchers: 1,
    refusals: 2,
    noise: 3,
    lastNoiseIndex: 7,
    noiseAcknowledged: true,
    snapshotIndex: 4,
    firstIndex: 2,
    members: [{ nodeId: 'node-2', role: 'learner' as const, address: 'b:1' }],
    configurationIndex: 5,
    configurationCommitted: false,
    removed: true,
    away: ['node-2'],
    diskStalled: true,
    badSignals: [{ name: 'errors', state: 'is bad', since: 5 }],
    isolated: ['node-2'],
    setBack: [{ nodeId: 'node-2', hadIndex: 9, noticed: 5 }],
    copies: [{ nodeId: 'node-2', address: '10.0.0.9' }],
    timeHeldBack: 'node-2 knows 4',
    misplaced: [{ nodeId: 'node-2', address: '10.0.0.12:7101', from: '10.0.0.13' }],
    certificates: [
      {
        kind: 'node' as const,
        name: 'node-1',
        endsAtMs: 9,
        fingerprint: 'ab',
        issuer: 'cd',
        problem: 'It ends.',
      },
      {
        kind: 'ca' as const,
        name: 'ca',
        endsAtMs: 10,
        fingerprint: 'cd',
        issuer: null,
        problem: null,
      },
    ],
    unratified: [
      { changeId: 'ab', title: 'Now', state: 'overdue' as const, until: 9 },
      { changeId: 'cd', title: 'Then', state: 'open' as const },
    ],
    rollouts: [
      {
        changeId: 'ef',
        title: 'Slowly',
        state: 'running' as const,
        stage: 0,
        stages: 3,
        share: 10,
        until: 9,
      },
      {
        changeId: 'ff',
        title: 'Later',
        state: 'paused' as const,
        stage: 1,
        stages: 2,
        share: 0,
      },
    ],
    health: [{ nodeId: 'node-2', score: 0.75, symptoms: ['slow-disk'], since: 8, why: 'slow' }],
    clocks: [{ nodeId: 'node-2', aheadMs: -360_000.5, errorMs: 1.5, isWrong: true }],
    clockProblem: 'The clock of node-2 is wrong.',
    auditLog: { size: 12, certifiedSize: 11, certifiedAgeMs: 700, differing: ['node-3'] },
  }
  const codec = clusterMethods.status.response
  t.same(codec.decode(codec.encode(status)), status)
  const older = {
    ...status,
    auditLog: null,
    timeHeldBack: null,
    clocks: [],
    clockProblem: null,
    certificates: [],
  }
  t.same(codec.decode(codec.encode(older)), older)
  t.same(clusterMethods.status.request.decode(clusterMethods.status.request.encode({})), {})
  t.end()
})

await t.test('a number past 2^53 is refused, not rounded', (t) => {
  // 2^53 + 1 as a varint, in `index` (field 4).
  const varint = [0x81, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10]
  const hostile = new Uint8Array([0x20, ...varint])
  t.throws(() => changesMethods.propose.response.decode(hostile), { code: 'MALFORMED_REQUEST' })
  t.end()
})

await t.test('a refusal keeps its code; one of a newer node becomes INTERNAL', (t) => {
  for (const code of errorCodes) {
    const refused = refusal(code, 'why', { path: '/a' })
    t.same(decodeRefusal(encodeRefusal(refused)), refused)
  }
  const newer = countersign.v1.Refusal.encode({
    code: 'FROM_THE_FUTURE',
    message: 'what',
    detailsJson: '{"x":1}',
  }).finish()
  t.same(decodeRefusal(newer), refusal('INTERNAL', 'what', { x: 1, code: 'FROM_THE_FUTURE' }))
  const broken = countersign.v1.Refusal.encode({ code: 'BUSY', detailsJson: '[1' }).finish()
  t.throws(() => decodeRefusal(broken), { code: 'MALFORMED_REQUEST' })
  t.end()
})

await t.test('a receipt crosses as the bytes that it is', (t) => {
  const { request, response } = auditMethods.getReceipt
  const asked = { changeId: '00'.repeat(16), level: 'witnessed', local: true, lineage: true }
  t.same(request.decode(request.encode(asked)), asked)
  const receipt = new TextEncoder().encode('{}')
  t.same(Buffer.from(response.decode(response.encode({ receipt })).receipt), Buffer.from(receipt))
  t.end()
})
