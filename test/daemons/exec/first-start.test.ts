import t from 'tap'
import { expectsMoreValues } from '../../../src/daemons/exec/first-start.js'
import type { Adoption } from '../../../src/domain/rollouts/index.js'
import type { EntryView } from '../../../src/domain/queries/index.js'

const changeId = 'c'.repeat(32)

function entry(path: string): EntryView {
  return { path, changeId, content: { kind: 'value', value: 1 }, createRevision: 5, modRevision: 5 }
}

function staged(path: string): EntryView {
  return { ...entry(path), rollout: { changeId, modRevision: 5, stage: 0, stages: 2, share: 10 } }
}

/** The replica holds `/a`. */
function waits(entries: readonly EntryView[], fields: Partial<Adoption> = {}): Promise<boolean> {
  const adoption: Adoption = {
    changeId,
    of: 'change',
    units: 1,
    reached: 0,
    applied: 0,
    failed: 0,
    states: {},
    stragglers: [],
    isComplete: false,
    ...fields,
  }
  const replica = {
    latestEntries: () => Promise.resolve(entries),
    adoptions: () => Promise.resolve([adoption]),
  }
  return expectsMoreValues(replica, new Map([['/a', 1]]), new AbortController().signal)
}

await t.test('a first start waits only for values that may be about to come', async (t) => {
  const added = [entry('/a'), staged('/b')]
  t.ok(await waits(added, { waitsFor: 'a replica' }), 'the stage has no replica yet')
  t.notOk(await waits(added, { waitsFor: 'its time', applied: 1 }), 'another replica runs it')
  t.notOk(await waits(added), 'the stage selects nobody')
  t.notOk(await waits([staged('/a')]), 'it has every value')
  t.notOk(await waits([]), 'no node answers')
})
