/** A proposer chooses the input of the analysis. No value may stop the report, or get a secret into it. */
import fc from 'fast-check'
import t from 'tap'
import { analysesWith } from '../../../src/server/node/analysis/analyses.js'
import { differencesOf } from '../../../src/domain/risk/changes/compare.js'
import {
  assess,
  configurationOf,
  type Analyses,
  type RiskReport,
} from '../../../src/domain/risk/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'

const path = '/prod/app/settings'

function reportOf(before: Json, after: Json, analyses: Analyses = analysesWith([])): RiskReport {
  const change = { changeId: '0'.repeat(32), title: 'A change', author: 'alice', dependsOn: [] }
  const edits = [{ path, before, after }]
  const configuration = configurationOf(new Map([[path, before]]))
  return assess({ ...change, edits, configuration, now: 0, open: [], history: [] }, analyses, '')
}

void t.test('YAML aliases that multiply leave the text unopened, and raise the tier', (t) => {
  const levels = Array.from({ length: 25 }, (_, at) => `a${at + 1}: &a${at + 1} [*a${at}, *a${at}]`)
  const { rating, basis } = reportOf('a: 1\nb: 2\n', `a0: &a0 []\n${levels.join('\n')}\n`)
  t.equal(rating, 'medium')
  t.match(basis?.unevaluated, [{ why: 'unopened' }])
  t.end()
})

void t.test('an anchor may be used many times', (t) => {
  const uses = Array.from({ length: 30 }, (_, at) => `job${at}: *usual\n`).join('')
  const [before, after] = [1, 2].map((size) => `usual: &usual\n  size: ${size}\n${uses}`)
  const { leaves } = differencesOf({ edits: [{ path, before, after }] })
  t.equal(leaves.length, 31)
  t.match(leaves.at(-1), { inside: 'job29.size', before: 1, after: 2 })
  t.end()
})

void t.test('no part of a password is in the report', (t) => {
  const pairs: readonly (readonly [Json, Json])[] = [
    [{ password: 'a=1;b=2' }, { password: 'marmot=1;b=2' }],
    [
      { password: 'marmot', blocked: ['ash', 'elm'] },
      { password: 'marmot', blocked: ['ash', 'elm', 'marmot'] },
    ],
  ]
  for (const [before, after] of pairs) t.notMatch(JSON.stringify(reportOf(before, after)), /marmot/)
  t.end()
})

void t.test('the findings of one rule do not push out those of another', (t) => {
  const finding = (ruleId: string) =>
    ({ ruleId, severity: 'medium', message: '', advice: '' }) as const
  const padding = Array.from({ length: 150 }, () => finding('a.padding'))
  const { findings, omitted } = reportOf(1, 2, { find: [() => [...padding, finding('z.harm')]] })
  t.same([findings.length, omitted, findings.at(-1)?.ruleId], [100, 51, 'z.harm'])
  t.end()
})

void t.test('any two values give a report that can be signed', (t) => {
  // prettier-ignore
  const name = fc.constantFrom(
    '__proto__', 'constructor', 'length', '', 'name', 'value', 'unit', 'port', 'url', 'weight', 'timeout', 'schedule',
    'version', 'regex', 'allow', 'rules', 'expires',
  )
  // prettier-ignore
  const single = fc.constantFrom<Json>(
    null, true, 0, -1, 1e-300, 9e15, '', 'constructor', '5 constructor', '1e999s', '30s', '0 0 31 2 *', '*/0 * * * *',
    'v99999999999999999999.0.0', '::ffff:1.2.3.4/200', '9999-99-99', '(', '^(a+)+$', 'https://a.example?__proto__=1',
    '{"a":"\\ud800","\\udc00":1e999}', 'a: .nan\n? [b]\n: &c [*c]\n', 'a: !!set {b}\n__proto__: 1\n', `${'x'.repeat(59)}😀`,
  )
  const around = (inner: fc.Arbitrary<Json>): fc.Arbitrary<Json> =>
    fc.oneof(
      single,
      fc.array(inner, { maxLength: 4 }),
      fc.array(fc.tuple(name, inner), { maxLength: 6 }).map((pairs) => Object.fromEntries(pairs)),
    )
  const value = around(around(single))
  const isSignable = (before: Json, after: Json): boolean =>
    encodeCanonical(reportOf(before, after) as unknown as Json).length > 0
  t.doesNotThrow(() => {
    fc.assert(fc.property(value, value, isSignable), { numRuns: 150 })
  })
  t.end()
})
