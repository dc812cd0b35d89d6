/** Whatever happens to a rollout, the view of an edge gives each reader what the state machine of a node gives it. */
import { deepStrictEqual, ok } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import type { Delivery } from '../../../src/approval/index.js'
import { withDelivery } from '../../../src/daemons/edge/rollouts.js'
import { View } from '../../../src/daemons/edge/view.js'
import type { WatchBatch } from '../../../src/node/ports/index.js'
import { batchesOf, isFor, type Machine, type Viewer } from '../../../src/state-machine/index.js'
import { casesOf } from '../../support/property-seed.js'
import { play, scripts, viewers } from '../../support/state-machine/rollout-stories.js'
import { stagedHarness, units } from '../../support/state-machine/staged-changes.js'

const page = { limit: 100 }

const sent = ({ revision, at, changeId, written }: WatchBatch): WatchBatch => ({
  ...{ revision, at, changeId, written },
})

/** Returns what a receipt would prove that is made now. */
function provenBy({ reads }: Machine, changeId: string): Delivery | undefined {
  const rollout = reads.change(changeId)?.rollout
  return rollout && { changeId, stages: rollout.plan, moves: rollout.moves }
}

const take = (view: View, machine: Machine, batch: WatchBatch) =>
  view.apply(withDelivery(sent(batch), provenBy(machine, batch.changeId)))

const caughtUp = (view: View, ...args: Parameters<View['catchUp']>): readonly WatchBatch[] =>
  [...view.catchUp(...args)].flat().map(sent)

function listed(view: View, viewer: Viewer | undefined) {
  return view.list('/prod/', page, viewer).map((entry) => {
    const rollout = view.rolloutAt(entry.path)
    return { ...entry, ...(rollout && { rollout }) }
  })
}

await t.test('property: an edge and one below it give what a node gives', (t) => {
  let stagedReads = 0
  fc.assert(
    fc.property(scripts, (script) => {
      const harness = stagedHarness()
      const { machine } = harness
      const upper = new View([])
      for (const batch of machine.writtenSince(0, '/', 'every-stage')) take(upper, machine, batch)
      const middle = harness.index
      play(harness, script, ({ events }) => {
        const batches = batchesOf(events)
        if (batches.length === 0) return
        const news = batches.map((batch) => take(upper, machine, batch))
        for (const viewer of viewers) {
          deepStrictEqual(
            news.filter((one) => isFor(one, viewer)).map(sent),
            batches.filter((one) => isFor(one, viewer)).map(sent),
          )
          const entries = machine.reads.list('/prod/', page, viewer)
          deepStrictEqual(listed(upper, viewer), entries)
          stagedReads += entries.filter(({ rollout }) => rollout !== undefined).length
        }
      })
      const lower = new View([])
      for (const batch of caughtUp(upper, 0, '/', 'every-stage')) take(lower, machine, batch)
      for (const viewer of viewers) {
        deepStrictEqual(listed(lower, viewer), machine.reads.list('/prod/', page, viewer))
        for (const [after, prefix] of [
          [0, '/prod/'],
          [middle, '/prod/a'],
        ] as const) {
          const atNode = [...machine.writtenSince(after, prefix, viewer)].map(sent)
          for (const view of [upper, lower]) {
            deepStrictEqual(caughtUp(view, after, prefix, viewer), atNode)
          }
        }
      }
    }),
    { numRuns: casesOf(60) },
  )
  t.ok(stagedReads > 0, 'the stories have reads during a rollout')
  t.end()
})

await t.test('property: after missed steps, a reader gets a change once and never early', (t) => {
  let missed = 0
  fc.assert(
    fc.property(scripts, fc.infiniteStream(fc.boolean()), (script, isOlder) => {
      const harness = stagedHarness()
      const { machine } = harness
      play(harness, script, () => undefined)
      const view = new View([])
      for (const batch of machine.writtenSince(0, '/', 'every-stage')) {
        if (isFor(batch, undefined) || isOlder.next().value !== true) take(view, machine, batch)
        else missed += 1
      }
      for (const viewer of viewers) {
        const atNode = [...machine.writtenSince(0, '/prod/', viewer)]
        const has = new Map<string, { readonly modRevision: number; readonly isLive: boolean }>()
        for (const { revision, changeId, written } of caughtUp(view, 0, '/prod/', viewer)) {
          ok(atNode.some((one) => one.changeId === changeId && one.revision <= revision))
          for (const { path, modRevision, content } of written) {
            ok(modRevision > (has.get(path)?.modRevision ?? 0))
            has.set(path, { modRevision, isLive: content.kind !== 'deleted' })
          }
        }
        deepStrictEqual(
          new Map(listed(view, viewer).map(({ path, modRevision }) => [path, modRevision])),
          new Map([...has].flatMap(([path, one]) => (one.isLive ? [[path, one.modRevision]] : []))),
        )
      }
    }),
    { numRuns: casesOf(40) },
  )
  t.ok(missed > 0, 'the stories have missed steps')
  t.end()
})

await t.test('a share that waits for reports reaches the selected units', (t) => {
  const changeId = 'ab'.repeat(16)
  const proven: Delivery = {
    changeId,
    stages: [50, 100].map((share) => ({ share, bake: '1m' })),
    moves: [{ index: 10 }, { index: 16 }],
    selections: [
      { index: 12, cutPpm: 0, units: ['shop-1'] },
      { index: 14, cutPpm: 0, units: ['shop-1', 'shop-2'] },
    ],
  }
  const content = { kind: 'value', value: 1 } as const
  const written = [
    { path: '/a', modRevision: 10, previousModRevision: 0, createRevision: 10, content },
  ]
  const view = new View([])
  const having = [10, 12, 14, 16].map((revision) => {
    view.apply(withDelivery({ revision, at: 0, changeId, written }, proven))
    return units.filter((unit) => view.get('/a', unit) !== undefined).length
  })
  t.same(having, [0, 1, 2, units.length])
  const revisions = units
    .slice(0, 3)
    .map((unit) => caughtUp(view, 0, '/', unit).map((one) => one.revision))
  t.same(revisions, [[16], [12], [14]])
  t.end()
})
