/**
 * Invariants that hold after this change and after the others, and break when both are active.
 *
 * Every order of activation is covered without trying them all. A change is refused once one of its paths
 * was written after its base, so the changes that are active together write different paths, and their
 * order does not matter. And an invariant sees only the paths that it reads: at most one writer for each of
 * them, with what those wait for, gives every state that it can ever meet.
 */
import { afterChanges, type ConfigurationView, type OpenChange } from './subject.js'

/** A sentence about several values that must stay true, such as a relation between two limits. */
export interface Invariant {
  /** `flush-time-below-timeout` */
  readonly id: string
  /** What must hold, for people. */
  readonly sentence: string
  /** Every path that `holds` asks for. */
  readonly reads: readonly string[]
  readonly holds: (configuration: ConfigurationView) => boolean
}

/** An invariant of two paths meets as many states as there are other writers; this bounds long ones. */
const statesMax = 2000

/**
 * The smallest set of other changes after which this one, which writes a path that the invariant reads,
 * breaks it; null when none does.
 */
export function jointBreak(
  invariant: Invariant,
  change: OpenChange,
  { configuration, others, dependencies }: Surroundings,
): ReadonlySet<OpenChange> | null {
  const own = new Set(change.edits.map(({ path }) => path))
  const alone = dependencies.closureOf(change)
  if (alone === null || !areApart(alone)) return null
  if (!invariant.holds(afterChanges(configuration, alone))) return null

  let smallest: ReadonlySet<OpenChange> | null = null
  const free = invariant.reads.filter((path) => !own.has(path))
  for (const writers of choices(free.map((path) => others.get(path) ?? []))) {
    const active = new Set([...alone].filter((one) => one !== change))
    // A writer that waits for itself adds nothing: it never becomes active.
    for (const writer of writers) {
      for (const one of dependencies.closureOf(writer) ?? []) active.add(one)
    }
    // Also when one of them waits for this change: then it is listed twice.
    if (!areApart([...active, change])) continue
    if (smallest !== null && smallest.size <= active.size) continue
    if (!invariant.holds(afterChanges(configuration, active))) continue
    if (!invariant.holds(afterChanges(configuration, [...active, change]))) smallest = active
  }
  return smallest
}

interface Surroundings {
  readonly configuration: ConfigurationView
  /** The other open changes by the paths that they write. */
  readonly others: ReadonlyMap<string, readonly OpenChange[]>
  readonly dependencies: Dependencies
}

/** Whether no path is written twice, so that no one makes the base of another stale. */
function areApart(changes: Iterable<OpenChange>): boolean {
  const written = new Set<string>()
  for (const { edits } of changes) {
    for (const { path } of edits) {
      if (written.has(path)) return false
      written.add(path)
    }
  }
  return true
}

/** One writer or none for each path, in every combination. */
function* choices(writers: readonly (readonly OpenChange[])[]): Iterable<ReadonlySet<OpenChange>> {
  const picked = writers.map(() => -1)
  for (let state = 0; state < statesMax; state++) {
    yield new Set(
      picked.flatMap((at, path) => {
        const writer = writers[path]?.[at]
        return writer === undefined ? [] : [writer]
      }),
    )
    // Counts up, with the writers of a path as the digits of its place.
    let place = 0
    while (place < picked.length) {
      picked[place] = (picked[place] as number) + 1
      if ((picked[place] as number) < (writers[place]?.length ?? 0)) break
      picked[place++] = -1
    }
    if (place === picked.length) return
  }
}

/** What has to be active before a change, out of those that are open; asked for once each. */
export class Dependencies {
  readonly #open: ReadonlyMap<string, OpenChange>
  readonly #known = new Map<string, ReadonlySet<OpenChange> | null>()

  constructor(open: Iterable<OpenChange>) {
    this.#open = new Map([...open].map((change) => [change.changeId, change]))
  }

  /** The change and all that it waits for, directly or not; null when it waits for itself. */
  closureOf(change: OpenChange): ReadonlySet<OpenChange> | null {
    const known = this.#known.get(change.changeId)
    if (known !== undefined) return known
    const closure = this.cycleFrom(change) === null ? this.#walk(change) : null
    this.#known.set(change.changeId, closure)
    return closure
  }

  /** The first circle that the change waits for, in the order in which its members wait. */
  cycleFrom(change: OpenChange): readonly OpenChange[] | null {
    const done = new Set<string>()
    const way: { readonly change: OpenChange; next: number }[] = [{ change, next: 0 }]
    while (way.length > 0) {
      const here = way.at(-1) as (typeof way)[number]
      const id = here.change.dependsOn[here.next++]
      if (id === undefined) {
        done.add(here.change.changeId)
        way.pop()
        continue
      }
      const at = way.findIndex((step) => step.change.changeId === id)
      if (at >= 0) return way.slice(at).map((step) => step.change)
      const dependency = this.#open.get(id)
      if (dependency !== undefined && !done.has(id)) way.push({ change: dependency, next: 0 })
    }
    return null
  }

  #walk(change: OpenChange): ReadonlySet<OpenChange> {
    const found = new Set([change])
    // A set is walked in the order of insertion, also through what is added on the way.
    for (const { dependsOn } of found) {
      for (const id of dependsOn) {
        const dependency = this.#open.get(id)
        if (dependency !== undefined) found.add(dependency)
      }
    }
    return found
  }
}
