/** Decides which messages of a watch a verifying reader believes, and notices those that a node has withheld. */
import type { WatchResponse } from '../../wire/index.js'
import { CountersignError } from '../../base/errors.js'
import { unproven, type Proofs, type ProvenBatch } from './proofs.js'
import type { Path } from '../../core/approval/types.js'
import type { WrittenPath } from '../../core/state-machine/events.js'

interface BatchMarks {
  readonly isRollback?: true
  readonly isEnd?: true
}

/** The position of a watch: what was delivered, and where to resume. */
export interface Cursor {
  /** The revision to resume after. Undefined means from now on. */
  readonly complete: number | undefined
  /** What the receipt of the latest batch proves it to be. */
  readonly marks: BatchMarks
  /** Returns true for a new message, false for a duplicate, and an error if it fails verification. */
  takes(message: WatchResponse): boolean | CountersignError
  /** Records that a snapshot has covered everything up to this revision. */
  completeAt(revision: number): void
}

type Batch = Extract<WatchResponse, { kind: 'batch' }>

/**
 * The cursor of a verified watch. Only verified activations and stages move it, because progress messages carry no
 * proof. Each write names the revision that it replaced, which exposes a withheld earlier write. The cursor then moves
 * back, to fetch that write from another node.
 */
export class ProvenCursor implements Cursor {
  complete: number | undefined
  marks: BatchMarks = {}
  readonly #prefix: string | readonly string[]
  readonly #proofs: Pick<Proofs, 'checkBatch'>
  /** The revision after which the watch began, or 0 until that is known. */
  #start: number
  /** The latest delivered revision of each path. */
  readonly #delivered = new Map<Path, number>()
  /** The latest delivered batch of each path. Null unless the watch gets a write again with each stage. */
  readonly #deliveredWith: Map<Path, number> | null
  /** The latest write of each path that the reader knows it lacks. */
  readonly #skipped = new Map<Path, number>()

  constructor(
    afterRevision: number | undefined,
    prefix: string | readonly string[],
    proofs: Pick<Proofs, 'checkBatch'>,
    everyStage = false,
  ) {
    this.#deliveredWith = everyStage ? new Map() : null
    this.complete = afterRevision
    this.#start = afterRevision ?? 0
    this.#prefix = prefix
    this.#proofs = proofs
  }

  takes(message: WatchResponse): boolean | CountersignError {
    if (message.kind !== 'batch') return true
    const { written, revision, more } = message
    let proven: ProvenBatch
    try {
      proven = this.#proofs.checkBatch(message, this.#prefix)
    } catch (thrown) {
      return CountersignError.from(thrown)
    }
    const { isRollback, isEnd } = proven
    this.marks = { ...(isRollback && { isRollback }), ...(isEnd && { isEnd }) }
    const before = this.complete ?? 0
    if (!more) this.complete = revision
    if (written.every((one) => this.#knows(one, revision))) return false
    // Even a verified batch would undo later writes if it were replayed out of order.
    const undoes = written.some((one) => (this.#delivered.get(one.path) ?? 0) > one.modRevision)
    if (revision <= before || undoes) {
      this.complete = before
      return unproven(`it sent index ${revision} after ${before}`)
    }
    const gap = this.#gapBefore(message, proven)
    if (gap !== undefined) {
      this.complete = this.#latest(gap.path)
      return unproven(`it left out index ${gap.revision} of ${gap.path}`)
    }
    for (const { path, modRevision } of written) {
      this.#delivered.set(path, modRevision)
      this.#deliveredWith?.set(path, revision)
    }
    return true
  }

  /** Notes a write that has no receipt, so that it is no gap later. The cursor stays. Returns false for a known write. */
  skips(write: Pick<WrittenPath, 'path' | 'modRevision'>, revision: number): boolean {
    this.#skipped.set(write.path, write.modRevision)
    return !this.#knows(write, revision)
  }

  completeAt(revision: number): void {
    this.complete = revision
    this.#start = revision
    this.#delivered.clear()
    this.#deliveredWith?.clear()
  }

  #knows(
    { path, modRevision }: Pick<WrittenPath, 'path' | 'modRevision'>,
    revision: number,
  ): boolean {
    const latest = this.#delivered.get(path)
    if (latest === undefined) return revision <= this.#start
    const isNextStep = revision > (this.#deliveredWith?.get(path) ?? Infinity)
    return latest === modRevision ? !isNextStep : latest > modRevision
  }

  /** Returns a write that the reader should have received before or with this batch. */
  #gapBefore(
    { written }: Batch,
    { left, mayOverwriteRollout }: ProvenBatch,
  ): { readonly path: Path; readonly revision: number } | undefined {
    const revision = written[0]?.modRevision ?? 0
    const skipped = (path: Path): number => this.#skipped.get(path) ?? 0
    const cut = left.find((path) => Math.max(this.#latest(path), skipped(path)) <= revision)
    if (cut !== undefined) return { path: cut, revision }
    // An emergency, a choice or a rollback may replace a write that never reached this reader.
    if (mayOverwriteRollout) return undefined
    const late = written.find(
      ({ path, previousModRevision: before }) =>
        before > this.#latest(path) && before !== skipped(path),
    )
    return late && { path: late.path, revision: late.previousModRevision }
  }

  #latest(path: Path): number {
    return this.#delivered.get(path) ?? this.#start
  }
}
