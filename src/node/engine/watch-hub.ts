/**
 * Watches: every activation below a prefix after a revision, in log order, none twice, none left
 * out; one that goes out in stages when it reaches the reader. A subscriber first catches up from
 * the applied state in portions, then follows live. It becomes live in the very turn in which it
 * finds nothing left to catch up with, so no activation falls between the two.
 *
 * Neither holds up the loop: a live watcher that is not reached within the turn gets its batches in a later one.
 */
import type { Reader } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { Turns } from '../../base/turns.js'
import { isFor, type WrittenBatch } from '../../state-machine/index.js'
import type { Consumer, WatchBatch, WatchRequest, WatchSubscription } from '../ports/index.js'

/**
 * What a reader got after a revision below the prefix, oldest first. A step has all batches of one revision, or none.
 * The state may move on between two steps.
 */
type CatchUp = (
  revision: number,
  prefix: string,
  reader: Reader | undefined,
) => Iterator<readonly WatchBatch[]>

/** Revisions that are kept for a live watcher. One that falls further behind catches up from the state. */
const dueMax = 64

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
  readonly #catchUp: CatchUp
  readonly #appliedIndex: () => number
  readonly #turns: Turns
  readonly #watchersMax: number
  readonly #watchers = new Set<Watcher>()
  readonly #byPrefix = new Map<string, Set<Watcher>>()
  /** What live watchers are still to get, revision by revision. */
  readonly #due = new Map<Watcher, (readonly WatchBatch[])[]>()
  #isHandingOut = false
  /** Long catch-ups wait behind each other, so that all of them delay other work no more than one. */
  #line: Promise<void> = Promise.resolve()

  constructor(options: {
    readonly catchUp: CatchUp
    readonly appliedIndex: () => number
    readonly turns: Turns
    readonly watchersMax: number
  }) {
    this.#catchUp = options.catchUp
    this.#appliedIndex = options.appliedIndex
    this.#turns = options.turns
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
        `This node has reached its limit of ${this.#watchersMax} watches. Use another node.`,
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
    const alike = this.#byPrefix.get(watcher.prefix) ?? new Set()
    this.#byPrefix.set(watcher.prefix, alike.add(watcher))
    void this.#bringUp(watcher)
    return {
      close: () => {
        this.#remove(watcher)
      },
      // While it catches up, more activations of the same revision may be still to come.
      delivered: () =>
        watcher.isLive ? this.#deliveredTo(watcher, this.#appliedIndex()) : watcher.from - 1,
    }
  }

  /** What one entry hands out, right after it was applied: all of it shares a revision. */
  written(batches: readonly WrittenBatch[]): void {
    for (const [prefix, below] of this.#parts(batches)) {
      for (const watcher of [...(this.#byPrefix.get(prefix) ?? [])]) {
        if (!watcher.isLive || !this.#watchers.has(watcher)) continue
        const own = below.filter((one) => one.revision > watcher.from && isFor(one, watcher.reader))
        if (own.length > 0) this.#give(watcher, own)
      }
    }
  }

  /**
   * The state was replaced by one that is ahead of `deliveredTo`, up to which every live watcher
   * has what it asked for. What lies between is in the new state: each catches up from there.
   */
  restored(deliveredTo: number): void {
    for (const watcher of this.#watchers) if (watcher.isLive) this.#fallBack(watcher, deliveredTo)
  }

  close(): void {
    this.#watchers.clear()
    this.#byPrefix.clear()
    this.#due.clear()
  }

  /** By watched prefix. Thousands watch the same: all of them get the same object, so that it is encoded once. */
  #parts(batches: readonly WrittenBatch[]): ReadonlyMap<string, readonly WrittenBatch[]> {
    const parts = new Map<string, WrittenBatch[]>()
    if (this.#byPrefix.size === 0) return parts
    for (const batch of batches) {
      const below = new Map<string, WatchBatch['written'][number][]>()
      for (const one of batch.written) {
        for (const prefix of prefixesOf(one.path)) {
          if (this.#byPrefix.has(prefix)) append(below, prefix, one)
        }
      }
      for (const [prefix, written] of below) {
        append(
          parts,
          prefix,
          written.length === batch.written.length ? batch : { ...batch, written },
        )
      }
    }
    return parts
  }

  #give(watcher: Watcher, batches: readonly WatchBatch[]): void {
    const waiting = this.#due.get(watcher)?.length ?? 0
    if (waiting === 0 && !this.#turns.isSpent()) {
      this.#deliver(watcher, batches)
    } else if (waiting === dueMax) {
      this.#fallBack(watcher, 0)
    } else {
      append(this.#due, watcher, batches)
      if (!this.#isHandingOut) void this.#handOut()
    }
  }

  async #handOut(): Promise<void> {
    this.#isHandingOut = true
    while (this.#due.size > 0) {
      await this.#turns.next()
      for (const [watcher, due] of this.#due) {
        const batches = due.shift() ?? []
        // To the end of the line, so that each has its turn.
        this.#due.delete(watcher)
        if (due.length > 0) this.#due.set(watcher, due)
        this.#deliver(watcher, batches)
        if (this.#turns.isSpent()) break
      }
    }
    this.#isHandingOut = false
  }

  /** The revision that a live watcher has reached, when everything up to `applied` was given to the hub. */
  #deliveredTo(watcher: Watcher, applied: number): number {
    const next = this.#due.get(watcher)?.[0]?.[0]
    return Math.max(watcher.from, next === undefined ? applied : next.revision - 1)
  }

  #fallBack(watcher: Watcher, applied: number): void {
    watcher.from = this.#deliveredTo(watcher, applied)
    watcher.isLive = false
    this.#due.delete(watcher)
    void this.#bringUp(watcher)
  }

  /** Nothing is looked up ahead: who reads slowly lets go after little, and comes back for the next. */
  async #bringUp(watcher: Watcher): Promise<void> {
    await this.#turns.next()
    const steps = this.#catchUp(watcher.from, watcher.prefix, watcher.reader)
    while (this.#watchers.has(watcher)) {
      const step = steps.next()
      if (step.done === true) {
        watcher.isLive = true
        return
      }
      this.#deliver(watcher, step.value)
      watcher.from = step.value.at(-1)?.revision ?? watcher.from
      if (!this.#turns.isSpent()) continue
      this.#line = this.#line.then(() => this.#turns.next())
      await this.#line
    }
  }

  #deliver(watcher: Watcher, batches: readonly WatchBatch[]): void {
    try {
      for (const batch of batches) if (this.#watchers.has(watcher)) watcher.next(batch)
    } catch {
      // A subscriber that fails loses its watch; it must not take the loop with it.
      this.#remove(watcher)
    }
  }

  #remove(watcher: Watcher): void {
    this.#watchers.delete(watcher)
    this.#due.delete(watcher)
    const alike = this.#byPrefix.get(watcher.prefix)
    if (alike?.delete(watcher) === true && alike.size === 0) this.#byPrefix.delete(watcher.prefix)
  }
}

function append<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}

/** All that a watch may name to get this path: the folders above it, and the path itself. */
export function* prefixesOf(path: string): Generator<string, void, undefined> {
  for (let at = 0; at >= 0; at = path.indexOf('/', at + 1)) yield path.slice(0, at + 1)
  yield path
}

/** A path, or everything below a prefix that ends in `/`. */
export function covers(prefix: string, path: string): boolean {
  return prefix.endsWith('/') ? path.startsWith(prefix) : path === prefix
}
