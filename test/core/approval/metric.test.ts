import t from 'tap'
import { parseMetricSelector } from '../../../src/core/approval/index.js'

await t.test('a metric of OpenTelemetry, with the attributes that it must have', (t) => {
  t.same(parseMetricSelector('http.errors'), { metric: 'http.errors', attributes: [] })
  t.same(parseMetricSelector('Errors{service.name="a, b}",Zone="1"}'), {
    metric: 'Errors',
    attributes: [
      ['service.name', 'a, b}'],
      ['Zone', '1'],
    ],
  })
  const bad = [
    '',
    '{',
    '{a="b"}',
    'errors{',
    'errors{}',
    'errors{a}',
    'errors{a=b}',
    'errors{a="b"',
    'errors{a="b"}x',
    'errors{a="b",}',
    'errors{a="b" }',
    'errors{="b"}',
    'errors{a="\\""}',
    'errors{a="1",a="2"}',
    'sum(errors)',
    'errors ',
    'f\u00fcr',
    '@',
  ]
  for (const text of bad) t.equal(parseMetricSelector(text), null, text)
  t.end()
})
