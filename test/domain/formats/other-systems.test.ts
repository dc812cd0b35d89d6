// @integration
/** Forms that the files of well-known systems have, in examples of our own. */
import t from 'tap'
import { readConfiguration } from '../../../src/domain/formats/settings/configuration-file.js'
import { parseValues } from '../../../src/domain/formats/settings/read-values.js'
import { valueAt } from '../../../src/domain/formats/settings/raw-value.js'
import { readSeries } from '../../../src/domain/formats/series/read-series.js'
import { mismatchOf } from '../../../src/domain/risk/values/forms.js'
import { run } from '../../cli/terminal.js'

await t.test('the name of a class of Scala ends in $', (t) => {
  const { settings, odd } = readConfiguration('a.properties', 'a=1\nlogger.shop.Cart$=WARN\n')
  t.same([settings.map(({ name }) => name), odd], [['a', 'logger.shop.Cart$'], []])
  t.end()
})

await t.test('what is enabled may be a list of parts', (t) => {
  t.equal(mismatchOf('switch', 'traces,audit'), undefined)
  for (const text of ['traces', 'true,false', '1,5']) t.ok(mismatchOf('switch', text), text)
  t.end()
})

await t.test('three quotes in INI keep a value whole', (t) => {
  const written = parseValues('a = """#x;"y"""\nb = ""\n', 'ini')
  t.same(valueAt('/x', written), { a: '#x;"y', b: '' })
  t.end()
})

await t.test('a bad value in the first sample is not blamed on its time', async (t) => {
  const text = 'time,value\n2026-03-14T10:00Z,#REF!\n2026-03-14T10:01Z,1\n2026-03-14T10:02Z,2\n'
  await t.rejects(readSeries('a.csv', text), { message: /line 2: "#REF!" is not a number/ })
})

await t.test('detect says how many samples have no value', async (t) => {
  const folder = t.testdir({ 'a.csv': 'time,value\n1772618400,\n1772618460,\n' })
  t.match(
    (await run(['detect', 'a.csv'], { workingDirectory: folder })).stdout,
    '2 of them have no value.',
  )
})
