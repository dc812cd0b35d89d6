/** A report says what it had to go by, and is rated low only if it could evaluate every path. */
import t from 'tap'
import { basisFacts, unevaluatedTexts, verdictText } from '../../../src/domain/risk/words/index.js'
import { previewedRisk } from '../../../src/daemons/mcp/views.js'
import {
  assess,
  readReport,
  riskLabel,
  type RiskEdit,
  type Finding,
  type PastOutcome,
  type PastChange,
  type RiskReport,
  type Subject,
} from '../../../src/domain/risk/index.js'
import { readBasis } from '../../../src/domain/risk/basis/basis.js'
import { gatherBasis } from '../../../src/domain/risk/rules.js'
import type { Json } from '../../../src/core/signing/index.js'
import { viewOf } from './view.js'

type Values = Readonly<Record<string, Json>>
interface Setup extends Partial<Subject> {
  readonly values?: Values
  readonly findings?: readonly Finding[]
}

function reportOn(edits: readonly RiskEdit[], setup: Setup = {}): RiskReport {
  const { values, findings = [], ...more } = setup
  const old = edits.flatMap(({ path, before }) => (before === undefined ? [] : [[path, before]]))
  const subject: Subject = {
    changeId: '1',
    title: 'A change',
    author: 'alice',
    now: 0,
    dependsOn: [],
    edits,
    open: [],
    history: [],
    ...more,
    configuration: viewOf({ ...(Object.fromEntries(old) as Values), ...values }),
  }
  return assess(subject, { find: [() => findings], explain: gatherBasis }, 'test')
}

const edit = (name: string, before?: Json, after?: Json): RiskEdit => ({
  path: `/prod/shop/${name}`,
  before,
  after,
})
const past = (outcome: PastOutcome, ...edits: readonly RiskEdit[]): PastChange => ({
  changeId: '0',
  author: 'bob',
  activatedAt: 0,
  edits,
  outcome,
})
const schemaOf = (schema: Json): Values => ({
  '/sys/schemas/shop': { paths: ['/prod/shop/**'], schema },
})

/** Returns the rating, and why if it is unknown. */
function verdictOn(one: RiskEdit, setup?: Setup): string {
  const { rating, basis } = reportOn([one], setup)
  const reasons = basis?.unevaluated.flatMap(({ why, examples }) => [why, examples[0]?.field ?? []])
  return [rating, ...(reasons ?? [])].flat().join(' ')
}

await t.test('what can be evaluated from the old and the new value', (t) => {
  const digest = (digit: string): string => `shop@sha256:${digit.repeat(64)}`
  const long = (last: number): string => `${'key: [1, 2]\n'.repeat(20_000)}last: ${last}\n`
  const cases: readonly (readonly [RiskEdit, string])[] = [
    [edit('timeout_ms', 2000, 2500), 'low'],
    [edit('memory', '512Mi', '1Gi'), 'low'],
    [edit('maxconn', 20_000, 50_000), 'unknown leap'],
    [edit('memory', '3Gi', '1024Mi'), 'unknown leap'],
    [edit('minTls', '1.2', '1.3'), 'unknown opaque'],
    [edit('readOnlyRootFilesystem', false, true), 'unknown switch'],
    [edit('banner', true, false), 'low'],
    [edit('use_v2', true, false), 'unknown switch'],
    [edit('job', { a: '5s', b: '1m' }, { a: '2m', b: '1m' }), 'unknown related a'],
    [edit('log_level', 'info', 'warn'), 'low'],
    [edit('sync', '0 3 * * *', '30 4 * * *'), 'low'],
    [edit('env', 'HOST=a\nPOOL=20\n', 'HOST=a\nPOOL=25\n'), 'low'],
    [edit('yaml', 'a: 1\nb: x\n', '# Sorted.\nb: x\na: 1\n'), 'low'],
    [edit('timeout_ms', undefined, 2500), 'unknown new'],
    [edit('pool', undefined, {}), 'unknown new'],
    [edit('pool', { size: 2 }, { size: 2, idle: 1 }), 'unknown new idle'],
    [edit('job', { size: 2 }, { size: 2, selector: {} }), 'unknown new selector'],
    [edit('host', 'db-1.example.net', 'db-2.example.net'), 'unknown opaque'],
    [edit('db', { port: 5432, pool: 2 }, { port: 5433, pool: 3 }), 'unknown opaque port'],
    [edit('env', 'HOST=a\nPOOL=20\n', 'HOST=b\nPOOL=25\n'), 'unknown opaque HOST'],
    [edit('version', '3.9.4', '3.10.0'), 'unknown code'],
    [edit('image', undefined, digest('a')), 'unknown code'],
    [edit('build', 41, 42), 'unknown code'],
    [edit('web', { a: 'x', run: digest('a') }, { a: 'y', run: digest('b') }), 'unknown code run'],
    [edit('pool', 20, undefined), 'unknown removed'],
    [edit('pool', { size: 2, idle: 1 }, { size: 2 }), 'unknown removed idle'],
    [edit('steps', ['a', 'b', 'c'], ['c', 'a', 'b']), 'unknown reordered'],
    [edit('large', long(1), long(2)), 'unknown unopened'],
    [{ path: '/sys/groups/oncall', before: undefined, after: { members: ['bob'] } }, 'low'],
  ]
  for (const [one, expected] of cases) t.equal(verdictOn(one), expected, one.path)
  t.end()
})

await t.test('the schema of the file around a path is named', (t) => {
  const fileSchemas = ['shop', 'till'].map((name) => ({ name, globs: [`/prod/${name}`] }))
  t.same(reportOn([edit('pool', 1, 2)], { fileSchemas }).basis?.schemas.names, ['shop'])
  t.end()
})

await t.test('a schema counts only for a field about which it says something', (t) => {
  const under = (schema: Json, one: RiskEdit): string =>
    verdictOn(one, { values: schemaOf(schema) })
  const fields = (properties: Json): Json => ({ type: 'object', properties })
  const first = edit('pool', undefined, { size: 5 })
  t.equal(under(fields({ size: { type: 'integer' } }), first), 'low')
  t.equal(under(fields({ other: { type: 'integer' } }), first), 'unknown new size')
  const word = edit('pool', { mode: 'fifo' }, { mode: 'lifo' })
  t.equal(under(fields({ mode: { enum: ['fifo', 'lifo'] } }), word), 'low')
  t.equal(under(fields({ mode: { type: 'string', maxLength: 4 } }), word), 'unknown opaque mode')
  const removal = edit('pool', { size: 5 }, {})
  t.equal(under(fields({ size: { type: 'integer' } }), removal), 'low', 'it is optional')
  t.equal(under({ enum: ['1.0.0', '1.1.0'] }, edit('version', '1.0.0', '1.1.0')), 'unknown code')
  t.end()
})

await t.test('a text that the path has had without harm is known', (t) => {
  const back = edit('mode', 'b', 'c')
  const history = (outcome: PastOutcome): Setup => ({
    history: [past(outcome, edit('mode', 'a', 'c')), past('quiet', edit('mode', 'c', 'b'))],
  })
  t.match(reportOn([back], history('quiet')), { rating: 'low', basis: { earlierValues: 3 } })
  t.match(reportOn([back], history('blamed')), { rating: 'unknown', basis: { earlierValues: 2 } })
  t.end()
})

await t.test(
  'one path that cannot be evaluated makes the risk unknown, unless it is higher',
  (t) => {
    const edits = [edit('pool', 2, 3), edit('image', 'shop:a', 'shop:b')]
    const report = reportOn(edits)
    t.match(report, { tier: 'low', rating: 'unknown', basis: { paths: 2, evaluated: 1 } })
    t.equal(verdictText(report), 'no rule could evaluate 1 of its 2 paths')
    const findings = [{ ruleId: 'a', severity: 'medium', message: 'm', advice: 'a' }] as const
    t.match(reportOn(edits, { findings }), { rating: 'medium', basis: { evaluated: 1 } })
    t.same(readReport(report as unknown as Json), report)
    t.end()
  },
)

await t.test('unseen content raises the tier that rules count, and is not shown as harm', (t) => {
  const sealed = { ruleId: 'values.sealed', severity: 'high', message: 'm', advice: 'a' } as const
  const beside = (...more: Finding[]) =>
    reportOn([edit('pool', 2, 3)], { findings: [sealed, ...more] })
  t.match(beside(), { tier: 'high', rating: 'unknown', findings: [{ severity: 'low' }] })
  t.match(verdictText(beside()), /^unseen content/)
  t.same(readReport(beside() as unknown as Json), beside())
  for (const severity of ['medium', 'high'] as const) {
    t.match(beside({ ...sealed, ruleId: 'a', severity }), { tier: 'high', rating: severity })
  }
  t.end()
})

await t.test('the values of a rollback plan have to be evaluated too', (t) => {
  const own = [edit('db', { host: 'a', pool: 2 }, { host: 'a', pool: 3 })]
  const planned = (after: Json): RiskReport =>
    reportOn(own, { plan: { edits: [edit('db', { host: 'a', pool: 2 }, after)] } })
  t.equal(planned({ host: 'a', pool: 4 }).rating, 'low')
  t.match(unevaluatedTexts(planned({ host: 'b', pool: 2 }).basis), [
    /^\/prod\/shop\/db \(host\) in the rollback plan: a name/,
  ])
  t.end()
})

await t.test('the basis in words', (t) => {
  t.same(basisFacts(reportOn([edit('pool', undefined, 2)]).basis), [
    [
      'based on',
      'first value of this path; no related values; no schema; no described service; no learned model (0 of 100 outcomes)',
    ],
    ['safeguards', 'no metric watches it; no check is required'],
  ])
  const { basis } = reportOn(
    [edit('pool', 1, 2), { path: '/prod/b', before: undefined, after: 1 }],
    {
      values: {
        ...schemaOf(true),
        '/prod/shop/idle': 1,
        '/prod/shop/deeper/idle': 1,
        '/sys/services/web': { name: 'web', reads: ['/prod/**'], calls: [] },
      },
      signals: ['errors'],
      checks: ['nginx'],
      limits: ['history', 'large-values'],
    },
  )
  t.same(basisFacts(basis), [
    [
      'based on',
      '1 earlier value; first value of 1 of 2 paths; 1 related value; schema shop (1 of 2 paths); service web; no learned model (0 of 100 outcomes)',
    ],
    ['safeguards', 'watched by errors; check nginx must pass'],
    ['not read', 'older changes; the content of large related values'],
  ])
  t.end()
})

await t.test('stages and reports of replicas are safeguards, also in a stored report', (t) => {
  const guarded = reportOn([edit('pool', 1, 2)], { stages: 3, unitReports: true })
  t.same(basisFacts(readBasis(JSON.parse(JSON.stringify(guarded.basis))))[1], [
    'safeguards',
    'goes out in 3 stages; reports of replicas can roll it back; no metric watches it; no check is required',
  ])
  const { basis } = reportOn([edit('pool', 1, 2)])
  t.notMatch(JSON.stringify([basis, readBasis(basis)]), /stages|unitReports/)
  t.end()
})

await t.test('the basis of many paths is a short summary, without values', (t) => {
  const token = 'ghp4f9Kq2Zr8Xw1Lm5Tn7Vb3Yc6Hd0Js'
  const edits = Array.from({ length: 256 }, (_, at) =>
    edit(`${at}/${'long'.repeat(30)}`, { [token]: 'a' }, { [token]: token }),
  )
  const { basis } = reportOn(edits, { signals: edits.map((_, at) => `signal-${at}`) })
  t.ok(JSON.stringify(basis).length < 1500)
  t.notMatch(JSON.stringify(basis), token)
  t.match(unevaluatedTexts(basis), [/ and 253 more: a name, address or text/])
  t.end()
})

await t.test('people are told what was found, and never that a risk is low or unknown', (t) => {
  const labelOf = (one: RiskEdit, ...findings: Finding[]): string => {
    const report = reportOn([one], { findings })
    return riskLabel(report.tier, report)
  }
  const note: Finding = { ruleId: 'a', severity: 'low', message: 'm', advice: 'a' }
  const medium: Finding = { ...note, severity: 'medium' }
  const sealed: Finding = { ...note, ruleId: 'values.sealed', severity: 'high' }
  for (const one of [edit('pool', 2, 3), edit('host', 'a', 'b')]) {
    t.equal(labelOf(one), 'no findings')
    t.equal(labelOf(one, note), 'notes only')
    t.equal(labelOf(one, medium), 'medium')
    t.equal(labelOf(one, sealed), 'counts as high')
    t.equal(labelOf(one, sealed, medium), 'medium, counts as high')
  }
  t.equal(riskLabel('low', { basis: null, findings: [medium] }), '1 finding', 'despite its tier')
  t.end()
})

await t.test('an AI agent is told not to pass the tier on as the risk', (t) => {
  const told = (one: RiskEdit): Json => previewedRisk(reportOn([one]) as unknown as Json)
  t.match(told(edit('host', 'a', 'b')), {
    rating: 'unknown',
    tier: 'low',
    note: /Do not call the change safe/,
    notEvaluated: [/^\/prod\/shop\/host: /],
    basis: [/1 earlier value/, /no metric/],
  })
  t.match(told(edit('pool', 1, 2)), { rating: 'low', verdict: /does not replace a review/ })
  t.end()
})

await t.test('the report of another build is not taken for low without a whole basis', (t) => {
  const read = (more: Values): RiskReport => readReport({ tier: 'low', scorePpm: 0, ...more })!
  for (const basis of [null, {}, 'all', { paths: 0, evaluated: 0 }, { paths: 2, evaluated: '2' }]) {
    t.match(read({ rating: 'low', basis }), { rating: 'unknown', basis: null })
  }
  t.equal(verdictText(read({})), 'this report does not say what it could evaluate')
  const unevaluated = [{ why: 'constructor', paths: 1, examples: [{ path: '/a\u001b' }] }]
  const later = read({ basis: { paths: 1, evaluated: 1, unevaluated } })
  t.equal(later.rating, 'unknown')
  t.same(unevaluatedTexts(later.basis), ['/a\\u{1b}: constructor'])
  t.end()
})
