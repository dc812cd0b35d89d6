/**
 * Paces work that must see one state from start to end and so cannot pause, such as applying a log entry. Work that
 * reads too much for one event-loop iteration is aborted and restarted in a later iteration. Its reads are cached, so each
 * attempt gets further, and the last one finds everything in memory.
 */
import { atOnce, type Steps } from './steps.js'

/** The budget of one attempt: about 50 small rows of the state store, or 3 large ones. */
export const attemptBytesMax = 240 * 1024

interface Job {
  left: number
  /** Each item is charged only once, so the work finishes even if it has to repeat something. */
  readonly paid: Set<string>
  readonly kept: Map<string, unknown>
  /** What the aborted attempt wants done before the next one. */
  aside?: { readonly thing: string; readonly steps: Steps<unknown> }
}

class AttemptAborted extends Error {}

/** Set only during an attempt, which is synchronous. */
let current: Job | null = null

/** Runs `work` in attempts. It must have no side effects when it throws, and must rethrow unknown errors. */
export function* paced<T>(work: () => T, bytesMax = attemptBytesMax): Steps<T> {
  const job: Job = { left: 0, paid: new Set(), kept: new Map() }
  for (;;) {
    job.left = bytesMax
    try {
      return within(job, work)
    } catch (thrown) {
      if (!(thrown instanceof AttemptAborted)) throw thrown
    }
    yield 0
    yield* runAside(job)
  }
}

function* runAside(job: Job): Steps<void> {
  if (job.aside === undefined) return
  const { thing, steps } = job.aside
  job.left = Infinity
  while (!job.kept.has(thing)) {
    const step = within(job, () => steps.next())
    if (step.done === true) job.kept.set(thing, step.value)
    yield 0
  }
  delete job.aside
}

/**
 * Returns the result of the steps. Paced work is aborted for them once, and they run before its next attempt. So they
 * see none of its writes, and the state may change between them.
 */
export function aside<T>(thing: string, steps: Steps<T>): T {
  if (current?.kept.has(thing) === true) return current.kept.get(thing) as T
  if (current === null || !isPaced()) return atOnce(steps)
  current.aside = { thing, steps }
  throw new AttemptAborted()
}

/** Reports whether the running work can be aborted and tried again. */
export function isPaced(): boolean {
  return current !== null && current.aside === undefined
}

/** Runs a part of paced work that must not be aborted. */
export function unpaced<T>(work: () => T): T {
  return within(null, work)
}

/**
 * Charges a finished read or computation to the budget, and aborts the attempt if that is used up. Cache the result
 * first, or pass it here for {@link keptResult}. Outside paced work this does nothing.
 */
export function spend(thing: string, bytes: number, result?: unknown): void {
  if (current === null) return
  if (result !== undefined) current.kept.set(thing, result)
  if (current.paid.has(thing)) return
  current.paid.add(thing)
  current.left -= bytes
  if (current.left < 0) throw new AttemptAborted()
}

/** Returns a result from an earlier attempt. The state may have changed since. */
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
