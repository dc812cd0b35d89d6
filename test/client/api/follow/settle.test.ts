import { Readable } from 'node:stream'
import t from 'tap'
import { settle } from '../../../../src/client/api/follow/settle.js'

const batch = (revision: number, path: string, more: object = {}) => ({
  kind: 'batch',
  revision,
  written: [{ path }],
  more: false,
  ...more,
})
const started = { kind: 'started' }
const progress = { kind: 'progress', caughtUp: true }
const resuming = { kind: 'resuming' }
const snapshot = { kind: 'snapshot' }

/** Returns each batch as its revision, its paths, and whether a replica may take it. */
async function batchesOf(...events: readonly unknown[]): Promise<unknown[]> {
  const batches: unknown[] = []
  for await (const event of settle(Readable.from(events))) {
    if (event.kind !== 'batch') continue
    const { revision, written, isSettled } = event
    batches.push([revision, written.map(({ path }) => path), isSettled])
  }
  return batches
}

await t.test('what each new stream has missed is not settled', async (t) => {
  t.same(
    await batchesOf(started, batch(2, '/a'), progress, batch(3, '/a'), started, batch(4, '/a')),
    [
      [2, ['/a'], false],
      [3, ['/a'], true],
      [4, ['/a'], false],
    ],
  )
})

await t.test('a revision arrives whole, also if the stream breaks within it', async (t) => {
  const first = batch(2, '/a', { more: true })
  t.same(await batchesOf(first, resuming, started, batch(2, '/b'), batch(3, '/c')), [
    [2, ['/a', '/b'], false],
    [3, ['/c'], false],
  ])
})

await t.test('a snapshot replaces the first part of a revision', async (t) => {
  t.same(await batchesOf(batch(2, '/a', { more: true }), snapshot, batch(5, '/b')), [
    [5, ['/b'], true],
  ])
})

for (const [name, said, isSettled] of [
  [
    'a node that waits for a receipt has not caught the reader up',
    { stale: 'NOT_CERTIFIED' },
    false,
  ],
  ['unless it says so', { stale: 'NOT_CERTIFIED', caughtUp: true }, true],
  [
    'an edge that is cut off has sent all that it has',
    { stale: 'UNREACHABLE', caughtUp: true },
    true,
  ],
] as const) {
  t.same(
    await batchesOf(started, { kind: 'progress', ...said }, batch(2, '/a')),
    [[2, ['/a'], isSettled]],
    name,
  )
}
