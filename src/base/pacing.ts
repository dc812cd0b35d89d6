/**
 * Pacing for work that has to see one state from start to end, such as an entry of the log, and so cannot pause. When
 * it has read too much for one turn it is broken off and begun again in a later one. What it has read is kept, so each
 * attempt gets further, and the last one finds all that it needs in memory.
 */
import type { Steps } from './steps.js'

/** What one attempt may spend: about 100 small rows of the state store, or 6 large ones. */
export const attemptBytesMax = 480 * 1024

interface Job {
  left: number
  /** Each thing is paid for once, so the work comes to an end even if something has to be done again. */
  readonly paid: Set<string>
  readonly kept: Map<string, unknown>
}

class BrokenOff extends Error {}

/** Set only during an attempt, which is synchronous. */
let current: Job | null = null

/** `work` must leave nothing behind when it throws, and must not catch what it does not know. */
export function* paced<T>(work: () => T): Steps<T> {
  const job: Job = { left: 0, paid: new Set(), kept: new Map() }
  for (;;) {
    job.left = attemptBytesMax
    try {
      return within(job, work)
    } catch (thrown) {
      if (!(thrown instanceof BrokenOff)) throw thrown
    }
    yield 0
  }
}

/** For a part of paced work that must not be broken off. */
export function unpaced<T>(work: () => T): T {
  return within(null, work)
}

/**
 * Counts a costly thing that was just done, and breaks paced work off when its attempt is spent. The caller has
 * remembered the result, or passes it for {@link keptResult}. Does nothing in other work.
 */
export function spend(thing: string, bytes: number, result?: unknown): void {
  if (current === null) return
  if (result !== undefined) current.kept.set(thing, result)
  if (current.paid.has(thing)) return
  current.paid.add(thing)
  current.left -= bytes
  if (current.left < 0) throw new BrokenOff()
}

/** The result of an earlier attempt. The state may have changed since. */
export function keptResult(thing: string): unknown {
  return current?.kept.get(thing)
}

function within<T>(job: Job | null, work: () => T): T {
  const outer = current
  current = job
  try {
    return work()
  } finally {
    current = outer
  }
}
