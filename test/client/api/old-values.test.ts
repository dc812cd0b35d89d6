/** Every honest way in which a value comes to be has a proof, or says why it has none. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import {
  createWriteCheck,
  verifyOldValues,
  type OldValueSource,
} from '../../../src/client/api/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { minute } from '../../support/state-machine/harness.js'

function sourceOf(harness: ReceiptHarness, asked: string[] = []): OldValueSource {
  const genesis = encodeCanonical(harness.genesis as unknown as Json)
  const check = createWriteCheck({ genesis, restores: harness.restores })
  // A harness makes one receipt at a time.
  let receipt = Promise.resolve<Uint8Array | null>(null)
  const receiptOf = (changeId: string) =>
    (receipt = receipt.then(() => (changeId === '' ? null : harness.receiptBytes(changeId))))
  return {
    history: (path, page) =>
      Promise.resolve({
        value: harness.machine.reads.history(path, { ...page, limit: 1 }),
        revision: 0,
      }),
    async unconfirmed(changeId, writes) {
      asked.push(changeId)
      return check(await receiptOf(changeId), writes)
    },
  }
}

/** Of a change that deletes these paths: the old values, or why they are not verified. */
async function oldValues(
  harness: ReceiptHarness,
  paths: readonly string[],
  source = sourceOf(harness),
) {
  const base = paths.map((path) => ({
    path,
    modRevision: harness.machine.reads.get(path, 'tree')?.modRevision ?? 0,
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
    const harness = new ReceiptHarness({ prod: { bake: { for: '15m' }, rollback } }, 5)
    harness.tick(minute)
    harness.activated({ '/prod/a': 1, '/prod/b': 2 })
    harness.tick(minute)
    harness.tick(20 * minute)
    harness.askRollback('bob', harness.activated({ '/prod/b': 3 }))
    harness.certify()
    const paths = ['/sys/people/bob', '/prod/a', '/prod/b', '/prod/none']
    t.match(await oldValues(harness, paths), [{ id: 'bob' }, 1, 2, null])
    harness.restore()
    t.match(await oldValues(harness, paths), [{ id: 'bob' }, 1, 2, null])
    harness.restores.length = 0
    t.match(
      await oldValues(harness, ['/prod/a']),
      [/is not accepted/],
      'unless nobody has named it',
    )
  },
)

await t.test('a value from before the audit log says so', async (t) => {
  const harness = new ReceiptHarness({}, 2)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, ['bob', 'carol'])
  t.match(await oldValues(harness, ['/prod/a']), [/before the audit log began \(FEATURE_LEVEL\)/])
})

await t.test(
  'one receipt for each writer, and few calls to a node that cannot answer',
  async (t) => {
    const harness = new ReceiptHarness()
    harness.tick(minute)
    const paths = Array.from({ length: 256 }, (_, at) => `/prod/p${String(at).padStart(3, '0')}`)
    for (let from = 0; from < 256; from += 16) {
      harness.activated(Object.fromEntries(paths.slice(from, from + 16).map((path) => [path, 7])))
    }
    const asked: string[] = []
    const source = sourceOf(harness, asked)
    t.same(new Set(await oldValues(harness, paths, source)), new Set([7]))
    t.equal(asked.length, 16)
    let calls = 0
    const unconfirmed = (): Promise<never> => {
      calls += 1
      return Promise.reject(new CountersignError('NOT_CERTIFIED', 'All of it is unchanged.'))
    }
    const reasons = new Set(await oldValues(harness, paths, { ...source, unconfirmed }))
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
    const harness = new ReceiptHarness()
    harness.tick(minute)
    const paths = Array.from({ length: 12 }, (_, at) => `/prod/p${10 + at}`)
    const [first] = paths.map((path) => harness.activated({ [path]: 7 }))
    const source = sourceOf(harness)
    const unconfirmed: OldValueSource['unconfirmed'] = (changeId, writes) =>
      changeId === first
        ? Promise.reject(new CountersignError('NOT_CERTIFIED', 'Not yet.'))
        : source.unconfirmed(changeId, writes)
    const [missing, ...others] = await oldValues(harness, paths, { ...source, unconfirmed })
    t.match(missing, 'NOT_CERTIFIED')
    t.same(new Set(others), new Set([7]))
  },
)
