import t from 'tap'
import { decodeChange } from '../../../src/cli/changes/change-options.js'
import { jsonOrString } from '../../../src/client/changes/index.js'
import { titleOf } from '../../../src/client/api/index.js'
import { mergeRequests } from '../../../src/client/changes/change-request.js'
import { parseMoment } from '../../../src/domain/formats/parse-moment.js'
import { parseStage, readerOf } from '../../../src/cli/shared-options.js'
import { policyAsSigned } from '../../../src/domain/formats/documents/policy-spelling.js'
import { parseTime } from '../../../src/base/time-text.js'
import { parseYaml } from '../../../src/domain/formats/documents/read-document.js'
import type { Json } from '../../../src/core/signing/index.js'

await t.test(
  'a value is a number or JSON where that keeps what was typed, else a string',
  async (t) => {
    const cases: readonly (readonly [text: string, value: Json])[] = [
      ['2500', 2500],
      ['0.25', 0.25],
      ['2.5e3', '2.5e3'],
      ['7423e12', '7423e12'],
      ['1.10', '1.10'],
      ['12345678901234567890', '12345678901234567890'],
      ['true', true],
      ['null', null],
      ['"2500"', '2500'],
      ['[1,{"a":null}]', [1, { a: null }]],
      ['on', 'on'],
      ['007', '007'],
      ['10.0.0.1', '10.0.0.1'],
      ['{not json', '{not json'],
      ['', ''],
    ]
    for (const [text, value] of cases) t.strictSame(jsonOrString(text), value, text)
  },
)

await t.test('an object that says two things is refused', async (t) => {
  t.throws(() => jsonOrString('{"a":1,"a":2}'), { code: 'USAGE' })
})

await t.test('--label takes a list, and a comma inside a value', async (t) => {
  t.strictSame(readerOf({ unit: 'u', label: ['a=1, b=2', 'c=3,4'] }).reader?.labels, [
    { name: 'a', value: '1' },
    { name: 'b', value: '2' },
    { name: 'c', value: '3,4' },
  ])
})

function decode(yaml: string): ReturnType<typeof decodeChange> {
  const parsed = parseYaml(yaml)
  if (parsed.kind === 'error') throw new Error(parsed.message)
  return decodeChange(parsed.value, 1_000_000)
}

await t.test('a change file says all that the options say', async (t) => {
  t.same(
    decode(`
title: Raise the timeout
reason: |
  Slow bank.
set:
  /prod/payments/timeout_ms: 2500
  /prod/payments/mode: "on"
delete: [/prod/old]
sealed:
  /prod/secret: {ciphertext: aGk=, keyReference: kms/1}
asserts: {/prod/read: 7}
dependsOn: ["00"]
notBefore: "+1h"
activate: manual
open: 24h
use: 2h
sponsor: alice
provenance: {model: m, promptDigest: none, tool: t}
rollback: {plan: none}
`),
    {
      ops: [
        { action: 'put', path: '/prod/payments/timeout_ms', value: 2500 },
        { action: 'put', path: '/prod/payments/mode', value: 'on' },
        {
          action: 'put',
          path: '/prod/secret',
          sealed: { ciphertext: 'aGk=', keyReference: 'kms/1' },
        },
        { action: 'delete', path: '/prod/old' },
      ],
      title: 'Raise the timeout',
      reason: 'Slow bank.\n',
      open: '24h',
      use: '2h',
      sponsor: 'alice',
      asserts: [{ path: '/prod/read', modRevision: 7 }],
      dependsOn: ['00'],
      notBefore: 4_600_000,
      activate: 'manual',
      rollback: { plan: 'none' },
      provenance: { model: 'm', promptDigest: 'none', tool: 't' },
    },
  )
})

await t.test('mistakes in a change file are named', async (t) => {
  const cases: readonly (readonly [yaml: string, message: RegExp])[] = [
    ['sets: {/a: 1}', /sets is not a known field/],
    ['set: [/a]', /set must be a mapping/],
    ['delete: /a', /delete must be a list/],
    ['title: 5', /title must be a string; put 5 in quotes/],
    ['activate: later', /auto or manual/],
    ['notBefore: 2026-11-24 08:00', /is not a date and time/],
    ['asserts: {/a: x}', /asserts\.\/a must be a whole number/],
    ['[]', /^The file must be a mapping/],
  ]
  for (const [yaml, message] of cases) {
    t.throws(() => decode(yaml), { code: 'INPUT_INVALID', message }, yaml)
  }
  let thrown: unknown
  try {
    decode('sets: {/a: 1}')
  } catch (error) {
    thrown = error
  }
  t.match(thrown, { details: { next: /^Known fields: .*, sealed, set, / } })
})

await t.test('options win over the file; operations are joined', async (t) => {
  const file = decode('{title: file, reason: why, set: {/a: 1}, open: 1h}')
  t.same(
    mergeRequests(file, {
      ops: [{ action: 'delete', path: '/b' }],
      title: 'option',
      asserts: [],
      dependsOn: [],
    }),
    {
      ops: [
        { action: 'put', path: '/a', value: 1 },
        { action: 'delete', path: '/b' },
      ],
      title: 'option',
      reason: 'why',
      open: '1h',
      asserts: [],
      dependsOn: [],
    },
  )
})

await t.test('the title is the first line of the reason, within 200 bytes', async (t) => {
  t.equal(titleOf({ title: 'T', reason: 'R' }), 'T')
  t.equal(titleOf({ reason: '\n  first \nsecond' }), 'first')
  t.equal(titleOf({}), undefined)
  const long = titleOf({ reason: 'ö word '.repeat(60) }) ?? ''
  t.ok(Buffer.byteLength(long) <= 200)
  t.match(long, /word…$|ö…$/)
})

await t.test('times and moments', async (t) => {
  t.equal(parseTime('8h30m'), 30_600_000)
  t.equal(parseTime('500ms'), 500)
  for (const bad of ['', '5', '1.5h', 'h', '-1s', '1y']) {
    t.throws(() => parseTime(bad), { code: 'USAGE' }, bad)
  }
  t.equal(parseMoment('2026-11-24T08:00:00Z', 0), Date.UTC(2026, 10, 24, 8))
  t.equal(parseMoment('2026-11-24 08:00+01:00', 0), Date.UTC(2026, 10, 24, 7))
  t.equal(parseMoment('+2h', 5), 7_200_005)
  for (const bad of ['tomorrow', '2026-11-24', '2026-11-24T08:00:00', '2026-13-01T00:00:00Z']) {
    t.throws(() => parseMoment(bad, 0), { code: 'INPUT_INVALID' }, bad)
  }
})

await t.test('labels of a stage have no blanks around them', (t) => {
  const wanted = [
    { name: 'region', value: 'eu' },
    { name: 'tier', value: 'web' },
  ]
  for (const text of [
    'region=eu,tier=web:10m',
    'region=eu, tier=web : 10m',
    'region = eu，\u00a0tier=web：10m',
  ]) {
    t.same(parseStage(text), { labels: wanted, bake: '10m' }, text)
  }
  t.same(parseStage('10 %: 5m'), { share: 10, bake: '5m' })
  t.throws(() => parseStage('region=eu,=web:10m'), { code: 'USAGE' })
  t.end()
})

await t.test('a sign that only looks like the usual one is refused with its line', (t) => {
  const cases: readonly (readonly [yaml: string, line: number, why: RegExp])[] = [
    [
      'title: T\nset:\n  /prod/x:\u00a05',
      3,
      /the value of "set" has a special space character after a colon/,
    ],
    ['title: T\n/prod/x:\u00a05', 2, /^"\/prod\/x:␣" has a special space character/],
    ['title: T\nset:\n\u00a0\u00a0/prod/x: 5', 3, /"␣␣\/prod\/x" has a special space character/],
    ['title: T\u00a0', 1, /^the value of "title" has a special space character at its end/],
    ['- T\u00a0', 1, /^a value has a special space character/],
    ['title：T', 1, /full-width colon/],
    ['a: 1\ntitle：T', 2, /full-width colon/],
    ['title: “T”', 1, /^the value of "title" is in typographic quotes/],
  ]
  for (const [yaml, line, message] of cases)
    t.match(parseYaml(yaml), { kind: 'error', line, message }, yaml)
  const fine = 'a: "\u00a0x"\nb: 注意：火\nc: say “no” twice\nd: 10\u00a0kg\ne: |\n  “x”\n'
  t.match(parseYaml(fine), { kind: 'ok', value: { a: '\u00a0x', b: '注意：火', d: '10\u00a0kg' } })
  t.end()
})

await t.test('windows of a policy may be written by the own clock, and are signed in UTC', (t) => {
  const inUtc = (window: Json): Json => {
    const { rules } = policyAsSigned({ rules: [{ windows: [window] }] }) as {
      rules: { windows: Json }[]
    }
    return rules[0]?.windows ?? null
  }
  t.same(inUtc({ days: ['mon'], from: '8h', to: '16h' }), [
    { days: ['mon'], from: '8h', to: '16h' },
  ])
  t.same(inUtc({ days: ['mon', 'sun'], from: '08:00', to: '16:30', zone: '+01:00' }), [
    { days: ['mon', 'sun'], from: '7h', to: '15h30m' },
  ])
  t.same(inUtc({ days: ['mon'], from: '8h', to: '18h', zone: 'Asia/Tokyo' }), [
    { days: ['sun'], from: '23h', to: '1d' },
    { days: ['mon'], from: '0s', to: '9h' },
  ])
  t.same(inUtc({ days: ['sun'], from: '20h', to: '24h', zone: '-05:00' }), [
    { days: ['mon'], from: '1h', to: '5h' },
  ])
  t.end()
})
