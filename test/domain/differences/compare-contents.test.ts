/** What people see of a difference: only what changed, marked by words, and never something that hides. */
import fc from 'fast-check'
import t from 'tap'
import { compareContents, type ContentDifference } from '../../../src/domain/differences/index.js'
import { canonicalText, decodeCanonical, type Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'

const value = (json: Json) => ({ kind: 'value', value: json }) as const
const compare = (before: Json, after: Json) => compareContents(value(before), value(after))

/** A line each: marked words in brackets. */
const drawn = ({ rows }: ContentDifference): string[] =>
  rows.map((row) =>
    'leftOut' in row
      ? `(${row.leftOut})`
      : row.mark + row.parts.map(({ text, isMarked }) => (isMarked ? `[${text}]` : text)).join(''),
  )
const changed = (difference: ContentDifference) =>
  drawn(difference).filter((line) => /^[-+]/.test(line))

const text = (length: number, lineAt: (at: number) => string): string =>
  Array.from({ length }, (_, at) => lineAt(at)).join('\n')

await t.test('one changed line of a long text is one changed line', (t) => {
  for (const length of [1001, 60_000]) {
    const of = (word: string) =>
      text(length, (at) => (at === 500 ? `is ${word} here` : `line ${at}`))
    t.same(drawn(compare(of('old'), of('new'))), [
      '(497)',
      ' line 497',
      ' line 498',
      ' line 499',
      '-is [old] here',
      '+is [new] here',
      ' line 501',
      ' line 502',
      ' line 503',
      `(${length - 504})`,
    ])
  }
  t.end()
})

await t.test('texts that have nothing in common are compared at once', (t) => {
  const of = (word: string) => text(50_000, (at) => `${word} ${at}`)
  const difference = compare(of('old'), of('new'))
  t.equal(difference.isExact, true)
  t.equal(changed(difference).length, 100_000)
  t.end()
})

await t.test(
  'lines that only moved about, too many to find: all old, all new, and that is said',
  (t) => {
    const before = text(9000, (at) => `line ${at}`)
    const after = text(9000, (at) => `line ${at === 0 ? 0 : (at * 4999) % 9001}`)
    const difference = compare(`head\n${before}`, `head\n${after}`)
    t.equal(difference.isExact, false)
    t.equal(drawn(difference)[0], ' head')
    t.equal(changed(difference).filter((line) => line.startsWith('+')).length >= 8990, true)
    t.end()
  },
)

await t.test('words within a line', (t) => {
  const cases: readonly (readonly [string, string, readonly string[]])[] = [
    ['a: 60 s\n', 'a: 525600 s\n', ['-a: [60] s', '+a: [525600] s']],
    ['wait 2.5 s\n', 'wait 25 s\n', ['-wait [2.5] s', '+wait [25] s']],
    ['the quick fox\n', 'the slow red fox\n', ['-the [quick] fox', '+the [slow red] fox']],
    ['all is old\n', 'nothing remains\n', ['-all is old', '+nothing remains']],
    ['a: 1\nb: 2\n', 'a: 3\nb: 4\n', ['-a: [1]', '-b: [2]', '+a: [3]', '+b: [4]']],
    ['x\u202ey z\n', 'x\u202dy z\n', ['-x[\\u{202e}]y z', '+x[\\u{202d}]y z']],
    ['e\u0301a b\n', 'e\u0300a b\n', ['-e[\\u{301}]a b', '+e[\\u{300}]a b']],
  ]
  for (const [before, after, expected] of cases) t.same(changed(compare(before, after)), expected)
  t.same(changed(compare(2000, 2500)), ['-2000', '+2500'])
  t.end()
})

await t.test('an object that outgrows its line shows only what it gained', (t) => {
  const small = { count: 2, group: 'operators', note: 'asks for two people' }
  const large = { ...small, veto: 'anybody of the security group may stop it' }
  t.same(changed(compare({ rules: [small, 1] }, { rules: [large, 1] })), [
    '+      "veto": "anybody of the security group may stop it"',
  ])
  t.same(changed(compare(small, { ...small, count: 3 })).length, 2)
  t.end()
})

await t.test('JSON in one long line is compared member by member, in its own order', (t) => {
  const config = { limits: { daily: 60, weekly: 400 }, names: ['a', 'b'], text: 'x'.repeat(60) }
  const before = JSON.stringify(config)
  const raised = compare(before, before.replace('60', '525600'))
  t.equal(raised.form, 'json')
  t.same(changed(raised), ['-    "daily": [60]', '+    "daily": [525600]'])
  const swapped = JSON.stringify({ ...config, limits: { weekly: 400, daily: 60 } })
  t.same(changed(compare(before, swapped)), ['-    "daily": 60', '+    "daily": 60'])
  t.end()
})

await t.test('order, spelling, blanks and line ends of a text are changes', (t) => {
  const pairs = [
    ['"first":"deny","then":"allow"', '"then":"allow","first":"deny"'],
    ['"limit":60,"limit":525600', '"limit":525600'],
    ['"id":9007199254740993', '"id":9007199254740992'],
    ['"n":1', '"n":1.0'],
    ['"n":100', '"n":1e2'],
    ['"n":0', '"n":-0'],
    ['"s":"a"', '"s":"\\u0061"'],
    ['"a":1', '"a": 1'],
    ['"a":1\n', '"a":1\r\n'],
    ['"a":1', '"a":1,'],
  ] as const
  for (const more of ['', `"more":"${'x'.repeat(80)}",`]) {
    for (const [before, after] of pairs) {
      t.not(changed(compare(`{${more}${before}}`, `{${more}${after}}`)).length, 0, after)
    }
  }
  t.same(compare('{}', '{}\n').remarks, ['the final newline is added'])
  t.same(compare('a\r\nb', 'a\nb').remarks, ['line ends change'])
  t.same(compare(1, '1').remarks, ['a number becomes a text'])
  t.end()
})

await t.test('lines that would look the same are told apart', (t) => {
  const cases: readonly (readonly [string, string, string, string])[] = [
    ['a\\tb', 'a\tb', 'a\\\\tb', 'a\\tb'],
    ['\\u{1b}', '\u001b', '\\\\u{1b}', '\\u{1b}'],
    ['end', 'end ', 'end', 'end\\u{20}'],
    ['кот c мышью', 'кот \u0441 мышью', 'кот c мышью', 'кот \\u{441} мышью'],
    ['1-2', '1\u20132', '1-2', '1\\u{2013}2'],
    ['\u2764', '\u2764\ufe0f', '\\u{2764}', '\\u{2764}\\u{fe0f}'],
    ['\uac00', '\u1100\u1161', '\\u{ac00}', '\\u{1100}\\u{1161}'],
  ]
  for (const [before, after, was, is] of cases) {
    const lines = changed(compare(`${before}\n`, `${after}\n`))
    t.same(
      lines.map((line) => line.replace(/[[\]]/g, '')),
      [`-${was}`, `+${is}`],
    )
  }
  t.end()
})

await t.test('property: nothing that differs is hidden, and every line is whole', (t) => {
  const json = fc
    .jsonValue({ maxDepth: 3 })
    .map((any) => any as Json)
    .filter((any) => decodeCanonical(Buffer.from(JSON.stringify(any))).kind === 'ok')
  fc.assert(
    fc.property(json, json, (before, after) => {
      const difference = compare(before, after)
      const isSame = canonicalText(before) === canonicalText(after)
      return isSame === (changed(difference).length === 0)
    }),
  )
  const word = fc.constantFrom('a', 'b', 'c d', 'e: 1', '')
  fc.assert(
    fc.property(fc.array(word), fc.array(word), (before, after) => {
      const { rows } = compare(['', ...before].join('\n'), ['', ...after].join('\n'))
      const side = (mark: string): string[] =>
        rows.flatMap((row) =>
          'leftOut' in row || row.mark === mark ? [] : [row.parts.map(({ text }) => text).join('')],
        )
      const leftOut = rows.reduce((sum, row) => sum + ('leftOut' in row ? row.leftOut : 0), 0)
      return (
        side('+').length + leftOut === before.length + 1 &&
        side('-').length + leftOut === after.length + 1
      )
    }),
  )
  t.pass()
  t.end()
})
