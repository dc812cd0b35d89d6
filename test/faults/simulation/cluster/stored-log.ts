/**
 * Encodes a simulated log to the bytes that the real store writes, so that it can be corrupted: flipped bits, truncated
 * values, missing records or files, or a store rolled back to an older state. The real check (storage/check-log.ts)
 * then examines it.
 */
import type { Damage, DamageReport, StoreIdentity } from '../../../../src/server/storage/index.js'
import {
  checkLog,
  type StoredEntry,
  type SurveyedLog,
} from '../../../../src/server/storage/check-log.js'
import type { MemoryLogDisk } from '../../../support/memory-stores.js'
import {
  encodeAnchor,
  encodeEntry,
  encodeHardState,
  encodeIdentity,
  type GuardRecord,
} from '../../../../src/server/storage/record.js'
import type {
  SnapshotInfo,
  SnapshotStore,
} from '../../../../src/server/storage/snapshots/snapshot-store.js'
import type { SeededRandom } from '../../../support/random.js'

/** An arbitrary number. The guard and the store share it until the store is rolled back. */
const generation = 2

export const corruptions = [
  'an entry rots',
  'entries vanish',
  'the end vanishes',
  'a value is cut short',
  'the hard state rots',
  'the anchor rots',
  'the store falls back',
  'the store is missing',
] as const

export type Corruption = (typeof corruptions)[number]

export interface StoredLog {
  readonly surveyed: SurveyedLog
  readonly guard: GuardRecord
  readonly identity: StoreIdentity
}

/** `newest` is the snapshot that covers the compacted entries. */
export function storedLogOf(
  log: MemoryLogDisk,
  identity: StoreIdentity,
  newest: SnapshotInfo | null,
): StoredLog {
  const { hardState, anchor, entries } = log.open().recovered
  const chainAt = (index: number): Buffer =>
    Buffer.from(log.chainAt(index as typeof anchor.index) ?? '', 'hex')
  const stored: StoredEntry[] = []
  let chain = chainAt(anchor.index)
  for (const entry of entries) {
    const encoded = encodeEntry(entry, chain)
    chain = encoded.chain
    stored.push({ index: entry.index, value: encoded.value })
  }
  const { index: lastIndex, term: lastTerm } = entries.at(-1) ?? anchor
  const { term, votedFor, commit } = hardState
  const head = { generation, term, votedFor, lastIndex, lastTerm, lastChain: chain }
  const snapshot =
    anchor.index === 0 || newest === null ? null : { index: newest.index, digest: newest.digest }
  return {
    identity,
    guard: { ...head, clusterId: identity.clusterId, incarnation: identity.incarnation },
    surveyed: {
      identity: encodeIdentity(identity),
      hardState: encodeHardState({ ...head, commit, firstIndex: anchor.index + 1 }),
      anchor: encodeAnchor({ ...anchor, chain: chainAt(anchor.index), snapshot }),
      entries: stored,
      damages: [],
    },
  }
}

/** Returns a corrupted copy, or null if the log has nothing to corrupt in this way. */
export function corrupted(
  sound: StoredLog,
  rot: Corruption,
  random: SeededRandom,
): StoredLog | null {
  const { surveyed } = sound
  const { entries } = surveyed
  const at = random.int(0, Math.max(0, entries.length - 1))
  const withEntries = (next: readonly StoredEntry[]): StoredLog | null =>
    entries.length === 0 ? null : { ...sound, surveyed: { ...surveyed, entries: next } }
  const replaced = (change: (value: Buffer) => Buffer): StoredLog | null =>
    withEntries(
      entries.map((entry, index) =>
        index === at ? { ...entry, value: change(entry.value) } : entry,
      ),
    )
  switch (rot) {
    case 'an entry rots':
      return replaced((value) => flipped(value, random))
    case 'a value is cut short':
      return replaced((value) => value.subarray(0, random.int(0, value.length - 1)))
    case 'entries vanish': {
      const count = random.int(1, 8)
      return withEntries(entries.filter((_, index) => index < at || index >= at + count))
    }
    case 'the end vanishes':
      return withEntries(entries.slice(0, at))
    case 'the hard state rots':
      return { ...sound, surveyed: { ...surveyed, hardState: rottenRecord(surveyed.hardState) } }
    case 'the anchor rots':
      return { ...sound, surveyed: { ...surveyed, anchor: rottenRecord(surveyed.anchor) } }
    case 'the store falls back':
      // The store is consistent in itself. Only the guard shows that it once had more.
      return withEntries(entries.slice(0, at)) && fallenBack(sound, at)
    case 'the store is missing':
      return {
        ...sound,
        surveyed: {
          identity: undefined,
          hardState: undefined,
          anchor: undefined,
          entries: [],
          damages: [{ file: 'raft', key: 'the store', problem: 'is missing', range: null }],
        },
      }
  }

  function rottenRecord(bytes: Buffer | undefined): Buffer | undefined {
    return bytes === undefined || random.chance(0.3) ? undefined : flipped(bytes, random)
  }
}

/** Returns the damage that a start finds, or null. `spoilt` lists the snapshot files found corrupt. */
export function examined(
  { surveyed, guard, identity }: StoredLog,
  snapshots: SnapshotStore,
  spoilt: readonly string[],
): DamageReport | null {
  const checked = checkLog({ surveyed, file: 'raft', guardFile: 'guard', identity, guard })
  const damages: Damage[] = [
    ...checked.damages,
    ...spoilt.map((file) => ({ file, key: 'the snapshot', problem: 'is rotten', range: null })),
  ]
  const cutAt = checked.remains.anchor?.index ?? 0
  if (cutAt > (snapshots.latest()?.index ?? 0)) {
    const key = `a snapshot at ${cutAt} or above`
    damages.push({ file: 'snapshots', key, problem: 'is missing', range: null })
  }
  if (damages.length === 0) return null
  const { remains, sound } = checked
  return { directory: 'simulated', identity, damages, guard, remains, sound, snapshots }
}

/** Returns the store as it was one generation ago, with only `count` entries. */
function fallenBack(sound: StoredLog, count: number): StoredLog {
  const { surveyed, guard } = sound
  const entries = surveyed.entries.slice(0, count)
  const last = entries.at(-1)
  const firstIndex = surveyed.entries[0]?.index ?? guard.lastIndex + 1
  const hardState = encodeHardState({
    generation: generation - 1,
    term: guard.term,
    votedFor: null,
    commit: firstIndex - 1,
    firstIndex,
    lastIndex: last?.index ?? firstIndex - 1,
    lastTerm: 0,
    lastChain: last?.value.subarray(-32) ?? guard.lastChain,
  })
  return { ...sound, surveyed: { ...surveyed, entries, hardState } }
}

function flipped(bytes: Buffer, random: SeededRandom): Buffer {
  const next = Buffer.from(bytes)
  const at = random.int(0, next.length - 1)
  next[at] = (next[at] ?? 0) ^ (1 << random.int(0, 7))
  return next
}
