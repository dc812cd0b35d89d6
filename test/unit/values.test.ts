/** What a service holds, when somebody lists all that stands. */
import t from 'tap'
import { Values } from '../../src/unit/values.js'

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
  const values = new Values(101, held)
  t.same(values.replace({ revision: 60, entries: listed }).paths, [])
  t.same([...values], held)
  const { revision, paths } = values.replace({ revision: 1_000_000_000, entries: listed })
  t.same([revision, [...paths].sort()], [1_000_000_000, ['/prod/both', '/prod/lost']])
  t.same([...values], [['/prod/both', { value: 1, revision: 50 }]])
  t.end()
})
