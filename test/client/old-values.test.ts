/** Every honest way in which a value comes to be has a proof, or says why it has none. */
import t from 'tap'
import { CountersignError } from '../../src/base/errors.js'
import { createWriteCheck, verifyOldValues, type OldValueSource } from '../../src/client/index.js'
import { encodeCanonical, type Json } from '../../src/signing/index.js'
import { ReceiptWorld } from '../support/state-machine/receipt-harness.js'
import { minute } from '../support/state-machine/harness.js'

function sourceOf(world: ReceiptWorld, asked: string[] = []): OldValueSource {
  const genesis = encodeCanonical(world.genesis as unknown as Json)
  const check = createWriteCheck({ genesis, restores: world.restores })
  // A world makes one receipt at a time.
  let receipt = Promise.resolve<Uint8Array | null>(null)
  const receiptOf = (changeId: string) =>
    (receipt = receipt.then(() => (changeId === '' ? null : world.receiptBytes(changeId))))
  return {
    history: (path, page) =>
      Promise.resolve({
        value: world.machine.reads.history(path, { ...page, limit: 1 }),
        revision: 0,
      }),
    async unconfirmed(changeId, writes) {
      asked.push(changeId)
      return check(await receiptOf(changeId), writes)
    },
  }
}

/** Of a change that deletes these paths: the old values, or why they are not verified. */
async function oldValues(world: ReceiptWorld, paths: readonly string[], source = sourceOf(world)) {
  const base = paths.map((path) => ({
    path,
    modRevision: world.machine.reads.get(path, 'tree')?.modRevision ?? 0,
  }))
  const diff = await verifyOldValues({ diff: base, base }, source)
  return diff.map(
    ({ before, unverified }) => unverified ?? (before && 'value' in before ? before.value : null),
  )
}

await t.test(
  'values of genesis, of a change and of a rollback are proven, also after a restore',
  async (t) => {
    const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
    const world = new ReceiptWorld({ prod: { bake: { for: '15m' }, rollback } }, 5)
    world.tick(minute)
    world.activated({ '/prod/a': 1, '/prod/b': 2 })
    world.tick(minute)
    world.tick(20 * minute)
    world.askBack('bob', world.activated({ '/prod/b': 3 }))
    world.certify()
    const paths = ['/sys/people/bob', '/prod/a', '/prod/b', '/prod/none']
    t.match(await oldValues(world, paths), [{ id: 'bob' }, 1, 2, null])
    world.restore()
    t.match(await oldValues(world, paths), [{ id: 'bob' }, 1, 2, null])
    world.restores.length = 0
    t.match(await oldValues(world, ['/prod/a']), [/is not accepted/], 'unless nobody has named it')
  },
)

await t.test('a value from before the audit log says so', async (t) => {
  const world = new ReceiptWorld({}, 2)
  world.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['bob', 'carol'])
  t.match(await oldValues(world, ['/prod/a']), [/before the audit log began \(FEATURE_LEVEL\)/])
})

await t.test(
  'one receipt for each writer, and few calls to a node that cannot answer',
  async (t) => {
    const world = new ReceiptWorld()
    world.tick(minute)
    const paths = Array.from({ length: 256 }, (_, at) => `/prod/p${String(at).padStart(3, '0')}`)
    for (let from = 0; from < 256; from += 16) {
      world.activated(Object.fromEntries(paths.slice(from, from + 16).map((path) => [path, 7])))
    }
    const asked: string[] = []
    const source = sourceOf(world, asked)
    t.same(new Set(await oldValues(world, paths, source)), new Set([7]))
    t.equal(asked.length, 16)
    let calls = 0
    const unconfirmed = (): Promise<never> => {
      calls += 1
      return Promise.reject(new CountersignError('NOT_CERTIFIED', 'All of it is unchanged.'))
    }
    const reasons = new Set(await oldValues(world, paths, { ...source, unconfirmed }))
    t.same(
      [...reasons],
      ['the nodes have not certified it yet. Try again in a moment (NOT_CERTIFIED)'],
    )
    t.equal(calls, 8)
  },
)

await t.test(
  'one proof that cannot be had does not keep the others from being checked',
  async (t) => {
    const world = new ReceiptWorld()
    world.tick(minute)
    const paths = Array.from({ length: 12 }, (_, at) => `/prod/p${10 + at}`)
    const [first] = paths.map((path) => world.activated({ [path]: 7 }))
    const source = sourceOf(world)
    const unconfirmed: OldValueSource['unconfirmed'] = (changeId, writes) =>
      changeId === first
        ? Promise.reject(new CountersignError('NOT_CERTIFIED', 'Not yet.'))
        : source.unconfirmed(changeId, writes)
    const [missing, ...others] = await oldValues(world, paths, { ...source, unconfirmed })
    t.match(missing, 'NOT_CERTIFIED')
    t.same(new Set(others), new Set([7]))
  },
)
