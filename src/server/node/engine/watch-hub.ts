/**
 * Delivers to each watcher every activation (a change taking effect) under its prefix after its revision: in log order,
 * exactly once. A staged change is delivered when its rollout reaches the reader. A watcher first catches up from the
 * applied state in steps, then follows live. It goes live in the same iteration of the event loop in which it finds nothing
 * left to catch up on, so no activation falls between the two.
 *
 * Neither phase blocks the event loop. Live watchers that do not fit into an iteration get their batches in a later one.
 */
import { isReadMode, parseReadMode } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { prefixesIn } from '../../../base/prefixes.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import { isFor, type WatchAudience, type WrittenBatch } from '../../../domain/queries/index.js'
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
  prefixes: readonly string[],
  reader: WatchAudience | undefined,
) => Iterator<readonly WatchBatch[]>

/** Revisions queued for a live watcher. A watcher that falls further behind catches up from the state. */
const queuedMax = 64

/** The watchers of the same prefixes. They get the same objects, so that each batch is encoded once. */
interface Group {
  readonly prefixes: readonly string[]
  readonly watchers: Set<Watcher>
}

interface Watcher {
  readonly group: Group
  readonly consumer: string | undefined
  readonly reader: WatchAudience | undefined
  readonly next: (batch: WatchBatch) => void
  /** During catch-up, the revision up to which everything has been delivered. */
  from: number
  /** True if the watcher gets activations as they are applied. */
  isLive: boolean
}

export class WatchHub {
  readonly #catchUp: CatchUp
  readonly #appliedIndex: () => number
  readonly #timeSlices: TimeSlices
  readonly #modes = new Map<string, { readonly mode: WatchMode; readonly watchers: Set<Watcher> }>()
  readonly #watchersMax: number
  readonly #watchers = new Set<Watcher>()
  readonly #groups = new Map<string, Group>()
  readonly #byPrefix = new Map<string, Set<Group>>()
  /** Undelivered batches of each live watcher, grouped by revision. */
  readonly #queued = new Map<Watcher, (readonly WatchBatch[])[]>()
  #isDraining = false
  /** Long catch-ups take turns, so that together they delay other work no more than one would. */
  #catchUpQueue: Promise<void> = Promise.resolve()

  constructor(options: {
    readonly catchUp: CatchUp
    readonly appliedIndex: () => number
    readonly timeSlices: TimeSlices
    readonly watchersMax: number
  }) {
    this.#catchUp = options.catchUp
    this.#appliedIndex = options.appliedIndex
    this.#timeSlices = options.timeSlices
    this.#watchersMax = options.watchersMax
  }

  get size(): number {
    return this.#watchers.size
  }

  consumers(): readonly Consumer[] {
    const found = new Map<string, Consumer>()
    for (const { consumer: name, group } of this.#watchers) {
      if (name === undefined) continue
      for (const prefix of group.prefixes) found.set(`${name} ${prefix}`, { name, prefix })
    }
    return [...found.values()]
  }

  modes(): readonly WatchMode[] {
    return [...this.#modes.values()].map(({ mode }) => mode)
  }

  /** Returns the function that forgets it again. */
  #noteMode(request: WatchRequest, watcher: Watcher): () => void {
    const { prefix, within, readMode = '', mode = parseReadMode(readMode) } = request
    if (mode === undefined || !isReadMode(mode)) return () => undefined
    const key = JSON.stringify([watcher.group.prefixes, mode])
    const way = { prefix, ...(within && { within }), mode }
    const alike = this.#modes.get(key) ?? { mode: way, watchers: new Set() }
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
      group: this.#groupOf(prefixesIn(request)),
      consumer: request.consumer,
      reader: request.everyStage === true ? 'every-stage' : request.reader,
      next,
      from: request.afterRevision ?? this.#appliedIndex(),
      isLive: false,
    }
    this.#watchers.add(watcher)
    watcher.group.watchers.add(watcher)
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
      isCatchingUp: () => !watcher.isLive,
    }
  }

  /** Delivers the batches of an entry that was just applied. They all have the same revision. */
  written(batches: readonly WrittenBatch[]): void {
    for (const [group, below] of this.#splitByGroup(batches)) {
      for (const watcher of [...group.watchers]) {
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
    this.#groups.clear()
    this.#byPrefix.clear()
    this.#queued.clear()
  }

  #groupOf(prefixes: readonly string[]): Group {
    const group = this.#groups.get(prefixes.join()) ?? { prefixes, watchers: new Set() }
    this.#groups.set(prefixes.join(), group)
    for (const prefix of prefixes)
      this.#byPrefix.set(prefix, (this.#byPrefix.get(prefix) ?? new Set<Group>()).add(group))
    return group
  }

  #splitByGroup(batches: readonly WrittenBatch[]): ReadonlyMap<Group, readonly WrittenBatch[]> {
    const parts = new Map<Group, WrittenBatch[]>()
    if (this.#byPrefix.size === 0) return parts
    for (const batch of batches) {
      const below = new Map<Group, WatchBatch['written'][number][]>()
      for (const one of batch.written) {
        for (const prefix of prefixesOf(one.path)) {
          for (const group of this.#byPrefix.get(prefix) ?? []) append(below, group, one)
        }
      }
      for (const [group, written] of below) {
        append(
          parts,
          group,
          written.length === batch.written.length ? batch : { ...batch, written },
        )
      }
    }
    return parts
  }

  #give(watcher: Watcher, batches: readonly WatchBatch[]): void {
    const waiting = this.#queued.get(watcher)?.length ?? 0
    if (waiting === 0 && !this.#timeSlices.isSpent()) {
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
      await this.#timeSlices.next()
      for (const [watcher, due] of this.#queued) {
        const batches = due.shift() ?? []
        // Move the watcher to the end of the queue, for fairness.
        this.#queued.delete(watcher)
        if (due.length > 0) this.#queued.set(watcher, due)
        this.#deliver(watcher, batches)
        if (this.#timeSlices.isSpent()) break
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
    await this.#timeSlices.next()
    const steps = this.#catchUp(watcher.from, watcher.group.prefixes, watcher.reader)
    while (this.#watchers.has(watcher)) {
      const step = steps.next()
      if (step.done === true) {
        watcher.isLive = true
        return
      }
      this.#deliver(watcher, step.value)
      watcher.from = step.value.at(-1)?.revision ?? watcher.from
      if (!this.#timeSlices.isSpent()) continue
      this.#catchUpQueue = this.#catchUpQueue.then(() => this.#timeSlices.next())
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
    const { group } = watcher
    if (!group.watchers.delete(watcher) || group.watchers.size > 0) return
    this.#groups.delete(group.prefixes.join())
    for (const prefix of group.prefixes) {
      const groups = this.#byPrefix.get(prefix)
      if (groups?.delete(group) === true && groups.size === 0) this.#byPrefix.delete(prefix)
    }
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
