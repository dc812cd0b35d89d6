import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import {
  assess,
  checkExtent,
  readReport,
  type Finding,
  type Severity,
  type Subject,
} from '../../../src/domain/risk/index.js'
import { encodeDetached, type Json } from '../../../src/core/signing/index.js'

const subject = (count: number, after?: Json): Subject => ({
  changeId: '1',
  title: 'A change',
  author: 'alice',
  now: 0,
  dependsOn: [],
  edits: Array.from({ length: count }, (_, at) => ({ path: `/a/${at}`, before: 1, after })),
  configuration: { valueAt: () => undefined, under: () => [] },
  open: [],
  history: [],
})

const finding = (ruleId: string, severity: Severity, path?: string): Finding => ({
  ruleId,
  severity,
  message: 'm',
  advice: 'a',
  ...(path !== undefined && { path }),
})

function tierOf(...findings: readonly Finding[]): string {
  const { tier, scorePpm } = assess(subject(1), { find: [() => findings] }, 'test')
  return `${tier} ${scorePpm}`
}

await t.test('a tier follows from all findings together, each rule once', (t) => {
  t.equal(tierOf(), 'low 0')
  t.equal(tierOf(finding('a', 'low')), 'low 50000')
  t.equal(tierOf(finding('a', 'medium')), 'medium 300000')
  t.equal(tierOf(finding('a', 'high')), 'high 700000')
  t.equal(tierOf(finding('a', 'low'), finding('a', 'medium')), 'medium 300000')
  const mediums = ['a', 'b', 'c', 'd'].map((rule) => finding(rule, 'medium'))
  t.equal(tierOf(...mediums.slice(1)), 'medium 657000')
  t.equal(tierOf(...mediums), 'medium 699999', 'only a high finding makes the tier high')
  t.equal(tierOf(...Array.from({ length: 50 }, () => finding('a', 'low'))), 'low 50000')
  t.end()
})

await t.test('what a model has learned counts once it has seen enough', (t) => {
  const forecast = { chancePpm: 800_000, modelDigest: 'd', reasons: [] }
  const at = (labels: number) =>
    assess(subject(1), { find: [], predict: () => ({ ...forecast, labels }) }, 'test')
  t.match(at(99), { tier: 'low', scorePpm: 0, models: [{ digest: 'd' }] })
  t.match(at(100), { tier: 'high', scorePpm: 800_000 })
  t.end()
})

await t.test('it says the gravest first, and what cannot be taken back', (t) => {
  const findings = [
    finding('b', 'low'),
    finding('way-back.one-way', 'medium', '/a/1'),
    finding('a', 'high'),
    ...Array.from({ length: 120 }, (_, at) => finding('c', 'low', `/c/${at}`)),
  ]
  const report = assess(subject(3), { find: [() => findings] }, 'test')
  t.same(report.wayBack, { restores: 2, stays: ['/a/1'] })
  t.same(
    report.findings.slice(0, 3).map(({ ruleId }) => ruleId),
    ['a', 'way-back.one-way', 'b'],
  )
  t.equal(report.findings.length + report.omitted, findings.length)
  t.same(readReport(report as unknown as Json), report, 'and can be read back')
  t.end()
})

await t.test('a report can be signed, whatever its findings quote', (t) => {
  const text = `${'\u0001'.repeat(599)}${'🐢'.repeat(50_000)}`
  const findings = Array.from({ length: limits.opsMax }, (_, at) => ({
    ...finding('way-back.one-way', 'low', `/${at}/`.padEnd(limits.pathBytesMax, 'a')),
    message: text,
    advice: text,
  }))
  const report = assess(subject(1), { find: [() => findings] }, 'test')
  const { bytes } = encodeDetached(report as unknown as Json, '00'.repeat(16))
  t.ok(bytes.length < limits.commandBytesMax - limits.bodyBytesMax, String(bytes.length))
  t.end()
})

await t.test('a report of another build is read as far as it is understood', (t) => {
  for (const other of [undefined, null, 1, [], {}, { tier: 'none', scorePpm: 1 }]) {
    t.equal(readReport(other as Json), null)
  }
  const report = readReport({
    tier: 'low',
    scorePpm: 1,
    findings: [1, { ruleId: 'a' }],
    reasons: {},
    wayBack: null,
    more: true,
  })
  t.match(report, { tier: 'low', findings: [], reasons: [], wayBack: { restores: 0, stays: [] } })
  t.end()
})

await t.test('the extent of a change', (t) => {
  const severities = (count: number) => checkExtent(subject(count, 2)).map((one) => one.severity)
  t.same([20, 21, 100, 101].map(severities), [[], ['medium'], ['medium'], ['high']])
  const edits = subject(101, 2).edits.map((edit) => ({ ...edit, before: undefined }))
  t.same(checkExtent({ edits }), [], 'a first import')
  t.match(
    checkExtent({ edits, isTierCounted: true }),
    [{ severity: 'high' }],
    'under a rule with tiers',
  )
  t.match(checkExtent(subject(1)), [{ ruleId: 'extent.removes', path: '/a/0' }])
  t.end()
})

await t.test('what the nodes never undo is not counted as reversible', async (t) => {
  const edits = [
    { path: '/sys/cluster/featureLevel', before: 14, after: 15 },
    { path: '/sys/keys/a', before: { status: 'active' }, after: { status: 'revoked' } },
    { path: '/sys/people/bob', before: { status: 'active' }, after: { status: 'suspended' } },
    { path: '/prod/offer', before: { status: 'active' }, after: { status: 'removed' } },
  ]
  const { wayBack: rollback } = assess({ ...subject(0), edits }, { find: [] }, 'test')
  t.same(rollback, { restores: 2, stays: ['/sys/cluster/featureLevel', '/sys/keys/a'] })
})
