/** Receipts as differences: what a server makes, and what a client rebuilds from it. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import fc from 'fast-check'
import t from 'tap'
import { isSameBytes } from '../../../../src/base/bytes.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { ReceiptInflater } from '../../../../src/client/api/inflate.js'
import {
  ReceiptDifferences,
  type NextDifference,
} from '../../../../src/server/api/grpc/receipt-differences.js'
import {
  configMethods,
  differenceBytesMax,
  receiptPieceBytes,
  type WatchResponse,
} from '../../../../src/wire/index.js'
import { casesOf } from '../../../support/property-seed.js'
import { SeededRandom } from '../../../support/random.js'

type Batch = Extract<WatchResponse, { kind: 'batch' }>
type Proof = Pick<Batch, 'receipt' | 'deflatedReceipt' | 'receiptDifference'>

const KiB = 1024
const roomy = 16 * differenceBytesMax

/** Bytes that do not compress, so that any saving comes from the previous receipt. */
function noise(length: number, seed = 1): Uint8Array {
  const random = new SeededRandom(seed)
  return new Uint8Array(length).map(() => random.int(0, 255))
}

const joined = (...parts: readonly Uint8Array[]): Uint8Array => new Uint8Array(Buffer.concat(parts))

async function proofOf(next: NextDifference, receipt: Uint8Array): Promise<Proof> {
  const receiptDifference = await next(receipt)
  return receiptDifference === undefined ? { receipt } : { receiptDifference }
}

/** Returns the receipt that a client has after a batch with this proof came over the wire. */
function received(inflater: ReceiptInflater, proof: Proof): Uint8Array | undefined {
  const { response } = configMethods.watch
  const batch = { kind: 'batch', revision: 1, at: 1, changeId: '', more: false } as const
  const sent = response.encode({ ...batch, written: [], ...proof })
  return (inflater.inflate(response.decode(sent)) as Batch).receipt
}

/** Sends the receipts on one stream, and returns the size of each difference, or `whole`. */
async function sizesOf(
  receipts: readonly Uint8Array[],
  differences = new ReceiptDifferences(roomy),
): Promise<readonly (number | 'whole')[]> {
  const next = differences.forStream()
  const inflater = new ReceiptInflater()
  const sizes: (number | 'whole')[] = []
  for (const receipt of receipts) {
    const proof = await proofOf(next, receipt)
    if (!isSameBytes(receipt, received(inflater, proof))) throw new Error('other bytes arrived')
    sizes.push(proof.receiptDifference ? joined(...proof.receiptDifference).length : 'whole')
  }
  return sizes
}

const formsOf = (sizes: readonly (number | 'whole')[]): string =>
  sizes.map((size) => (size === 'whole' ? size : 'difference')).join(' ')

await t.test('a difference has little more than what is new, wherever that is', async (t) => {
  const before = noise(100 * KiB)
  const news = noise(2 * KiB, 2)
  const middle = 50 * KiB
  const cases: readonly (readonly [string, Uint8Array])[] = [
    ['at the start', joined(news, before)],
    ['in the middle', joined(before.subarray(0, middle), news, before.subarray(middle))],
    ['at the end', joined(before, news)],
    ['in place of a longer start', joined(news, before.subarray(9 * KiB))],
  ]
  for (const [where, after] of cases) {
    const [, size] = await sizesOf([before, after])
    t.ok(Number(size) < 2 * news.length, `${where}: ${size} bytes`)
  }
})

await t.test('the pieces are what config.proto says', async (t) => {
  const previous = noise(30 * KiB)
  const receipt = joined(previous.subarray(7 * KiB), previous, noise(1))
  const next = new ReceiptDifferences(roomy).forStream()
  await next(previous)
  const pieces = (await next(receipt)) ?? []
  const dictionaries = [
    previous.subarray(0, 24 * KiB),
    previous.subarray(8 * KiB),
    previous.subarray(24 * KiB),
    new Uint8Array(),
  ]
  const inflated = dictionaries.map((dictionary, place) =>
    inflateRawSync(pieces[place] ?? '', { dictionary }),
  )
  t.same(
    inflated.map(({ length }) => length),
    [16 * KiB, 16 * KiB, 16 * KiB, 5 * KiB + 1],
  )
  t.ok(isSameBytes(receipt, joined(...inflated)))
})

await t.test('any series of receipts arrives unchanged, however little is kept', async (t) => {
  const source = noise(80 * KiB)
  const length = fc.oneof(
    fc.integer({ min: 1, max: 40 * KiB }),
    fc.constantFrom(receiptPieceBytes - 1, receiptPieceBytes, receiptPieceBytes + 1),
  )
  const part = fc.tuple(fc.nat(40 * KiB), length).map(([at, n]) => source.subarray(at, at + n))
  const receipt = fc.array(part, { minLength: 1, maxLength: 3 }).map((parts) => joined(...parts))
  const series = fc.array(receipt, { maxLength: 6 })
  const property = fc.asyncProperty(series, fc.nat(300 * KiB), async (receipts, bytesMax) => {
    const differences = new ReceiptDifferences(bytesMax)
    const streams = [receipts, receipts.toReversed(), receipts.slice(1)]
    await Promise.all(streams.map((stream) => sizesOf(stream, differences)))
  })
  await t.resolves(fc.assert(property, { numRuns: casesOf(90) }))
})

await t.test('a receipt above the limit goes whole, and so does the next', async (t) => {
  const small = new Uint8Array(1)
  const largest = new Uint8Array(differenceBytesMax)
  const larger = new Uint8Array(differenceBytesMax + 1)
  t.equal(formsOf(await sizesOf([small, largest, small])), 'whole difference difference')
  t.equal(formsOf(await sizesOf([small, larger, small, small])), 'whole whole whole difference')
})

await t.test('streams share a difference only if they had the same receipt', async (t) => {
  const differences = new ReceiptDifferences(roomy)
  const secret = noise(KiB, 1)
  const open = noise(KiB, 2)
  const receipt = joined(secret, open)
  const after = (previous: Uint8Array): ReturnType<NextDifference> => {
    const next = differences.forStream()
    t.equal(next(previous), undefined, 'the first is whole, whatever other streams had')
    return next(receipt.slice())
  }
  t.equal(await after(secret), await after(secret.slice()))
  const inflater = new ReceiptInflater()
  received(inflater, { receipt: open })
  t.same(received(inflater, { receiptDifference: (await after(open)) ?? [] }), receipt)
})

await t.test('a stream whose receipt was dropped gets the next one whole', async (t) => {
  const differences = new ReceiptDifferences(2 * KiB)
  const idle = differences.forStream()
  await idle(noise(KiB))
  const busy = [2, 3, 4, 5].map((seed) => noise(KiB, seed))
  t.equal(formsOf(await sizesOf(busy, differences)), 'whole difference difference difference')
  t.equal(idle(noise(KiB, 6)), undefined)
  t.ok(await idle(noise(KiB, 7)))
})

await t.test('a client keeps the last receipt, in whatever form it came', async (t) => {
  const receipt = noise(KiB)
  const next = new ReceiptDifferences(roomy).forStream()
  await next(receipt)
  const again = await proofOf(next, receipt)
  const inflater = new ReceiptInflater()
  received(inflater, { deflatedReceipt: deflateRawSync(receipt) })
  t.equal(received(inflater, {}), undefined, 'a skipped change has none')
  received(inflater, again)?.fill(0)
  t.same(received(inflater, again), receipt, 'and its caller cannot spoil it')
})

await t.test('a malformed difference is refused', async (t) => {
  const full = deflateRawSync(Buffer.alloc(receiptPieceBytes))
  const tooMany = Array.from({ length: differenceBytesMax / receiptPieceBytes + 1 }, () => full)
  const cases: readonly (readonly [string, number | null, readonly Uint8Array[]])[] = [
    ['the first of a stream', null, [full]],
    ['after a receipt above the limit', differenceBytesMax + 1, [full]],
    ['not DEFLATE', 1, [Uint8Array.of(255)]],
    ['an empty piece', 1, [new Uint8Array()]],
    ['a piece that is cut off', 1, [full.subarray(0, -2)]],
    ['a piece that is too long', 1, [deflateRawSync(Buffer.alloc(receiptPieceBytes + 1))]],
    ['too many pieces', 1, tooMany],
    ['more than was sent', 1, [deflateRawSync(noise(KiB), { dictionary: noise(KiB) })]],
  ]
  for (const [name, previousBytes, receiptDifference] of cases) {
    const inflater = new ReceiptInflater()
    if (previousBytes !== null) received(inflater, { receipt: new Uint8Array(previousBytes) })
    t.throws(() => received(inflater, { receiptDifference }), { code: 'UNPROVEN' }, name)
  }
  t.throws(() => received(new ReceiptInflater(), { deflatedReceipt: Uint8Array.of(255) }), {
    code: 'UNPROVEN',
  })

  const pieces = fc.array(fc.uint8Array({ maxLength: 40 }), { minLength: 1, maxLength: 3 })
  const property = fc.property(pieces, (receiptDifference) => {
    const inflater = new ReceiptInflater()
    received(inflater, { receipt: noise(100) })
    try {
      return (received(inflater, { receiptDifference })?.length ?? 0) <= differenceBytesMax
    } catch (error) {
      return CountersignError.from(error).code === 'UNPROVEN'
    }
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: casesOf(900) }), 'random bytes')
})
