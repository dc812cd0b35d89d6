import t from 'tap'
import { logIndex, term, type Entry } from '../../../src/core/raft/index.js'
import { entryIndexOf, entryKey } from '../../../src/server/storage/keys.js'
import {
  chainStart,
  decodeEntry,
  encodeEntry,
  entryDigest,
} from '../../../src/server/storage/record.js'

const entryAt = (index: number): Entry => ({
  index: logIndex(index),
  term: term(2 ** 40 + 3),
  kind: 'command',
  payload: Buffer.from(`command ${index}`),
})

const start = chainStart('ab'.repeat(32))
const first = encodeEntry(entryAt(1), start)
const second = encodeEntry(entryAt(2), first.chain)

function isSecond(value: Buffer, before: Buffer): boolean {
  const decoded = decodeEntry(2, value)
  return decoded.kind === 'ok' && decoded.continues(before)
}

function withEachBitFlipped(bytes: Buffer): readonly Buffer[] {
  return Array.from({ length: 8 * bytes.length }, (_, bit) => {
    const copy = Buffer.from(bytes)
    copy[bit >> 3] = bytes.readUInt8(bit >> 3) ^ (1 << (bit % 8))
    return copy
  })
}

await t.test('an entry is read as written, up to the largest safe index', (t) => {
  for (const index of [1, 2 ** 32, Number.MAX_SAFE_INTEGER]) {
    const entry = entryAt(index)
    const { value, chain } = encodeEntry(entry, start)
    const read = decodeEntry(index, value)
    const expected = [entry, Buffer.from(entryDigest(entry)), chain]
    t.strictSame(read.kind === 'ok' && [read.entry, read.digest, read.chain], expected)
    t.equal(entryIndexOf(entryKey(index)), index)
  }
  t.equal(entryIndexOf(entryKey(1).fill(0xff, 1)), null)
  t.end()
})

await t.test('every bit of an entry and of the chain value before it is checked', (t) => {
  t.ok(isSecond(second.value, first.chain))
  t.ok(isSecond(second.value, first.value), 'the record before stands for its chain value')
  t.notOk(withEachBitFlipped(second.value).some((value) => isSecond(value, first.chain)))
  t.notOk(withEachBitFlipped(first.chain).some((chain) => isSecond(second.value, chain)))
  t.end()
})
