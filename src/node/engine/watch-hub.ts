/**
 * Watches: every activation below a prefix after a revision, in log order, none twice, none left
 * out; one that goes out in stages when it reaches the reader. A subscriber first catches up from
 * the applied state in portions, then follows live. It becomes live in the very turn in which it
 * finds nothing left to catch up with, so no activation falls between the two.
 */
import type { Reader } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { isFor, type WrittenBatch } from '../../state-machine/index.js'
import type {
  Consumer,
  Defer,
  WatchBatch,
  WatchRequest,
  WatchSubscription,
} from '../ports/index.js'

/** What a reader got after a revision below the prefix, oldest first. */
type WrittenSince = (
  revision: number,
  prefix: string,
  reader: Reader | undefined,
) => Iterable<WatchBatch>

/** A long catch-up must not hold up the loop. */
const catchUpPortion = 64

interface Watcher {
  readonly prefix: string
  readonly consumer: string | undefined
  readonly reader: Reader | undefined
  readonly next: (batch: WatchBatch) => void
  /** While it catches up: everything up to this revision has been delivered. */
  from: number
  /** Takes each entry's activations as they are applied. */
  isLive: boolean
}

export class WatchHub {
  readonly #writtenSince: WrittenSince
  readonly #appliedIndex: () => number
  readonly #defer: Defer
  readonly #watchersMax: number
  readonly #watchers = new Set<Watcher>()

  constructor(options: {
    readonly writtenSince: WrittenSince
    readonly appliedIndex: () => number
    readonly defer: Defer
    readonly watchersMax: number
  }) {
    this.#writtenSince = options.writtenSince
    this.#appliedIndex = options.appliedIndex
    this.#defer = options.defer
    this.#watchersMax = options.watchersMax
  }

  get size(): number {
    return this.#watchers.size
  }

  /** Those who watch here and have said their name, each with what he reads. */
  consumers(): readonly Consumer[] {
    const found = new Map<string, Consumer>()
    for (const { consumer: name, prefix } of this.#watchers) {
      if (name !== undefined) found.set(`${name} ${prefix}`, { name, prefix })
    }
    return [...found.values()]
  }

  watch(request: WatchRequest, next: (batch: WatchBatch) => void): WatchSubscription {
    if (this.#watchers.size >= this.#watchersMax) {
      throw new CountersignError(
        'BUSY',
        `This node has reached its limit of ${String(this.#watchersMax)} watches. Use another node.`,
      )
    }
    const watcher: Watcher = {
      prefix: request.prefix,
      consumer: request.consumer,
      reader: request.reader,
      next,
      from: request.afterRevision ?? this.#appliedIndex(),
      isLive: false,
    }
    this.#watchers.add(watcher)
    this.#defer(() => {
      this.#catchUp(watcher)
    })
    return {
      close: () => {
        this.#watchers.delete(watcher)
      },
      // While it catches up, more activations of the same revision may be still to come.
      delivered: () =>
        watcher.isLive ? Math.max(watcher.from, this.#appliedIndex()) : watcher.from - 1,
    }
  }

  /** What one entry hands out, right after it was applied: all of it shares a revision. */
  written(batches: readonly WrittenBatch[]): void {
    // Thousands watch the same prefix: all of them get the same object, so that it is encoded once.
    const byPrefix = new Map<string, readonly WrittenBatch[]>()
    for (const watcher of [...this.#watchers]) {
      if (!watcher.isLive) continue
      const { prefix } = watcher
      const below = byPrefix.get(prefix) ?? batches.flatMap((batch) => partBelow(prefix, batch))
      byPrefix.set(prefix, below)
      for (const batch of below) {
        if (batch.revision <= watcher.from || !isFor(batch, watcher.reader)) continue
        this.#deliver(watcher, batch)
      }
    }
  }

  /**
   * The state was replaced by one that is ahead of `deliveredTo`, up to which every live watcher
   * has what it asked for. What lies between is in the new state: each catches up from there.
   */
  restored(deliveredTo: number): void {
    for (const watcher of this.#watchers) {
      if (!watcher.isLive) continue
      watcher.isLive = false
      watcher.from = Math.max(watcher.from, deliveredTo)
      this.#defer(() => {
        this.#catchUp(watcher)
      })
    }
  }

  close(): void {
    this.#watchers.clear()
  }

  /**
   * Only a portion is looked up at a time: who reads slowly lets go after little, comes back for the next, and
   * must not have all that is behind it gathered each time.
   */
  #catchUp(watcher: Watcher): void {
    const { from, prefix, reader } = watcher
    const portion = firstRevisions(this.#writtenSince(from, prefix, reader))
    for (const batch of portion) this.#deliver(watcher, batch)
    if (!this.#watchers.has(watcher)) return
    const last = portion.at(-1)
    if (last === undefined) {
      watcher.isLive = true
      return
    }
    watcher.from = last.revision
    this.#defer(() => {
      this.#catchUp(watcher)
    })
  }

  #deliver(watcher: Watcher, batch: WatchBatch): void {
    if (!this.#watchers.has(watcher)) return
    try {
      watcher.next(batch)
    } catch {
      // A subscriber that fails loses its watch; it must not take the loop with it.
      this.#watchers.delete(watcher)
    }
  }
}

/** Whole revisions, until they are enough for a portion. */
function firstRevisions(behind: Iterable<WatchBatch>): readonly WatchBatch[] {
  const portion: WatchBatch[] = []
  for (const batch of behind) {
    if (portion.length >= catchUpPortion && batch.revision !== portion.at(-1)?.revision) break
    portion.push(batch)
  }
  return portion
}

/** None when it wrote nothing there. */
function partBelow(prefix: string, batch: WrittenBatch): readonly WrittenBatch[] {
  const written = batch.written.filter(({ path }) => covers(prefix, path))
  return written.length === 0 ? [] : [{ ...batch, written }]
}

/** A path, or everything below a prefix that ends in `/`. */
export function covers(prefix: string, path: string): boolean {
  return prefix.endsWith('/') ? path.startsWith(prefix) : path === prefix
}
