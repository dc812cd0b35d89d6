/** A person who approved one revision of a change sees how the next one differs. */
import t from 'tap'
import { openRevision } from '../../../src/client/api/index.js'
import {
  compareRevisions,
  earlierDecision,
  isSameContent,
} from '../../../src/domain/review/index.js'
import { encodeDetached } from '../../../src/core/signing/index.js'
import { StateMachineHarness, type ProposeFields } from '../../support/state-machine/harness.js'

const timeText = (ms: number): string => `at ${ms}`

/** Two revisions of one change, each opened from the bytes that alice has signed. */
function differenceOf(first: Omit<ProposeFields, 'by'>, second: Omit<ProposeFields, 'by'>) {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice', title: 'It', ...first })
  harness.revise(changeId, { by: 'alice', title: 'It', ...second })
  const change = harness.change(changeId)
  const [before, after] = [1, 2].map((revision) =>
    openRevision(change, { clusterId: harness.clusterId, revision }),
  )
  return compareRevisions(before!, after!, timeText)
}

await t.test('what each revision writes, path by path; what is the same is left out', (t) => {
  t.same(
    differenceOf(
      { set: { '/prod/a': 60, '/prod/b': true, '/prod/c': 1, '/prod/same': [1, 2] } },
      { set: { '/prod/a': 525600, '/prod/c': null, '/prod/d': 'x', '/prod/same': [1, 2] } },
    ).writes,
    [
      {
        path: '/prod/a',
        before: { kind: 'value', value: 60 },
        after: { kind: 'value', value: 525600 },
      },
      { path: '/prod/b', before: { kind: 'value', value: true } },
      { path: '/prod/c', before: { kind: 'value', value: 1 }, after: { kind: 'deleted' } },
      { path: '/prod/d', after: { kind: 'value', value: 'x' } },
    ],
  )
  t.end()
})

await t.test('a value that only travels in another way is no difference', (t) => {
  const part = encodeDetached({ limit: 5 }, '00'.repeat(16))
  const { digest, size } = part
  const path = '/prod/a'
  const difference = differenceOf(
    { set: { [path]: { limit: 5 } } },
    { ops: [{ action: 'put', path, detached: { digest, size } }], detached: [part.bytes] },
  )
  t.ok(isSameContent(difference), JSON.stringify(difference))
  t.end()
})

await t.test('everything else that a signature covers, in words and safe to print', (t) => {
  const set = { '/prod/a': 1 }
  const difference = differenceOf(
    { set, open: '2h', schedule: { notBefore: 5 } },
    { set, title: 'It\u202e', activate: 'manual', schedule: { notBefore: 7 } },
  )
  t.same(difference.writes, [])
  t.same(difference.terms, [
    { name: 'title', before: 'It', after: 'It\\u{202e}' },
    { name: 'activation', after: 'by hand' },
    { name: 'not before', before: 'at 5', after: 'at 7' },
    { name: 'open for', before: '2h' },
  ])
  t.end()
})

await t.test('the rollback that is signed with the change is compared too', (t) => {
  const set = { '/prod/a': 1 }
  const withOps = (value: number) => ({
    set,
    rollback: { plan: 'ops' as const, ops: [{ action: 'put', path: '/prod/a', value }] },
  })
  const difference = differenceOf(withOps(3) as never, withOps(4) as never)
  t.match(difference, { writes: [], terms: [], rollbackWrites: [{ path: '/prod/a' }] })
  t.end()
})

await t.test('who has to look again: those whose last word was about an earlier revision', (t) => {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 60 } })
  harness.approve('bob', changeId)
  const seenBy = (person: string) => earlierDecision(harness.change(changeId), person)?.revision
  t.equal(seenBy('bob'), undefined, 'it is still what he approved')
  harness.revise(changeId, { by: 'alice', set: { '/prod/a': 525600 } })
  t.equal(seenBy('bob'), 1)
  t.equal(seenBy('carol'), undefined, 'she has said nothing')
  harness.approve('bob', changeId)
  t.equal(seenBy('bob'), undefined)
  t.end()
})
