/** The checks that the terminal, the page and MCP all make before they show a change. */
import t from 'tap'
import { compareWithCurrent, openChange } from '../../../src/domain/review/index.js'
import type { ChangeView, EntryView } from '../../../src/domain/queries/views.js'
import { decisionHarness } from './decision-harness.js'

const { harness } = decisionHarness()
const { clusterId } = harness
const propose = (value: number): string =>
  harness.propose({ by: 'alice', set: { '/prod/fresh': value } }).changeId
const changeId = propose(1)
const otherId = propose(2)
harness.report('analyser', otherId, 'low')
const open = (change: ChangeView) => openChange(change, { changeId, clusterId })

await t.test('a report about other content is not shown', (t) => {
  const { reports } = harness.change(otherId)
  t.equal(open({ ...harness.change(changeId), reports }).risk, null)
  t.end()
})

await t.test('what does not match the request or the signed bytes is refused', (t) => {
  const change = harness.change(changeId)
  const other = harness.change(otherId)
  const notReport = { ...other.reports[0]!, envelope: change.revisions[0]!.envelope }
  t.throws(() => open(other), { code: 'CONTENT_MISMATCH' }, 'another change')
  t.throws(() => open({ ...change, title: 'Harmless' }), { code: 'CONTENT_MISMATCH' }, 'a title')
  t.throws(() => open({ ...change, reports: [notReport] }), { code: 'CONTENT_MISMATCH' })
  t.throws(() => open({ ...change, riskDigest: other.riskDigest }), { code: 'RISK_CHANGED' })
  t.throws(() => openChange(change, { changeId, clusterId: 'ab'.repeat(32) }), {
    code: 'WRONG_CLUSTER',
  })
  t.end()
})

await t.test('an earlier revision opens although the report is for the latest', (t) => {
  const id = propose(3)
  harness.revise(id, { by: 'alice', set: { '/prod/fresh': 4 } })
  harness.report('analyser', id, 'high')
  const { opened } = openChange(harness.change(id), { changeId: id, clusterId, revision: 1 })
  t.match(opened.body.ops, [{ value: 3 }])
  t.end()
})

await t.test('a path has moved if another change wrote it while this one is open', (t) => {
  const path = '/prod/fresh'
  const content = { kind: 'value', value: 2 } as const
  const entry: EntryView = { path, content, changeId: otherId, modRevision: 9, createRevision: 9 }
  const entries = new Map([[path, entry]])
  const found = open(harness.change(changeId))
  t.same(compareWithCurrent(found, new Map()).moved, [])
  const { moved, claimed } = compareWithCurrent(found, entries)
  t.same([moved, claimed.writers.get(path)], [[path], otherId])
  const closed = open({ ...found.change, state: 'ACTIVE' })
  t.same(compareWithCurrent(closed, entries).moved, [])
  t.end()
})
