// @integration
/** Anybody who may read a value can verify it (feature level 16). */
import fc from 'fast-check'
import t from 'tap'
import { checkReceipt } from '../../../src/core/audit/receipt/index.js'
import { shownByReceipt } from '../../../src/domain/queries/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { casesOf } from '../../support/property-seed.js'
import { authorityHarness, Scene } from '../../support/state-machine/authority-stories.js'
import { group, json, minute, person } from '../../support/state-machine/harness.js'
import {
  readerStories,
  restrict,
  undoableRule,
} from '../../support/state-machine/reader-stories.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { approved, stages, undoable } from '../../support/state-machine/required-rollouts.js'

function sceneAt(level: number): Scene {
  const scene = new Scene(authorityHarness(level), 'app')
  scene.rules(undoableRule)
  return scene
}

const raise = { set: { '/sys/cluster/featureLevel': 16 } }

for (const { name, run, ends } of readerStories) {
  await t.test(name, async (t) => {
    t.strictSame(run(sceneAt(16)), ends)
  })
}

await t.test('a split from an earlier level blocks nothing', async (t) => {
  const scene = sceneAt(15)
  scene.set({ 'shop/port': 1, 'pay/limit': 2, 'mail/host': 3 })
  t.equal(restrict(scene), 'ACTIVE')
  approved(scene.harness, raise)
  t.equal(restrict(scene, 'mail/**', 'mail'), 'ACTIVE')
})

await t.test('a layout of level 15 shows the only value of a folder that it names', async (t) => {
  const scene = sceneAt(15)
  scene.set({ 'db/password': 1 })
  scene.set({ port: 1, '~layout': { order: { '': ['port', 'db'] } } })
  approved(scene.harness, raise)
  t.equal(restrict(scene, 'db/password'), 'SPLITS_CHANGE')
})

await t.test('a rewrite does not confirm a guess at a restricted value', async (t) => {
  const scene = sceneAt(16)
  scene.set({ pin: 7 })
  scene.readers('**', 'bob')
  scene.rules({ ...undoableRule, stages })
  const answerTo = (by: string): string =>
    scene.propose({ pin: 7 }, { by, rollback: { plan: 'none' } })
  t.strictSame(['alice', 'bob'].map(answerTo), ['STAGES_REQUIRED', 'OPEN'])
})

await t.test('a restriction sees a change that the same entry has activated', async (t) => {
  const scene = sceneAt(16)
  const { harness } = scene
  const { changeId } = harness.propose({ by: 'alice', set: scene.under({ a: 1, b: 1 }) })
  const readers = { paths: [scene.at('b')], people: ['bob'], groups: [] }
  const waiting = approved(harness, {
    set: { '/sys/readers/b': readers },
    kind: 'policy',
    dependsOn: [changeId],
  })
  for (const by of ['bob', 'carol']) harness.approve(by, changeId)
  t.strictSame([scene.standing(changeId), scene.standing(waiting)], ['ACTIVE', 'SPLITS_CHANGE'])
})

const paths = ['a/x', 'a/y', 'b/x', 'c'].map((path) => `/prod/${path}`)
const layouts: readonly (readonly [string, Json])[] = [
  ['/prod/~layout', { order: { '': ['c', 'a'] } }],
  ['/prod/~layout', { order: { '': ['c'] }, float: ['/b/x'] }],
  ['/prod/a/~layout', { order: { '': ['y', 'x'] } }],
  ['/prod/b/~layout', {}],
]
const globs = ['**', 'a/**', 'b/**', '*/x', '*', 'c'].map((glob) => `/prod/${glob}`)

type Step = (harness: ReceiptHarness, earlier: readonly string[]) => string | undefined

const writing: fc.Arbitrary<Step> = fc
  .tuple(
    fc.subarray(paths, { maxLength: 2 }),
    fc.constantFrom(1, 1, 2, null),
    fc.subarray([...layouts], { maxLength: 1 }),
    fc.nat(4),
  )
  .map(([some, value, layout, plan]) => (harness) => {
    const set = Object.fromEntries([...some.map((path) => [path, value] as const), ...layout])
    return some.length + layout.length === 0
      ? undefined
      : approved(harness, { set, ...(plan === 0 && { stages }) })
  })

const document =
  (path: string, value: Json): Step =>
  (harness) => {
    approved(harness, {
      kind: path.startsWith('/sys/readers/') ? 'policy' : 'identity',
      set: { [path]: value },
    })
    return undefined
  }

const step = fc.oneof(
  { weight: 5, arbitrary: writing },
  {
    weight: 3,
    arbitrary: fc
      .tuple(
        fc.nat(1),
        fc.subarray(globs, { maxLength: 2 }),
        fc.subarray(['alice', 'shop']),
        fc.subarray(['team']),
      )
      .map(([name, some, people, groups]) =>
        document(
          `/sys/readers/r${name}`,
          some.length === 0 ? null : { paths: some, people, groups },
        ),
      ),
  },
  fc
    .constantFrom(...globs.slice(0, 3))
    .map((glob) =>
      document('/sys/people/shop', json(person('shop', { kind: 'service', scope: [glob] }))),
    ),
  fc
    .subarray(['alice', 'bob'], { minLength: 1 })
    .map((members) => document('/sys/groups/team', json(group('team', members)))),
  {
    weight: 3,
    arbitrary: fc.nat(1).map((back): Step => (harness, earlier) => {
      const changeId = earlier.at(-1 - back)
      if (changeId !== undefined) harness.askRollback('alice', changeId)
      return undefined
    }),
  },
)

/** Returns the values that somebody is given and cannot verify. */
async function findUnverifiable(harness: ReceiptHarness): Promise<readonly string[]> {
  const { reads } = harness.machine
  const found: string[] = []
  const entries = [undefined, 'tree' as const].flatMap((viewer) =>
    reads.list('/prod/', { limit: 99 }, viewer),
  )
  for (const changeId of new Set(entries.map((entry) => entry.changeId))) {
    const shown = shownByReceipt(await harness.receiptBytes(changeId))
    for (const reader of [null, 'alice', 'bob', 'shop']) {
      const filter = reads.filterFor(reader)
      const given = entries.filter(
        (entry) => entry.changeId === changeId && filter.sees(entry.path),
      )
      const isShown = shown.every((part) => filter.seesWhole(part))
      for (const entry of given)
        if (!isShown || filter.entry(entry) !== entry) found.push(`${String(reader)} ${entry.path}`)
    }
  }
  return found
}

function clusterAt(level: number): ReceiptHarness {
  const prod = { ...undoable, bake: { for: '15m', overlap: 'allow' } } as const
  return new ReceiptHarness({ prod, groups: [group('team', ['bob'])] }, level)
}

const staysVerifiable = (level: number) =>
  fc.asyncProperty(fc.array(step, { minLength: 14, maxLength: 14 }), async (steps) => {
    const harness = clusterAt(level)
    const earlier: string[] = []
    for (const run of steps) {
      const changeId = run(harness, earlier)
      if (changeId !== undefined && harness.machine.reads.change(changeId)) earlier.push(changeId)
      harness.tick(3 * minute)
      harness.apply(harness.checkpointCommand())
      const found = await findUnverifiable(harness)
      if (found.length > 0) throw new Error(found.join(', '))
    }
  })

await t.test('anybody who sees a value gets it uncut, with its receipt', async (t) => {
  await t.resolves(fc.assert(staysVerifiable(16), { numRuns: casesOf(60) }))
  const before = await fc.check(staysVerifiable(15), { numRuns: 200, endOnFailure: true })
  t.match(String(before.errorInstance), / \/prod\//, 'the same histories stop readers at level 15')
})

await t.test(
  'at level 15, no rollback after a rewrite or a deletion needs the mixed change',
  async (t) => {
    const harness = clusterAt(15)
    harness.activated({ '/prod/c': 1 })
    harness.activated({ '/prod/a/x': 1, '/prod/b/x': 1, '/prod/c': null })
    document('/sys/readers/b', { paths: ['/prod/b/**'], people: [], groups: ['team'] })(harness, [])
    for (const value of [1, 2]) {
      const changeId = harness.activated({ '/prod/a/x': value, '/prod/c': value })
      harness.askRollback('alice', changeId)
      harness.certify()
      t.equal(harness.state(changeId), 'ROLLED_BACK')
      t.strictSame(await findUnverifiable(harness), [])
      t.equal(checkReceipt(await harness.receipt(changeId), harness.trust).verdict, 'valid')
    }
  },
)
