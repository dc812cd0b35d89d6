// @slow
/**
 * Whatever people, detectors and clocks do: a reader that follows its watch has exactly what it would read,
 * whether it followed live or catches up, and on whatever node.
 */
import fc from 'fast-check'
import t from 'tap'
import type { Reader } from '../../../src/core/approval/index.js'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import { batchesOf, isFor, type WrittenBatch } from '../../../src/domain/queries/values/watch.js'
import { restoreMachine, type Machine } from '../../../src/domain/queries/machine.js'
import type { EntryContent } from '../../../src/core/state-machine/index.js'
import { detachedDigest, verifyStrict } from '../../../src/core/signing/index.js'
import { casesOf } from '../../support/property-seed.js'
import { play, scripts, viewers } from '../../support/state-machine/rollout-stories.js'
import { stagedHarness } from '../../support/state-machine/staged-changes.js'
import { minute } from '../../support/state-machine/harness.js'

/** What became of a reader that has followed its watch. */
class Follower {
  readonly batches: WrittenBatch[] = []
  readonly has = new Map<string, { modRevision: number; content: EntryContent }>()
  readonly viewer: Reader | 'tree' | undefined

  constructor(viewer: Reader | 'tree' | undefined) {
    this.viewer = viewer
  }

  take(batch: WrittenBatch): void {
    const written = batch.written.filter(({ path }) => path.startsWith('/prod/'))
    if (written.length === 0 || !isFor(batch, this.viewer)) return
    this.batches.push({ ...batch, written })
    for (const { path, modRevision, content } of written) {
      const before = this.has.get(path)?.modRevision ?? 0
      if (modRevision <= before) throw new Error(`${path} goes back to ${modRevision}`)
      if (content.kind === 'deleted') this.has.delete(path)
      else this.has.set(path, { modRevision, content })
    }
  }

  /** Why it does not have what it would read; undefined: it has. */
  differsFrom({ reads }: Machine): string | undefined {
    const standing = reads.list('/prod', { limit: 100 }, this.viewer)
    const read = standing.map(({ path, modRevision, content }) => [path, { modRevision, content }])
    const has = [...this.has].sort(([a], [b]) => (a < b ? -1 : 1))
    const one = JSON.stringify(read)
    const other = JSON.stringify(has)
    return one === other ? undefined : `${JSON.stringify(this.viewer)} reads ${one}, has ${other}`
  }
}

await t.test('property: whoever follows has what it reads, live or late', (t) => {
  const seen = new Set<string>()
  fc.assert(
    fc.property(scripts, (script) => {
      const harness = stagedHarness()
      const followers = viewers.map((viewer) => new Follower(viewer))
      for (const follower of followers) {
        for (const batch of harness.machine.writtenSince(0, '/prod/', follower.viewer)) {
          follower.take(batch)
        }
      }
      const middle = harness.index
      const begun = followers.map(({ batches }) => batches.length)
      play(harness, script, ({ events }) => {
        for (const { kind } of events) seen.add(kind)
        for (const batch of batchesOf(events)) for (const one of followers) one.take(batch)
        for (const one of followers) {
          const fault = one.differsFrom(harness.machine)
          if (fault !== undefined) throw new Error(fault)
        }
      })
      const restored = restoreMachine(harness.genesis, harness.clusterId, harness.records)
      followers.forEach(({ viewer, batches }, at) => {
        for (const machine of [harness.machine, restored]) {
          t.strictSame([...machine.writtenSince(0, '/prod/', viewer)], batches)
          const late = [...machine.writtenSince(middle, '/prod/', viewer)]
          t.strictSame(late, batches.slice(begun[at]))
        }
      })
      const next = { index: harness.index + 1, term: 1 }
      const later = harness.now + 30 * minute
      const stamps = ['node-1', 'node-2'].map((node) => ({ node, ms: later }))
      const command = harness.tickCommand(stamps)
      const digests = [harness.machine, restored].map(
        (machine) => machine.apply({ ...next, command }, verifyStrict).digest,
      )
      t.equal(digests[0], digests[1], 'a node that was restored goes on the same')
    }),
    { numRuns: casesOf(150) },
  )
  for (const kind of ['staged', 'paused', 'resumed', 'unratified', 'detected']) {
    t.ok(seen.has(kind), `the stories have ${kind}`)
  }
  t.end()
})

await t.test('property: the leaves alone tell the same', (t) => {
  fc.assert(
    fc.property(scripts, (script) => {
      const harness = stagedHarness()
      play(harness, script, () => undefined)
      const { genesis, clusterId, leaves } = harness
      const parts = new Map(
        leaves.flatMap((leaf) => leaf.parts).map((part) => [detachedDigest(part), part]),
      )
      const part = (digest: string) => parts.get(digest)
      const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
      for (const { bytes } of leaves) t.equal(replay.take(bytes), null)
    }),
    { numRuns: casesOf(30) },
  )
  t.end()
})
