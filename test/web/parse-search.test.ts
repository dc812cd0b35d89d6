/** What the search field makes of a text, without a browser. */
import t from 'tap'
import { parseSearch } from '../../src/web/find/parse-search.js'

process.env['TZ'] = 'Europe/Berlin'
const at = (text: string): number => new Date(`${text}T00:00`).getTime()
const now = at('2026-03-30') + 9 * 3_600_000

await t.test('days are read as people write them and as the page shows them', (t) => {
  const rows: readonly [typed: string, from: string, to: string][] = [
    ['Today', '2026-03-30', '2026-03-31'],
    // It has 23 hours.
    ['yesterday', '2026-03-29', '2026-03-30'],
    ['2026-03-09', '2026-03-09', '2026-03-10'],
    ['2025-12', '2025-12-01', '2026-01-01'],
    ['2026-03-01..2026-03-09', '2026-03-01', '2026-03-10'],
    ['today..2026-03-20', '2026-03-20', '2026-03-31'],
    ['9 Mar', '2026-03-09', '2026-03-10'],
    ['9 Mar, 09:39', '2026-03-09', '2026-03-10'],
    ['9 Mar 2024, 09:39:07', '2024-03-09', '2024-03-10'],
    ['march 9, 2024', '2024-03-09', '2024-03-10'],
    ['24 Dec', '2025-12-24', '2025-12-25'],
  ]
  for (const [text, from, to] of rows) {
    const days = { from: at(from), to: at(to), text }
    t.strictSame(parseSearch(`pool ${text} bob`, now), { words: ['pool', 'bob'], days }, text)
  }
  t.end()
})

await t.test('what only looks like a day stays words', (t) => {
  for (const text of [
    '2026-02-31',
    '2026-13',
    '0001-01',
    '40 may',
    '5 min',
    '/a/2026-03-09',
    '..',
  ]) {
    t.strictSame(parseSearch(text, now), { words: text.split(' ') }, text)
  }
  t.end()
})

await t.test('ids and authors', (t) => {
  for (const text of [' B634a1f0 ', '#b634a1f0', 'https://ops.example/x/#/changes/b634a1f0']) {
    t.strictSame(parseSearch(text, now), { words: ['b634a1f0'], id: 'b634a1f0' }, text)
  }
  t.strictSame(parseSearch('b63', now), { words: ['b63'] })
  t.strictSame(parseSearch('pool author:Bob', now), { words: ['pool'], author: 'bob' })
  t.strictSame(parseSearch('author:', now), { words: [] })
  t.end()
})

await t.test('quotes and the arrow of a difference are not searched for', (t) => {
  for (const [text, words] of [
    ['"Raise the pool"', ['Raise', 'the', 'pool']],
    ["“Raise” „it“ 'now'", ['Raise', 'it', 'now']],
    ['currency "EUR" → "CHF"', ['currency', 'EUR', 'CHF']],
    ['bob\'s ""', ["bob's"]],
  ] as const)
    t.strictSame(parseSearch(text, now), { words }, text)
  t.end()
})
