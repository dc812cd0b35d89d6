// @integration
/** A set of receipts proves what its files prove, and nothing else. */
import t from 'tap'
import {
  decodeUnpacked,
  unpackReceipts,
} from '../../../../src/core/audit/receipt/decode-receipt.js'
import {
  checkReceiptFile,
  decodeReceiptFile,
  packReceipts,
  receiptSetMax,
  renderReceipt,
  type NamedReceipt,
  type ReceiptFile,
  type Trust,
} from '../../../../src/core/audit/receipt/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import { encodeCanonical, type Json } from '../../../../src/core/signing/index.js'
import type { Parsed } from '../../../../src/core/signing/parsed.js'
import type { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { companyHarness, forgedLineages, honestLineages, join } from './lineage-cases.js'

interface SetJson {
  receipts: { changeId: string; members: Record<string, number> }[]
  values: Json[]
}

function valueOf<T>(result: Parsed<T>): T {
  if (result.kind === 'refused') throw new Error(result.why)
  return result.value
}

const pack = (receipts: readonly NamedReceipt[]): Uint8Array => atOnce(packReceipts(receipts))

function decodeSet(bytes: Uint8Array): ReadonlyMap<string, ReceiptFile> {
  const receipts = [...valueOf(unpackReceipts(bytes))]
  return new Map(receipts.map(([changeId, json]) => [changeId, valueOf(decodeUnpacked(json))]))
}

async function filesOf(harness: ReceiptHarness, ids: readonly string[]): Promise<NamedReceipt[]> {
  const files: NamedReceipt[] = []
  for (const changeId of ids) files.push({ changeId, file: await harness.receiptBytes(changeId) })
  return files
}

/** The findings are left out, because one of them counts the records. */
function proven(file: ReceiptFile, trust: Trust): unknown {
  const { findings: _findings, ...report } = checkReceiptFile(file, trust)
  return report
}

function edited(set: Uint8Array, edit: (json: SetJson) => void): Uint8Array {
  const json = JSON.parse(new TextDecoder().decode(set)) as SetJson
  edit(json)
  return encodeCanonical(json as unknown as Json)
}

const harness = companyHarness()
const beforeRestore = harness.activated({ '/prod/old': 0 })
join(harness, 'frank', ['operators'])
const values = Array.from({ length: 10 }, (_, n) => harness.activated({ [`/prod/v${n}`]: n }))
const { changeId: byFrank } = harness.carry({ by: 'alice', set: { '/prod/f': 1 } }, [
  'bob',
  'frank',
])
harness.certify()
const ofEarlierState = await filesOf(harness, [beforeRestore])
const large = harness.activated({ '/prod/large': 'x'.repeat(20_000) })
const files = [...ofEarlierState, ...(await filesOf(harness, [...values, byFrank, large]))]

await t.test('each receipt of a set proves what its file proves', async (t) => {
  const set = decodeSet(pack(files))
  t.same(
    [...set.keys()],
    files.map(({ changeId }) => changeId),
  )
  for (const { changeId, file } of files) {
    const report = proven(set.get(changeId)!, harness.trust)
    t.match(report, { verdict: 'valid', change: { changeId } })
    t.same(report, proven(valueOf(decodeReceiptFile(file)), harness.trust))
  }
})

await t.test('lineages, rollbacks and forgeries keep their verdicts', async (t) => {
  const forged = (await forgedLineages()).map(({ receipt }) => receipt)
  // These come from different clusters, which a node's set never does.
  const receipts = [...Object.values(await honestLineages()), ...forged].slice(
    0,
    receiptSetMax.count,
  )
  const named = receipts.map((receipt, at) => ({
    changeId: String(at),
    file: Buffer.from(renderReceipt(receipt)),
  }))
  const set = decodeSet(pack(named))
  const verdicts = new Set<unknown>()
  for (const [at, receipt] of receipts.entries()) {
    const { clusterId } = JSON.parse(Buffer.from(receipt.revision.body).toString()) as {
      clusterId: string
    }
    const trust: Trust = { kind: 'genesis', clusterId }
    const file = { kind: 'receipt', receipt } as const
    t.same(proven(set.get(String(at))!, trust), proven(file, trust))
    verdicts.add(checkReceiptFile(file, trust).verdict)
  }
  t.ok(verdicts.has('valid') && verdicts.size > 1)
})

await t.test('what the receipts share is sent and decoded once', async (t) => {
  const bytes = pack(files)
  t.ok(bytes.length < files.reduce((sum, { file }) => sum + file.length, 0) / 2)
  const receipts = [...decodeSet(bytes).values()].flatMap((file) =>
    file.kind === 'receipt' ? file.receipt : [],
  )
  t.equal(new Set(receipts.map(({ genesis }) => genesis)).size, 1)
  t.equal(new Set(receipts.map(({ state }) => state)).size, 2, 'one for each state')
})

await t.test('a forged record fails every receipt that shares it', async (t) => {
  const bytes = edited(pack(files), ({ receipts, values }) => {
    const { records } = values[receipts.at(-1)!.members['state']!] as {
      records: Record<string, Json>
    }
    records['entry//sys/groups/operators'] = { modRevision: 1 }
  })
  const verdicts = [...decodeSet(bytes).values()].map(
    (file) => checkReceiptFile(file, harness.trust).verdict,
  )
  t.same(verdicts, ['valid', ...files.slice(1).map(() => 'invalid')])
})

await t.test('a receipt cannot borrow the members of another', async (t) => {
  for (const name of ['leaf', 'proof', 'revision', 'approvals', 'state']) {
    const bytes = edited(pack(files), ({ receipts }) => {
      receipts.at(-1)!.members[name] = receipts[0]!.members[name]!
    })
    const set = decodeSet(bytes)
    t.equal(checkReceiptFile(set.get(beforeRestore)!, harness.trust).verdict, 'valid')
    t.not(checkReceiptFile(set.get(large)!, harness.trust).verdict, 'valid', name)
  }
})

await t.test('a malformed set is refused', async (t) => {
  const cases: readonly (readonly [RegExp, (json: SetJson) => void])[] = [
    [/leaf is no object/, ({ receipts }) => (receipts[0]!.members['leaf'] = 1e6)],
    [/leaf is no object/, ({ receipts }) => (receipts[0]!.members['leaf'] = -1)],
    [/has a field more/, ({ receipts }) => (receipts[0]!.members['more'] = 0)],
    [/lacks the field rules/, ({ receipts }) => delete receipts[0]!.members['rules']],
    [/too long/, ({ receipts }) => receipts.push(...receipts, ...receipts)],
  ]
  for (const [why, edit] of cases) {
    t.throws(() => decodeSet(edited(pack(files), edit)), why)
  }
  t.throws(() => decodeSet(files[0]!.file), /the set has a field/, 'a receipt is no set')
  const padded = (length: number) => Buffer.alloc(length, ' ').fill(pack([]), 0, pack([]).length)
  t.equal(decodeSet(padded(receiptSetMax.bytes)).size, 0)
  t.throws(() => decodeSet(padded(receiptSetMax.bytes + 1)), /larger than 2 MiB/)
})

await t.test('values from before a restore travel in a set too', async (t) => {
  harness.restore()
  const after = harness.activated({ '/prod/after': 1 })
  const set = decodeSet(pack(await filesOf(harness, [beforeRestore, after])))
  t.match(
    [...set.values()].map((file) => checkReceiptFile(file, harness.trust)),
    [
      { verdict: 'valid', stood: [{ path: '/prod/old' }] },
      { verdict: 'valid', change: { changeId: after } },
    ],
  )
})
