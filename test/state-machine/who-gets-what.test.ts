/**
 * Whatever people, detectors and clocks do: a reader that follows its watch has exactly what it would read,
 * whether it followed live or catches up, and on whatever node.
 */
import fc from 'fast-check'
import t from 'tap'
import type { Reader, Stage } from '../../src/approval/index.js'
import {
  batchesOf,
  isFor,
  LogReplay,
  restoreMachine,
  type Applied,
  type EntryContent,
  type Machine,
  type WrittenBatch,
} from '../../src/state-machine/index.js'
import { detachedDigest, verifyStrict } from '../../src/signing/index.js'
import { casesOf } from '../support/property-seed.js'
import type { AuditHarness } from '../support/state-machine/audit-harness.js'
import { emergency } from '../support/state-machine/emergencies.js'
import {
  approvers,
  inEurope,
  plan,
  stagedHarness,
  units,
} from '../support/state-machine/staged-changes.js'
import { minute } from '../support/state-machine/harness.js'

const some = units.slice(0, 6)
const viewers: readonly (Reader | 'tree' | undefined)[] = [
  ...some,
  ...some.map(inEurope),
  undefined,
  'tree',
]
const paths = ['/prod/a', '/prod/b', '/prod/new'] as const
const plans: readonly (readonly Stage[])[] = [
  plan,
  [{ share: 100, bake: '5m' }],
  [
    { share: 30, bake: '0s' },
    { share: 60, bake: '1m' },
    { share: 100, bake: '1m' },
  ],
]

const change = fc.nat({ max: 2 })
const set = fc.dictionary(fc.constantFrom(...paths), fc.constantFrom(null, 1, 2, 3), {
  minKeys: 1,
  maxKeys: 3,
  noNullPrototype: true,
})
const move = fc.oneof(
  { weight: 4, arbitrary: fc.record({ stages: fc.constantFrom(...plans), set }) },
  { weight: 1, arbitrary: fc.record({ set }) },
  { weight: 2, arbitrary: fc.record({ urgent: set }) },
  {
    weight: 3,
    arbitrary: fc.record({ word: fc.constantFrom('rollback', 'detect', 'ratify'), change }),
  },
  { weight: 4, arbitrary: fc.record({ steer: fc.constantFrom('pause', 'resume', 'resume') }) },
  { weight: 8, arbitrary: fc.record({ minutes: fc.constantFrom(0.5, 2, 6, 11, 21, 25 * 60) }) },
)
type Move = typeof move extends fc.Arbitrary<infer M> ? M : never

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
    const [one, other] = [JSON.stringify(read), JSON.stringify(has)]
    return one === other ? undefined : `${JSON.stringify(this.viewer)} reads ${one}, has ${other}`
  }
}

function play(harness: AuditHarness, script: readonly Move[], after: (applied: Applied) => void) {
  const ids: string[] = []
  const run = (...applied: readonly Applied[]): void => {
    applied.forEach(after)
  }
  const fieldsOf = (values: Readonly<Record<string, number | null>>) =>
    Object.fromEntries(
      Object.entries(values).filter(([path, value]) => value !== null || harness.modRevision(path)),
    )
  for (const one of script) {
    if ('minutes' in one) {
      run(harness.tick(one.minutes * minute))
    } else if ('steer' in one) {
      const { rollouts } = harness.machine.status()
      const found = rollouts.find(({ state }) => (state === 'paused') === (one.steer === 'resume'))
      run(harness.steer(one.steer, 'dave', found?.changeId ?? ids.at(-1) ?? 'ee'.repeat(16)))
    } else if ('word' in one) {
      const id = ids.at(-1 - one.change) ?? 'ee'.repeat(16)
      if (one.word === 'rollback') run(harness.askRollback('dave', id))
      else if (one.word === 'ratify') {
        for (const by of ['alice', 'carol']) run(harness.decide('ratify', by, id))
      } else run(harness.detect('detector-1', id))
    } else if ('urgent' in one) {
      const proposed = harness.propose(emergency(fieldsOf(one.urgent), 'dave'))
      ids.push(proposed.changeId)
      run(proposed)
      run(harness.approve('erin', proposed.changeId))
    } else {
      const { set: values, ...fields } = one
      const proposed = harness.propose({ by: 'alice', set: fieldsOf(values), ...fields })
      ids.push(proposed.changeId)
      run(proposed)
      for (const by of approvers) run(harness.approve(by, proposed.changeId))
    }
  }
}

const scripts = fc.array(move, { minLength: 4, maxLength: 30, size: 'max' })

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
