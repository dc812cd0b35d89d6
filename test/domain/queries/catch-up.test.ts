// @integration
/** A watcher that was away costs by its own values or by what happened since, whichever is less. */
import t from 'tap'
import { batchesOf, isFor, type WrittenBatch } from '../../../src/domain/queries/values/watch.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import {
  approvers,
  plan,
  stagedHarness,
  replicas,
} from '../../support/state-machine/staged-changes.js'
import { minute } from '../../support/state-machine/harness.js'

const harness = stagedHarness()
const live: WrittenBatch[] = []
const note = (applied: Applied): void => {
  live.push(...batchesOf(applied.events))
}
function write(set: Readonly<Record<string, number | null>>, fields = {}): number {
  const { changeId } = harness.propose({ by: 'alice', set, ...fields })
  for (const by of approvers) note(harness.approve(by, changeId))
  return harness.index
}
function others(count: number): void {
  for (let n = 0; n < count; n++) write({ '/prod/busy': harness.index })
}

const start = harness.index
const many = Array.from({ length: 150 }, (_, n) => [`/prod/wide/${n}`, n] as const)
write({ ...Object.fromEntries(many), '/prod/own/gone': 1, '/prod/own/kept': 1 })
const staged = write({ '/prod/own/staged': 1 }, { stages: plan })
others(70)
for (const minutes of [1, 6]) note(harness.tick(minutes * minute))
write({ '/prod/own/gone': null, '/prod/wide/99': 0 })
others(30)
note(harness.tick(11 * minute))
others(30)

await t.test('it gets what it would have got live', (t) => {
  for (const prefix of [
    '/prod/own/',
    '/prod/own/staged',
    '/prod/wide/',
    '/prod/busy',
    '/none/',
    ['/prod/own/', '/prod/wide/'],
  ]) {
    const isBelow = (path: string): boolean =>
      [prefix].flat().some((one) => (one.endsWith('/') ? path.startsWith(one) : path === one))
    for (const viewer of [undefined, 'tree', ...replicas.slice(0, 3)] as const) {
      for (const after of [start, staged, staged + 200]) {
        const expected = live
          .filter((batch) => batch.revision > after && isFor(batch, viewer))
          .map((batch) => ({
            ...batch,
            written: batch.written.filter(({ path }) => isBelow(path)),
          }))
          .filter(({ written }) => written.length > 0)
        const got = [...harness.machine.writtenSince(after, prefix, viewer)]
        t.strictSame(got, expected, `${String(prefix)} after ${after}`)
      }
    }
  }
  const late = [...harness.machine.writtenSince(staged, '/prod/own/staged')]
  t.match(late, [{ reaches: { moves: { length: 3 } } }], 'also a stage of what was written before')
  t.end()
})

await t.test('old values do not pay for the 130 activations of others', (t) => {
  const stepsOf = (prefix: string): number => [...harness.machine.catchUp(staged, prefix)].length
  t.ok(stepsOf('/none/') <= 2)
  t.ok(stepsOf('/prod/own/') < 15)
  t.ok(stepsOf('/prod/wide/') < 15)
  t.end()
})

await t.test('what is applied between two steps is not lost', (t) => {
  const got: WrittenBatch[] = []
  let steps = 0
  for (const step of harness.machine.catchUp(staged, '/prod/own/', 'tree')) {
    got.push(...step)
    if (++steps < 8) write({ [steps % 2 === 0 ? '/prod/own/kept' : '/prod/busy']: harness.index })
  }
  t.ok(got.length > 1, 'the deletion, and what came meanwhile')
  t.strictSame(got, [...harness.machine.writtenSince(staged, '/prod/own/', 'tree')])
  t.end()
})
