/** What a watch makes of the order in which proven activations come. */
import t from 'tap'
import { ProvenCursor } from '../../../src/client/api/proven-cursor.js'
import type { ProvenBatch } from '../../../src/client/api/proofs.js'
import type { WatchResponse } from '../../../src/wire/index.js'

type Batch = Extract<WatchResponse, { kind: 'batch' }>

function batch(revision: number, written: Readonly<Record<string, number>>): Batch {
  return {
    kind: 'batch',
    revision,
    at: revision,
    changeId: String(revision),
    more: false,
    written: Object.entries(written).map(([path, previousModRevision]) => ({
      path,
      previousModRevision,
      modRevision: revision,
      createRevision: revision,
      content: { kind: 'value', value: revision },
    })),
  } as unknown as Batch
}

const whole: ProvenBatch = { left: [], mayOverwriteRollout: false, isRollback: false }

/** A cursor that finds every batch proven, and this in it. */
function cursorAfter(revision: number): {
  readonly cursor: ProvenCursor
  readonly takes: (message: Batch, proven?: Partial<ProvenBatch>) => unknown
} {
  let found = whole
  const cursor = new ProvenCursor(revision, '/prod/', { checkBatch: () => found })
  return {
    cursor,
    takes: (message, proven = {}) => {
      found = { ...whole, ...proven }
      const taken = cursor.takes(message)
      return typeof taken === 'boolean' ? taken : taken.code
    },
  }
}

/** The activation of `revision`, as it comes with a stage that began at `at`. */
function later(revision: number, at: number, written: Readonly<Record<string, number>>): Batch {
  return { ...batch(revision, written), revision: at }
}

await t.test('what is proven and old does not undo what came later', (t) => {
  const { cursor, takes } = cursorAfter(10)
  t.equal(takes(batch(20, { '/prod/a': 0 })), true)
  t.equal(takes(batch(20, { '/prod/a': 0 })), false, 'known')
  t.equal(takes(batch(15, { '/prod/a': 12, '/prod/b': 0 })), 'UNPROVEN')
  t.equal(cursor.complete, 20)
  t.equal(takes(batch(21, { '/prod/b': 0 })), true)
  t.end()
})

await t.test('a change that comes with a later stage comes once', (t) => {
  const { cursor, takes } = cursorAfter(10)
  t.equal(takes(batch(20, { '/prod/a': 0 })), true)
  const late = later(15, 25, { '/prod/b': 0 })
  t.equal(takes(late), true)
  t.equal(cursor.complete, 25)
  t.equal(takes(late), false, 'known')
  t.equal(takes(batch(30, { '/prod/b': 15 })), true, 'and the next one builds on it')
  t.end()
})

await t.test('a late stage lacks only what an emergency has written over', (t) => {
  const { takes } = cursorAfter(10)
  const rest = later(15, 30, { '/prod/a': 0 })
  t.equal(takes(rest, { left: ['/prod/b'] }), 'UNPROVEN', 'there was none')
  t.equal(
    takes(batch(20, { '/prod/b': 15 }), { mayOverwriteRollout: true }),
    true,
    'which did not wait',
  )
  t.equal(takes(rest, { left: ['/prod/b'] }), true)
  const all = later(15, 40, { '/prod/b': 0, '/prod/c': 0 })
  t.equal(takes(all), 'UNPROVEN', 'it would undo the emergency')
  t.equal(takes(batch(50, { '/prod/d': 45 })), 'UNPROVEN', 'nobody else may cut in')
  t.end()
})
