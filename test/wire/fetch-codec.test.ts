import fc from 'fast-check'
import t from 'tap'
import { CountersignError } from '../../src/base/errors.js'
import { logIndex, term } from '../../src/core/raft/index.js'
import {
  decodeFetchAnswer,
  decodeFetchRequest,
  encodeFetchAnswer,
  encodeFetchRequest,
  fetchedPartBytesMax,
  type FetchAnswer,
  type Hello,
  type FetchQuery,
} from '../../src/wire/index.js'
import { hostileBytes, record, snapshotMeta } from './arbitraries.js'
import '../support/property-seed.js'

const hello: Hello = {
  clusterId: 'c1'.repeat(32),
  nodeId: 'node-1',
  incarnation: '00'.repeat(16),
  protocolMin: 1,
  protocolMax: 1,
  featureLevelMax: 2,
  clientAddress: 'a:1',
  peerAddress: 'a:2',
}
const kind = <const K extends string>(name: K): fc.Arbitrary<K> => fc.constant(name)
const bytes = fc.uint8Array({ maxLength: 64 }).map((array) => new Uint8Array(array))
const hex = fc.constantFrom('ab'.repeat(32), '')

const wanted: fc.Arbitrary<FetchQuery> = fc.oneof(
  record({ kind: kind('snapshot'), index: fc.maxSafeNat(), offset: fc.maxSafeNat() }),
  record({
    kind: kind('snapshot'),
    index: fc.nat(),
    offset: fc.nat(),
    minIndex: fc.integer({ min: 1 }),
  }),
  fc.tuple(fc.integer({ min: 1, max: 2 ** 40 }), fc.nat(1000)).map(([from, more]) => ({
    kind: 'entries' as const,
    from: logIndex(from),
    to: logIndex(from + more),
  })),
  record({
    kind: kind('holding'),
    index: fc.maxSafeNat().map(logIndex),
    term: fc.option(fc.integer({ min: 1, max: 2 ** 40 }).map(term)),
  }),
  fc
    .tuple(fc.nat(), fc.integer({ min: 1, max: 1000 }))
    .map(([from, more]) => ({ kind: 'leaves' as const, from, size: from + more })),
  record({ kind: kind('tree'), size: fc.maxSafeNat() }),
  record({ kind: kind('settings'), signature: bytes }),
)
const some = fc.uint8Array({ minLength: 1, maxLength: 64 }).map((array) => new Uint8Array(array))
const path = fc.array(
  fc.uint8Array({ minLength: 32, maxLength: 32 }).map((array) => new Uint8Array(array)),
  { maxLength: 64 },
)
const proved = record({ bytes, inclusion: path })

const answer: fc.Arbitrary<FetchAnswer> = fc.oneof(
  fc.constant({ kind: 'hello' as const, hello }),
  fc
    .tuple(
      snapshotMeta,
      record({
        clusterId: hex,
        chain: hex,
        stateDigest: hex,
        size: fc.maxSafeNat(),
        digest: hex,
      }),
    )
    .map(([meta, rest]) => ({ kind: 'snapshot' as const, snapshot: { ...meta, ...rest } })),
  record({ kind: kind('part'), part: bytes }),
  record({
    kind: kind('entry'),
    entry: record({
      index: fc.maxSafeNat().map(logIndex),
      term: fc.maxSafeNat().map(term),
      kind: fc.constantFrom('noop', 'command', 'configuration'),
      payload: bytes,
    }),
  }),
  record({ kind: kind('holding'), holding: fc.constantFrom('held', 'never', 'unknown') }),
  record({ kind: kind('leaf'), leaf: record({ bytes, parts: fc.array(bytes) }) }),
  record({
    kind: kind('leafHashes'),
    hashes: fc.integer({ min: 1, max: 256 }).map((width) => new Uint8Array(width * 32).fill(width)),
  }),
  record({ kind: kind('leavesProof'), path }),
  record({
    kind: kind('tree'),
    tree: fc.option(
      record({
        root: some,
        last: proved,
        certified: fc.option(record({ note: bytes, last: proved, consistency: path })),
      }),
    ),
  }),
)

await t.test('what is wanted and what is answered survive the wire', (t) => {
  fc.assert(
    fc.property(wanted, (wish) => {
      const request = decodeFetchRequest(encodeFetchRequest({ hello, wanted: wish }))
      t.strictSame(request, { hello, wanted: wish })
    }),
    { numRuns: 50 },
  )
  fc.assert(
    fc.property(answer, (given) => {
      t.strictSame(decodeFetchAnswer(encodeFetchAnswer(given)), given)
    }),
    { numRuns: 50 },
  )
  t.end()
})

await t.test('hostile bytes are refused with our own code', (t) => {
  const good = fc.oneof(
    wanted.map((wish) => new Uint8Array(encodeFetchRequest({ hello, wanted: wish }))),
    answer.map((given) => new Uint8Array(encodeFetchAnswer(given))),
  )
  fc.assert(
    fc.property(hostileBytes(good), (hostile) => {
      for (const decode of [decodeFetchRequest, decodeFetchAnswer]) {
        try {
          decode(hostile)
        } catch (error) {
          if (!(error instanceof CountersignError) || error.code !== 'MALFORMED_REQUEST')
            throw error
        }
      }
    }),
  )
  t.pass('nothing else was thrown')
  t.end()
})

await t.test('lists out of order, ranges of nothing and parts too long are refused', (t) => {
  const snapshot = fc.sample(snapshotMeta, { numRuns: 1, seed: 1 })[0]
  if (snapshot === undefined) throw new Error('no sample')
  const rest = { clusterId: '', chain: '', stateDigest: '', size: 0, digest: '' }
  const configuration = { ...snapshot.configuration, voters: ['node-2', 'node-1'] }
  const rows: readonly (() => unknown)[] = [
    () =>
      decodeFetchAnswer(
        encodeFetchAnswer({ kind: 'snapshot', snapshot: { ...snapshot, ...rest, configuration } }),
      ),
    () =>
      decodeFetchAnswer(
        encodeFetchAnswer({ kind: 'part', part: new Uint8Array(fetchedPartBytesMax + 1) }),
      ),
    () =>
      decodeFetchRequest(
        encodeFetchRequest({
          hello,
          wanted: { kind: 'entries', from: logIndex(2), to: logIndex(1) },
        }),
      ),
    () =>
      decodeFetchRequest(
        encodeFetchRequest({ hello, wanted: { kind: 'leaves', from: 2, size: 2 } }),
      ),
    () => decodeFetchAnswer(encodeFetchAnswer({ kind: 'leavesProof', path: [new Uint8Array(31)] })),
    () =>
      decodeFetchAnswer(
        encodeFetchAnswer({ kind: 'leavesProof', path: Array(65).fill(new Uint8Array(32)) }),
      ),
  ]
  for (const row of rows) t.throws(row, { code: 'MALFORMED_REQUEST' })
  t.end()
})
