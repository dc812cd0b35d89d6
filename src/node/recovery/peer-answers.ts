/**
 * What a peer may fetch from this node: snapshots, durable entries, whether an entry was ever held, and
 * the audit log. It hands out only what is verified here, and the peer verifies all of it again.
 */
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
} from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { logIndex, type Entry, type LogIndex, type Raft, type Term } from '../../raft/index.js'
import type { AuditLogStore, SnapshotStore } from '../../storage/index.js'
import {
  fetchedPartBytesMax,
  type FetchAnswer,
  type FetchedLeaf,
  type Holding,
  type Wanted,
} from '../../wire/index.js'
import { unprovenBytesMax } from '../limits.js'

/** Read at once from the log, so that a long range does not hold up the loop. */
const portionBytesMax = 1024 * 1024

/** The log of the answering node, or what is sound of it. */
export interface HeldLog {
  /** Sound durable entries from `first` on, at least one when it is held; else none. */
  entries(first: LogIndex, bytesMax: number): Promise<readonly Entry[]>
  holding(index: LogIndex, term: Term | null): Holding
}

interface HeldSources {
  readonly snapshots: SnapshotStore
  readonly log: HeldLog
  /** Null while it cannot be read. */
  readonly audit: HeldAuditLog | null
}

export async function* answerFetch(
  wanted: Wanted,
  sources: HeldSources,
): AsyncGenerator<FetchAnswer> {
  switch (wanted.kind) {
    case 'snapshot':
      yield* snapshotAnswers(sources.snapshots, wanted)
      return
    case 'entries':
      yield* entryAnswers(sources.log, wanted)
      return
    case 'holding':
      yield { kind: 'holding', holding: sources.log.holding(wanted.index, wanted.term) }
      return
    case 'leaves':
      if (sources.audit === null) throw gone('its audit log')
      yield* leafAnswers(sources.audit, wanted)
      return
    case 'tree':
      if (sources.audit === null) throw gone('its audit log')
      yield { kind: 'tree', tree: await treeAnswer(sources.audit, wanted.size) }
  }
}

async function* snapshotAnswers(
  snapshots: SnapshotStore,
  wanted: Extract<Wanted, { kind: 'snapshot' }>,
): AsyncGenerator<FetchAnswer> {
  const snapshot = wanted.index === 0 ? snapshots.latest() : snapshots.info(wanted.index)
  if (snapshot === null) throw gone(`the snapshot at ${wanted.index}`)
  yield { kind: 'snapshot', snapshot }
  let { offset } = wanted
  while (offset < snapshot.size) {
    const length = Math.min(fetchedPartBytesMax, snapshot.size - offset)
    const part = await snapshots.read(snapshot.index, offset, length)
    if (part === null || part.byteLength === 0) throw gone('the rest of the snapshot')
    yield { kind: 'part', part }
    offset += part.byteLength
  }
}

async function* entryAnswers(
  log: HeldLog,
  wanted: Extract<Wanted, { kind: 'entries' }>,
): AsyncGenerator<FetchAnswer> {
  let next = wanted.from
  while (next <= wanted.to) {
    const portion = await log.entries(next, portionBytesMax)
    if (portion.length === 0) return
    for (const entry of portion) {
      if (entry.index > wanted.to) return
      yield { kind: 'entry', entry }
      next = logIndex(entry.index + 1)
    }
  }
}

/** An unbroken run from `first` on, as many as fit into `bytesMax`, at least one when it is there. */
export function heldEntries(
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

/** The log of a node that runs: each entry was verified when it was written, or is when it is read. */
export function heldLogOf(raft: Raft): HeldLog {
  return {
    entries: (first, bytesMax) => Promise.resolve(raft.durableEntries(first, bytesMax)),
    /**
     * A place that another entry took, or that was never reached, cannot have been committed with
     * this entry on this node's word: what a sound log gave up was never committed.
     */
    holding: (index, term) => {
      const held = raft.termAt(index)
      if (held !== null) return term === null || held === term ? 'held' : 'never'
      return index > raft.status().lastIndex ? 'never' : 'unknown'
    },
  }
}

function gone(what: string): CountersignError {
  return new CountersignError('FETCH_GONE', `This node no longer has ${what}.`)
}

/**
 * What a node shows its peers of its audit log: leaves that they lack, and what stands behind a tree that
 * they were handed with a snapshot.
 */
export interface HeldAuditLog {
  readonly store: AuditLogStore
  /** The latest certified checkpoint; null before the first. */
  readonly certified: () => { readonly size: number; readonly note: string } | null
  /** What this node lacks at the end comes with the log: it is a member, hears a leader, and waits for no snapshot. */
  readonly follows: () => boolean
}

/** Leaves, and a proof behind each bundle and behind what is much for one. Throws FETCH_GONE. */
export async function* leafAnswers(
  { store }: HeldAuditLog,
  { from, size, withKept }: Omit<Extract<Wanted, { kind: 'leaves' }>, 'kind'>,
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
      yield { kind: 'leavesProof', path: held(await store.consistency(next, size)) }
      continue
    }
    for (const bytes of entries) {
      const leaf = { bytes, parts: await partsOf(store, bytes) }
      yield { kind: 'leaf', leaf }
      next += 1
      unproven += bytesOf(leaf)
      if (unproven < unprovenBytesMax && next % tileWidthMax > 0 && next < size) continue
      const path = held(await store.consistency(next, size))
      yield { kind: 'leavesProof', path }
      unproven = 0
    }
  }
}

/** Null when this node's log has not grown so far yet. Throws FETCH_GONE when it cannot tell. */
export async function treeAnswer(
  auditLog: HeldAuditLog,
  size: number,
): Promise<TreeEvidence | null> {
  const { store } = auditLog
  const checkpoint = auditLog.certified()
  // A checkpoint may be applied a moment before the leaves of the same portion are kept.
  if (Math.max(size, checkpoint?.size ?? 0) > store.size) {
    if (auditLog.follows()) return null
    throw lacking()
  }
  const root = held(await store.rootAt(size))
  const last = await lastLeafOf(store, size)
  // A log with a gap gives no consistency proof, and the nodes that had the missing leaves may all be gone. If this
  // one said nothing of its own tree either, nodes that wait for a second word would never cosign again.
  if (checkpoint === null || store.gap !== null) return { root, last, certified: null }
  const [first, second] = [size, checkpoint.size].sort((a, b) => a - b) as [number, number]
  const certified = {
    note: new TextEncoder().encode(checkpoint.note),
    last: await lastLeafOf(store, checkpoint.size),
    consistency: held(await store.consistency(first, second)),
  }
  return { root, last, certified }
}

async function lastLeafOf(store: AuditLogStore, size: number): Promise<ProvedLeaf> {
  const bytes = await store.entry(size - 1)
  if (bytes === null && size <= store.entriesFrom) return { bytes: new Uint8Array(), inclusion: [] }
  // The path of a last leaf is the frontier before it, which a node has even while it lacks older leaves.
  return { bytes: held(bytes), inclusion: held(await store.frontierAt(size - 1)).toReversed() }
}

export const bytesOf = ({ bytes, parts }: FetchedLeaf): number =>
  parts.reduce((sum, part) => sum + part.length, bytes.length)

/** To the end of their bundle; null when that was removed. */
async function entriesFrom(
  store: AuditLogStore,
  from: number,
  size: number,
): Promise<readonly Uint8Array[] | null> {
  const tile = tileWith(from, size)
  const bundle = await store.resource(pathOf({ kind: 'entries', tile }))
  if (bundle === null && from < store.entriesFrom) return null
  const entries = decodeBundle(held(bundle), tile.width)
  if (entries.kind === 'refused') throw lacking()
  return entries.value.slice(from % tileWidthMax)
}

/** The same of their hashes. */
async function hashesFrom(store: AuditLogStore, from: number, size: number): Promise<Uint8Array> {
  const tile = tileWith(from, size)
  const hashes = held(await store.resource(pathOf({ kind: 'hashes', tile })))
  return hashes.subarray((from % tileWidthMax) * hashBytes)
}

function tileWith(leaf: number, size: number): Tile {
  return held(tileAt(0, BigInt(Math.floor(leaf / tileWidthMax)), BigInt(size)))
}

async function partsOf(store: AuditLogStore, leaf: Uint8Array): Promise<readonly Uint8Array[]> {
  const parts: Uint8Array[] = []
  for (const digest of partsInLeaf(leaf)) {
    parts.push(held(await store.resource(`parts/${digest}`)))
  }
  return parts
}

function held<Found>(found: Found | null): Found {
  if (found === null) throw lacking()
  return found
}

function lacking(): CountersignError {
  return new CountersignError('FETCH_GONE', 'This node does not have that part of the audit log.')
}
