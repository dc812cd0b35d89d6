/** Whatever is written, and by whomever, each kind of reader can verify it. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { checkReceipt, type Receipt } from '../../../../src/core/audit/receipt/index.js'
import type { JsonObject } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'
import { autopilot } from '../../../support/state-machine/healing-harness.js'
import { healedReceipts, writers, WritersHarness } from '../../../support/state-machine/writers.js'
import { certifiedLie } from './lying-nodes.js'
import { readers } from './readers.js'

for (const [writer, write] of Object.entries(writers)) {
  await t.test(writer, async (t) => {
    const harness = new WritersHarness()
    write(harness)
    harness.certifyByNewest()
    for (const [reader, read] of Object.entries(readers)) await t.resolves(read(harness), reader)
  })
}

await t.test('any order of writers', async (t) => {
  const { restore: _restore, ...inOneEpoch } = writers
  const story = fc.shuffledSubarray(Object.entries(inOneEpoch), { minLength: 3, maxLength: 5 })
  const property = fc.asyncProperty(story, async (steps) => {
    const harness = new WritersHarness()
    for (const [, write] of steps) write(harness)
    harness.certifyByNewest()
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
  harness.certifyByNewest()
  for (const [reader, read] of Object.entries(readers)) await t.resolves(read(harness), reader)
})

await t.test('no first node is left, also after a restore', async (t) => {
  const harness = new WritersHarness()
  for (const epoch of ['founded', 'restored']) {
    if (epoch === 'restored') harness.restore()
    for (const old of harness.voters) {
      const successor = `after-${old}`
      harness.replaceByChanges(old, successor, [
        ...harness.voters.filter((id) => id !== old),
        successor,
      ])
    }
    harness.certifyByNewest()
    for (const [reader, read] of Object.entries(readers))
      await t.resolves(read(harness), `${epoch}: ${reader}`)
  }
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
