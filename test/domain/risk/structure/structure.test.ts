// @integration
import fc from 'fast-check'
import t from 'tap'
import { isList, isRecord } from '../../../../src/domain/risk/changes/differences.js'
import type { Finding } from '../../../../src/domain/risk/index.js'
import { findBrokenRelations, findStructuralFaults } from '../../../../src/domain/risk/rules.js'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'
import { customers, onOff, share } from '../../flags/examples.js'
import { viewOf } from '../view.js'
import { shapes } from './shapes.js'

type Values = Readonly<Record<string, Json>>

function findingsOf(before: Values, after: Values): readonly Finding[] {
  const edits = [...new Set([...Object.keys(before), ...Object.keys(after)])]
    .map((path) => ({ path, before: before[path], after: after[path] }))
    .filter((edit) => edit.before !== edit.after)
  const subject = { edits, configuration: viewOf(before) }
  return [...findStructuralFaults(subject), ...findBrokenRelations(subject)]
}

const graveOf = (findings: readonly Finding[]): readonly string[] =>
  findings.filter(({ severity }) => severity !== 'low').map(({ ruleId }) => ruleId)

function rulesOf(path: string, before: Json, after: Json): readonly string[] {
  return graveOf(findingsOf({ [path]: before }, { [path]: after }))
}

function flattened(path: string, value: Json): Values {
  if (!isRecord(value)) return { [path]: value }
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]) =>
      Object.entries(flattened(`${path}/${key}`, inner)),
    ),
  )
}

void t.test('each rule reports its shape, and no rule reports the harmless twin', (t) => {
  for (const [ruleId, name, before, harmful, harmless] of shapes) {
    const path = `/prod/app/${name}`
    const found = rulesOf(path, before, harmful)
    t.ok(found.includes(ruleId), `${ruleId} in ${name}`, { found })
    t.same(rulesOf(path, before, harmless), [], `the twin of ${ruleId} in ${name}`)
  }
  t.end()
})

void t.test('a shape is also found inside a text that holds JSON', (t) => {
  const missed = shapes.filter(([ruleId, name, before, harmful]) => {
    const [old = '', now = ''] = [before, harmful].map((value) => JSON.stringify({ [name]: value }))
    return !rulesOf('/prod/app/file', old, now).includes(ruleId)
  })
  t.same(missed, [])
  t.end()
})

void t.test('sibling paths count as one record or collection', (t) => {
  const between = (before: Json, after: Json): readonly string[] =>
    graveOf(findingsOf(flattened('/prod/app', before), flattened('/prod/app', after)))
  const zone = {
    a: '10.0.0.1',
    b: '10.0.0.2',
    c: '10.0.0.3',
    d: '10.0.0.4',
    e: '10.0.0.5',
    f: '10.0.0.6',
  }
  t.same(between({ zone }, { zone: { a: zone.a, b: zone.b } }), ['collection.shrunk'])
  t.same(between({ size: 4, min_healthy: 3 }, { size: 4 }), ['removed.safeguard'])
  const nodes = (port: number): Json => ({
    a: { port: 1, up: 1 },
    b: { port: 2, up: 1 },
    c: { port, up: 1 },
  })
  t.same(between(nodes(3), nodes(2)), ['collection.duplicates'])
  t.end()
})

void t.test('entries that move to another path are not lost', (t) => {
  const hosts = ['alpha.example', 'bravo.example', 'delta.example', 'hotel.example']
  t.same(
    findingsOf({ '/prod/a/relays': hosts }, { '/prod/a/relays': [], '/prod/b/relays': hosts }),
    [],
  )
  t.end()
})

void t.test('the return to a default is only a note', (t) => {
  const without = (setting: Values): readonly string[] =>
    rulesOf('/prod/app/web', { ...setting, size: 1 }, { size: 1 })
  t.same(without({ read_timeout: '5s' }), ['removed.safeguard'])
  t.same(without({ read_timeout: '10m' }), [])
  t.same(without({ limits: { memory: '1Gi' } }), ['removed.safeguard'])
  t.same(without({ resources: { limits: { memory: '1Gi' } } }), [])
  t.end()
})

void t.test('documents under /sys/ are left to their own rules', (t) => {
  t.same(rulesOf('/sys/groups/ops', { members: ['a', 'b', 'c'] }, { members: [] }), [])
  t.end()
})

void t.test('no finding repeats a secret', (t) => {
  const cases: readonly (readonly [Json, Json])[] = [
    [{ password: 'opensesame' }, { password: '' }],
    [{ backup_password: 'opensesame', a: 1 }, { a: 1 }],
    [{ salt: 'opensesame' }, { salt: 'opensesame2' }],
    [{ encryption_key: 'opensesame' }, { encryption_key: 'other' }],
    ['pg://app:opensesame@db.example.org/a', 'pg://app:opensesame@localhost/a'],
    ['https://example.org/?sig=opensesame', 'https://test.example.org/?sig=opensesame'],
    [
      { token: { source: 'opensesame', dest: 'b1' } },
      { token: { source: 'opensesame', dest: 'opensesame' } },
    ],
  ]
  for (const [before, after] of cases) {
    const found = findingsOf({ '/prod/app/a': before }, { '/prod/app/a': after })
    t.not(found.length, 0)
    t.notMatch(JSON.stringify(found), /sesame/)
  }
  t.end()
})

const known = fc.constantFrom(...shapes.flatMap(([, , ...values]) => values))
const values = fc.oneof(known, fc.jsonValue({ maxDepth: 3 }) as fc.Arbitrary<Json>)

function reversed(value: Json): Json {
  if (isList(value)) return value.map(reversed)
  if (!isRecord(value)) return value
  return Object.fromEntries(
    Object.entries(value)
      .map(([key, inner]): [string, Json] => [key, reversed(inner)])
      .reverse(),
  )
}

void t.test('the same value with its members in another order has no finding', (t) => {
  const property = fc.property(
    values,
    (value) => findingsOf({ '/p/a': value }, { '/p/a': reversed(value) }).length === 0,
  )
  t.doesNotThrow(() => {
    fc.assert(property)
  })
  t.end()
})

void t.test('any two values give findings of a bounded length', (t) => {
  const property = fc.property(values, values, (before, after) =>
    findingsOf({ '/p/rules': before }, { '/p/rules': after }).every(
      ({ message }) => message.length < 500,
    ),
  )
  t.doesNotThrow(() => {
    fc.assert(property, { numRuns: 300 })
  })
  t.end()
})

void t.test('the reads of a list grow in proportion to its length', (t) => {
  const readsAt = (length: number): number => {
    let reads = 0
    const list = (from: number): Json =>
      Array.from(
        { length },
        (_, at) =>
          new Proxy(
            { path: `/p${from + at}`, backend: `b${at}` },
            {
              get: (item, key): unknown => (reads++, Reflect.get(item, key)),
            },
          ),
      )
    rulesOf('/prod/app/routes', list(0), list(length / 2))
    return reads
  }
  t.ok(readsAt(800) < readsAt(200) * 4.4)
  t.end()
})

void t.test('a change with more values than the rules read says so', (t) => {
  const numbers = (length: number): Json => Array.from({ length }, (_, at) => at)
  t.same(graveOf(findingsOf({}, { '/prod/a': numbers(5001) })), ['extent.many-values'])
  t.same(graveOf(findingsOf({}, { '/prod/a': numbers(50) })), [])
  t.end()
})

void t.test('a rule of a flag shadows only what its users can no longer reach', (t) => {
  const path = '/prod/shop/flags/checkout'
  const rows: readonly (readonly [first: JsonObject, added: JsonObject, isShadowed: boolean])[] = [
    [share(50), customers('globex'), false],
    [share(100), customers('globex'), false],
    [{ match: { beta: true }, variant: 'off' }, customers('globex'), false],
    [share(100, 'off'), customers('globex'), true],
    [{ variant: 'off' }, customers('globex'), true],
    [
      { match: [{ attribute: 'customer', is: 'globex', not: true }], variant: 'off' },
      customers('globex'),
      false,
    ],
    [{ ...customers('acme', 'globex'), variant: 'off' }, customers('globex'), true],
  ]
  for (const [first, added, isShadowed] of rows) {
    const before = [customers('initech'), first]
    const found = [
      rulesOf(path, onOff(...before), onOff(...before, added)),
      rulesOf(`${path}/rules`, before, [...before, added]),
    ].map((ids) => ids.includes('order.shadowed'))
    t.same(found, [isShadowed, isShadowed], JSON.stringify(first))
  }
  t.same(rulesOf(path, onOff(share(50)), onOff(share(50), customers('globex'))), [])
  t.end()
})
