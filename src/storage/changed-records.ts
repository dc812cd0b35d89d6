/**
 * Each write of the state store lists the records that it changed, so that the next snapshot can write only those, also
 * after a restart. A list is JSON after its SHA-256. A lost one shows when the changes miss the state digest.
 */
import { sha256 } from '../signing/index.js'
import { nextTurn, type BinaryLevel } from './disk.js'
import { changeListsAfter, recordKey, recordKeyRange } from './keys.js'
import { isDerivedKey, type StateWrite } from './state-store.js'

type Listed = readonly [key: string, replaced: string | null, isDeleted: boolean]

/** The keys are sorted in memory. With more of them, a whole snapshot costs little in comparison. */
const keysMax = 250_000
const keysPerTurn = 4096
/** A read takes a turn of the event loop. One at a time, they would fall behind the writes of a busy node. */
const readsAtOnce = 128

export function encodeChangeList(writes: readonly StateWrite[]): Buffer {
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

/** Implements `StateStore.readChanged`. */
export async function* readChanged(db: BinaryLevel, after: number): AsyncIterable<StateWrite> {
  const changed = await listedAfter(db, after)
  // Unlike single reads, an iterator does not see later writes. A snapshot of LevelDB is not safe (disk.ts).
  const iterators = Array.from({ length: readsAtOnce }, () =>
    db.iterator<Buffer, Buffer>({ ...recordKeyRange, fillCache: false }),
  )
  try {
    for (let first = 0; first < changed.length; first += readsAtOnce) {
      const reads = iterators.map(async (records, at): Promise<StateWrite[]> => {
        const listed = changed[first + at]
        if (listed === undefined) return []
        const [key, replaced, isDeleted] = listed
        if (isDeleted) return replaced === null ? [] : [{ key, value: null, replaced }]
        records.seek(recordKey(key))
        const found = await records.next()
        return [{ key, value: found?.[1] ?? null, replaced: replaced ?? undefined }]
      })
      yield* (await Promise.all(reads)).flat()
    }
  } finally {
    await Promise.all(iterators.map((records) => records.close()))
  }
}

/** Joins the lists in key order. Each key has what its first write replaced, and what its last write did. */
async function listedAfter(db: BinaryLevel, after: number): Promise<readonly Listed[]> {
  const byKey = new Map<string, Listed>()
  const keys: string[] = []
  for await (const [, list] of db.iterator(changeListsAfter(after))) {
    for (const [key, replaced, isDeleted] of decodeChangeList(list)) {
      const earlier = byKey.get(key)
      byKey.set(key, [key, earlier === undefined ? replaced : earlier[1], isDeleted])
      if (earlier !== undefined || keys.push(key) % keysPerTurn > 0) continue
      if (keys.length > keysMax) return []
      // Sorting is quick where most keys are in order already.
      keys.sort()
      await nextTurn()
    }
  }
  return keys.sort().map((key) => byKey.get(key) as Listed)
}
