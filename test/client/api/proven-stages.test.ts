/** A watch that believes no node, while changes go out in stages: with the receipts of a real log. */
import t from 'tap'
import type { Reader, Rule, Stage } from '../../../src/core/approval/index.js'
import { Proofs } from '../../../src/client/api/proofs.js'
import { ProvenCursor } from '../../../src/client/api/proven-cursor.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import type { WatchResponse } from '../../../src/wire/index.js'
import { activeEmergency, withEmergencies } from '../../support/state-machine/emergencies.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { approvedBy, replacing } from '../../support/state-machine/replacements.js'
import { undoing } from '../../support/state-machine/required-rollouts.js'

type Batch = Extract<WatchResponse, { kind: 'batch' }>

const prod = {
  bake: { for: '5m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>
const early: Reader = { unit: 'shop-1', labels: [{ name: 'canary', value: 'yes' }] }
const stages: readonly Stage[] = [
  { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
  { share: 100, bake: '5m' },
]

function harnessOf(level = 7): ReceiptHarness {
  const harness = new ReceiptHarness({ ...withEmergencies, prod }, level)
  harness.tick(minute)
  harness.activated({ '/prod/a': 1, '/prod/b': 1 })
  harness.tick(minute)
  harness.tick(10 * minute)
  return harness
}

/** All that the nodes tell this reader from the beginning. */
async function toldTo(harness: ReceiptHarness, reader: Reader | undefined): Promise<Batch[]> {
  const told: Batch[] = []
  for (const batch of harness.machine.writtenSince(0, '/prod/', reader)) {
    const receipt = await harness.receiptBytes(batch.changeId)
    told.push({ kind: 'batch', more: false, ...batch, receipt })
  }
  return told.map((batch, at) => ({ ...batch, more: told[at + 1]?.revision === batch.revision }))
}

function cursorOf(harness: ReceiptHarness): ProvenCursor {
  const genesis = encodeCanonical(harness.genesis as unknown as Json)
  return new ProvenCursor(0, '/prod/', new Proofs({ genesis }))
}

const stories: Readonly<Record<string, (harness: ReceiptHarness, changeId: string) => void>> = {
  'it reaches everybody': (harness) => {
    harness.tick(minute)
    harness.tick(10 * minute)
  },
  'it is taken back before': (harness, changeId) => {
    harness.askRollback('alice', changeId)
  },
  'an emergency writes over a part of it': (harness, changeId) => {
    activeEmergency(harness, { '/prod/a': 9 })
    harness.steer('resume', 'alice', changeId)
    harness.tick(minute)
    harness.tick(10 * minute)
  },
}

for (const [story, tell] of Object.entries(stories)) {
  await t.test(`${story}: each reader can prove all that it is told`, async (t) => {
    const harness = harnessOf()
    const changeId = harness.activated({ '/prod/a': 2, '/prod/b': 2 }, { stages })
    tell(harness, changeId)
    harness.certify()
    for (const reader of [early, undefined]) {
      const cursor = cursorOf(harness)
      const has = new Map<string, Json | undefined>()
      for (const batch of await toldTo(harness, reader)) {
        t.equal(cursor.takes(batch), true, `revision ${batch.revision}`)
        for (const { path, content } of batch.written) {
          has.set(path, 'value' in content ? content.value : undefined)
        }
      }
      for (const [path, value] of has) {
        t.match(harness.machine.reads.get(path, reader)?.content, { value }, path)
      }
    }
  })
}

await t.test('a replacement and its rollback are proven like any other change', async (t) => {
  const harness = harnessOf(16)
  const rollout = harness.activated({ '/prod/a': 2 }, { stages })
  const fix = approvedBy(harness, { ...replacing(harness, rollout), stages }, ['bob', 'carol'])
  harness.tick(minute)
  harness.askRollback('alice', fix)
  harness.certify()
  for (const [reader, values] of [
    [early, [1, 2, 1, 3, 1]],
    [undefined, [1, 1, 1]],
  ] as const) {
    const cursor = cursorOf(harness)
    const told = await toldTo(harness, reader)
    t.same(
      told.map((batch) => [cursor.takes(batch), batch.written[0]?.content]),
      values.map((value) => [true, { kind: 'value', value }]),
    )
  }
})

for (const [level, outcome, values] of [
  [15, 'follows the stage, and readers verify both', [1, 2, 1]],
  [16, 'keeps the stage from beginning', [1, 1]],
] as const) {
  await t.test(
    `level ${level}: a proposed rollback that is due with a stage ${outcome}`,
    async (t) => {
      const harness = harnessOf(level)
      const rollout = harness.activated({ '/prod/a': 2 }, { stages })
      harness.tick()
      const schedule = { notBefore: harness.now + 5 * minute }
      approvedBy(harness, { ...undoing(harness, rollout, { '/prod/a': 1 }), schedule }, [
        'bob',
        'carol',
      ])
      harness.tick(5 * minute)
      harness.certify()
      const cursor = cursorOf(harness)
      const told = await toldTo(harness, undefined)
      t.same(
        told.map((batch) => [cursor.takes(batch), batch.written[0]?.content]),
        values.map((value) => [true, { kind: 'value', value }]),
      )
    },
  )
}

await t.test('a node that leaves out a part of what a stage brings is not believed', async (t) => {
  const harness = harnessOf()
  const changeId = harness.activated({ '/prod/a': 2, '/prod/b': 2 }, { stages })
  stories['it reaches everybody']?.(harness, changeId)
  harness.certify()
  const cursor = cursorOf(harness)
  const [first, last] = await toldTo(harness, undefined)
  if (first === undefined || last === undefined) throw new Error('Too few batches.')
  t.equal(cursor.takes(first), true)
  t.match(cursor.takes({ ...last, written: last.written.slice(1) }), { code: 'UNPROVEN' })
  t.equal(cursor.takes(last), true)
})

await t.test('a node cannot say that a stage began when it did not', async (t) => {
  const harness = harnessOf()
  const changeId = harness.activated({ '/prod/a': 2 }, { stages })
  stories['it reaches everybody']?.(harness, changeId)
  harness.activated({ '/prod/b': 3 })
  const told = await toldTo(harness, undefined)
  const last = told.find((batch) => batch.changeId === changeId)
  if (last === undefined) throw new Error('The change reached nobody.')
  // A client that trusted this revision would wait for later ones, and miss all changes before it.
  const cursor = cursorOf(harness)
  for (const revision of [last.revision + 1, 1_000_000_000]) {
    t.match(cursor.takes({ ...last, revision }), { code: 'UNPROVEN' })
    t.match(cursor.takes({ ...last, revision, at: last.at + minute }), { code: 'UNPROVEN' })
  }
  for (const batch of told) t.equal(cursor.takes(batch), true)
  t.equal(cursor.complete, told.at(-1)?.revision)
})
