// @integration
/**
 * Valid messages with one or two members replaced by what nobody expects, signed properly, and
 * carried as far as they get. Whatever they say, they are judged: an exception would stop all nodes.
 */
import fc from 'fast-check'
import t from 'tap'
import { encodeCanonical, payloadType, signBody } from '../../../src/core/signing/index.js'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import {
  StateMachineHarness,
  day,
  exampleAgent,
  group,
  hour,
  json,
  person,
  policy,
  rule,
  signerOf,
} from '../../support/state-machine/harness.js'
import { casesOf } from '../../support/property-seed.js'

const most = Number.MAX_SAFE_INTEGER
const deep = Array.from({ length: 31 }).reduce<Json>((inner) => [inner], 'deep')

const nasty = fc.oneof(
  fc.constantFrom<Json>(null, true, '', '\u0000', '__proto__', 'constructor', '99999d', '0s', '0h'),
  fc.constantFrom<Json>(0, 1, -1, 0.5, most, most - 1, -most, 1e-7, deep, [], {}, [[]]),
  fc.constantFrom<Json>('/**', '/*/**/*/**', '/sys', '/sys/**', '/sys/cluster/featureLevel', '/'),
  fc.constantFrom<Json>('alice', 'agent', 'operators', 'none', 'ordinary', 'global', 'manual'),
  fc.constantFrom<Json>('a'.repeat(600), 'ff'.repeat(32), 'ff'.repeat(16), '\u{1F600}'),
  fc.constant<Json>(JSON.parse('{"__proto__":{"a":1}}') as Json),
  fc.jsonValue().filter(isIJson) as fc.Arbitrary<Json>,
)

function isIJson(value: unknown): boolean {
  try {
    return encodeCanonical(value as Json, { depthMax: 32 }).length > 0
  } catch {
    return false
  }
}

/** Replaces the member that `at` leads to; at each level it chooses among the names. */
function replaced(value: Json, at: readonly number[], by: Json): Json {
  const [first, ...rest] = at
  if (first === undefined || typeof value !== 'object' || value === null) return by
  const names = Object.keys(value)
  const name = names[first % Math.max(1, names.length)]
  if (name === undefined) return by
  const inner = replaced((value as JsonObject)[name] as Json, rest, by)
  if (Array.isArray(value)) return value.map((one: Json, i) => (String(i) === name ? inner : one))
  return { ...(value as JsonObject), [name]: inner }
}

const rich = rule('prod', ['/prod/**', '/x/*'], {
  veto: [{ count: 1, group: 'leads' }],
  distinct: 'global',
  risk: { high: { need: [{ count: 2, group: 'operators' }] } },
  windows: [{ days: ['mon', 'tue'], from: '1h', to: '24h' }],
  open: '80h',
  use: '9h',
  weakeningDelay: '1h',
  bake: { for: '5m', watch: ['errors'] },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'leads' }], freeze: '30m' },
})

const documents = (harness: StateMachineHarness): Readonly<Record<string, Json>> => {
  const key = harness.newKey('erin')
  return {
    '/prod/a': { list: [1, { a: 'b' }] },
    '/sys/policies/prod': json(policy(rich)),
    '/sys/people/erin': json(person('erin')),
    '/sys/people/agent': json(
      person('agent', {
        kind: 'agent',
        sponsor: 'bob',
        scope: ['/prod/**'],
        quota: { open: 1, perDay: 2 },
      }),
    ),
    [`/sys/keys/${key.keyId}`]: json(key),
    '/sys/groups/leads': json(group('leads', ['alice', 'dave'])),
    '/sys/freezes/f': {
      paths: ['/prod/**'],
      from: harness.now,
      until: harness.now + hour,
      reason: 'x',
    },
    '/sys/cluster/featureLevel': 1,
    '/sys/schemas/a': json({
      paths: ['/prod/*', '/x/**'],
      schema: {
        $defs: { short: { type: 'string', maxLength: 3, deprecated: true } },
        type: ['object', 'integer'],
        properties: {
          list: { items: { anyOf: [{ $ref: '#/$defs/short' }, { enum: [1, { a: 'b' }] }] } },
        },
        required: ['list'],
        additionalProperties: false,
      },
    }),
    '/sys/services/shop': json({
      name: 'shop',
      reads: ['/prod/**'],
      oneWay: ['/prod/b'],
      calls: [{ service: 'db', timeoutMs: '/prod/a', retries: 1, milliCalls: 1000 }],
    }),
    '/sys/signals/errors': json({
      name: 'errors',
      unit: '1/s',
      direction: 'up',
      critical: 'yes',
      interval: '5s',
      sources: [{ id: 'east', kind: 'prometheus', query: 'errors' }],
    }),
  }
}

const mutation = fc.record({
  at: fc.array(fc.nat({ max: 30 }), { minLength: 1, maxLength: 7 }),
  by: nasty,
})

await t.test('mutated messages are judged without an exception', (t) => {
  fc.assert(
    fc.property(
      fc.nat({ max: 7 }),
      fc.constantFrom(
        'propose',
        'propose',
        'approve',
        'reject',
        'revoke',
        'withdraw',
        'activate',
        'ack',
      ),
      fc.array(mutation, { minLength: 1, maxLength: 2 }),
      (which, word, mutations) => {
        const harness = new StateMachineHarness({
          humans: ['alice', 'bob', 'carol', 'dave'],
          groups: [group('leads', ['alice'])],
        })
        const [path, value] = Object.entries(documents(harness))[which] as [string, Json]
        const proposal = harness.proposeBody({
          by: 'alice',
          set: { [path]: value },
          asserts: [{ path: '/prod/z', modRevision: 0 }],
          schedule: { notBefore: harness.now },
          open: '70h',
          rollback: { plan: 'inverse', triggers: ['errors'], until: '5m' },
        }) as unknown as JsonObject
        const mutate = (body: JsonObject): JsonObject =>
          mutations.reduce<Json>((now, { at, by }) => replaced(now, at, by), body) as JsonObject
        const send = (kind: Parameters<typeof payloadType>[0], body: JsonObject): void => {
          const signer = signerOf(body['person'] === 'bob' ? 'bob' : 'alice')
          harness.submit(signBody(payloadType(kind), body, signer))
        }
        const changeId = proposal['changeId'] as string
        send('propose', word === 'propose' ? mutate(proposal) : proposal)
        if (word !== 'propose') {
          const command =
            word === 'ack'
              ? { envelope: harness.ackEnvelope('bob') }
              : word === 'withdraw' || word === 'activate'
                ? harness.actionCommand(word, 'bob', changeId)
                : harness.decisionCommand(word, 'bob', changeId)
          const body = JSON.parse(new TextDecoder().decode(command.envelope.body)) as JsonObject
          send(word, mutate(body))
        }
        harness.tick()
        for (const by of ['bob', 'carol', 'dave']) harness.approve(by, changeId)
        const other = harness.propose({ by: 'bob', set: { '/prod/b': 1 } })
        for (const by of ['alice', 'carol', 'dave']) harness.approve(by, other.changeId)
        for (const ms of [hour, day, 3 * day, 40 * day]) harness.tick(ms)
        harness.machine.reads.change(changeId)
        harness.machine.timedPending()
        return harness.machine.status().stateDigest === harness.machine.recomputeDigest()
      },
    ),
    { numRuns: casesOf(150) },
  )
  t.end()
})

await t.test('so are those of the newest level, with ways back, detectors and stages', (t) => {
  const detectors = ['detector-1', 'detector-2']
  const people = [
    exampleAgent,
    ...['alice', 'bob', 'carol', 'dave'].map((id) => person(id)),
    ...detectors.map((id, i) => person(id, { kind: 'service', node: `node-${i + 1}` })),
  ]
  const taken = {
    bake: { for: '1h', watch: ['errors'] },
    rollback: {
      plan: 'inverse',
      by: [
        { count: 2, group: 'detectors' },
        { count: 1, group: 'operators' },
      ],
      freeze: '1h',
    },
  } as const
  const words = ['propose', 'propose', 'propose', 'rollback', 'detect', 'stage'] as const
  const stages = [
    { share: 10, bake: '1m' },
    { labels: [{ name: 'region', value: 'eu' }], bake: '1h' },
    { share: 100, bake: '1h' },
  ]
  fc.assert(
    fc.property(
      fc.nat({ max: 10 }),
      fc.constantFrom(...words),
      fc.boolean(),
      fc.array(mutation, { minLength: 1, maxLength: 2 }),
      (which, word, hasPlan, mutations) => {
        const groups = [group('leads', ['alice']), group('detectors', detectors)]
        const options = { humans: ['alice', 'bob', 'carol', 'dave'], people, groups }
        const harness = new AuditHarness({ ...options, prod: taken, governance: taken }, 7)
        harness.tick()
        const [path, value] = Object.entries(documents(harness))[which] as [string, Json]
        const ops = [{ action: 'put', path, value }] as const
        const proposal = harness.proposeBody({
          by: 'alice',
          set: { [path]: value },
          ...(/services|signals/.test(path) && { kind: 'policy' }),
          ...(path.startsWith('/prod/') && { stages }),
          rollback: hasPlan ? { plan: 'ops', ops } : { plan: 'inverse', until: '5m' },
        }) as unknown as JsonObject
        const mutate = (body: JsonObject): JsonObject =>
          mutations.reduce<Json>((now, { at, by }) => replaced(now, at, by), body) as JsonObject
        const changeId = proposal['changeId'] as string
        const mine = word === 'propose' ? mutate(proposal) : proposal
        harness.submit(signBody(payloadType('propose'), mine, signerOf('alice')))
        for (const by of ['bob', 'carol', 'dave']) harness.approve(by, changeId)
        if (word !== 'propose') {
          const by = word === 'detect' ? 'detector-1' : 'bob'
          const { envelope, detached } =
            word === 'detect'
              ? harness.detectCommand(by, changeId)
              : word === 'stage'
                ? harness.stageCommand('pause', by, changeId)
                : harness.actionCommand(word, by, changeId)
          const body = JSON.parse(new TextDecoder().decode(envelope.body)) as JsonObject
          harness.submit(signBody(payloadType(word), mutate(body), signerOf(by)), detached)
        }
        harness.propose({ by: 'bob', set: { '/prod/a': { list: ['x', 1] }, '/prod/b': 'y' } })
        for (const by of detectors) harness.detect(by, changeId, { action: 'freeze' })
        for (const by of detectors) harness.detect(by, changeId)
        for (const ms of [hour, day]) harness.tick(ms)
        harness.machine.reads.change(changeId)
        harness.machine.timedPending()
        return harness.machine.status().stateDigest === harness.machine.recomputeDigest()
      },
    ),
    { numRuns: casesOf(60) },
  )
  t.end()
})
