/**
 * Checks the log of this node regularly while the page is open, in every view. A browser that has seen the log
 * before notices a rewritten history. It has to accept what it sees first, and its code comes from the node, so this
 * does not replace `countersign audit monitor` on another machine.
 */
import type { Answer } from '../http.js'
import { createState } from '../state.js'
import { askWorker } from './ask-worker.js'
import type { Look, SeenCheckpoint } from './look.js'

/** The genesis or policy file that the user has pinned. */
export interface Pinned {
  readonly name: string
  readonly text: string
  readonly atMs: number
}

/** Two checkpoints that cannot both come from one append-only log. */
export interface Alarm {
  readonly kind: 'other-root' | 'other-history' | 'set-back'
  readonly origin: string
  readonly atMs: number
  readonly before: SeenCheckpoint & { readonly size: number }
  readonly seen: { readonly note: string; readonly size: number }
}

/** What the browser keeps in local storage about this node's log. */
interface Kept {
  readonly pinned: Pinned | null
  readonly seen: SeenCheckpoint | null
  readonly alarm: Alarm | null
}

const place = 'countersign.audit-log'
const nothing: Kept = { pinned: null, seen: null, alarm: null }

/** Without storage, as in some private windows, every visit counts as the first. */
function readKept(): Kept {
  try {
    return { ...nothing, ...(JSON.parse(localStorage.getItem(place) ?? '{}') as Partial<Kept>) }
  } catch {
    return nothing
  }
}

function writeKept(kept: Kept): void {
  try {
    localStorage.setItem(place, JSON.stringify(kept))
  } catch {
    // Without storage, the page says on each visit that it sees the log for the first time.
  }
}

/** What to store after a check. An alarm stays until the user dismisses it. A log with another name is never stored
 * without asking: an attacker could rename the log to make browsers forget. */
function keptAfter(kept: Kept, look: Look, atMs: number): Kept {
  const { growth, note, size, origin, sizeBefore, signed } = look
  const isAlarm = growth === 'other-root' || growth === 'other-history' || growth === 'set-back'
  if (isAlarm && kept.seen !== null && kept.alarm === null) {
    const before = { ...kept.seen, size: sizeBefore }
    return { ...kept, alarm: { kind: growth, origin, atMs, before, seen: { note, size } } }
  }
  const isNews = growth === 'first' || growth === 'same' || growth === 'grown'
  const isAccepted = signed === null || signed.verdict === 'valid'
  return isNews && isAccepted && kept.alarm === null ? { ...kept, seen: { note, atMs } } : kept
}

export interface WatchedLog extends Kept {
  readonly look: Answer<Look>
  /** When the previous checkpoint was seen, or null if the latest check was the first. */
  readonly seenBeforeMs: number | null
}

const everyMs = 60_000
const restMs = 500

const log = createState<WatchedLog>({
  ...readKept(),
  look: { kind: 'waiting' },
  seenBeforeMs: null,
})
let looking: Promise<void> | null = null
let isWantedAgain = false

export function watchLog(): void {
  void lookAgain()
  setInterval(() => {
    if (!document.hidden) void lookAgain()
  }, everyMs)
  // Another tab may have stored a trust file, a checkpoint or an alarm.
  addEventListener('storage', () => {
    log.set({ ...log.get(), ...readKept() })
  })
}

/** Rerenders the component after every check. */
export const useLog = (): WatchedLog => log.use((watched) => watched)

/** Checks the log, at most twice a second. A call during a check queues one more. */
export function lookAgain(): Promise<void> {
  if (looking !== null) {
    isWantedAgain = true
    return looking
  }
  looking = lookOnce()
    .then(() => new Promise<void>((resolve) => setTimeout(resolve, restMs)))
    .finally(() => {
      looking = null
      if (isWantedAgain) void lookAgain()
      isWantedAgain = false
    })
  return looking
}

async function lookOnce(): Promise<void> {
  const before = readKept()
  const answer = await askWorker('look', {
    trust: before.pinned?.text ?? null,
    before: before.seen,
  })
  if (answer.kind === 'failed') {
    log.set({ ...log.get(), look: answer })
    return
  }
  const kept = keptAfter(readKept(), answer.value, Date.now())
  writeKept(kept)
  const isFirst = answer.value.growth === 'first'
  log.set({ ...kept, look: answer, seenBeforeMs: isFirst ? null : (before.seen?.atMs ?? null) })
}

/** Null removes the trust policy. */
export function pin(pinned: Pinned | null): Promise<void> {
  return change({ ...readKept(), pinned })
}

/** Forgets the last checkpoint and the alarm: the next check counts as the first. */
export function forgetLog(): Promise<void> {
  return change({ ...readKept(), seen: null, alarm: null })
}

async function change(kept: Kept): Promise<void> {
  writeKept(kept)
  log.set({ ...log.get(), ...kept })
  await looking
  await lookAgain()
}
