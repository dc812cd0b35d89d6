/** Runs the steps of a read within the time budget that all work on the event loop shares (base/time-slices.ts). */
import { CountersignError } from '../../../base/errors.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { arrivals, timeSlices, type TimeSlices } from '../../../base/time-slices.js'
import type { Consistency } from '../../node/ports/index.js'
import { LargeAnswers, type AnsweredCaller } from './large-answers.js'

/** An answer that never waits for others. Exceeded: it is a large one. See docs/reference/limits.md#large-answers. */
const smallAnswerBytesMax = 256 * 1024
/** Large answers that are being made or sent at one time. Exceeded: the next one waits. */
export const largeAnswersMax = 32
/** Large answers at one time, for one host. Many readers may sit behind one proxy. Exceeded: the next one waits. */
const largeAnswersPerHostMax = 24
/** Large answers at one time, for one connection. Exceeded: the next one waits. */
const largeAnswersPerConnectionMax = 2
/** Time to take a large answer while others wait. Exceeded: the connection is closed. */
const largeAnswerStallMs = 10_000
/** Questions about replicas (`Config.Adoption`) that a node works on at one time. Exceeded: the next one waits. Unlisted. */
export const heavyReadsMax = 16
/** Such questions at one time, for one host. Exceeded: the next one waits. Unlisted. */
const heavyReadsPerHostMax = 8
/** Such questions at one time, for one connection. Exceeded: the next one waits. Unlisted. */
const heavyReadsPerConnectionMax = 4

export type { AnsweredCaller }

interface Read<T> {
  readonly value: T
  readonly revision: number
}

interface Source<Reads> {
  read<T>(consistency: Consistency, query: (reads: Reads) => T): Promise<Read<T>>
}

/**
 * A read in steps. The state from `now` is valid for one step only, because entries are applied between steps. Each
 * step yields the bytes that it adds to the response. The read may be restarted, so it must have no side effects.
 */
export type SlicedReading<Reads, T> = (now: () => Reads) => Steps<T>

export interface LongRead<T> extends Read<T> {
  /** The revision at the first step. `revision` is that at the last step. */
  readonly firstRevision: number
  /** Releases the slot of a large response that will not be sent. */
  readonly discard: () => void
}

/** Runs a single-step read. If this time slice's budget is spent, it runs in a later time slice, on a state at least as new. */
export async function readWhenDue<Reads, T>(
  source: Source<Reads>,
  consistency: Consistency,
  query: (reads: Reads) => T,
  budget: TimeSlices = timeSlices,
): Promise<Read<T>> {
  const { value, revision } = await source.read(consistency, (reads) =>
    budget.isSpent() ? null : { found: query(reads) },
  )
  if (value !== null) return { value: value.found, revision }
  await budget.next()
  return source.read('local', query)
}

/**
 * Runs a read that must see a single state and may need many rows, such as the view of a change. It is restarted in
 * later time slices until all rows are loaded (base/pacing.ts), so `query` must have no side effects.
 */
export async function readPaced<Reads, T>(
  source: Source<Reads>,
  { consistency, caller }: { readonly consistency: Consistency; readonly caller: AnsweredCaller },
  query: (reads: Reads) => T,
): Promise<Read<T>> {
  let now: Reads
  const attempts = paced(() => query(now))
  for (let how = consistency; ; how = 'local') {
    const { value: attempt, revision } = await readWhenDue(source, how, (reads) => {
      if (caller.isOver()) throw new CountersignError('CANCELLED', 'The caller has gone.')
      now = reads
      return attempts.next()
    })
    if (attempt.done === true) return { value: attempt.value, revision }
    await timeSlices.next()
  }
}

/** Options for a read that many callers share, and that must continue when one of them disconnects. */
export const readForAll: { readonly consistency: Consistency; readonly caller: AnsweredCaller } = {
  consistency: 'local',
  caller: {
    peer: '',
    isOver: () => false,
    whenOver: (then) => then(),
    disconnect: () => undefined,
  },
}

const largeAnswers = new LargeAnswers({
  total: largeAnswersMax,
  perHost: largeAnswersPerHostMax,
  perConnection: largeAnswersPerConnectionMax,
  stallMs: largeAnswerStallMs,
})
/** Reads that need more time slices than this queue up, so that together they delay a short read no more than one would. */
const shortSlicesMax = 2
let line: Promise<void> = Promise.resolve()

/** Throws CANCELLED if the caller has disconnected, and passes on errors from the steps. */
export async function readInSlices<Reads, T>(
  source: Source<Reads>,
  { consistency, caller }: { readonly consistency: Consistency; readonly caller: AnsweredCaller },
  reading: SlicedReading<Reads, T>,
): Promise<LongRead<T>> {
  let work = new Work(reading, false)
  const advance = (reads: Reads) => {
    if (caller.isOver()) throw new CountersignError('CANCELLED', 'The caller has gone.')
    return work.advance(reads, caller.peer)
  }
  try {
    for (let slice = 1; ; slice++) {
      const { value: step, revision } = await (slice === 1
        ? readWhenDue(source, consistency, advance, arrivals.reads)
        : source.read('local', advance))
      const firstRevision = (work.firstRevision ??= revision)
      if (typeof step === 'object') {
        const discard = work.hasSlot ? largeAnswers.leaveWhenSent(caller) : () => undefined
        return { value: step.value, revision, firstRevision, discard }
      }
      if (step === 'no slot') {
        // Drop the partial result before waiting, because thousands of reads may be waiting.
        work = new Work(reading, true)
        await largeAnswers.wait(caller.peer)
      }
      await (slice <= shortSlicesMax
        ? timeSlices.next()
        : (line = line.then(() => timeSlices.next())))
    }
  } catch (thrown) {
    if (work.hasSlot) largeAnswers.leave(caller.peer)
    throw thrown
  }
}

const heavyReads = new LargeAnswers({
  total: heavyReadsMax,
  perHost: heavyReadsPerHostMax,
  perConnection: heavyReadsPerConnectionMax,
  stallMs: largeAnswerStallMs,
})

/** Runs a read whose answer is small, but which holds much memory while it works. Only a few of those run at a time. */
export async function readFewAtOnce<Reads, T>(
  source: Source<Reads>,
  { consistency, caller }: { readonly consistency: Consistency; readonly caller: AnsweredCaller },
  reading: SlicedReading<Reads, T>,
): Promise<Read<T>> {
  // The wait for the leader takes no slot.
  await source.read(consistency, () => null)
  await heavyReads.wait(caller.peer)
  try {
    return await readInSlices(source, { consistency: 'local', caller }, reading)
  } finally {
    heavyReads.leave(caller.peer)
  }
}

class Work<Reads, T> {
  hasSlot: boolean
  firstRevision: number | undefined
  readonly #reading: SlicedReading<Reads, T>
  #steps: Steps<T> | undefined
  #reads: Reads | undefined
  #bytes = 0

  constructor(reading: SlicedReading<Reads, T>, hasSlot: boolean) {
    this.#reading = reading
    this.hasSlot = hasSlot
  }

  /** Runs steps, at least one, until the read is done, the time slice's budget is spent, or a slot is needed. */
  advance(reads: Reads, peer: string): { readonly value: T } | 'spent' | 'no slot' {
    this.#reads = reads
    this.#steps ??= this.#reading(() => this.#reads as Reads)
    for (;;) {
      const step = this.#steps.next()
      if (step.done === true) return step
      this.#bytes += step.value
      if (this.#bytes > smallAnswerBytesMax) {
        this.hasSlot ||= largeAnswers.take(peer)
        if (!this.hasSlot) return 'no slot'
      }
      if (timeSlices.isSpent(step.value)) return 'spent'
    }
  }
}
