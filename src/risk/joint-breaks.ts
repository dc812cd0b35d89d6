/**
 * Finds invariants that hold after this change alone and after other changes alone, but break when both are active.
 *
 * This covers every order of activation without enumerating them. A change is refused once one of its paths was written
 * after its base, so changes that are active together write disjoint paths and their order is irrelevant. An invariant
 * depends only on the paths that it reads. So choosing at most one writer per path, with its dependencies, gives every
 * state that the invariant can see.
 */
import { afterChanges, type ConfigurationView, type OpenChange } from './subject.js'

/** A constraint on several values, such as a relation between two limits. */
export interface Invariant {
  /** For example `flush-time-below-timeout`. */
  readonly id: string
  /** The constraint in words. */
  readonly sentence: string
  /** Every path that `holds` reads. */
  readonly reads: readonly string[]
  readonly holds: (configuration: ConfigurationView) => boolean
}

/** Bounds the combinations that are tried, which multiply with each path that an invariant reads. */
const statesMax = 2000

/** Returns the smallest set of other changes after which this change breaks the invariant, or null if there is none. */
export function jointBreak(
  invariant: Invariant,
  change: OpenChange,
  { configuration, others, dependencies }: OpenChanges,
): ReadonlySet<OpenChange> | null {
  const own = new Set(change.edits.map(({ path }) => path))
  const alone = dependencies.closureOf(change)
  if (alone === null || !areDisjoint(alone)) return null
  if (!invariant.holds(afterChanges(configuration, alone))) return null

  let smallest: ReadonlySet<OpenChange> | null = null
  const free = invariant.reads.filter((path) => !own.has(path))
  for (const writers of choices(free.map((path) => others.get(path) ?? []))) {
    const active = new Set([...alone].filter((one) => one !== change))
    // A writer in a dependency cycle never becomes active, so it adds nothing.
    for (const writer of writers) {
      for (const one of dependencies.closureOf(writer) ?? []) active.add(one)
    }
    // This also skips writers that depend on this change, because the change is then listed twice.
    if (!areDisjoint([...active, change])) continue
    if (smallest !== null && smallest.size <= active.size) continue
    if (!invariant.holds(afterChanges(configuration, active))) continue
    if (!invariant.holds(afterChanges(configuration, [...active, change]))) smallest = active
  }
  return smallest
}

interface OpenChanges {
  readonly configuration: ConfigurationView
  readonly others: ReadonlyMap<string, readonly OpenChange[]>
  readonly dependencies: Dependencies
}

/** If no path is written twice, no change makes another stale. */
function areDisjoint(changes: Iterable<OpenChange>): boolean {
  const written = new Set<string>()
  for (const { edits } of changes) {
    for (const { path } of edits) {
      if (written.has(path)) return false
      written.add(path)
    }
  }
  return true
}

/** Yields every combination of at most one writer per path. */
function* choices(writers: readonly (readonly OpenChange[])[]): Iterable<ReadonlySet<OpenChange>> {
  const picked = writers.map(() => -1)
  for (let state = 0; state < statesMax; state++) {
    yield new Set(
      picked.flatMap((at, path) => {
        const writer = writers[path]?.[at]
        return writer === undefined ? [] : [writer]
      }),
    )
    // Increment like an odometer, with one digit per path.
    let place = 0
    while (place < picked.length) {
      picked[place] = (picked[place] as number) + 1
      if ((picked[place] as number) < (writers[place]?.length ?? 0)) break
      picked[place++] = -1
    }
    if (place === picked.length) return
  }
}

export class Dependencies {
  readonly #open: ReadonlyMap<string, OpenChange>
  readonly #known = new Map<string, ReadonlySet<OpenChange> | null>()

  constructor(open: Iterable<OpenChange>) {
    this.#open = new Map([...open].map((change) => [change.changeId, change]))
  }

  /** Returns the change with all its direct and indirect dependencies, or null if it depends on a cycle. */
  closureOf(change: OpenChange): ReadonlySet<OpenChange> | null {
    const known = this.#known.get(change.changeId)
    if (known !== undefined) return known
    const closure = this.cycleFrom(change) === null ? this.#walk(change) : null
    this.#known.set(change.changeId, closure)
    return closure
  }

  /** Returns the first cycle that the change depends on, in dependency order. */
  cycleFrom(change: OpenChange): readonly OpenChange[] | null {
    const done = new Set<string>()
    const stack: { readonly change: OpenChange; next: number }[] = [{ change, next: 0 }]
    while (stack.length > 0) {
      const here = stack.at(-1) as (typeof stack)[number]
      const id = here.change.dependsOn[here.next++]
      if (id === undefined) {
        done.add(here.change.changeId)
        stack.pop()
        continue
      }
      const at = stack.findIndex((step) => step.change.changeId === id)
      if (at >= 0) return stack.slice(at).map((step) => step.change)
      const dependency = this.#open.get(id)
      if (dependency !== undefined && !done.has(id)) stack.push({ change: dependency, next: 0 })
    }
    return null
  }

  #walk(change: OpenChange): ReadonlySet<OpenChange> {
    const found = new Set([change])
    // Breadth-first search: iterating over a Set also visits the items that are added meanwhile.
    for (const { dependsOn } of found) {
      for (const id of dependsOn) {
        const dependency = this.#open.get(id)
        if (dependency !== undefined) found.add(dependency)
      }
    }
    return found
  }
}
