/**
 * Takes a unit back to its earlier values if a change cuts it off from the cluster, so that no rollback can reach it.
 *
 * A change is on trial until the cluster has answered `afterMs` after it was applied. If the cluster then does not
 * answer for `afterMs`, the unit goes back. If that restores the connection, the change is suspected. If not, the
 * cluster was probably down, and the change is taken again as soon as possible. No change is tried more than twice.
 *
 * Going back must never undo a rollback, so a path leaves all trials when the cluster rolls it back.
 */
import { CountersignError } from '../base/errors.js'
import { maxOf } from '../base/lists.js'
import { canonicalText, sha256Hex } from '../signing/index.js'
import type { CountersignClient } from '../client/index.js'
import { retryRevertedMs } from './limits.js'
import { realClock, type Clock } from './time.js'
import type { Edits, ValuesView, VersionedValue } from './values.js'

/** Resolves to false if no node or edge has answered within the time. */
export type Reach = (withinMs: number, signal: AbortSignal) => Promise<boolean>

/** An error from the other side is an answer too: an edge has no status of a node, and a node may be starting. */
export function reachOf(client: Pick<CountersignClient, 'status'>): Reach {
  return (deadlineMs, signal) =>
    client.status(undefined, { deadlineMs, signal }).then(
      () => true,
      (thrown: unknown) => {
        const { code } = CountersignError.from(thrown)
        return code !== 'UNREACHABLE' && code !== 'CERTIFICATE_MISFIT'
      },
    )
}

export interface RevertOptions {
  readonly afterMs: number
  readonly reach: Reach
  readonly clock?: Clock
}

export interface Trial {
  /** The revision that delivered the change. */
  readonly revision: number
  /** The revision of the values before it. */
  readonly before: number
  readonly undo: readonly (readonly [string, VersionedValue | null])[]
}

/** The values that the unit has gone back from. */
interface Reverted {
  readonly revision: number
  readonly paths: readonly string[]
  readonly digest: string
  /** When they may be taken again: 0 if they are not suspected, null for never. */
  readonly retryAt: number | null
}

export interface KeptTrials {
  readonly trials?: readonly Trial[]
  readonly reverted?: Reverted
}

interface Events {
  /** The cluster is lost. Resolves when the unit has gone back. */
  lost(): Promise<void>
  /** What must be kept for the next start has changed. */
  changed(): void
}

export class Reverter {
  readonly #options: RevertOptions
  readonly #events: Events
  readonly #clock: Clock
  readonly #stop = new AbortController()
  /** Oldest first, each with the time at which its trial ends. */
  #trials: (Trial & { readonly endsAt: number })[]
  #reverted: Reverted | undefined
  #isWatching = false

  constructor(options: RevertOptions, kept: KeptTrials | null, events: Events) {
    this.#options = options
    this.#events = events
    this.#clock = options.clock ?? realClock
    this.#trials = (kept?.trials ?? []).map((trial) => ({ ...trial, endsAt: Infinity }))
    this.#reverted = kept?.reverted
  }

  get kept(): KeptTrials {
    const trials = this.#trials.map(({ revision, before, undo }) => ({ revision, before, undo }))
    return { trials, ...(this.#reverted && { reverted: this.#reverted }) }
  }

  /** The revision of the change that is suspected of cutting the unit off. */
  get suspect(): number | undefined {
    return this.#reverted?.retryAt === 0 ? undefined : this.#reverted?.revision
  }

  /** Begins the trials of the last run again, because a new process connects with these values for the first time. */
  start(): void {
    const endsAt = this.#clock.now() + this.#options.afterMs
    this.#trials = this.#trials.map((trial) => ({ ...trial, endsAt }))
    void this.#watch()
  }

  stop(): void {
    this.#stop.abort()
  }

  applied(trial: Trial): void {
    this.#trials.push({ ...trial, endsAt: this.#clock.now() + this.#options.afterMs })
    void this.#watch()
  }

  /** Takes the paths out of all trials, because the cluster may have rolled back their earlier values. */
  exclude(paths: ReadonlySet<string>): void {
    if (!this.#trials.some(({ undo }) => undo.some(([path]) => paths.has(path)))) return
    this.#trials = this.#trials
      .map((trial) => ({ ...trial, undo: trial.undo.filter(([path]) => !paths.has(path)) }))
      .filter(({ undo }) => undo.length > 0)
    this.#events.changed()
  }

  /** Returns the paths that the unit has gone back from, if these values are still the same there. */
  revertedIn(values: ValuesView): readonly string[] {
    const { paths = [], digest } = this.#reverted ?? {}
    return digestOf(values, paths) === digest ? paths : []
  }

  /** Reports whether the unit must not take these values yet. A rollback or a fix of the change is taken at once. */
  holds(newest: ValuesView): boolean {
    const reverted = this.#reverted
    if (reverted === undefined) return false
    if (newest.revision < reverted.revision) return true
    if (digestOf(newest, reverted.paths) !== reverted.digest) {
      this.#reverted = undefined
      return false
    }
    if (reverted.retryAt === null || this.#clock.now() < reverted.retryAt) return true
    this.#reverted = { ...reverted, retryAt: 0 }
    return false
  }

  /** Ends the trials, and returns how to undo them all. The latest change is blamed: the others did not keep it away. */
  takeTrials(): {
    readonly revision: number
    readonly before: number
    readonly undo: Edits
  } | null {
    const trials = this.#trials.splice(0)
    const [first] = trials
    if (first === undefined) return null
    const revision = maxOf(trials.map((trial) => trial.revision))
    return {
      revision,
      before: first.before,
      undo: new Map(trials.reverse().flatMap(({ undo }) => undo)),
    }
  }

  /** Records that the unit has gone back from `paths` of these values. */
  wentBack(revision: number, from: ValuesView, paths: readonly string[]): void {
    const digest = digestOf(from, paths)
    const isSecond = this.revertedIn(from).length > 0
    const retryAt = isSecond ? null : this.#clock.now() + retryRevertedMs
    this.#reverted = { revision, paths, digest, retryAt }
    if (!isSecond) void this.#clear(this.#reverted)
  }

  async #clear(reverted: Reverted): Promise<void> {
    const { afterMs, reach } = this.#options
    if ((await reach(afterMs, this.#stop.signal)) || this.#reverted !== reverted) return
    this.#reverted = { ...reverted, retryAt: 0 }
    this.#events.changed()
  }

  async #watch(): Promise<void> {
    if (this.#isWatching) return
    this.#isWatching = true
    const { afterMs, reach } = this.#options
    const { signal } = this.#stop
    while (this.#trials.length > 0) {
      await this.#clock.pause(Math.min(afterMs / 4, 1_000), signal)
      const askedAt = this.#clock.now()
      const isReached = signal.aborted || (await reach(afterMs, signal))
      if (signal.aborted) return
      if (isReached) this.#pass(askedAt)
      else await this.#events.lost()
    }
    this.#isWatching = false
  }

  #pass(reachedAt: number): void {
    const open = this.#trials.filter(({ endsAt }) => endsAt > reachedAt)
    if (open.length === this.#trials.length) return
    this.#trials = open
    if (open.length === 0 && this.#reverted?.retryAt === 0) this.#reverted = undefined
    this.#events.changed()
  }
}

function digestOf(values: ValuesView, paths: readonly string[]): string {
  const held = paths.map((path) => values.get(path)).map((one) => (one ? [one.value] : []))
  return sha256Hex(Buffer.from(canonicalText(held)))
}
