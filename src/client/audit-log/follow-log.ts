/**
 * Following a log into a mirror, a round at a time: its checkpoint is checked against the policy, compared with
 * what was shown before, and mirrored once all entries give its root. The root is computed from all
 * leaves: those of the mirror were hashed when they came, and the new ones now.
 *
 * A contradiction is an alarm (LOG_CONTRADICTED) and leaves a file with both checkpoints. An unreachable
 * log is not an alarm, nor is a checkpoint that the policy does not accept.
 */
import {
  hashIn,
  isSameHash,
  shortOrigin,
  tileAt,
  tileWidthMax,
  type Tile,
  type TrustPolicy,
} from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { renderNote, sha256Hex, toHex, type Parsed } from '../../signing/index.js'
import type { LogMirror, SignedCheckpoint, TileStore } from '../../storage/index.js'
import { accepted, checkpointIn } from './checkpoint.js'
import { attemptsMax, backoffMs, bundlesAheadMax } from './limits.js'
import { fetchParts, type LogClient } from './log-client.js'
import { rootAt } from './mirror.js'

interface FollowOptions {
  readonly client: LogClient
  readonly mirror: LogMirror
  readonly policy: TrustPolicy
  /** For sentences. */
  readonly url: string
  readonly signal: AbortSignal
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>
  readonly wallMs: () => number
  /**
   * The size that the log is known to have reached. A server that shows less is behind, and that is no alarm unless
   * the mirror holds more than this. Absent: a log that shrinks is always an alarm.
   */
  readonly reached?: bigint
  /** Entries that are there so far, and how many there are to be. */
  readonly onFetched: (entries: bigint, size: bigint) => void
}

/** What a round has found; `from` is the size before it. Equal sizes: nothing is new. */
export interface Round {
  readonly from: bigint
  readonly checkpoint: SignedCheckpoint['checkpoint']
}

/** Why the entries do not fit what was signed. */
type Mismatch = Pick<Contradiction, 'kind' | 'found'>

/**
 * One look at the log. Throws LOG_CONTRADICTED; LOG_UNAVAILABLE; CHECKPOINT_MALFORMED, _INVALID or
 * _UNDECIDED; TILES_DAMAGED when the mirror itself is damaged; what a write to it throws.
 */
export async function followOnce(options: FollowOptions): Promise<Round> {
  const { mirror } = options
  const seen = await currentCheckpoint(options)
  const from = mirror.held?.checkpoint.size ?? 0n
  const { size } = seen.checkpoint
  if (mirror.held !== null && size === from) return { from, checkpoint: seen.checkpoint }
  // Not before it was compared with the one that is pending: that one must stay what it is held against.
  const before = mirror.pending
  if (before === null) await mirror.expect(seen)
  await grow(options, seen, before)
  return { from, checkpoint: seen.checkpoint }
}

/** Accepted, and not smaller than what was shown before: an older one may come out of a cache. */
async function currentCheckpoint(options: FollowOptions): Promise<SignedCheckpoint> {
  const { client, mirror, policy, url, wait, signal, reached } = options
  for (let attempt = 1; ; attempt++) {
    const place = `${url}/checkpoint`
    const seen = checkpointIn(await client.checkpoint(attempt > 1), place)
    accepted(seen, policy, place)
    refuseOtherLog(mirror, seen, place)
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
    await wait(backoffMs * 2 ** (attempt - 1), signal)
  }
}

function behind(url: string, seen: SignedCheckpoint): CountersignError {
  const message = `${url} is behind: it has only ${sizeOf(seen)} entries of the log.`
  return new CountersignError('LOG_UNAVAILABLE', message, { details: { url } })
}

/** A log is its origin: another one in its place proves nothing against the first. */
function refuseOtherLog({ held, pending }: LogMirror, seen: SignedCheckpoint, place: string): void {
  const origin = (held ?? pending)?.checkpoint.origin
  if (origin === undefined || origin === seen.checkpoint.origin) return
  throw new CountersignError(
    'CHECKPOINT_INVALID',
    `${place} belongs to the log ${seen.checkpoint.origin}, but the mirror holds ${origin}.`,
  )
}

/** With what was shown before, as far as that can be said without entries that are not here. */
async function compare(options: FollowOptions, seen: SignedCheckpoint): Promise<void> {
  const { mirror } = options
  const { held, pending } = mirror
  const { size, root } = seen.checkpoint
  if (pending?.checkpoint.size === size && !isSameHash(pending.checkpoint.root, root)) {
    throw await alarm(options, otherRoot(pending, seen))
  }
  if (held === null || size > held.checkpoint.size) return
  const known = await rootAt({ ...held, directory: mirror.directory, tiles: mirror.tiles }, size)
  if (isSameHash(known, root)) return
  if (size === held.checkpoint.size) throw await alarm(options, otherRoot(held, seen))
  throw await alarm(options, {
    kind: 'split-view',
    before: held,
    seen,
    found: `the first ${size} entries of the mirror do not match the signed root`,
  })
}

function otherRoot(before: SignedCheckpoint, seen: SignedCheckpoint): Contradiction {
  const found = `the log has signed two different trees of ${sizeOf(seen)} entries`
  return { kind: 'other-root', before, seen, found }
}

/**
 * At first, full bundles that an interrupted run has left are taken as they are: if they are wrong, the
 * root says so. Only what was fetched again, past all caches, is held against the log.
 */
async function grow(
  options: FollowOptions,
  seen: SignedCheckpoint,
  pending: SignedCheckpoint | null,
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

/** Appends up to the size that was seen; null when everything gives the roots that were signed. */
async function fill(
  options: FollowOptions,
  store: TileStore,
  target: {
    readonly seen: SignedCheckpoint
    readonly pending: SignedCheckpoint | null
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
    if (bundle.kind === 'refused') return entriesOf(`bundle ${tile.index}: ${bundle.why}`)
    const known = store.lastEntries
    const other = known.findIndex((entry, at) => !isSameBytes(entry, bundle.value[at]))
    if (other >= 0) {
      const index = tile.index * BigInt(tileWidthMax) + BigInt(other)
      return entriesOf(`entry ${index} has changed`)
    }
    const fresh = bundle.value.slice(known.length)
    await options.mirror.keepParts(await fetchParts(options.client, fresh))
    // The tree of a checkpoint that was shown, and not fetched then, must lie on the way.
    const stop = Number((pending?.checkpoint.size ?? 0n) - store.head.size)
    if (pending !== null && stop > 0 && stop <= fresh.length) {
      await store.append(fresh.splice(0, stop))
      doesPendingFit = isSameHash(store.head.root, pending.checkpoint.root)
    }
    await store.append(fresh)
    options.onFetched(store.head.size, size)
  }
  if (!isSameHash(store.head.root, root)) {
    return entriesOf(
      `the entries do not match the signed root (they hash to ${shortId(toHex(store.head.root))})`,
    )
  }
  if (doesPendingFit || pending === null) return null
  return {
    kind: 'split-view',
    found: `the first ${sizeOf(pending)} entries do not match the root that the log signed earlier`,
  }
}

function entriesOf(found: string): Mismatch {
  return { kind: 'entries', found }
}

function isSameBytes(a: Uint8Array, b: Uint8Array | undefined): boolean {
  return b !== undefined && Buffer.compare(a, b) === 0
}

interface FetchedBundle {
  readonly tile: Tile
  readonly bundle: Parsed<readonly Uint8Array[]>
}

/** In order, and a few of them on their way while one is worked on. */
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
      // Its failure is met when its turn comes; until then nobody awaits it.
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

function sizeOf({ checkpoint }: SignedCheckpoint): string {
  return String(checkpoint.size)
}

/** What is kept when a log contradicts itself: both checkpoints with all signatures, as they came. */
interface Contradiction {
  /**
   * other-root: two trees of one size. split-view: a tree that is not the beginning of the other.
   * roll-back: a smaller tree than before, and no larger one again. entries: what the log serves does not
   * give the root that it signed.
   */
  readonly kind: 'other-root' | 'split-view' | 'roll-back' | 'entries'
  /** What was shown before; null when nothing was. */
  readonly before: SignedCheckpoint | null
  readonly seen: SignedCheckpoint
  /** For people; a part of a sentence. */
  readonly found: string
}

/**
 * Writes it into the mirror and returns the path. The name comes from the two notes, so a contradiction
 * that is met again does not fill the folder.
 */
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
  const digest = sha256Hex(new TextEncoder().encode(notes)).slice(0, 16)
  return mirror.keepEvidence(`${kind}-${digest}.json`, `${JSON.stringify(evidence, null, 2)}\n`)
}

/** `note` is the whole signed note: written to a file, any tool of C2SP's formats verifies it. */
function checkpointJson({ note, checkpoint }: SignedCheckpoint) {
  return {
    size: String(checkpoint.size),
    root: toHex(checkpoint.root),
    note: renderNote(note),
  }
}
