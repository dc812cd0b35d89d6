/** Runs the steps of a read on the budget that all work shares (base/turns.ts). */
import { CountersignError } from '../../base/errors.js'
import { paced } from '../../base/pacing.js'
import type { Steps } from '../../base/steps.js'
import { turns } from '../../base/turns.js'
import type { Consistency } from '../../node/ports/index.js'
import { LargeAnswers, type Caller } from './large-answers.js'
import {
  largeAnswersMax,
  largeAnswersPerConnectionMax,
  largeAnswersPerHostMax,
  largeAnswerStallMs,
  smallAnswerBytesMax,
} from './limits.js'

export type { Caller }

interface Read<T> {
  readonly value: T
  readonly revision: number
}

interface Source<Reads> {
  read<T>(consistency: Consistency, query: (reads: Reads) => T): Promise<Read<T>>
}

/**
 * `now` gives the state for one step only, because entries are applied between two. A step yields the bytes that it
 * adds to the answer. The steps may be dropped and begun again, so they change nothing outside of them.
 */
export type Reading<Reads, T> = (now: () => Reads) => Steps<T>

export interface LongRead<T> extends Read<T> {
  /** The revision of the first step, as `revision` is that of the last. */
  readonly firstRevision: number
  /** For an answer that is not going to be sent. */
  readonly discard: () => void
}

/** A read of one step. When this turn is spent it takes place in a later one, where the state is only newer. */
export async function readWhenDue<Reads, T>(
  source: Source<Reads>,
  consistency: Consistency,
  query: (reads: Reads) => T,
): Promise<Read<T>> {
  const { value, revision } = await source.read(consistency, (reads) =>
    turns.isSpent() ? null : { found: query(reads) },
  )
  if (value !== null) return { value: value.found, revision }
  await turns.next()
  return source.read('local', query)
}

/**
 * A read of one state that may need many rows, such as the view of a change. It is begun again in later turns until it
 * has them all (base/pacing.ts), so `query` changes nothing outside of it.
 */
export async function readPaced<Reads, T>(
  source: Source<Reads>,
  { consistency, caller }: { readonly consistency: Consistency; readonly caller: Caller },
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
    await turns.next()
  }
}

/** For a read whose result many callers share, so that it goes on when one of them has gone. */
export const readForAll: { readonly consistency: Consistency; readonly caller: Caller } = {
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
/** Reads that have had so many turns wait behind each other, so that all of them delay a short one no more than one. */
const shortTurnsMax = 2
let line: Promise<void> = Promise.resolve()

/** Throws CANCELLED when the caller has gone, and what the steps throw. */
export async function readInTurns<Reads, T>(
  source: Source<Reads>,
  { consistency, caller }: { readonly consistency: Consistency; readonly caller: Caller },
  reading: Reading<Reads, T>,
): Promise<LongRead<T>> {
  let work = new Work(reading, false)
  try {
    for (let turn = 1; ; turn++) {
      const how = turn === 1 ? consistency : 'local'
      const { value: step, revision } = await source.read(how, (reads) => {
        if (caller.isOver()) throw new CountersignError('CANCELLED', 'The caller has gone.')
        return work.goOn(reads, caller.peer)
      })
      const firstRevision = (work.firstRevision ??= revision)
      if (typeof step === 'object') {
        const discard = work.hasPlace ? largeAnswers.leaveWhenSent(caller) : () => undefined
        return { value: step.value, revision, firstRevision, discard }
      }
      if (step === 'no place') {
        // Thousands may wait, so none keeps what it has read.
        work = new Work(reading, true)
        await largeAnswers.wait(caller.peer)
      }
      await (turn <= shortTurnsMax ? turns.next() : (line = line.then(() => turns.next())))
    }
  } catch (thrown) {
    if (work.hasPlace) largeAnswers.leave(caller.peer)
    throw thrown
  }
}

class Work<Reads, T> {
  hasPlace: boolean
  firstRevision: number | undefined
  readonly #reading: Reading<Reads, T>
  #steps: Steps<T> | undefined
  #reads: Reads | undefined
  #bytes = 0

  constructor(reading: Reading<Reads, T>, hasPlace: boolean) {
    this.#reading = reading
    this.hasPlace = hasPlace
  }

  /** Takes at least one step. */
  goOn(reads: Reads, peer: string): { readonly value: T } | 'spent' | 'no place' {
    this.#reads = reads
    this.#steps ??= this.#reading(() => this.#reads as Reads)
    for (;;) {
      const step = this.#steps.next()
      if (step.done === true) return step
      this.#bytes += step.value
      if (this.#bytes > smallAnswerBytesMax) {
        this.hasPlace ||= largeAnswers.take(peer)
        if (!this.hasPlace) return 'no place'
      }
      if (turns.isSpent(step.value)) return 'spent'
    }
  }
}
