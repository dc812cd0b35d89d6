// @integration
/** Changes with more paths than a leaf can hold. */
import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import { leafBytesMax } from '../../../src/core/audit/limits.js'
import { checkReceipt } from '../../../src/core/audit/receipt/index.js'
import { paced } from '../../../src/base/pacing.js'
import { PeriodWrites } from '../../../src/tasks/evidence/period-writes.js'
import { RowMaker } from '../../../src/tasks/evidence/rows.js'
import { replaceStore, sourceIn } from '../../../src/server/node/recovery/fill-store.js'
import { LogReplay, openMachine, type Machine } from '../../../src/domain/queries/index.js'
import {
  canonicalText,
  toHex,
  detachedDigest,
  encodeDetached,
  verifyStrict,
} from '../../../src/core/signing/index.js'
import type { StoreWrite } from '../../../src/server/storage/index.js'
import { MemoryStateDisk } from '../../support/memory-stores.js'
import {
  bringFields,
  documentOf,
  follow,
  proofOf,
  usHarness,
} from '../../support/state-machine/federation.js'
import { group, json, minute, outcome } from '../../support/state-machine/harness.js'
import { manySettings } from '../../support/state-machine/many-settings.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { undoable } from '../../support/state-machine/required-rollouts.js'
import { approvers, plan, stagedHarness } from '../../support/state-machine/staged-changes.js'

/** These logs are too large to keep as files. Like those of recorded logs, their digests never change. */
const digests = {
  limits: '4dd84f77ae266367c8b9a175d23c219c035f5e3c3e9862bcf2d035636610281e',
  budget: '0dd57374d3e1746aed851f0c60616abe491857b5ed35c2047f18622653334e1a',
}

function begun(level = 15): ReceiptHarness {
  const harness = new ReceiptHarness({ prod: undoable }, level)
  harness.tick(minute)
  return harness
}

await t.test(
  'only settings can be a large change, from level 15 and up to the limits',
  async (t) => {
    const old = begun(14)
    const harness = begun()
    const proposed = (set: object, on = harness) =>
      outcome(on.propose({ by: 'alice', set: { ...set } }))
    t.equal(proposed(manySettings(257, 1), old), 'TOO_LARGE')
    t.equal(proposed(manySettings(limits.largeOpsMax, 1)), 'OPEN')
    t.equal(proposed(manySettings(limits.largeOpsMax + 1, 1)), 'BODY_INVALID')
    t.equal(proposed({ '/prod/a': 'x'.repeat(limits.largeBodyBytesMax) }), 'TOO_LARGE')
    const members = Array.from({ length: 900 }, (_, n) => String(n).padStart(60, 'a')).sort()
    t.equal(proposed({ '/sys/groups/all': json(group('all', members)) }), 'TOO_LARGE')
    const withParts = (count: number): string => {
      const parts = Array.from({ length: count }, (_, n) => encodeDetached(n, '11'.repeat(16)))
      const ops = parts.map(
        ({ digest, size }, n) =>
          ({ action: 'put', path: `/prod/${1000 + n}`, detached: { digest, size } }) as const,
      )
      return outcome(
        harness.propose({ by: 'alice', ops, detached: parts.map(({ bytes }) => bytes) }),
      )
    }
    t.same([220, limits.largePartsMax, limits.largePartsMax + 1].map(withParts), [
      'OPEN',
      'OPEN',
      'BODY_INVALID',
    ])
    t.ok(harness.leaves.every(({ bytes }) => bytes.length <= leafBytesMax))
    t.equal(harness.machine.status().stateDigest, digests.limits)
  },
)

await t.test(
  'a node that works in steps shows the old state until it has the same new one',
  async (t) => {
    const harness = stagedHarness(15)
    const store = new MemoryStateDisk().open()
    let point = { index: harness.index, term: 1, digest: harness.machine.recomputeDigest() }
    await replaceStore(store, [[...harness.machine.records()]], point)
    const start = (): Machine =>
      openMachine(harness.genesis, harness.clusterId, {
        source: sourceIn(store),
        digest: point.digest,
        cacheShare: 0.1,
      })!
    const logged = harness.log.length
    const leaves = harness.leaves.length

    harness.carry({ by: 'alice', set: manySettings(400, 1) }, approvers)
    harness.tick(minute)
    harness.tick(20 * minute)
    const set = manySettings(500, 2)
    const rival = harness.propose({ by: 'bob', set: manySettings(300, 3) })
    const { changeId } = harness.carry({ by: 'alice', set, stages: plan }, approvers)
    harness.tick(minute)
    harness.tick(6 * minute)
    for (const detector of ['detector-1', 'detector-2']) harness.detect(detector, changeId)
    t.same([harness.state(changeId), harness.state(rival.changeId)], ['ROLLED_BACK', 'STALE'])
    t.same(
      Object.keys(set).flatMap((path) => harness.value(path) ?? []),
      Object.values(manySettings(400, 1)),
    )

    let machine = start()
    let unstored: readonly StoreWrite[] = []
    const save = async (): Promise<void> => {
      const { writes, saved } = machine.unsaved()
      await store.write([...unstored, ...writes], point)
      unstored = []
      saved()
    }
    const shown = (): string =>
      canonicalText(
        json([
          machine.status().stateDigest,
          toHex(machine.audit()!.post),
          machine.reads.list('/prod/shop/', { limit: 2 }),
        ]),
      )
    const made: Uint8Array[] = []
    let stepsMax = 0
    for (const command of harness.log.slice(logged)) {
      const entry = { index: point.index + 1, term: 1, command: command! }
      const seen = new Set([shown()])
      const steps = paced(() => machine.apply(entry, verifyStrict))
      let step = steps.next()
      for (let count = 1; step.done !== true; step = steps.next(), count++) {
        seen.add(shown())
        if (count % 20 === 0) await save()
        stepsMax = Math.max(stepsMax, count)
      }
      t.equal(seen.size, 1)
      point = { ...point, index: entry.index, digest: step.value.digest }
      unstored = [...unstored, ...step.value.writes]
      made.push(...step.value.leaves.map(({ bytes }) => bytes))
    }
    t.ok(stepsMax > 20)
    t.ok(
      Buffer.concat(made).equals(
        Buffer.concat(harness.leaves.slice(leaves).map(({ bytes }) => bytes)),
      ),
    )
    await save()
    machine = start()
    t.equal(machine.recomputeDigest(), harness.machine.recomputeDigest())
    t.equal(point.digest, harness.machine.recomputeDigest())
  },
)

await t.test('its rollback has a receipt, is listed as evidence and can be replayed', async (t) => {
  const harness = begun()
  const changeId = harness.activated(manySettings(500, 1))
  harness.askRollback('alice', changeId)
  harness.certify()
  const receipt = await harness.receipt(changeId)
  t.match(receipt.takenBack?.leaf, { body: { unlisted: { count: 500, under: '/prod/shop/' } } })
  t.equal(checkReceipt(receipt, harness.trust).change?.takenBack?.written.length, 500)

  const listedUnder = (prefix: string): number[] => {
    const period = new PeriodWrites({ since: 0, until: null, prefix })
    for (const [at, leaf] of harness.fields.entries()) period.add(leaf, at, () => '')
    return period.writes.map((write) => new RowMaker().rowOf(write, receipt).paths.length)
  }
  t.same(['/prod/', '/prod/shop/component_1/', '/prod/mail/'].map(listedUnder), [
    [500, 500],
    [500, 500],
    [],
  ])

  const { genesis, clusterId, leaves } = harness
  const part = (digest: string) =>
    leaves.flatMap(({ parts }) => parts).find((each) => detachedDigest(each) === digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  t.same(
    leaves.flatMap(({ bytes }) => replay.take(bytes) ?? []),
    [],
  )
})

await t.test('another cluster takes it with its proof, if it is at level 15 too', async (t) => {
  const eu = begun()
  const proof = await proofOf(eu, eu.activated(manySettings(2000, 1)))
  const outcomes = [15, 14].map((level) => {
    const us = usHarness({}, level)
    follow(us, documentOf(eu))
    return outcome(us.propose(bringFields({ eu, us }, proof)))
  })
  t.same(outcomes, ['OPEN', 'TOO_LARGE'])
})

await t.test("one person's large open changes have a budget of bytes", async (t) => {
  const harness = begun()
  const set = { '/prod/a': 'x'.repeat(limits.largeBodyBytesMax - 2000) }
  const all = Array.from({ length: 17 }, () => harness.propose({ by: 'alice', set }))
  t.same(all.slice(-2).map(outcome), ['OPEN', 'QUOTA_EXCEEDED'])
  t.equal(outcome(harness.propose({ by: 'bob', set })), 'OPEN')
  const small = harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  const revised = (changeId: string) => outcome(harness.revise(changeId, { by: 'alice', set }))
  t.same([small.changeId, all[0]!.changeId].map(revised), ['QUOTA_EXCEEDED', 'OPEN'])
  harness.carry({ by: 'bob', set: { '/prod/a': 1 } }, ['alice', 'carol'])
  t.equal(outcome(harness.propose({ by: 'alice', set })), 'OPEN', 'closed changes free it')
  t.equal(harness.machine.status().stateDigest, digests.budget)
})
