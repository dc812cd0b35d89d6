// @integration
/** Replicas are grouped by the values that they really have. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import type { KnownReplica } from '../../../../src/domain/rollouts/index.js'
import { FleetScene } from '../../../support/fleet-scene.js'
import '../../../support/property-seed.js'
import { hour } from '../../../support/state-machine/harness.js'

const stages = [50, 100].map((share) => ({ share, bake: '1h' }))

/** Replays the watch of a replica up to its revision. */
function valuesOf({ harness }: FleetScene, replica: KnownReplica, upTo = replica.revision): string {
  const values = new Map<string, unknown>()
  for (const { revision, written } of harness.machine.writtenSince(1, '/prod/shop/', replica)) {
    if (revision > upTo) break
    for (const { path, content } of written) {
      if (content.kind === 'deleted') values.delete(path)
      else values.set(path, content)
    }
  }
  return JSON.stringify([...values].sort(([a], [b]) => a.localeCompare(b)))
}

const move = fc.record({
  act: fc.constantFrom('set', 'stage', 'stage', 'temporary', 'rollback', 'wait'),
  paths: fc.subarray(['shop/a', 'shop/b', 'shop/c', 'other/a'], { minLength: 1, maxLength: 2 }),
  value: fc.integer({ min: 1, max: 2 }),
})

await t.test('property: the groups are those that the watches of the units lead to', (t) => {
  fc.assert(
    fc.property(fc.array(move, { minLength: 6, maxLength: 12 }), (moves) => {
      const scene = new FleetScene()
      const { harness } = scene
      let last = scene.set({ 'shop/a': 1 })
      for (const [at, { act, paths, value }] of moves.entries()) {
        if (act === 'rollback') scene.rollBack(last)
        else if (act === 'wait') scene.after(hour)
        else {
          const set = scene.under(Object.fromEntries(paths.map((path) => [path, value])))
          const terms = { set: {}, stage: { stages }, temporary: { lasts: '1h' } }[act]
          const { changeId } = harness.propose({ by: 'alice', set, ...terms })
          if (harness.machine.reads.change(changeId) === undefined) continue
          for (const who of ['bob', 'carol']) harness.approve(who, changeId)
          harness.tick()
          last = changeId
        }
        for (const name of 'xyz') scene.start(`${name}${at}`)
        const shown = new Map(scene.service().units.map((replica) => [replica.unit, replica]))
        const counts = new Map<string, number>()
        for (const replica of scene.units) {
          const values = valuesOf(scene, replica)
          counts.set(values, (counts.get(values) ?? 0) + 1)
          const isBehind = values !== valuesOf(scene, replica, Infinity)
          assert.equal(shown.get(replica.unit)?.state, isBehind ? 'behind' : 'healthy')
          const { lacks, runs } = shown.get(replica.unit) ?? {}
          assert.equal(lacks === undefined, runs?.isLatest)
        }
        const groups = scene.cell().running.map(({ units }) => units)
        assert.deepEqual(
          groups.sort((a, b) => a - b),
          [...counts.values()].sort((a, b) => a - b),
        )
      }
    }),
    { numRuns: 20, endOnFailure: true },
  )
  t.pass('every history agrees')
  t.end()
})

await t.test('units from before a change and after its rollback are one group', (t) => {
  const scene = new FleetScene()
  scene.set({ 'shop/a': 1 })
  scene.start('before')
  const changeId = scene.set({ 'shop/a': 2, 'shop/new': 1 })
  scene.start('stuck')
  scene.rollBack(changeId)
  scene.start('after')
  t.hasStrict(scene.cell(), {
    health: 'behind',
    running: [
      { changeId, of: 'rollback', units: 2, isLatest: true },
      { changeId, of: 'change', units: 1, isLatest: false },
    ],
  })
  t.end()
})

await t.test('a unit that holds a change back runs the later ones without it', (t) => {
  const scene = new FleetScene()
  const held = scene.set({ 'shop/a': 'bad' })
  const revision = scene.harness.modRevision('/prod/shop/a')
  const changeId = scene.set({ 'shop/b': 1 })
  scene.start('library')
  scene.start('exec', {
    heldBack: [revision],
    problem: { kind: 'refused', revision, since: 5 },
  })
  t.hasStrict(scene.cell(), {
    health: 'degraded',
    running: [
      { changeId, isLatest: true },
      { changeId, without: [held] },
    ],
  })
  t.end()
})

await t.test('a unit still lacks a held-back value that a rollback has restored', (t) => {
  const scene = new FleetScene()
  const held = scene.set({ 'shop/a': 'bad' })
  const revision = scene.harness.modRevision('/prod/shop/a')
  for (const round of [1, 2]) {
    const changeId = scene.set({ 'shop/a': 'corrected', 'shop/b': round })
    scene.rollBack(changeId)
    scene.start(`exec${round}`, {
      heldBack: [revision],
      problem: { kind: 'refused', revision, since: 5 },
    })
    t.hasStrict(scene.cell().running[0], { changeId, without: [held], isLatest: false })
    t.strictSame(scene.cell().states, { refused: round })
  }
  t.end()
})

await t.test('a folder with more writes than one step scans is read whole', (t) => {
  const scene = new FleetScene()
  const all = (value: number) =>
    Object.fromEntries(Array.from({ length: 99 }, (_, n) => [`shop/k${n}`, value]))
  for (const value of [1, 2, 1]) {
    scene.set(all(value))
    scene.start(`u${scene.units.length}`)
  }
  t.hasStrict(scene.cell().running, [{ units: 2, isLatest: true }, { units: 1 }])
  scene.set({ 'shop/k98': 3 })
  t.strictSame(scene.cell().states, { behind: 3 })
  t.end()
})
