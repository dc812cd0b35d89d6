/** Fills a state store with records and their indexes, in portions, so that the state need not fit in memory. */
import { CountersignError } from '../../../base/errors.js'
import { noPauses, type TimeSlices } from '../../../base/time-slices.js'
import { StateIndexer, type RecordSource } from '../../../core/state-machine/index.js'
import type { AppliedPoint, StateStore, StoreWrite, SnapshotRecord } from '../../storage/index.js'

type Portions = AsyncIterable<readonly SnapshotRecord[]> | Iterable<readonly SnapshotRecord[]>

/**
 * Index pages are written after this many records. Records arrive in a different order than the pages, so a larger
 * batch rewrites fewer pages.
 */
const indexedAtOnce = 32_768
const recordsAtOnce = 1024
/** Approximate size of an index page. */
const pageBytes = 1024

/** Matches no state, so a store with this digest is treated as broken and rebuilt. */
const digestOfNothing = 'ff'.repeat(32)

/** Returns the record source for a state machine. It must be closed before the store can be discarded. */
export function sourceIn(store: StateStore): RecordSource {
  const reader = store.reader()
  return {
    get: (key) => reader.get(key),
    damaged: (error) => store.distrust(error),
    close: () => reader.close(),
  }
}

/**
 * Replaces the store's content with these records. The real applied point is written last, so after a crash the next
 * start discards the store. Throws STORE_DAMAGED if the records do not match its digest. A running node passes `timeSlices`,
 * so that other work can run in between.
 */
export async function replaceStore(
  store: StateStore,
  portions: Portions,
  applied: AppliedPoint,
  timeSlices: TimeSlices = noPauses,
): Promise<void> {
  await store.clear()
  const unfinished = { ...applied, digest: digestOfNothing }
  async function* written(): AsyncGenerator<readonly SnapshotRecord[]> {
    for await (const portion of portions) {
      const writes = portion.map(([key, value]) => ({ key, value }))
      await store.write(writes, unfinished)
      yield portion
    }
  }
  if (await derive(store, written(), { applied, meanwhile: unfinished, timeSlices })) return
  throw new CountersignError(
    'STORE_DAMAGED',
    `The records of the snapshot at ${applied.index} do not match its state digest.`,
    { details: { index: applied.index } },
  )
}

/** Rebuilds the indexes from the store's records. Returns false if these do not match the digest of `applied`. */
export function indexStore(store: StateStore, applied: AppliedPoint): Promise<boolean> {
  return derive(store, inPortions(store.readAll()), {
    applied,
    meanwhile: applied,
    timeSlices: noPauses,
  })
}

interface Derivation {
  readonly applied: AppliedPoint
  /** The applied point for all writes except the last. */
  readonly meanwhile: AppliedPoint
  readonly timeSlices: TimeSlices
}

async function derive(
  store: StateStore,
  portions: Portions,
  { applied, meanwhile, timeSlices }: Derivation,
): Promise<boolean> {
  const write = async (writes: readonly StoreWrite[]): Promise<void> => {
    for (let at = 0; at < writes.length; at += recordsAtOnce) {
      await store.write(writes.slice(at, at + recordsAtOnce), meanwhile)
    }
    if (timeSlices.isSpent(writes.length * pageBytes)) await timeSlices.next()
  }
  const source = sourceIn(store)
  try {
    const indexer = new StateIndexer(source)
    const writePages = async (): Promise<void> => {
      const { writes, saved } = await timeSlices.run(indexer.unsaved())
      await write(writes)
      saved()
    }
    await write([StateIndexer.begin])
    let waiting = 0
    for await (const portion of portions) {
      for (const [key, value] of portion) {
        indexer.add(key, value)
        if (timeSlices.isSpent(value.length)) await timeSlices.next()
      }
      waiting += portion.length
      if (waiting < indexedAtOnce) continue
      await writePages()
      waiting = 0
    }
    if (indexer.digest !== applied.digest) return false
    await writePages()
    for (const writes of indexer.rest()) await write(writes)
    await store.settle(applied.index)
    await store.write([indexer.end()], applied)
    return true
  } finally {
    source.close()
  }
}

async function* inPortions(
  records: AsyncIterable<SnapshotRecord>,
): AsyncGenerator<SnapshotRecord[]> {
  let portion: SnapshotRecord[] = []
  for await (const record of records) {
    if (portion.push(record) < recordsAtOnce) continue
    yield portion
    portion = []
  }
  yield portion
}
