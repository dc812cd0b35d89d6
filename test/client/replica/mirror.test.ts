/** Which states of the cluster a reader gets. */
import t from 'tap'
import { Values } from '../../../src/client/replica/index.js'
import { Mirror } from '../../../src/client/replica/mirror.js'
import { batchOf } from './test-replica.js'

const entry = (path: string, value: number, modRevision: number) => ({
  path,
  content: { kind: 'value' as const, value },
  modRevision,
  createRevision: modRevision,
  changeId: 'c'.repeat(32),
})

const held = [
  ['/prod/both', { value: 2, revision: 100 }],
  ['/prod/lost', { value: 1, revision: 101 }],
] as const
const listed = [entry('/prod/both', 1, 50)]

await t.test('an older list takes nothing back, and that of a restored cluster does', (t) => {
  const mirror = new Mirror(new Values(101, held))
  t.equal(mirror.replace({ revision: 60, entries: listed }), undefined, 'a deletion may follow')
  const confirmed = mirror.take({ kind: 'progress', revision: 101, isSettled: true })
  t.same([...(confirmed?.values ?? [])], held)
  const { values } = mirror.replace({ revision: 1_000_000_000, entries: listed }) ?? {}
  t.same([values?.revision, values?.plain()], [1_000_000_000, [['/prod/both', 1]]])
  t.end()
})

await t.test('no state gets out while the watch catches up', async (t) => {
  const mirror = new Mirror()
  const first = mirror.replace({ revision: 50, entries: listed })
  const progress = { kind: 'progress', revision: 52 } as const
  t.equal(mirror.take({ ...batchOf(51, '/prod/gone', 'bad'), isSettled: false }), undefined)
  t.equal(mirror.take({ ...progress, isSettled: false }), undefined)
  t.same(first?.values.plain(), [['/prod/both', 1]], 'a start that cannot wait has the listing')
  mirror.take({ ...batchOf(52, '/prod/gone', undefined), isSettled: false })
  const last = mirror.take({ ...progress, isSettled: true })
  t.same([last?.values.revision, last?.values.plain()], [52, [['/prod/both', 1]]])
  t.equal(mirror.take({ ...progress, isSettled: true }), last)
})

await t.test('nor one of a node that is behind what an earlier run has seen', async (t) => {
  const mirror = new Mirror(new Values(), 70)
  t.equal(mirror.replace({ revision: 50, entries: listed }), undefined)
  t.equal(mirror.take({ kind: 'progress', revision: 69, isSettled: true }), undefined)
  t.equal(mirror.take({ kind: 'progress', revision: 70, isSettled: true })?.values.revision, 50)
})
