import fc from 'fast-check'
import t from 'tap'
import { cut, table } from '../../../src/cli/columns.js'
import { escapeLine, escapeLines, plainStyle } from '../../../src/cli/terminal-text.js'
import { contentLine, contentLines } from '../../../src/cli/present/content.js'
import { diffLines, writtenLines } from '../../../src/cli/present/diff.js'
import { unchangedPaths } from '../../../src/client/changes/preview.js'
import { distanceText, timeText } from '../../../src/base/time-text.js'
import '../../support/property-seed.js'

await t.test('control, bidirectional and invisible characters are shown, not obeyed', async (t) => {
  t.equal(escapeLine('a\u001b[31mred'), 'a\\u{1b}[31mred')
  t.equal(
    escapeLine('admin\u202e\u2066 // check\u2069'),
    'admin\\u{202e}\\u{2066} // check\\u{2069}',
  )
  t.equal(escapeLine('zero\u200bwidth\ufeff'), 'zero\\u{200b}width\\u{feff}')
  t.equal(escapeLine('two\nlines\tand a tab\r'), 'two\\nlines\\tand a tab\\u{d}')
  t.equal(escapeLine('\u009b31m'), '\\u{9b}31m', 'the one-byte CSI too')
  t.equal(escapeLine('\u2028'), '\\u{2028}')
  t.equal(escapeLine('\ud800'), '\\u{d800}')
  t.equal(escapeLine('\u{e0041}'), '\\u{e0041}', 'tag characters')
  t.equal(escapeLine('Zürich 東京 🚀'), 'Zürich 東京 🚀')
  t.equal(escapeLines('one\ntwo\u0007'), 'one\ntwo\\u{7}')
})

await t.test('property: nothing that a terminal obeys survives in any value', async (t) => {
  fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      const shown = contentLine({ kind: 'value', value: text })
      return !/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/u.test(shown)
    }),
    { numRuns: 2_000 },
  )
  t.pass()
})

await t.test('columns line up, also with wide characters', async (t) => {
  t.same(
    table(
      ['PATH', 'N', 'VALUE'],
      [
        ['/a', '1', 'x'],
        ['/東京', '22', 'y'],
      ],
    ),
    ['PATH   N   VALUE', '/a     1   x', '/東京  22  y'],
  )
  t.same(table(['A'], []), [])
  const family = '👩‍👩‍👧'
  t.same(
    table(
      [],
      [
        [family, 'x'],
        ['🇩🇪', 'x'],
        ['e\u0301a', 'x'],
      ],
    ),
    [`${family}  x`, '🇩🇪  x', 'e\u0301a  x'],
  )
  t.equal(cut(`ab${family}cd`, 5), `ab${family}…`)
  t.equal(cut(`ab${family}cd`, 4), 'ab…', 'no half of a character')
  t.equal(cut('abcdef', 4), 'abc…')
  t.equal(cut('abc', 4), 'abc')
})

await t.test('a difference names what comes, goes and changes', async (t) => {
  const value = (value: unknown) => ({ kind: 'value', value }) as never
  const diff = [
    { path: '/new', modRevision: 0, after: value(1) },
    { path: '/gone', modRevision: 4, before: value('x') },
    { path: '/moved', modRevision: 7, before: value(2000), after: value(2500) },
    { path: '/same', modRevision: 8, before: value([1]), after: value([1]) },
    { path: '/never', modRevision: 0 },
  ]
  t.same(diffLines(diff, plainStyle), [
    '+ /new',
    '    + 1',
    '- /gone  (index 4)',
    '    - "x"',
    '~ /moved  (index 7)',
    '    - 2000',
    '    + 2500',
    '= /same  (index 8)  unchanged',
    '- /never  (deletes it, but it does not exist)',
  ])
  t.same(unchangedPaths(diff), ['/same'])
  t.same(writtenLines(diff.slice(0, 2), plainStyle), ['/new', '    1', '/gone (deletes it)'])
})

await t.test('a long value shows only the lines around what changes', async (t) => {
  const list = (changed: string) => ({
    kind: 'value' as const,
    value: Array.from({ length: 20 }, (_, i) => (i === 10 ? changed : `line ${i}`)),
  })
  t.same(
    diffLines(
      [{ path: '/l', modRevision: 1, before: list('old'), after: list('new') }],
      plainStyle,
    ),
    [
      '~ /l  (index 1)',
      '    ... 8 unchanged lines',
      '        "line 7"',
      '        "line 8"',
      '        "line 9"',
      '    -   "old"',
      '    +   "new"',
      '        "line 11"',
      '        "line 12"',
      '        "line 13"',
      '    ... 7 unchanged lines',
    ],
  )
})

await t.test(
  'a text is compared by its lines, and what comes last costs no other line',
  async (t) => {
    const of = (before: unknown, after: unknown, style = plainStyle) => {
      const [first, second] = [before, after].map((value) => ({ kind: 'value', value }) as never)
      const item = { path: '/p', modRevision: 1, before: first, after: second }
      return diffLines([item as never], style).slice(1)
    }
    const text = (third: string) => `one\ntwo\n${third}\u001b\n`
    t.same(of(text('x'), text('y')), [
      '      one',
      '      two',
      '    - x\\u{1b}',
      '    : ^',
      '    + y\\u{1b}',
      '    : ^',
      '      ',
    ])
    t.same(
      of({ a: 'x'.repeat(80) }, `{\n  "a": "${'x'.repeat(80)}"\n}`).filter((line) =>
        /^ {4}[-+]/.test(line),
      ).length,
      4,
      'a text does not pass for the object that it looks like',
    )
    const long = { a: 'x'.repeat(40), b: 'y'.repeat(40) }
    t.same(
      of(long, { ...long, c: 1 }).filter(
        (line) => line.startsWith('    +') || line.startsWith('    -'),
      ),
      ['    +   "c": 1'],
    )
    const bold = (part: string) => `*${part}*`
    t.same(of(2000, 2500, { ...plainStyle, bold }), ['    - 2000', '    + 2500'])
    const limit = '60 s for 東京 each'
    const other = '90 s for 大阪 each'
    t.same(of(limit, other, { ...plainStyle, bold }), [
      '    - "*60* s for *東京* each"',
      '    + "*90* s for *大阪* each"',
    ])
    t.same(
      of(limit, other),
      [
        '    - "60 s for 東京 each"',
        '    :  ^^       ^^^^',
        '    + "90 s for 大阪 each"',
        '    :  ^^       ^^^^',
      ],
      'without colours too',
    )
    const wide = (word: string) => `${'all the same '.repeat(9)}${word} at the end`
    t.same(
      of(wide('60'), wide('90')).filter((line) => line.startsWith('    : ')),
      ['    : differs in: 60', '    : differs in: 90'],
      'a terminal wraps long lines',
    )
    t.same(
      of('... 9 unchanged lines\na', '... 9 unchanged lines\nb'),
      ['      ... 9 unchanged lines', '    - a', '    + b'],
      'a text cannot pass for the note of what is left out',
    )
  },
)

await t.test('property: a difference holds every line of both sides', async (t) => {
  const lines = fc.array(fc.constantFrom('a', 'b', 'c', 'd'), { maxLength: 12 })
  fc.assert(
    fc.property(lines, lines, (before, after) => {
      const shown = diffLines(
        [
          {
            path: '/p',
            modRevision: 1,
            before: { kind: 'value', value: before },
            after: { kind: 'value', value: after },
          },
        ],
        plainStyle,
      )
      const count = (mark: string) => shown.filter((line) => line.startsWith(`    ${mark} `)).length
      const have = contentLines({ kind: 'value', value: before }).length
      const want = contentLines({ kind: 'value', value: after }).length
      return have - count('-') === want - count('+')
    }),
  )
  t.pass()
})

await t.test('times', async (t) => {
  t.equal(timeText(1_795_392_000_000), '2026-11-23 00:00:00Z')
  t.equal(timeText(1e17), '100000000000000000')
  t.equal(distanceText(0, 0), 'now')
  t.equal(distanceText(12_000_000, 0), 'in 3h 20m')
  t.equal(distanceText(0, 45_000), '45s ago')
  t.equal(distanceText(0, 90_061_000), '1d 1h ago')
})
