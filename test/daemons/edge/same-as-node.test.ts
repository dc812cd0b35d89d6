// @slow
/** Whatever happens to a rollout, the view of an edge gives each reader what the state machine of a node gives it. */
import { deepStrictEqual, ok } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import { withDelivery } from '../../../src/daemons/edge/rollouts.js'
import { EdgeView } from '../../../src/daemons/edge/view.js'
import type { WatchBatch } from '../../../src/server/node/ports/index.js'
import type { JsonObject } from '../../../src/core/signing/index.js'
import { batchesOf, isFor } from '../../../src/domain/queries/values/watch.js'
import type { Viewer } from '../../../src/domain/queries/views.js'
import type { Machine } from '../../../src/domain/queries/machine.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import { casesOf } from '../../support/property-seed.js'
import { play, scripts, viewers } from '../../support/state-machine/rollout-stories.js'
import { stagedHarness, replicas } from '../../support/state-machine/staged-changes.js'
import { tally } from '../../support/state-machine/tallies.js'
import { watched } from '../../support/state-machine/watched-changes.js'

const page = { limit: 100 }

const sent = ({ revision, at, changeId, written }: WatchBatch): WatchBatch => ({
  revision,
  at,
  changeId,
  written,
})

/** A receipt that is made now proves the change's delivery so far. */
const take = (view: EdgeView, { reads }: Machine, batch: WatchBatch) => {
  const delivery = reads.delivered(batch.changeId)?.delivery
  return view.apply(withDelivery(sent(batch), delivery?.stages && delivery))
}

const waiting = { ...watched, bake: { ...watched.bake, reports: { from: ['oncall'] } } }
const names = fc.subarray(
  replicas.slice(0, 6).map(({ unit }) => unit),
  { maxLength: 2 },
)
const selections = fc.record({ cutPpm: fc.constantFrom(0, 50_000, 100_000), units: names })
const verdicts = fc.oneof(
  fc.constant(null),
  fc.record({ verdict: fc.constantFrom('select', 'pass'), selection: selections }),
  fc.constant({ verdict: 'pass' }),
)
/** With `says`, the stages wait for reports, and two nodes may sign a tally after each entry of the script. */
const stories = fc.record({
  script: scripts,
  isSeeded: fc.boolean(),
  says: fc.option(fc.infiniteStream(verdicts), { freq: 3 }),
})
type Story = typeof stories extends fc.Arbitrary<infer S> ? S : never

function begin({ script, isSeeded, says }: Story) {
  const harness =
    says === null ? stagedHarness(isSeeded ? 16 : 7) : stagedHarness(isSeeded ? 16 : 13, waiting)
  const tell = (after: (applied: Applied) => void): void => {
    play(harness, script, (applied) => {
      after(applied)
      for (const { changeId } of harness.machine.status().rollouts) {
        const fields = says?.next().value as JsonObject | null | undefined
        if (fields) for (const node of [1, 2]) after(tally(harness, node, changeId, fields))
      }
    })
  }
  return { harness, machine: harness.machine, tell }
}

const caughtUp = (
  view: EdgeView,
  ...args: Parameters<EdgeView['catchUp']>
): readonly WatchBatch[] => [...view.catchUp(...args)].flat().map(sent)

function listed(view: EdgeView, viewer: Viewer | undefined) {
  return view.list('/prod/', page, viewer).map((entry) => {
    const rollout = view.rolloutAt(entry.path)
    return { ...entry, ...(rollout && { rollout }) }
  })
}

await t.test('property: an edge and one below it give what a node gives', (t) => {
  let stagedReads = 0
  let selected = 0
  fc.assert(
    fc.property(stories, (story) => {
      const { harness, machine, tell } = begin(story)
      const upper = new EdgeView([])
      for (const batch of machine.writtenSince(0, '/', 'every-stage')) take(upper, machine, batch)
      const middle = harness.index
      tell(({ events }) => {
        selected += events.filter(({ kind }) => kind === 'selected').length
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
      const lower = new EdgeView([])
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
  t.ok(selected > 0, 'and selections')
  t.end()
})

await t.test('property: after missed steps, a reader gets a change once and never early', (t) => {
  let missed = 0
  fc.assert(
    fc.property(stories, fc.infiniteStream(fc.boolean()), (story, isOlder) => {
      const { machine, tell } = begin(story)
      tell(() => undefined)
      const view = new EdgeView([])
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
