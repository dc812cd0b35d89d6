import t from 'tap'
import { describeTimeline } from '../../../../src/domain/queries/incidents/incident-view.js'

await t.test('no step is dated before the harm that caused it, as far as log time can lag', (t) => {
  const timeline = [
    { at: 1000, index: 1, what: 'activated', by: [] },
    { at: 2000, index: 2, what: 'blamed', by: [] },
    { at: 2000, index: 3, what: 'rolled-back', by: [] },
  ] as const
  const timesWith = (firstBadAt: number) =>
    describeTimeline({ timeline, firstBadAt, detections: [] }).map(({ at }) => at)
  t.same(timesWith(1500), [1000, 1500, 2000, 2000])
  t.same(timesWith(4000), [1000, 4000, 4000, 4000])
  t.same(timesWith(99_000), [1000, 99_000, 12_000, 12_000])
  t.end()
})
