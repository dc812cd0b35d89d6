/** Answers a peer's fetch. Only locally verified data is sent, and the peer verifies it again. */
import {
  decodeBundle,
  hashBytes,
  partsInLeaf,
  pathOf,
  tileAt,
  tileWidthMax,
  type ProvedLeaf,
  type Tile,
  type TreeEvidence,
} from '../../../core/audit/index.js'
import { CountersignError } from '../../../base/errors.js'
import {
  logIndex,
  type Entry,
  type LogIndex,
  type Raft,
  type Term,
} from '../../../core/raft/index.js'
import type { AuditLogStore, SnapshotStore } from '../../storage/index.js'
import {
  fetchedPartBytesMax,
  type FetchAnswer,
  type FetchedLeaf,
  type Holding,
  type FetchQuery,
} from '../../../wire/index.js'
import { unprovenBytesMax } from '../limits.js'

/** Bytes read from the log at once, so that a long range does not block the event loop. */
const portionBytesMax = 1024 * 1024

/** The answering node's log, or its undamaged part. */
export interface PeerServedLog {
  /** Returns intact durable entries from `first` on; empty only if `first` is not available. */
  entries(first: LogIndex, bytesMax: number): Promise<readonly Entry[]>
  holding(index: LogIndex, term: Term | null): Holding
}

interface FetchSources {
  readonly snapshots: SnapshotStore
  readonly log: PeerServedLog
  /** Null while the audit log cannot be read. */
  readonly audit: ServedAuditLog | null
  /** Absent if the asking peer may not have them. */
  readonly settings?: (() => Promise<Uint8Array>) | undefined
}

export async function* answerFetch(
  query: FetchQuery,
  sources: FetchSources,
): AsyncGenerator<FetchAnswer> {
  switch (query.kind) {
    case 'snapshot':
      yield* snapshotAnswers(sources.snapshots, query)
      return
    case 'entries':
      yield* entryAnswers(sources.log, query)
      return
    case 'holding':
      yield { kind: 'holding', holding: sources.log.holding(query.index, query.term) }
      return
    case 'leaves':
      if (sources.audit === null) throw gone('its audit log')
      yield* leafAnswers(sources.audit, query)
      return
    case 'settings':
      if (sources.settings === undefined) throw gone('its settings')
      yield { kind: 'part', part: await sources.settings() }
      return
    case 'tree':
      if (sources.audit === null) throw gone('its audit log')
      yield { kind: 'tree', tree: await treeAnswer(sources.audit, query.size) }
  }
}

async function* snapshotAnswers(
  snapshots: SnapshotStore,
  query: Extract<FetchQuery, { kind: 'snapshot' }>,
): AsyncGenerator<FetchAnswer> {
  const snapshot = await snapshots.whole(query).catch(unreadable)
  if (snapshot === null) throw gone(`the snapshot at ${query.index}`)
  yield { kind: 'snapshot', snapshot }
  let { offset } = query
  while (offset < snapshot.size) {
    const length = Math.min(fetchedPartBytesMax, snapshot.size - offset)
    const part = await snapshots.read(snapshot.index, offset, length).catch(unreadable)
    if (part === null || part.byteLength === 0) throw gone('the rest of the snapshot')
    yield { kind: 'part', part }
    offset += part.byteLength
  }
}

/** Sends the peer to another node. It would take a failure of this disk for a broken connection, and ask again. */
function unreadable(thrown: unknown): never {
  const { code, details } = CountersignError.from(thrown)
  if (code !== 'STORE_DAMAGED' && code !== 'STORE_FAILED' && code !== 'DISK_FULL') throw thrown
  const message = `The sender cannot supply its snapshot: ${code} at ${String(details['file'])}.`
  throw new CountersignError('FETCH_GONE', message, { cause: thrown })
}

async function* entryAnswers(
  log: PeerServedLog,
  query: Extract<FetchQuery, { kind: 'entries' }>,
): AsyncGenerator<FetchAnswer> {
  let next = query.from
  while (next <= query.to) {
    const portion = await log.entries(next, portionBytesMax)
    if (portion.length === 0) return
    for (const entry of portion) {
      if (entry.index > query.to) return
      yield { kind: 'entry', entry }
      next = logIndex(entry.index + 1)
    }
  }
}

/** Returns consecutive entries from `first` on, up to `bytesMax`, but at least one if `first` exists. */
export function storedEntries(
  entryAt: (index: LogIndex) => Entry | null,
  first: LogIndex,
  bytesMax: number,
): readonly Entry[] {
  const entries: Entry[] = []
  let bytes = 0
  for (let entry = entryAt(first); entry !== null;) {
    bytes += entry.payload.byteLength
    if (bytes > bytesMax && entries.length > 0) break
    entries.push(entry)
    entry = entryAt(logIndex(entry.index + 1))
  }
  return entries
}

/** The log of a running node. Each entry is verified when it is written or read. */
export function servedLogOf(raft: Raft): PeerServedLog {
  return {
    entries: (first, bytesMax) => Promise.resolve(raft.durableEntries(first, bytesMax)),
    /**
     * `never` is safe for an index that holds another entry or was never reached: an intact log never drops a committed
     * entry, so this node cannot have helped to commit this one.
     */
    holding: (index, term) => {
      const stored = raft.termAt(index)
      if (stored !== null) return term === null || stored === term ? 'held' : 'never'
      return index > raft.status().lastIndex ? 'never' : 'unknown'
    },
  }
}

function gone(what: string): CountersignError {
  return new CountersignError('FETCH_GONE', `This node no longer has ${what}.`)
}

export interface ServedAuditLog {
  readonly store: AuditLogStore
  /** The latest certified checkpoint; null before the first. */
  readonly certified: () => { readonly size: number; readonly note: string } | null
  /** True if this node's log will keep growing: it is a member, has a leader, and is not waiting for a snapshot. */
  readonly follows: () => boolean
}

/** Yields leaves, with a proof after each bundle and after every `unprovenBytesMax`. Throws FETCH_GONE. */
export async function* leafAnswers(
  { store }: ServedAuditLog,
  { from, size, withKept }: Omit<Extract<FetchQuery, { kind: 'leaves' }>, 'kind'>,
): AsyncGenerator<FetchAnswer> {
  let unproven = 0
  for (let next = from; next < size;) {
    const entries = await entriesFrom(store, next, size)
    if (entries === null) {
      const hashes = await hashesFrom(store, next, size)
      yield { kind: 'leafHashes', hashes }
      const end = next + hashes.length / hashBytes
      for (; next < end; next += 1) {
        const bytes = withKept ? await store.entry(next) : null
        if (bytes !== null)
          yield { kind: 'leaf', leaf: { bytes, parts: await partsOf(store, bytes) } }
      }
      yield { kind: 'leavesProof', path: stored(await store.consistency(next, size)) }
      continue
    }
    for (const bytes of entries) {
      const leaf = { bytes, parts: await partsOf(store, bytes) }
      yield { kind: 'leaf', leaf }
      next += 1
      unproven += bytesOf(leaf)
      if (unproven < unprovenBytesMax && next % tileWidthMax > 0 && next < size) continue
      const path = stored(await store.consistency(next, size))
      yield { kind: 'leavesProof', path }
      unproven = 0
    }
  }
}

/** Returns null if this node's log has not reached `size` yet. Throws FETCH_GONE if it will not be able to answer. */
export async function treeAnswer(
  auditLog: ServedAuditLog,
  size: number,
): Promise<TreeEvidence | null> {
  const { store } = auditLog
  const checkpoint = auditLog.certified()
  // A checkpoint may be applied just before the leaves of the same batch are stored.
  if (Math.max(size, checkpoint?.size ?? 0) > store.size) {
    if (auditLog.follows()) return null
    throw lacking()
  }
  const root = stored(await store.rootAt(size))
  const last = await lastLeafOf(store, size)
  // A log with a gap has no consistency proof, and the nodes with the missing leaves may all be gone. Report this
  // node's tree anyway, or nodes that wait for a second confirmation of a snapshot would never cosign again.
  if (checkpoint === null || store.gap !== null) return { root, last, certified: null }
  const [first, second] = [size, checkpoint.size].sort((a, b) => a - b) as [number, number]
  const certified = {
    note: new TextEncoder().encode(checkpoint.note),
    last: await lastLeafOf(store, checkpoint.size),
    consistency: stored(await store.consistency(first, second)),
  }
  return { root, last, certified }
}

async function lastLeafOf(store: AuditLogStore, size: number): Promise<ProvedLeaf> {
  const bytes = await store.entry(size - 1)
  if (bytes === null && size <= store.entriesFrom) return { bytes: new Uint8Array(), inclusion: [] }
  // The inclusion proof of a last leaf is the frontier before it, which is known even without older leaves.
  return { bytes: stored(bytes), inclusion: stored(await store.frontierAt(size - 1)).toReversed() }
}

export const bytesOf = ({ bytes, parts }: FetchedLeaf): number =>
  parts.reduce((sum, part) => sum + part.length, bytes.length)

/** Returns the leaves from `from` to the end of their bundle; null if the bundle was pruned. */
async function entriesFrom(
  store: AuditLogStore,
  from: number,
  size: number,
): Promise<readonly Uint8Array[] | null> {
  const tile = tileWith(from, size)
  const bundle = await store.resource(pathOf({ kind: 'entries', tile }))
  if (bundle === null && from < store.entriesFrom) return null
  const entries = decodeBundle(stored(bundle), tile.width)
  if (entries.kind === 'refused') throw lacking()
  return entries.value.slice(from % tileWidthMax)
}

/** Returns the leaf hashes from `from` to the end of their tile. */
async function hashesFrom(store: AuditLogStore, from: number, size: number): Promise<Uint8Array> {
  const tile = tileWith(from, size)
  const hashes = stored(await store.resource(pathOf({ kind: 'hashes', tile })))
  return hashes.subarray((from % tileWidthMax) * hashBytes)
}

function tileWith(leaf: number, size: number): Tile {
  return stored(tileAt(0, BigInt(Math.floor(leaf / tileWidthMax)), BigInt(size)))
}

async function partsOf(store: AuditLogStore, leaf: Uint8Array): Promise<readonly Uint8Array[]> {
  const parts: Uint8Array[] = []
  for (const digest of partsInLeaf(leaf)) {
    parts.push(stored(await store.resource(`parts/${digest}`)))
  }
  return parts
}

function stored<Found>(found: Found | null): Found {
  if (found === null) throw lacking()
  return found
}

function lacking(): CountersignError {
  return new CountersignError('FETCH_GONE', 'This node does not have that part of the audit log.')
}
