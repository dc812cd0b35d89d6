/** How layouts are rated. */
import t from 'tap'
import { assess, configurationOf, type RiskEdit } from '../../../src/domain/risk/index.js'
import type { Json } from '../../../src/core/signing/index.js'

const path = '/a/~layout'
const values = new Map<string, Json>([
  ['/a/m', 1],
  ['/a/n/x', 1],
  ['/a/rules', [{ '/*': 1, '/status': 2 }]],
])

/** Every edit that an analysis of settings sees becomes a finding. */
function found(before: Json | undefined, after: Json | undefined, ...more: RiskEdit[]): string[] {
  const subject = {
    changeId: '',
    title: '',
    author: 'al',
    now: 0,
    dependsOn: [],
    open: [],
    history: [],
    configuration: configurationOf(values),
    edits: [{ path, before, after }, ...more],
    around: { values, isPartial: false },
  }
  const seen = { ruleId: 'seen', severity: 'low', message: '', advice: '' } as const
  const { findings } = assess(subject, { find: [({ edits }) => edits.map(() => seen)] }, 'test')
  return findings.map(({ ruleId }) => ruleId)
}

const top = (...names: string[]): Json => ({ order: { '': names } })

await t.test('only another order of existing names is a finding', async (t) => {
  const reordered = ['order.names']
  t.strictSame(found(undefined, top('n', 'm')), reordered)
  t.strictSame(found(top('n', 'm'), undefined), reordered)
  t.strictSame(found(undefined, { order: { '/rules/*': ['/status', '/*'] } }), reordered)
  t.strictSame(found(undefined, top('z', 'm', 'b', 'n')), [])
  t.strictSame(found(top('n', 'm'), top('n', 'new', 'm')), [])
  const deletion = { path: '/a/m', before: 1, after: undefined }
  t.strictSame(found(top('n', 'm'), undefined, deletion), ['seen'])
  t.strictSame(found(undefined, { password: 'x' }), ['seen'], 'any other value is a setting')
})

await t.test('another name or type of an existing setting is a finding', async (t) => {
  t.strictSame(found(undefined, top('m', 'n/x')), ['layout.name', 'order.names'])
  t.strictSame(found(undefined, { float: ['/m/=1'] }), ['layout.type'])
  t.strictSame(found(undefined, { float: ['/m/=2'] }), [])
  const imported = { path: '/a/v', before: undefined, after: '1.10' }
  t.strictSame(found(undefined, { bare: ['/v/=1.10'] }, imported), ['seen'])
})

await t.test('a rollback plan is rated against what its change leaves', async (t) => {
  const edits = [{ path, before: undefined, after: {} }]
  const subject = {
    changeId: '',
    title: '',
    author: 'al',
    now: 0,
    dependsOn: [],
    open: [],
    history: [],
    configuration: configurationOf(values),
    edits,
    around: { values, isPartial: false },
    plan: { edits: [{ path, before: undefined, after: { float: ['/m'] } }] },
  }
  t.match(assess(subject, { find: [] }, 'test').findings, [
    { ruleId: 'layout.type', message: /^in the rollback plan/ },
  ])
  const partial = { ...subject, around: { values: new Map(), isPartial: true } }
  t.match(assess(partial, { find: [] }, 'test').findings, [{ ruleId: 'layout.unread' }])
})
