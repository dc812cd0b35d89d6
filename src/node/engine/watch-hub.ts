/**
 * Delivers to each watcher every activation (a change taking effect) under its prefix after its revision: in log order,
 * exactly once. A staged change is delivered when its rollout reaches the reader. A watcher first catches up from the
 * applied state in steps, then follows live. It goes live in the same turn of the event loop in which it finds nothing
 * left to catch up on, so no activation falls between the two.
 *
 * Neither phase blocks the event loop. Live watchers that do not fit into a turn get their batches in a later one.
 */
import { readModeLengthMax } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { Turns } from '../../base/turns.js'
import { isFor, type Audience, type WrittenBatch } from '../../queries/index.js'
import type {
  Consumer,
  WatchBatch,
  WatchMode,
  WatchRequest,
  WatchSubscription,
} from '../ports/index.js'

/** Different ways of reading that a node keeps of its watchers. Anybody can make them up. */
export const watchModesMax = 64

/**
 * Yields the reader's batches under the prefix after a revision, oldest first. A step never splits a revision. The
 * state may advance between steps.
 */
type CatchUp = (
  revision: number,
  prefix: string,
  reader: Audience | undefined,
) => Iterator<readonly WatchBatch[]>

/** Revisions queued for a live watcher. A watcher that falls further behind catches up from the state. */
const queuedMax = 64

interface Watcher {
  readonly prefix: string
  readonly consumer: string | undefined
  readonly reader: Audience | undefined
  readonly next: (batch: WatchBatch) => void
  /** During catch-up, the revision up to which everything has been delivered. */
  from: number
  /** True if the watcher gets activations as they are applied. */
  isLive: boolean
}

export class WatchHub {
  readonly #catchUp: CatchUp
  readonly #appliedIndex: () => number
  readonly #turns: Turns
  readonly #modes = new Map<string, { readonly mode: WatchMode; readonly watchers: Set<Watcher> }>()
  readonly #watchersMax: number
  readonly #watchers = new Set<Watcher>()
  readonly #byPrefix = new Map<string, Set<Watcher>>()
  /** Undelivered batches of each live watcher, grouped by revision. */
  readonly #queued = new Map<Watcher, (readonly WatchBatch[])[]>()
  #isDraining = false
  /** Long catch-ups take turns, so that together they delay other work no more than one would. */
  #catchUpQueue: Promise<void> = Promise.resolve()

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

  consumers(): readonly Consumer[] {
    const found = new Map<string, Consumer>()
    for (const { consumer: name, prefix } of this.#watchers) {
      if (name !== undefined) found.set(`${name} ${prefix}`, { name, prefix })
    }
    return [...found.values()]
  }

  modes(): readonly WatchMode[] {
    return [...this.#modes.values()].map(({ mode }) => mode)
  }

  /** Returns the function that forgets it again. */
  #noteMode({ prefix, readMode }: WatchRequest, watcher: Watcher): () => void {
    if (readMode === undefined || readMode.length > readModeLengthMax) return () => undefined
    const key = `${prefix} ${readMode}`
    const alike = this.#modes.get(key) ?? { mode: { prefix, readMode }, watchers: new Set() }
    if (this.#modes.size < watchModesMax) this.#modes.set(key, alike)
    alike.watchers.add(watcher)
    return () => {
      alike.watchers.delete(watcher)
      if (this.#modes.get(key)?.watchers.size === 0) this.#modes.delete(key)
    }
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
      reader: request.everyStage === true ? 'every-stage' : request.reader,
      next,
      from: request.afterRevision ?? this.#appliedIndex(),
      isLive: false,
    }
    this.#watchers.add(watcher)
    const alike = this.#byPrefix.get(watcher.prefix) ?? new Set()
    this.#byPrefix.set(watcher.prefix, alike.add(watcher))
    const forgetMode = this.#noteMode(request, watcher)
    void this.#runCatchUp(watcher)
    return {
      close: () => {
        forgetMode()
        this.#remove(watcher)
      },
      // During catch-up, more activations of the same revision may follow.
      delivered: () =>
        watcher.isLive ? this.#deliveredTo(watcher, this.#appliedIndex()) : watcher.from - 1,
    }
  }

  /** Delivers the batches of an entry that was just applied. They all have the same revision. */
  written(batches: readonly WrittenBatch[]): void {
    for (const [prefix, below] of this.#splitByPrefix(batches)) {
      for (const watcher of [...(this.#byPrefix.get(prefix) ?? [])]) {
        if (!watcher.isLive || !this.#watchers.has(watcher)) continue
        const own = below.filter((one) => one.revision > watcher.from && isFor(one, watcher.reader))
        if (own.length > 0) this.#give(watcher, own)
      }
    }
  }

  /** Called after a snapshot is restored. Live watchers catch up from `deliveredTo`, the index applied before. */
  restored(deliveredTo: number): void {
    for (const watcher of this.#watchers) if (watcher.isLive) this.#fallBack(watcher, deliveredTo)
  }

  close(): void {
    this.#watchers.clear()
    this.#byPrefix.clear()
    this.#queued.clear()
  }

  /** Splits batches by watched prefix. All watchers of a prefix share one object, so that it is encoded once. */
  #splitByPrefix(batches: readonly WrittenBatch[]): ReadonlyMap<string, readonly WrittenBatch[]> {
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
    const waiting = this.#queued.get(watcher)?.length ?? 0
    if (waiting === 0 && !this.#turns.isSpent()) {
      this.#deliver(watcher, batches)
    } else if (waiting === queuedMax) {
      this.#fallBack(watcher, 0)
    } else {
      append(this.#queued, watcher, batches)
      if (!this.#isDraining) void this.#drainQueues()
    }
  }

  async #drainQueues(): Promise<void> {
    this.#isDraining = true
    while (this.#queued.size > 0) {
      await this.#turns.next()
      for (const [watcher, due] of this.#queued) {
        const batches = due.shift() ?? []
        // Move the watcher to the end of the queue, for fairness.
        this.#queued.delete(watcher)
        if (due.length > 0) this.#queued.set(watcher, due)
        this.#deliver(watcher, batches)
        if (this.#turns.isSpent()) break
      }
    }
    this.#isDraining = false
  }

  /**
   * Returns the revision that a live watcher has reached, given that the hub has received everything up to `applied`.
   */
  #deliveredTo(watcher: Watcher, applied: number): number {
    const next = this.#queued.get(watcher)?.[0]?.[0]
    return Math.max(watcher.from, next === undefined ? applied : next.revision - 1)
  }

  #fallBack(watcher: Watcher, applied: number): void {
    watcher.from = this.#deliveredTo(watcher, applied)
    watcher.isLive = false
    this.#queued.delete(watcher)
    void this.#runCatchUp(watcher)
  }

  /** Reads nothing ahead, because a slow reader closes its watch after a few batches and opens another. */
  async #runCatchUp(watcher: Watcher): Promise<void> {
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
      this.#catchUpQueue = this.#catchUpQueue.then(() => this.#turns.next())
      await this.#catchUpQueue
    }
  }

  #deliver(watcher: Watcher, batches: readonly WatchBatch[]): void {
    try {
      for (const batch of batches) if (this.#watchers.has(watcher)) watcher.next(batch)
    } catch {
      // A failing subscriber loses its watch. It must not stop the apply loop.
      this.#remove(watcher)
    }
  }

  #remove(watcher: Watcher): void {
    this.#watchers.delete(watcher)
    this.#queued.delete(watcher)
    const alike = this.#byPrefix.get(watcher.prefix)
    if (alike?.delete(watcher) === true && alike.size === 0) this.#byPrefix.delete(watcher.prefix)
  }
}

function append<Key, Item>(lists: Map<Key, Item[]>, key: Key, item: Item): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}

/** Yields every watch prefix that covers the path: its parent folders and the path itself. */
export function* prefixesOf(path: string): Generator<string, void, undefined> {
  for (let at = 0; at >= 0; at = path.indexOf('/', at + 1)) yield path.slice(0, at + 1)
  yield path
}

/** True if `prefix` is the path itself, or ends in `/` and contains the path. */
export function covers(prefix: string, path: string): boolean {
  return prefix.endsWith('/') ? path.startsWith(prefix) : path === prefix
}
