/**
 * The checks on opening a Raft store: its identity, the guard file (a second copy of term, vote and log end), and every
 * entry after the anchor (the last compacted index). Any failure is damage. Nothing is truncated, because once records
 * are gone, corruption in the middle looks the same as a torn tail.
 */
import { CountersignError } from '../../base/errors.js'
import type { Entry } from '../../core/raft/index.js'
import type { Damage, IndexRange, LogRemains, SoundEntry } from './damage.js'
import type { BinaryLevel } from './disk.js'
import { guardLost, openFailure } from './failure.js'
import { describeRaftKey, entryIndexOf, entryKey, raftKeys } from './keys.js'
import {
  chainStart,
  decodeAnchor,
  decodeEntry,
  decodeHardState,
  decodeIdentity,
  type Anchor,
  type ChainPoint,
  type GuardRecord,
  type HardStateRecord,
  type StoreIdentity,
} from './record.js'

export interface StoredLogCheck {
  readonly damages: readonly Damage[]
  /** Null if there is any damage. */
  readonly log: {
    readonly hardState: HardStateRecord
    readonly anchor: Anchor
    readonly entries: readonly Entry[]
  } | null
  readonly remains: LogRemains
  readonly sound: readonly (IndexRange & { readonly chain: string })[]
}

/** Throws GUARD_LOST if the guard file cannot belong to this store. */
export function checkLog(options: {
  readonly surveyed: SurveyedLog
  readonly file: string
  readonly guardFile: string
  readonly identity: StoreIdentity
  readonly guard: GuardRecord
}): StoredLogCheck {
  const { surveyed, file, guardFile, identity, guard } = options
  if (guard.clusterId !== identity.clusterId || guard.incarnation !== identity.incarnation) {
    throw guardLost(guardFile, 'belongs to another node or cluster')
  }
  const damages: Damage[] = [...surveyed.damages]
  const report = (key: string, problem: string, range: IndexRange | null = null): void => {
    damages.push({ file, key, problem, range })
  }
  checkIdentity(surveyed.identity, identity, report)
  const hardState = sealed(surveyed.hardState, decodeHardState, 'hard state', report)
  const trusted = checkAgainstGuard(hardState, guard, guardFile, report)
  const anchor = checkAnchor(surveyed.anchor, trusted, identity, report)
  const head = trusted ?? guard
  const end: ChainPoint = { index: head.lastIndex, term: head.lastTerm, chain: head.lastChain }
  const checked = checkEntries({
    stored: surveyed.entries,
    anchor: anchor ?? { index: 0, term: 0, chain: chainStart(identity.clusterId) },
    end,
    term: head.term,
    endIsExact: trusted !== null,
    report,
  })
  // If the store is older than its guard, its commit index is stale but still a valid lower bound.
  const committed = hardState?.commit ?? 0
  const commit = Math.min(end.index, Math.max(committed, anchor?.index ?? 0))
  const isSound = damages.length === 0 && trusted !== null && anchor !== null
  const entries = [...checked.sound.values()].map(({ entry }) => entry)
  return {
    damages,
    log: isSound ? { hardState: trusted, anchor, entries } : null,
    remains: {
      anchor,
      entries: checked.sound,
      end,
      commit,
      isTailOnly: trusted !== null && anchor !== null && isTailOnly(anchor, checked.runs, damages),
      term: head.term,
      votedFor: head.votedFor,
    },
    sound: checked.runs,
  }
}

type Report = (key: string, problem: string, range?: IndexRange | null) => void

function sealed<T>(
  bytes: Buffer | undefined,
  decode: (bytes: Uint8Array) => T | null,
  name: string,
  report: Report,
): T | null {
  const record = bytes === undefined ? null : decode(bytes)
  if (bytes === undefined) report(name, 'is missing')
  else if (record === null) report(name, 'does not match its checksum')
  return record
}

function checkIdentity(bytes: Buffer | undefined, expected: StoreIdentity, report: Report): void {
  const stored = sealed(bytes, decodeIdentity, 'identity', report)
  if (
    stored !== null &&
    (stored.clusterId !== expected.clusterId ||
      stored.nodeId !== expected.nodeId ||
      stored.incarnation !== expected.incarnation)
  ) {
    report('identity', 'differs from the identity file beside it')
  }
}

/**
 * Returns the hard state if it is the latest record of term, vote and log end, or null if the guard is later.
 *
 * The guard is at most one batch behind, because batch n+1 starts only after guard n is durable. If the store is one
 * generation ahead, its log may be shorter than the guard's, because that batch may have truncated it.
 */
function checkAgainstGuard(
  hardState: HardStateRecord | null,
  guard: GuardRecord,
  guardFile: string,
  report: Report,
): HardStateRecord | null {
  if (hardState === null) return null
  if (hardState.generation < guard.generation) {
    report(
      `entries up to ${guard.lastIndex} and the vote of term ${guard.term}`,
      'are lost: the store is older than its guard file',
    )
    return null
  }
  const details = {
    storeGeneration: hardState.generation,
    guardGeneration: guard.generation,
    storeLastIndex: hardState.lastIndex,
    guardLastIndex: guard.lastIndex,
    storeTerm: hardState.term,
    guardTerm: guard.term,
  }
  if (hardState.generation > guard.generation + 1 || guard.term > hardState.term) {
    throw guardLost(guardFile, 'is not the one written with this store', details)
  }
  if (hardState.generation === guard.generation && !isSameHead(hardState, guard)) {
    throw guardLost(guardFile, 'differs from the hard state of the same generation', details)
  }
  if (hardState.commit > hardState.lastIndex) {
    report('hard state', `says ${hardState.commit} is committed, beyond the end of the log`)
  }
  return hardState
}

function isSameHead(hardState: HardStateRecord, guard: GuardRecord): boolean {
  return (
    hardState.term === guard.term &&
    hardState.votedFor === guard.votedFor &&
    hardState.lastIndex === guard.lastIndex &&
    hardState.lastTerm === guard.lastTerm &&
    hardState.lastChain.equals(guard.lastChain)
  )
}

function checkAnchor(
  bytes: Buffer | undefined,
  hardState: HardStateRecord | null,
  identity: StoreIdentity,
  report: Report,
): Anchor | null {
  const anchor = sealed(bytes, decodeAnchor, 'anchor', report)
  if (anchor === null) return null
  if (hardState !== null && hardState.firstIndex !== anchor.index + 1) {
    report('anchor', `at ${anchor.index} does not match the hard state`)
    return null
  }
  const isStart = anchor.chain.equals(chainStart(identity.clusterId))
  if ((anchor.index === 0) !== isStart || (anchor.index === 0) !== (anchor.snapshot === null)) {
    report('anchor', 'has the chain value of another log')
    return null
  }
  return anchor
}

function isTailOnly(
  anchor: Anchor,
  runs: readonly IndexRange[],
  damages: readonly Damage[],
): boolean {
  const [first, ...others] = runs
  const lastSound = first?.to ?? anchor.index
  return (
    others.length === 0 &&
    (first === undefined || first.from === anchor.index + 1) &&
    damages.every(({ range }) => range !== null && range.from > lastSound)
  )
}

interface CheckedEntries {
  readonly sound: ReadonlyMap<number, SoundEntry>
  readonly runs: readonly (IndexRange & { readonly chain: string })[]
}

/** Checks the stored entries in order. After a hole, the chain check resumes from the next intact entry. */
function checkEntries(options: {
  readonly stored: readonly StoredEntry[]
  readonly anchor: ChainPoint
  readonly end: ChainPoint
  readonly term: number
  /** False if the hard state is lost. Entries beyond the guard's end were never acknowledged, and are then ignored. */
  readonly endIsExact: boolean
  readonly report: Report
}): CheckedEntries {
  const { stored, anchor, end, report } = options
  const sound = new Map<number, SoundEntry>()
  const runs: { from: number; to: number; last: SoundEntry }[] = []
  let at: Omit<ChainPoint, 'chain'> = anchor
  /** Ends with the chain value before the next entry. Null after a hole, where that is unknown. */
  let before: Buffer | null = anchor.chain
  const reportEntry = (index: number, problem: string): void => {
    report(`entry ${index}`, problem, { from: index, to: index })
  }
  for (const { index, value } of stored) {
    if (index <= anchor.index) {
      reportEntry(index, 'should have been removed')
      continue
    }
    if (index > end.index) {
      if (options.endIsExact) reportEntry(index, 'should have been removed')
      continue
    }
    if (index !== at.index + 1) {
      reportMissing(at.index + 1, index - 1, report)
      before = null
    }
    const decoded = decodeEntry(index, value)
    if (decoded.kind === 'bad') {
      reportEntry(index, decoded.why)
      before = null
      at = { index, term: at.term }
      continue
    }
    const { entry } = decoded
    const fits = before === null || decoded.continues(before)
    if (!fits) reportEntry(index, 'does not continue the chain of the entries before it')
    if (entry.term < at.term || entry.term > options.term) {
      reportEntry(index, `has the impossible term ${entry.term}`)
    }
    sound.set(index, decoded)
    const run = runs.at(-1)
    if (run !== undefined && before !== null && fits) {
      run.to = index
      run.last = decoded
    } else runs.push({ from: index, to: index, last: decoded })
    before = decoded.bytes
    at = entry
  }
  const { chain } = runs.at(-1)?.last ?? anchor
  if (at.index < end.index) reportMissing(at.index + 1, end.index, report)
  else if (before !== null && (at.term !== end.term || !chain.equals(end.chain))) {
    reportEntry(end.index, 'is not the recorded end')
  }
  return {
    sound,
    runs: runs.map(({ from, to, last }) => ({ from, to, chain: last.chain.toString('hex') })),
  }
}

function reportMissing(from: number, to: number, report: Report): void {
  report(`entries ${from} to ${to}`, 'are missing', { from, to })
}

export interface StoredEntry {
  readonly index: number
  readonly value: Buffer
}

export interface SurveyedLog {
  readonly identity: Buffer | undefined
  readonly hardState: Buffer | undefined
  readonly anchor: Buffer | undefined
  /** Sorted by index. */
  readonly entries: readonly StoredEntry[]
  /** Unreadable parts, and keys that do not belong in this store. */
  readonly damages: readonly Damage[]
}

export function surveyOfNothing(damage: Damage): SurveyedLog {
  return {
    identity: undefined,
    hardState: undefined,
    anchor: undefined,
    entries: [],
    damages: [damage],
  }
}

/** By default, an iterator waits for another thread after every 16 KiB. */
const inLargeReads = { fillCache: false, highWaterMarkBytes: 1024 * 1024 }

/** Reads the whole store. If iteration fails, the remaining entries up to `lastIndex` are read one by one. */
export async function surveyLog(
  db: BinaryLevel,
  file: string,
  lastIndex: number,
): Promise<SurveyedLog> {
  const single = new Map<string, Buffer>()
  const entries: StoredEntry[] = []
  const damages: Damage[] = []
  let lastKey: Buffer | undefined
  try {
    for await (const [key, value] of db.iterator(inLargeReads)) {
      lastKey = key
      const index = entryIndexOf(key)
      if (index !== null) {
        entries.push({ index, value })
        continue
      }
      const name = describeRaftKey(key)
      if (!Object.hasOwn(raftKeys, name)) {
        damages.push({ file, key: name, problem: 'does not belong here', range: null })
      } else single.set(name, value)
    }
  } catch (thrown) {
    const last = lastKey === undefined ? 'the first key' : describeRaftKey(lastKey)
    damages.push(unreadable(file, last, thrown))
    await readOneByOne(db, lastIndex, entries, single)
  }
  return {
    identity: single.get('identity'),
    hardState: single.get('hardState'),
    anchor: single.get('anchor'),
    entries,
    damages,
  }
}

/** Rethrows errors that are not damage, such as a missing permission or too many open files. */
function unreadable(file: string, last: string, thrown: unknown): Damage {
  const failure = thrown instanceof CountersignError ? thrown : openFailure(file, thrown)
  if (failure.code !== 'STORE_DAMAGED') throw failure
  return { file, key: `what follows ${last}`, problem: 'cannot be read', range: null }
}

async function readOneByOne(
  db: BinaryLevel,
  lastIndex: number,
  entries: StoredEntry[],
  single: Map<string, Buffer>,
): Promise<void> {
  const get = (key: Buffer): Promise<Buffer | undefined> => db.get(key).catch(() => undefined)
  for (const [name, key] of Object.entries(raftKeys)) {
    const value = single.get(name) ?? (await get(key))
    if (value !== undefined) single.set(name, value)
  }
  for (let index = (entries.at(-1)?.index ?? 0) + 1; index <= lastIndex; index += 1) {
    const value = await get(entryKey(index))
    if (value !== undefined) entries.push({ index, value })
  }
}
