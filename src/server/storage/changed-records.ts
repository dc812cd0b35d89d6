/**
 * Each write of the state store lists the records that it changed, so that the next snapshot can write only those, also
 * after a restart. A list is JSON after its SHA-256. A lost one shows when the changes miss the state digest.
 */
import type { Iterator } from 'level'
import { sha256 } from '../../core/signing/index.js'
import { nextIteration, uncached, type BinaryLevel } from './disk.js'
import { changeListsAfter, recordKey, recordKeyRange } from './keys.js'
import { isDerivedKey, type StoreWrite } from './state-store.js'

type Listed = readonly [key: string, replaced: string | null, isDeleted: boolean]
type Records = Iterator<BinaryLevel, Buffer, Buffer>
type EarlierValues = ReadonlyMap<string, Buffer | undefined>

/** The keys are sorted in memory. With more of them, a whole snapshot costs little in comparison. */
const keysMax = 250_000
const keysPerSlice = 4096
/** An iterator's read takes an iteration of the event loop. One at a time, they would fall behind a busy node's writes. */
const readsAtOnce = 128

export function encodeChangeList(writes: readonly StoreWrite[]): Buffer {
  const listed = writes
    .filter(({ key }) => !isDerivedKey(key))
    .map(({ key, value, replaced }): Listed => [key, replaced ?? null, value === null])
  const json = Buffer.from(JSON.stringify(listed))
  return Buffer.concat([sha256(json), json])
}

/** A damaged list counts as lost. The state digest alone would not show a wrong key of a deletion. */
function decodeChangeList(bytes: Buffer): readonly Listed[] {
  const json = bytes.subarray(32)
  return bytes.subarray(0, 32).equals(sha256(json)) ? (JSON.parse(json.toString()) as Listed[]) : []
}

/** Implements `StateStore.readChanged`. From now on, the store adds each key to `rewritten` before it writes it. */
export async function* readChanged(
  db: BinaryLevel,
  after: number,
  rewritten: ReadonlySet<string>,
): AsyncIterable<StoreWrite> {
  const changed = await listedAfter(db, after)
  // Unlike single reads, an iterator does not see later writes. A snapshot of LevelDB is not safe (disk.ts).
  const iterators = Array.from({ length: readsAtOnce }, () =>
    db.iterator<Buffer, Buffer>({ ...recordKeyRange, fillCache: false }),
  )
  let earlier: EarlierValues = new Map()
  try {
    for (const [at, [key, replaced, isDeleted]] of changed.entries()) {
      if (isDeleted) {
        if (replaced !== null) yield { key, value: null, replaced }
        continue
      }
      if (rewritten.has(key) && !earlier.has(key)) {
        const coming = changed.slice(at, at + readsAtOnce).map(([next]) => next)
        const needed = coming.filter((next) => rewritten.has(next))
        earlier = await readEarlier(iterators, needed)
      }
      // A single read costs less than half as much as an iterator's, which searches every level and needs a thread.
      const value = rewritten.has(key) ? earlier.get(key) : db.getSync(recordKey(key), uncached)
      yield { key, value: value ?? null, replaced: replaced ?? undefined }
    }
  } finally {
    await Promise.all(iterators.map((records) => records.close()))
  }
}

/** Reads each key with an iterator of its own. */
async function readEarlier(
  iterators: readonly Records[],
  keys: readonly string[],
): Promise<EarlierValues> {
  const reads = keys.map(async (key, at) => {
    const records = iterators[at] as Records
    records.seek(recordKey(key))
    const found = await records.next()
    return [key, found?.[1]] as const
  })
  return new Map(await Promise.all(reads))
}

/** Joins the lists in key order. Each key has what its first write replaced, and what its last write did. */
async function listedAfter(db: BinaryLevel, after: number): Promise<readonly Listed[]> {
  const byKey = new Map<string, Listed>()
  const keys: string[] = []
  for await (const [, list] of db.iterator(changeListsAfter(after))) {
    for (const [key, replaced, isDeleted] of decodeChangeList(list)) {
      const earlier = byKey.get(key)
      byKey.set(key, [key, earlier === undefined ? replaced : earlier[1], isDeleted])
      if (earlier !== undefined || keys.push(key) % keysPerSlice > 0) continue
      if (keys.length > keysMax) return []
      // Sorting is quick where most keys are in order already.
      keys.sort()
      await nextIteration()
    }
  }
  return keys.sort().map((key) => byKey.get(key) as Listed)
}
