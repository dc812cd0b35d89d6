/**
 * Checks the log of this node regularly while the page is open, in every view. A browser that has seen the log
 * before notices a rewritten history. It has to accept what it sees first, and its code comes from the node, so this
 * does not replace `countersign audit monitor` on another machine.
 */
import type { Answer } from '../http.js'
import { readToken } from '../keys/read-token.js'
import { createState } from '../state.js'
import { callWorker } from './call-worker.js'
import type { ServedLogCheck, SeenCheckpoint } from './check-log.js'

export interface Pinned {
  readonly name: string
  readonly text: string
  readonly atMs: number
}

/** Two checkpoints that cannot both come from one append-only log. */
export interface LogContradiction {
  readonly kind: 'other-root' | 'other-history' | 'set-back'
  readonly origin: string
  readonly atMs: number
  readonly before: SeenCheckpoint & { readonly size: number }
  readonly seen: { readonly note: string; readonly size: number }
}

/** The state of this node's log that the browser keeps in local storage. */
interface StoredLog {
  readonly pinned: Pinned | null
  readonly seen: SeenCheckpoint | null
  readonly alarm: LogContradiction | null
}

const storageKey = 'countersign.audit-log'
const nothing: StoredLog = { pinned: null, seen: null, alarm: null }

/** Without storage, as in some private windows, every visit counts as the first. */
function readStored(): StoredLog {
  try {
    return {
      ...nothing,
      ...(JSON.parse(localStorage.getItem(storageKey) ?? '{}') as Partial<StoredLog>),
    }
  } catch {
    return nothing
  }
}

function writeStored(stored: StoredLog): void {
  try {
    localStorage.setItem(storageKey, JSON.stringify(stored))
  } catch {
    // Without storage, the page says on each visit that it sees the log for the first time.
  }
}

/** The state to store after a check. An alarm stays until the user dismisses it. A log with another name is never stored
 * without asking: an attacker could rename the log to make browsers forget. */
function storedAfter(stored: StoredLog, check: ServedLogCheck, atMs: number): StoredLog {
  const { growth, note, size, origin, sizeBefore, signed } = check
  const isAlarm = growth === 'other-root' || growth === 'other-history' || growth === 'set-back'
  if (isAlarm && stored.seen !== null && stored.alarm === null) {
    const before = { ...stored.seen, size: sizeBefore }
    return { ...stored, alarm: { kind: growth, origin, atMs, before, seen: { note, size } } }
  }
  const isConsistent = growth === 'first' || growth === 'same' || growth === 'grown'
  const isAccepted = signed === null || signed.verdict === 'valid'
  return isConsistent && isAccepted && stored.alarm === null
    ? { ...stored, seen: { note, atMs } }
    : stored
}

export interface WatchedLog extends StoredLog {
  readonly check: Answer<ServedLogCheck>
  /** When the previous checkpoint was seen, or null if the latest check was the first. */
  readonly seenBeforeMs: number | null
}

const everyMs = 60_000
const pauseMs = 500

const log = createState<WatchedLog>({
  ...readStored(),
  check: { kind: 'waiting' },
  seenBeforeMs: null,
})
let checking: Promise<void> | null = null
let isWantedAgain = false

export function watchLog(): void {
  void recheckLog()
  setInterval(() => {
    if (!document.hidden) void recheckLog()
  }, everyMs)
  // Another tab may have stored a trust file, a checkpoint or an alarm.
  addEventListener('storage', () => {
    log.set({ ...log.get(), ...readStored() })
  })
}

/** Rerenders the component after every check. */
export const useLog = (): WatchedLog => log.use((watched) => watched)

/** Checks the log, at most twice a second. A call during a check queues one more. */
export function recheckLog(): Promise<void> {
  if (checking !== null) {
    isWantedAgain = true
    return checking
  }
  checking = checkOnce()
    .then(() => new Promise<void>((resolve) => setTimeout(resolve, pauseMs)))
    .finally(() => {
      checking = null
      if (isWantedAgain) void recheckLog()
      isWantedAgain = false
    })
  return checking
}

async function checkOnce(): Promise<void> {
  const before = readStored()
  const answer = await callWorker('check', {
    trust: before.pinned?.text ?? null,
    before: before.seen,
    token: before.pinned ? await readToken() : null,
  })
  if (answer.kind === 'failed') {
    log.set({ ...log.get(), check: answer })
    return
  }
  const stored = storedAfter(readStored(), answer.value, Date.now())
  writeStored(stored)
  const isFirst = answer.value.growth === 'first'
  log.set({ ...stored, check: answer, seenBeforeMs: isFirst ? null : (before.seen?.atMs ?? null) })
}

/** Stores the file that the user trusts (a genesis or a trust policy) in this browser. Null removes it. */
export function pin(pinned: Pinned | null): Promise<void> {
  return change({ ...readStored(), pinned })
}

/** Forgets the last checkpoint and the alarm: the next check counts as the first. */
export function forgetLog(): Promise<void> {
  return change({ ...readStored(), seen: null, alarm: null })
}

async function change(stored: StoredLog): Promise<void> {
  writeStored(stored)
  log.set({ ...log.get(), ...stored })
  await checking
  await recheckLog()
}
