/** A finding stands at the line that it is about. The messages come from the real analyses. */
import t from 'tap'
import { compareContents } from '../../../../src/domain/differences/index.js'
import { placeFindings } from '../../../../src/domain/risk/words/index.js'
import type { Finding } from '../../../../src/domain/risk/index.js'
import { findSecurityFaults } from '../../../../src/domain/risk/rules.js'
import type { Json } from '../../../../src/core/signing/index.js'

const path = '/prod/gateway'
const finding = (message: string): Finding => ({
  ruleId: 'values.range',
  severity: 'low',
  path,
  message,
  advice: '',
})

function placed(
  before: Json,
  after: Json,
  findings = findSecurityFaults({ edits: [{ path, before, after }] }),
) {
  const sides = [before, after].map((value) => ({ kind: 'value', value }) as const)
  const { rows, rest } = placeFindings(compareContents(sides[0], sides[1]), findings)
  const lines = rows.flatMap((row) =>
    'folded' in row
      ? []
      : row.findings.map(
          () =>
            row.mark +
            row.parts
              .map(({ text }) => text)
              .join('')
              .trim(),
        ),
  )
  const count = rows.reduce((sum, row) => sum + ('folded' in row ? row.folded.length : 1), 0)
  return { lines, rest: rest.length, count }
}

const filler = Object.fromEntries(Array.from({ length: 12 }, (_, n) => [`option_${n + 10}`, n]))
const listeners = (verify: boolean) => [
  { port: 80, tls: { verify: true } },
  { port: 443, tls: { verify } },
]

await t.test('by the member that its message names', async (t) => {
  t.match(placed({ ...filler, tls: { verify: true } }, { ...filler, tls: { verify: false } }), {
    lines: ['+"verify": false'],
    rest: 0,
  })
  t.same(placed({ listeners: listeners(true) }, { listeners: listeners(false) }).lines, [
    '+"verify": false',
  ])
  t.same(placed(filler, { ...filler, password: 'correct-horse' }).lines, [
    '+"password": "correct-horse"',
  ])
})

await t.test('a member that is gone has its old line', async (t) => {
  t.same(placed({ ...filler, pool: 5 }, filler, [finding('pool: is missing')]).lines, [
    '-"pool": 5',
  ])
})

await t.test('an unchanged line with a finding is unfolded, and no line is lost', async (t) => {
  const before = { ...filler, zone: 1 }
  const after = { ...filler, zone: 2 }
  const found = placed(before, after, [finding('option_13: 3 is odd')])
  t.same(found, { lines: [' "option_13": 3'], rest: 0, count: placed(before, after, []).count })
})

await t.test('what names no member is about the whole value', async (t) => {
  const about = [finding('read by shop'), finding('option_1 is unknown')]
  t.match(placed(filler, { ...filler, zone: 1 }, about), { lines: { length: 0 }, rest: 2 })
  t.match(placed(1, 2, about), { lines: { length: 0 }, rest: 2 })
})
