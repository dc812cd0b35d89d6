/**
 * Copies a log into a mirror, one round at a time. Each round checks the log's checkpoint against the trust policy,
 * compares it with earlier checkpoints, and commits it once the entries hash to its root. The root covers all leaves:
 * those in the mirror were hashed when they arrived.
 *
 * A contradiction raises an alarm (LOG_CONTRADICTED) and leaves a file with both checkpoints. An unreachable log is not
 * an alarm, nor is a checkpoint that the policy does not accept.
 */
import { doubledDelayMs } from '../../base/doubled-delay.js'
import {
  hashIn,
  shortOrigin,
  tileAt,
  tileWidthMax,
  type Tile,
  type TrustPolicy,
} from '../../core/audit/index.js'
import { encodeNodesProof, policyFor } from '../../core/audit/receipt/index.js'
import { isSameBytes } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { renderNote, sha256OfText, toHex, type Parsed } from '../../core/signing/index.js'
import type { LogMirror, MirroredCheckpoint, TileStore } from '../../server/storage/index.js'
import { accepted, checkpointIn } from './checkpoint.js'
import { fetchLaterNodes, mirroredNodes } from './follow-nodes.js'
import { attemptsMax, backoffMs, bundlesAheadMax } from './limits.js'
import { fetchParts, type LogClient } from './log-client.js'
import { rootAt } from './mirror.js'

interface FollowOptions {
  readonly client: LogClient
  readonly mirror: LogMirror
  readonly policy: TrustPolicy
  readonly url: string
  readonly signal: AbortSignal
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>
  readonly wallMs: () => number
  /**
   * A size that the log is known to have reached. A server with a smaller tree then counts as lagging, unless the
   * mirror is already larger than this. If absent, a shrinking log always raises an alarm.
   */
  readonly reached?: bigint
  readonly onFetched: (entries: bigint, size: bigint) => void
}

/** The result of a round. `from` is the mirror's size before it, and equals the checkpoint's size if nothing is new. */
export interface FollowRound {
  readonly from: bigint
  readonly checkpoint: MirroredCheckpoint['checkpoint']
}

type Mismatch = Pick<Contradiction, 'kind' | 'found'>

/**
 * Runs one round. Throws LOG_CONTRADICTED, LOG_UNAVAILABLE, CHECKPOINT_MALFORMED, CHECKPOINT_INVALID,
 * CHECKPOINT_UNDECIDED, TILES_DAMAGED if the mirror itself is damaged, and any error from writing to the mirror.
 */
export async function followOnce(options: FollowOptions): Promise<FollowRound> {
  const { mirror } = options
  const seen = await currentCheckpoint(options)
  const from = mirror.held?.checkpoint.size ?? 0n
  const { size } = seen.checkpoint
  if (mirror.held !== null && size === from) return { from, checkpoint: seen.checkpoint }
  // Keep a pending checkpoint (seen earlier, entries not yet fetched): the new entries are checked against it.
  const before = mirror.pending
  if (before === null) await mirror.expect(seen)
  await grow(options, seen, before)
  return { from, checkpoint: seen.checkpoint }
}

/** Fetches a checkpoint that the policy accepts. One that is older than a known one may be cached, so this retries. */
async function currentCheckpoint(options: FollowOptions): Promise<MirroredCheckpoint> {
  const { client, mirror, url, wait, signal, reached } = options
  for (let attempt = 1; ; attempt++) {
    const place = `${url}/checkpoint`
    const seen = checkpointIn(await client.checkpoint(attempt > 1), place)
    await accept(options, seen, place)
    const newest = mirror.pending ?? mirror.held
    await compare(options, seen)
    const { size } = seen.checkpoint
    const known = newest?.checkpoint.size ?? 0n
    if (size >= known && size >= (reached ?? 0n)) return seen
    if (attempt === attemptsMax) {
      const hasShrunk = reached === undefined || reached < (mirror.held?.checkpoint.size ?? 0n)
      if (newest === null || !hasShrunk) throw behind(url, seen)
      throw await alarm(options, {
        kind: 'roll-back',
        before: newest,
        seen,
        found: `the log has shrunk from ${sizeOf(newest)} to ${sizeOf(seen)} entries`,
      })
    }
    await wait(doubledDelayMs({ minMs: backoffMs }, attempt - 1), signal)
  }
}

/** Checks the signatures by the nodes of the checkpoint's time. Their proof is kept once it has led to a valid one. */
async function accept(
  { client, mirror, policy }: FollowOptions,
  seen: MirroredCheckpoint,
  place: string,
): Promise<void> {
  const known = await mirroredNodes(mirror.directory)
  const later = await fetchLaterNodes(client, known, { origin: seen.checkpoint.origin, policy })
  accepted(seen, policyFor(seen.checkpoint, policy, later ?? known), place)
  refuseOtherLog(mirror, seen, place)
  if (later !== null) await mirror.keepNodes(encodeNodesProof(later))
}

function behind(url: string, seen: MirroredCheckpoint): CountersignError {
  const message = `${url} is behind: it has only ${sizeOf(seen)} entries of the log.`
  return new CountersignError('LOG_UNAVAILABLE', message, { details: { url } })
}

/** The origin identifies a log. A checkpoint of a different log is no evidence against the mirrored one. */
function refuseOtherLog(
  { held: stored, pending }: LogMirror,
  seen: MirroredCheckpoint,
  place: string,
): void {
  const origin = (stored ?? pending)?.checkpoint.origin
  if (origin === undefined || origin === seen.checkpoint.origin) return
  throw new CountersignError(
    'CHECKPOINT_INVALID',
    `${place} belongs to the log ${seen.checkpoint.origin}, but the mirror holds ${origin}.`,
  )
}

/** Compares a checkpoint with the earlier ones, as far as that is possible without fetching entries. */
async function compare(options: FollowOptions, seen: MirroredCheckpoint): Promise<void> {
  const { mirror } = options
  const { held: stored, pending } = mirror
  const { size, root } = seen.checkpoint
  if (pending?.checkpoint.size === size && !isSameBytes(pending.checkpoint.root, root)) {
    throw await alarm(options, otherRoot(pending, seen))
  }
  if (stored === null || size > stored.checkpoint.size) return
  const known = await rootAt({ ...stored, directory: mirror.directory, tiles: mirror.tiles }, size)
  if (isSameBytes(known, root)) return
  if (size === stored.checkpoint.size) throw await alarm(options, otherRoot(stored, seen))
  throw await alarm(options, {
    kind: 'split-view',
    before: stored,
    seen,
    found: `the first ${size} entries of the mirror do not match the signed root`,
  })
}

function otherRoot(before: MirroredCheckpoint, seen: MirroredCheckpoint): Contradiction {
  const found = `the log has signed two different trees of ${sizeOf(seen)} entries`
  return { kind: 'other-root', before, seen, found }
}

/**
 * Extends the mirror to the new checkpoint. The first pass reuses full bundles left by an interrupted run. If the root
 * does not match, a second pass fetches everything past all caches, and only its mismatch raises an alarm.
 */
async function grow(
  options: FollowOptions,
  seen: MirroredCheckpoint,
  pending: MirroredCheckpoint | null,
): Promise<void> {
  const { mirror } = options
  for (const isFresh of [false, true]) {
    const store = await mirror.openStore()
    const mismatch = await fill(options, store, { seen, pending, isFresh })
    if (mismatch === null) {
      await mirror.commit(store, seen)
      return
    }
    await store.abandon()
    if (!isFresh) continue
    const before = mismatch.kind === 'split-view' ? pending : mirror.held
    throw await alarm(options, { ...mismatch, before, seen })
  }
}

/** Appends entries up to the size of `seen`. Returns null if they hash to every signed root. */
async function fill(
  options: FollowOptions,
  store: TileStore,
  target: {
    readonly seen: MirroredCheckpoint
    readonly pending: MirroredCheckpoint | null
    readonly isFresh: boolean
  },
): Promise<Mismatch | null> {
  const { seen, pending, isFresh } = target
  const { size, root } = seen.checkpoint
  let doesPendingFit = true
  while (store.head.size < options.mirror.entriesFrom) {
    const tile = await options.client.hashes(store.head.size / BigInt(tileWidthMax))
    await store.appendHashes(Array.from({ length: tileWidthMax }, (_, at) => hashIn(tile, at)))
  }
  for await (const { tile, bundle } of bundlesAhead(options, store.head.size, size, isFresh)) {
    if (bundle.kind === 'refused') return entriesMismatch(`bundle ${tile.index}: ${bundle.why}`)
    const known = store.lastEntries
    const other = known.findIndex((entry, at) => !isSameBytes(entry, bundle.value[at]))
    if (other >= 0) {
      const index = tile.index * BigInt(tileWidthMax) + BigInt(other)
      return entriesMismatch(`entry ${index} has changed`)
    }
    const fresh = bundle.value.slice(known.length)
    await options.mirror.keepParts(await fetchParts(options.client, fresh))
    // The pending checkpoint's tree must be a prefix of the new one, so compare the roots at its size.
    const stop = Number((pending?.checkpoint.size ?? 0n) - store.head.size)
    if (pending !== null && stop > 0 && stop <= fresh.length) {
      await store.append(fresh.splice(0, stop))
      doesPendingFit = isSameBytes(store.head.root, pending.checkpoint.root)
    }
    await store.append(fresh)
    options.onFetched(store.head.size, size)
  }
  if (!isSameBytes(store.head.root, root)) {
    return entriesMismatch(
      `the entries do not match the signed root (they hash to ${shortId(toHex(store.head.root))})`,
    )
  }
  if (doesPendingFit || pending === null) return null
  return {
    kind: 'split-view',
    found: `the first ${sizeOf(pending)} entries do not match the root that the log signed earlier`,
  }
}

function entriesMismatch(found: string): Mismatch {
  return { kind: 'entries', found }
}

interface FetchedBundle {
  readonly tile: Tile
  readonly bundle: Parsed<readonly Uint8Array[]>
}

/** Yields the bundles in order, fetching a few ahead. */
async function* bundlesAhead(
  { client, mirror }: FollowOptions,
  from: bigint,
  size: bigint,
  isFresh: boolean,
): AsyncGenerator<FetchedBundle> {
  const fetched = async (tile: Tile): Promise<FetchedBundle> => {
    const stray = isFresh || tile.width < tileWidthMax ? null : await mirror.strayBundle(tile.index)
    if (stray !== null) return { tile, bundle: { kind: 'ok', value: stray } }
    return { tile, bundle: await client.bundle(tile, isFresh) }
  }
  const ahead: Promise<FetchedBundle>[] = []
  for (let index = from / BigInt(tileWidthMax); ; index++) {
    const tile = tileAt(0, index, size)
    if (tile !== null) {
      const next = fetched(tile)
      // Prevents an unhandled rejection. The error is thrown when this bundle is awaited.
      next.catch(() => undefined)
      ahead.push(next)
    }
    if (tile !== null && ahead.length < bundlesAheadMax) continue
    const first = ahead.shift()
    if (first === undefined) return
    yield await first
  }
}

async function alarm(
  { mirror, url, wallMs }: FollowOptions,
  contradiction: Contradiction,
): Promise<CountersignError> {
  const { kind, before, seen, found } = contradiction
  const file = await keepEvidence(mirror, contradiction, { url, timeMs: wallMs() })
  return new CountersignError(
    'LOG_CONTRADICTED',
    `${shortOrigin(seen.checkpoint.origin)}: ${found}. The evidence is in ${file}.`,
    {
      details: {
        kind,
        origin: seen.checkpoint.origin,
        before: before === null ? null : sizeOf(before),
        seen: sizeOf(seen),
        evidence: file,
      },
    },
  )
}

function sizeOf({ checkpoint }: MirroredCheckpoint): string {
  return String(checkpoint.size)
}

/** Evidence that a log contradicts itself: both checkpoints as received, with all signatures. */
interface Contradiction {
  /**
   * The kind of contradiction:
   * - other-root: two different trees of the same size.
   * - split-view: the smaller tree is not a prefix of the larger one.
   * - roll-back: the tree has shrunk and stays smaller after retries.
   * - entries: the served entries do not hash to the signed root.
   */
  readonly kind: 'other-root' | 'split-view' | 'roll-back' | 'entries'
  /** The earlier checkpoint, or null if there was none. */
  readonly before: MirroredCheckpoint | null
  readonly seen: MirroredCheckpoint
  /** A description for people, worded as part of a sentence. */
  readonly found: string
}

/** Returns the file's path. Its name is derived from the two notes, so a repeated alarm does not fill the folder. */
async function keepEvidence(
  mirror: LogMirror,
  { kind, before, seen, found }: Contradiction,
  { url, timeMs }: { readonly url: string; readonly timeMs: number },
): Promise<string> {
  const evidence = {
    format: 'countersign-log-contradiction/v1',
    kind,
    found,
    url,
    timeMs,
    origin: seen.checkpoint.origin,
    before: before === null ? null : checkpointJson(before),
    seen: checkpointJson(seen),
  }
  const notes = JSON.stringify([before?.note.text, seen.note.text])
  const digest = sha256OfText(notes).slice(0, 16)
  return mirror.keepEvidence(`${kind}-${digest}.json`, `${JSON.stringify(evidence, null, 2)}\n`)
}

/** `note` is the complete signed note, so any tool for the C2SP formats can verify it. */
function checkpointJson({ note, checkpoint }: MirroredCheckpoint) {
  return {
    size: String(checkpoint.size),
    root: toHex(checkpoint.root),
    note: renderNote(note),
  }
}
