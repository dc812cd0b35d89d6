/**
 * A state store made ready for a state machine: the records of a state, and beside them what is derived from them. The
 * records pass through in portions, so memory does not have to hold the state.
 */
import { CountersignError } from '../../base/errors.js'
import { noPauses, type Turns } from '../../base/turns.js'
import { StateIndexer, type RecordSource } from '../../state-machine/index.js'
import type { AppliedPoint, StateStore, StateWrite } from '../../storage/index.js'

type StateRecord = readonly [key: string, value: Uint8Array]
type Portions = AsyncIterable<readonly StateRecord[]> | Iterable<readonly StateRecord[]>

/** Records after which derived data is written: they come in another order than its pages, and share more the more wait. */
const indexedAtOnce = 32_768
const recordsAtOnce = 1024
/** About. */
const pageBytes = 1024

/** Fits no state: a store with this digest is seen as broken and built again. */
const digestOfNothing = 'ff'.repeat(32)

/** For a state machine. It has to be closed before the store can be thrown away as a whole. */
export function sourceIn(store: StateStore): RecordSource {
  const reader = store.reader()
  return {
    get: (key) => reader.get(key),
    damaged: (error) => store.distrust(error),
    close: () => reader.close(),
  }
}

/**
 * Puts these records in the place of everything that the store holds. The true applied point comes after the last, so
 * that a crash in between leaves a store that the next start throws away. Throws STORE_DAMAGED when they do not have
 * its digest. `turns`: of a node that serves meanwhile.
 */
export async function replaceStore(
  store: StateStore,
  portions: Portions,
  applied: AppliedPoint,
  turns: Turns = noPauses,
): Promise<void> {
  await store.clear()
  const unfinished = { ...applied, digest: digestOfNothing }
  async function* written(): AsyncGenerator<readonly StateRecord[]> {
    for await (const portion of portions) {
      const writes = portion.map(([key, value]) => ({ key, value }))
      await store.write(writes, unfinished)
      yield portion
    }
  }
  if (await derive(store, written(), { applied, meanwhile: unfinished, turns })) return
  throw new CountersignError(
    'STORE_DAMAGED',
    `The records of the snapshot at ${applied.index} do not match its state digest.`,
    { details: { index: applied.index } },
  )
}

/** Reads all records of the store and derives the rest again. False when they do not have the digest of `applied`. */
export function indexStore(store: StateStore, applied: AppliedPoint): Promise<boolean> {
  return derive(store, inPortions(store.readAll()), {
    applied,
    meanwhile: applied,
    turns: noPauses,
  })
}

interface Derivation {
  readonly applied: AppliedPoint
  /** The applied point of the writes before the last. */
  readonly meanwhile: AppliedPoint
  readonly turns: Turns
}

async function derive(
  store: StateStore,
  portions: Portions,
  { applied, meanwhile, turns }: Derivation,
): Promise<boolean> {
  const write = async (writes: readonly StateWrite[]): Promise<void> => {
    for (let at = 0; at < writes.length; at += recordsAtOnce) {
      await store.write(writes.slice(at, at + recordsAtOnce), meanwhile)
    }
    if (turns.isSpent(writes.length * pageBytes)) await turns.next()
  }
  const source = sourceIn(store)
  try {
    const indexer = new StateIndexer(source)
    const writePages = async (): Promise<void> => {
      const { writes, saved } = await turns.run(indexer.unsaved())
      await write(writes)
      saved()
    }
    await write([StateIndexer.begin])
    let waiting = 0
    for await (const portion of portions) {
      for (const [key, value] of portion) {
        indexer.add(key, value)
        if (turns.isSpent(value.length)) await turns.next()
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

async function* inPortions(records: AsyncIterable<StateRecord>): AsyncGenerator<StateRecord[]> {
  let portion: StateRecord[] = []
  for await (const record of records) {
    if (portion.push(record) < recordsAtOnce) continue
    yield portion
    portion = []
  }
  yield portion
}
