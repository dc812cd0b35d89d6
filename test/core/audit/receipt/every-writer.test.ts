/** Whatever is written, and by whomever, each kind of reader can verify it. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { Proofs } from '../../../../src/client/api/proofs.js'
import { ProvenCursor } from '../../../../src/client/api/proven-cursor.js'
import { ProvenReads } from '../../../../src/client/api/proven-reads.js'
import { epochStartIndex } from '../../../../src/core/approval/index.js'
import {
  checkReceipt,
  provenSigners,
  type Receipt,
} from '../../../../src/core/audit/receipt/index.js'
import { encodeCanonical, type Json, type JsonObject } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'
import { autopilot } from '../../../support/state-machine/healing-harness.js'
import { healedReceipts, writers, WritersHarness } from '../../../support/state-machine/writers.js'
import { certifiedLie } from './lying-nodes.js'

const proofsOf = ({ genesis, restores }: WritersHarness): Proofs =>
  new Proofs({ genesis: encodeCanonical(genesis as unknown as Json), restores })

const readers: Readonly<Record<string, (harness: WritersHarness) => Promise<void>>> = {
  async 'a watch, as of a replica or an edge'(harness) {
    const after = Math.max(1, epochStartIndex(harness.index))
    const cursor = new ProvenCursor(after, '/', proofsOf(harness))
    const batches = [...harness.machine.writtenSince(after, '/')]
    for (const [at, batch] of batches.entries()) {
      const more = batches[at + 1]?.revision === batch.revision
      const receipt = await harness.receiptBytes(batch.changeId)
      assert.equal(cursor.takes({ kind: 'batch', more, ...batch, receipt }), true)
    }
  },
  async 'a list, as at the start of a replica or a backup'(harness) {
    const value = harness.machine.reads.list('/', { limit: 1000 })
    const reads = new ProvenReads({
      reads: {
        get: () => assert.fail('a list needs no single entry'),
        list: () => Promise.resolve({ value, revision: harness.index }),
        receipts: async ([changeId]) => ({ receipt: await harness.receiptBytes(changeId) }),
        isRetryable: () => false,
      },
      proofs: proofsOf(harness),
      addressesNow: () => [],
      deadlineMs: Infinity,
    })
    assert.deepEqual((await reads.list('/', {})).value, value)
  },
  async 'a follower of the nodes, as a monitor or a courier'(harness) {
    const receipt = await harness.receipt(harness.activated({ '/prod/last': harness.index }))
    assert.equal(checkReceipt(receipt, harness.trust).verdict, 'valid')
    const signers = provenSigners(receipt, harness.trust)
    assert.deepEqual([...(signers?.witnesses.keys() ?? [])].sort(), harness.voters.toSorted())
  },
}

for (const [writer, write] of Object.entries(writers)) {
  await t.test(writer, async (t) => {
    const harness = new WritersHarness()
    write(harness)
    harness.certify()
    for (const [reader, read] of Object.entries(readers)) await t.resolves(read(harness), reader)
  })
}

await t.test('any order of writers', async (t) => {
  const { restore: _restore, ...inOneEpoch } = writers
  const story = fc.shuffledSubarray(Object.entries(inOneEpoch), { minLength: 3, maxLength: 5 })
  const property = fc.asyncProperty(story, async (steps) => {
    const harness = new WritersHarness()
    for (const [, write] of steps) write(harness)
    harness.certify()
    for (const read of Object.values(readers)) await read(harness)
  })
  await t.resolves(fc.assert(property, { numRuns: 8 }))
})

await t.test('two replacements in a row, also at the level of 0.6', async (t) => {
  const harness = new WritersHarness(18)
  harness.setAutopilot({ ...autopilot, standby: ['standby-1', 'standby-2'] })
  harness.replaceNode()
  harness.tick(3_600_000)
  harness.replaceNode()
  for (const [reader, read] of Object.entries(readers)) await t.resolves(read(harness), reader)
})

await t.test('nodes cannot pass other writes off as those of detectors', async (t) => {
  const receipts = await healedReceipts()
  const { trust } = new WritersHarness()
  const pathsIn = (receipt: Receipt, path: string): readonly string[] => {
    const { changeId, index } = receipt.leaf['body'] as { changeId: string; index: number }
    const content = { kind: 'value', value: 1 }
    const record = {
      changeId,
      path,
      content,
      at: 1,
      modRevision: index + 99,
      previousModRevision: 0,
    }
    const records = { [`write/${path}@invented`]: record }
    const { change } = checkReceipt(certifiedLie({ ...receipt, members: [] }, { records }), trust)
    const invented = change?.byDetectors?.find((one) => one.index === index + 99)
    assert.notEqual(change, null)
    return invented?.written.map((one) => one.path) ?? []
  }
  t.strictSame(pathsIn(receipts.autopilot, '/sys/cluster/isolated'), ['/sys/cluster/isolated'])
  for (const path of ['/prod/limit', '/sys/people/mallory', '/sys/cluster/autopilot'])
    t.strictSame(pathsIn(receipts.autopilot, path), [], path)
  const { changeId } = receipts.healed.leaf['body'] as { changeId: string }
  for (const path of ['/sys/cluster/isolated', '/sys/nodes/x', `/sys/freezes/detected-${changeId}`])
    t.strictSame(pathsIn(receipts.healed, path), [], path)
})

await t.test('a replacement needs a change that has set the autopilot', async (t) => {
  const { healed } = await healedReceipts()
  const [step] = healed.members
  assert.ok(step)
  const { changeId, contentDigest } = healed.leaf['body'] as JsonObject
  const body = { ...(step.leaf['body'] as JsonObject), changeId, contentDigest } as JsonObject
  const members = [{ ...step, revision: healed.revision, leaf: { ...step.leaf, body } }]
  const { findings } = checkReceipt({ ...healed, members }, new WritersHarness().trust)
  t.match(
    findings.find((one) => one.step === 'members'),
    { verdict: 'invalid', found: /no approved autopilot/ },
  )
})
