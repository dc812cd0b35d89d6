/** Whom the conditions of a rule match. */
import t from 'tap'
import { evaluateFlag } from '../../../src/domain/flags/index.js'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'

const matching = (id: Json): Json => ({
  variants: { on: true, off: false },
  otherwise: 'off',
  rules: [{ match: { id }, variant: 'on' }],
})

await t.test('a condition matches ids and lists of roles', (t) => {
  const rows: readonly (readonly [accepted: Json, attribute: unknown, isOn: boolean])[] = [
    [[4711, 4712], '4711', true],
    ['4711', 4711, true],
    [true, 'true', true],
    [null, null, true],
    ['9007199254740993', 9007199254740993n, true],
    ['admin', ['staff', 'admin'], true],
    [['admin', 7], ['7'], true],
    [[4711], '04711', false],
    [0, '', false],
    [null, 'null', false],
    [null, undefined, false],
    ['9007199254740992', 2 ** 53, false],
    ['admin', ['staff'], false],
    ['admin', [], false],
  ]
  for (const [accepted, id, value] of rows) {
    const found = evaluateFlag('search', matching(accepted), { id })
    t.has(found, { value }, JSON.stringify([accepted, String(id)]))
  }
  t.end()
})

function resultOf(test: JsonObject, id: unknown): Json {
  const rules = [{ match: [{ attribute: 'id', ...test }], variant: 'on' }]
  const flag = { variants: { on: true, off: false }, otherwise: 'off', rules }
  const found = evaluateFlag('search', flag, { id })
  return found.kind === 'value' ? found.value : found.why
}

await t.test('each test takes what it names, and "not" takes all others', (t) => {
  const rows: readonly (readonly [JsonObject, holds: unknown[], fails: unknown[]])[] = [
    [{ is: ['de', 7] }, ['de', '7', ['fr', 'de']], ['DE', undefined, null, []]],
    [{ is: 'Köln', ignoreCase: true }, ['KÖLN', 'köln'], ['Koln', 7]],
    [{ startsWith: ['te', 47] }, ['test', 4711, ['a', 'te']], ['Test', 'ate', {}]],
    [{ endsWith: '@acme.com', ignoreCase: true }, ['A@Acme.COM'], ['a@acme.com.evil', '']],
    [{ contains: '.*' }, ['a.*b'], ['ab']],
    [
      { number: { atLeast: 18, below: 65 } },
      [18, '18', 64.9, 20n],
      [65, 17.9, '', ' 20', true, NaN],
    ],
    [
      { number: { above: '812345678901234567' } },
      [812345678901234568n, '812345678901234568'],
      [812345678901234567n, '812345678901234567'],
    ],
    [
      { version: { atLeast: '2.9', atMost: '3' } },
      ['2.10.0', 'v2.9', '3.0.0+17', '3.0.0-rc.1', 3, '2.09.1'],
      ['2.9.0-rc.1', '3.0.1', '2.9.0.1', 'app 2.10', undefined],
    ],
    [
      { date: { atLeast: '2026-03-01', below: '2026-03-02T01:00+01:00' } },
      ['2026-03-01', '2026-03-01 23:59:59.999999', '2026-02-28T23:30-0100', new Date('2026-03-01')],
      ['2026-03-02', '2026-03-01T00:30+01:00', '1.3.2026', 1772366400000, new Date(NaN)],
    ],
  ]
  for (const [test, holds, fails] of rows) {
    const expected = [...holds.map(() => true), ...fails.map(() => false)]
    const resultsOf = (one: JsonObject): Json[] =>
      [...holds, ...fails].map((id) => resultOf(one, id))
    t.strictSame(resultsOf(test), expected, JSON.stringify(test))
    t.strictSame(
      resultsOf({ ...test, not: true }),
      expected.map((one) => !one),
    )
  }
  t.end()
})

await t.test('a condition that leaves a doubt is malformed', (t) => {
  const rows: readonly (readonly [JsonObject, RegExp])[] = [
    [{}, /exactly one of is, startsWith/],
    [{ is: 'a', endsWith: 'b' }, /exactly one/],
    [{ constructor: 'a' }, /exactly one/],
    [{ is: 'a', attribute: '' }, /must name an attribute/],
    [{ is: 'a', not: 'yes' }, /true or false/],
    [{ startsWith: '' }, /must be a text/],
    [{ contains: Array.from({ length: 251 }, (_, n) => `t${n}`) }, /at most 250/],
    [{ version: '>=2.1.0' }, /object with some of atLeast/],
    [{ number: { min: 1, below: 2 } }, /object with some of/],
    [{ number: { below: 2 }, ignoreCase: true }, /only for texts/],
    [{ version: { atLeast: 2.1 } }, /a version in a text/],
    [{ date: { below: '2026-02-30' } }, /must be a date/],
    [{ date: { below: '2026-03-01T09:00' } }, /with its zone/],
  ]
  for (const [test, why] of rows) t.match(resultOf(test, 'a'), why)
  t.equal(resultOf({ contains: Array.from({ length: 250 }, (_, n) => `t${n}`) }, 't249'), true)
  t.end()
})
