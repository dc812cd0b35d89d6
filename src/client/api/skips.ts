/**
 * The changes that a reader has skipped, because their receipts show paths that it may not read. Nothing here is
 * proven, so a skip has no values, and never moves the revision from which a reader resumes. See docs/reference/limits.md#library.
 */
import { isPath, type Path } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'

/** Paths of all changes that a reader has skipped. Exceeded: it stops with `UNPROVEN`. Unlisted. */
export const skippedPathsMax = 250_000

export interface SkippedWrite {
  readonly path: Path
  readonly modRevision: number
  /** True if the path had no value before. */
  readonly isCreation: boolean
  readonly isDeletion: boolean
}

export interface Skip {
  readonly revision: number
  readonly changeId: string
  readonly writes: readonly SkippedWrite[]
}

export const skipKey = ({ revision, changeId }: Omit<Skip, 'writes'>): string =>
  `${String(revision).padStart(16, '0')}/${changeId}`

/** People, keys and rules decide what a reader trusts and serves, so it never goes on without them. */
export const isSkippable = ({ path }: Pick<SkippedWrite, 'path'>): boolean =>
  isPath(path) && !path.startsWith('/sys/')

const skipAdvice =
  'Write these paths again with `countersign propose --rewrite PREFIX`, or have this reader named under /sys/readers/ (docs/reference/delivery.md#skipped-changes).'

interface SkipsOptions {
  /** The pause between two questions whether a skipped change has a receipt by now. */
  readonly recheckMs?: number | undefined
  /** Stores a skip, or removes it. The watch waits for that. */
  readonly store?: (skip: Skip, isKept: boolean) => Promise<void>
}

export class Skips {
  readonly #options: SkipsOptions
  readonly #known = new Map<string, Skip>()
  /** The paths whose latest write is skipped. */
  readonly #lacking = new Map<Path, { readonly skip: Skip; readonly write: SkippedWrite }>()
  /** The upstream that has denied a skipped change. */
  readonly #deniedBy = new Map<string, string>()
  #open: readonly Skip[] | undefined
  #paths = 0
  #rechecks = 0
  #recheckAtMs = 0

  constructor(options: SkipsOptions = {}) {
    this.#options = options
  }

  /** The skipped changes that still matter, each with the paths that have not been written since. */
  get open(): readonly Skip[] {
    return (this.#open ??= [...new Set(Array.from(this.#lacking.values(), ({ skip }) => skip))].map(
      (skip) => ({
        ...skip,
        writes: skip.writes.filter(({ path }) => this.#lacking.get(path)?.skip === skip),
      }),
    ))
  }

  /** Returns the skipped write that is the latest of this path. */
  at(path: Path): SkippedWrite | undefined {
    return this.#lacking.get(path)?.write
  }

  has(skip: Omit<Skip, 'writes'>): boolean {
    return this.#known.has(skipKey(skip))
  }

  hasRoomFor({ writes }: Skip): boolean {
    return this.#paths + writes.length <= skippedPathsMax
  }

  async add(skip: Skip): Promise<void> {
    await this.#options.store?.(skip, true)
    this.load(skip)
  }

  /** Takes a skip that is stored already. */
  load(skip: Skip): void {
    this.#known.set(skipKey(skip), skip)
    this.#paths += skip.writes.length
    this.#open = undefined
    for (const write of skip.writes) {
      const { isCreation } = this.at(write.path) ?? write
      // A value that came and went unseen leaves nothing to miss.
      if (isCreation && write.isDeletion) this.#lacking.delete(write.path)
      else this.#lacking.set(write.path, { skip, write: { ...write, isCreation } })
    }
  }

  /** Forgets a change that is proven by now, or that does not exist. */
  async drop(which: Skip): Promise<void> {
    const skip = this.#known.get(skipKey(which))
    if (skip === undefined) return
    await this.#options.store?.(skip, false)
    this.#known.delete(skipKey(skip))
    this.#deniedBy.delete(skipKey(skip))
    this.#paths -= skip.writes.length
    this.written(skip.writes.filter(({ path }) => this.#lacking.get(path)?.skip === skip))
    // What has settled this one has probably settled the next one too.
    this.#recheckAtMs = 0
  }

  /** Notes proven writes that came after the skipped ones. */
  written(writes: readonly { readonly path: Path }[]): void {
    for (const { path } of writes) if (this.#lacking.delete(path)) this.#open = undefined
  }

  /** Call it when a listing has replaced all values. */
  clear(): void {
    for (const map of [this.#known, this.#lacking, this.#deniedBy]) map.clear()
    this.#paths = 0
    this.#open = undefined
  }

  /** Returns the open skips in turn, with a pause between them. */
  nextToRecheck(): Skip | undefined {
    const { open } = this
    if (open.length === 0 || performance.now() < this.#recheckAtMs) return undefined
    this.#recheckAtMs = performance.now() + (this.#options.recheckMs ?? 5000)
    return open[this.#rechecks++ % open.length]
  }

  /** Notes that an upstream knows no such change. Returns true if another one has said so before. */
  deny(skip: Skip, address: string): boolean {
    const first = this.#deniedBy.get(skipKey(skip)) ?? address
    this.#deniedBy.set(skipKey(skip), first)
    return first !== address
  }
}

/** Says what a reader lacks. It names paths, so it is for the reader's own log. */
export function skippedError(open: readonly Skip[]): CountersignError | null {
  const [first] = open
  if (first === undefined) return null
  const paths = open.flatMap(({ writes }) => writes.map(({ path }) => path))
  const named =
    paths.slice(0, 3).join(', ') + (paths.length > 3 ? ` and ${paths.length - 3} more` : '')
  const others = open.length > 1 ? ` (and ${open.length - 1} more)` : ''
  const message =
    `Skipped change ${shortId(first.changeId)}${others}: it also writes paths that this reader may not read, so it cannot be verified. ` +
    `Keeping the last verified values, if any, of ${named}. Other changes still arrive. ${skipAdvice}`
  return failure('UNPROVEN', message, skipAdvice, { skipped: first.changeId })
}
