import t from 'tap'
import { asText } from '../../../src/tasks/evidence/csv.js'
import { parseScope } from '../../../src/tasks/evidence/index.js'

await t.test('a spreadsheet finds nothing to compute or convert', async (t) => {
  const formulas = ['=1+1', '+1', '-2+3', '@SUM(A1)', ' =1', '\t=1', '\r=1', '＝1', '"=1']
  const values = ['007', '1e10', '1-2', '(5)', '$5', '.5', 'TRUE', 'false', 'mar-1', 'Sept 2']
  for (const text of [...formulas, ...values]) t.equal(asText(text), `'${text}`)
  for (const text of ['', 'alice', '/prod/a', 'Größe = 5', 'March release', 'a; b']) {
    t.equal(asText(text), text)
  }
  t.equal(asText('a;=1; "@b'), `a;'=1;' "@b`, 'also where a semicolon separates cells')
})

await t.test('a period includes both days, in UTC', async (t) => {
  t.strictSame(parseScope({ since: '2026-01-01', until: '2026-01-01', prefix: '/prod' }), {
    since: Date.UTC(2026, 0, 1),
    until: Date.UTC(2026, 0, 2),
    prefix: '/prod/',
  })
  t.equal(parseScope({ since: '2026-01-01T01:00+01:00' }).since, Date.UTC(2026, 0, 1))
  for (const since of ['2026-04-31', '2026-13-01', '1/2/2026', '2026-01-01T10:00', '']) {
    t.throws(() => parseScope({ since }), /is not a date/, since)
  }
  t.throws(() => parseScope({}), /has no start/)
  t.throws(() => parseScope({ since: '2026-01-03', until: '2026-01-02' }), /ends before it begins/)
  for (const prefix of ['prod', '/prod/**', '']) {
    t.throws(() => parseScope({ since: '2026-01-01', prefix }), /is not a prefix/, prefix)
  }
})
