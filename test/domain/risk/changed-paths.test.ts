import t from 'tap'
import { recallEarlierChanges, type PastChange } from '../../../src/domain/risk/index.js'
import { utcText } from '../../../src/domain/risk/utc-text.js'
import type { Json } from '../../../src/core/signing/index.js'

const at = Date.UTC(2026, 1, 28, 23, 59, 59)
const past = (
  changeId: string,
  outcome: PastChange['outcome'],
  values: Readonly<Record<string, Json>>,
): PastChange => ({
  changeId: changeId.repeat(16),
  author: 'alice',
  activatedAt: at,
  outcome,
  edits: Object.entries(values).map(([path, after]) => ({ path, before: 0, after })),
})

await t.test('what became of earlier changes of the same paths', (t) => {
  const history = [
    past('a1', 'blamed', { '/a': 1 }),
    past('a2', 'rolled-back', { '/a': 2, '/b': 2, '/c': 2 }),
    past('a3', 'blamed', { '/d': 3 }),
    past('a4', 'quiet', { '/a': 4, '/e': 4 }),
  ]
  const edits = (values: Readonly<Record<string, Json>>) =>
    Object.entries(values).map(([path, after]) => ({ path, before: 0, after }))
  const say = (values: Readonly<Record<string, Json>>) =>
    recallEarlierChanges({ edits: edits(values), history }).map(({ path, message }) => [
      path,
      message,
    ])
  t.same(say({ '/a': 9, '/b': 9, '/d': 9, '/e': 9 }), [
    ['/a', 'a2a2a2a2 changed this path (and 1 more) on 2026-02-28 23:59 UTC and was rolled back'],
    ['/d', 'a3a3a3a3 changed this path on 2026-02-28 23:59 UTC and was blamed for an incident'],
  ])
  t.same(say({ '/a': 2, '/e': 4 }), [], 'the very value is said by values.failed-before')
  t.end()
})

await t.test('moments are written as others write them', (t) => {
  const moments = Array.from({ length: 3600 }, (_, i) => i * 86_400_000 * 13.37)
  const isoOf = (ms: number): string => new Date(ms).toISOString().replace('T', ' ').slice(0, 16)
  t.same(
    moments.map(utcText),
    moments.map((ms) => `${isoOf(ms)} UTC`),
  )
  t.end()
})
