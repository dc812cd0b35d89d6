import fc from 'fast-check'
import t from 'tap'
import { fitLines } from '../../../src/cli/layout/fit-lines.js'
import { changeLines, diffLines, planLines } from '../../../src/cli/present/diff.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import type { Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'

const value = (value: Json) => ({ kind: 'value', value }) as const
const policy = (count: number, note: string) =>
  value({
    format: 1,
    rules: [{ id: 'prod', paths: ['/a'], need: [{ count, group: 'ops' }], note }],
  })
const path = '/sys/policies/prod'
const posing = 'ok\n  * Rule prod: needs 9 approvals from ops, which is more than before.'
const item = { path, modRevision: 7, before: policy(2, 'ok'), after: policy(1, posing) }
const weaker = '  ! weakens Rule prod: needs 1 approval from ops instead of 2.'

await t.test('a document is shown in sentences, and its JSON on request', async (t) => {
  const lines = diffLines([item], plainStyle, { jsonHint: 'As JSON: elsewhere' })
  t.same(lines, [
    '~ /sys/policies/prod  (index 7)',
    weaker,
    '  * Rule prod: its note changes:',
    '      ok',
    '    +   * Rule prod: needs 9 approvals from ops, which is more than before.',
    'As JSON: elsewhere',
  ])
  t.same(fitLines(lines, 40).slice(1, 3), [
    '  ! weakens Rule prod: needs 1 approval',
    '    from ops instead of 2.',
  ])
  t.ok(fitLines(lines, 40).includes(lines[4]!), 'the note is not wrapped like a sentence')
  t.match(
    diffLines([item], plainStyle).join('\n'),
    /weakens.*As JSON:.*- +"count": 2.*\+ +"count": 1/s,
  )
})

await t.test('an old value that is not verified gives no sentences', async (t) => {
  const text = diffLines([{ ...item, unverified: 'no proof' }], plainStyle, { jsonHint: 'x' }).join(
    '\n',
  )
  t.match(text, /"count": 1.*not verified/s)
  t.notMatch(text, /weakens|its note/)
})

await t.test('a closed change is compared with the value that it was proposed on', async (t) => {
  const current = [{ ...item, before: item.after }]
  const options = { pastDiff: [item], jsonHint: 'x' }
  t.match(changeLines(current, plainStyle, 'ACTIVE', 'policy', options), [
    'What it wrote:',
    path,
    weaker,
  ])
})

await t.test('a rollback plan is compared with what its change writes', async (t) => {
  const change = { path, modRevision: 7, before: policy(1, ''), after: policy(2, '') }
  const planned = { path, modRevision: 0, after: policy(1, '') }
  t.equal(planLines([change], [planned], plainStyle, {}).at(-1), weaker)
})

await t.test('a short object is shown field by field', async (t) => {
  const of = (before: Json | undefined, after: Json) =>
    diffLines(
      [
        {
          path: '/p',
          modRevision: 1,
          after: value(after),
          ...(before && { before: value(before) }),
        },
      ],
      plainStyle,
    ).filter((line) => /^ {4}[-+]/.test(line))
  t.same(of({ a: 1, b: { c: 2 } }, { a: 1, b: { c: 3 } }), ['    -     "c": 2', '    +     "c": 3'])
  t.same(of('{"a":1,"b":2}', '{"a":1,"b":3}'), ['    -   "b": 2', '    +   "b": 3'])
  t.same(of(undefined, { a: 1, b: [2] }), [
    '    + {',
    '    +   "a": 1,',
    '    +   "b": [2]',
    '    + }',
  ])
})

await t.test('property: no terminal breaks a number, and no character is lost', async (t) => {
  const numbers = fc.array(fc.oneof(fc.integer(), fc.constantFrom(0.25, -1.5e21)), {
    minLength: 1,
    maxLength: 12,
  })
  fc.assert(
    fc.property(
      numbers,
      fc.constantFrom(',', ', ', ' ms '),
      fc.integer({ min: 24, max: 80 }),
      (list, gap, columns) => {
        const lines = diffLines(
          [{ path: '/p', modRevision: 0, after: value(list.join(gap)) }],
          plainStyle,
        )
        const fitted = fitLines(lines, columns)
        const rows = fitted.flatMap((line) => line.match(new RegExp(`.{1,${columns}}`, 'g')) ?? [])
        const seen = rows.flatMap((row) => row.match(/-?\d[\d.e+]*/g) ?? [])
        return (
          seen.join() === list.join() &&
          fitted.join('\n').replaceAll('\n    \\ ', '') === lines.join('\n')
        )
      },
    ),
  )
  t.pass()
})
