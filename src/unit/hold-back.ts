/**
 * Chooses the changes that a unit leaves out because one of their values cannot be delivered (docs/delivery.md). The
 * choice follows from the cluster's history, so a new replica makes the same one as a unit that has run all along.
 */
import { isAtOrBelow, isLayoutPath } from '../approval/index.js'
import { Undeliverable } from '../formats/settings/undeliverable.js'
import { heldChangesMax } from './limits.js'
import { PastWrites, type PastSource, type PastWrite } from './past-writes.js'
import {
  isSame,
  isUnset,
  Values,
  type Edits,
  type ValuesView,
  type VersionedValue,
} from './values.js'

export interface HoldBackOptions extends PastSource {
  /** Reports whether the unit follows this path. A change may also write the paths of other services. */
  readonly isRead: (path: string) => boolean
  /** Returns why the service could not be given these values, or null. It changes nothing. */
  readonly findFault: (values: ValuesView) => Promise<Undeliverable | null>
}

export interface HeldChange {
  /** The write that is to blame. */
  readonly write: PastWrite
  readonly fault: Undeliverable
}

export interface HeldBack {
  /** The oldest comes first. */
  readonly changes: readonly HeldChange[]
  /** The earlier values that stand in the place of theirs. */
  readonly edits: Edits
  /** The paths that stay unset, because no node can prove their earlier values to this unit. */
  readonly unproven: readonly string[]
}

export const nothingHeld: HeldBack = { changes: [], edits: new Map(), unproven: [] }

/**
 * Returns nothing to hold if no value is at fault, or if leaving changes out does not help. `running` are the values
 * that the unit has, if any. Rejects while no node answers.
 */
export async function holdBack(
  options: HoldBackOptions,
  newest: ValuesView,
  running: ValuesView | undefined,
): Promise<HeldBack> {
  const fault = await options.findFault(newest)
  return fault === null ? nothingHeld : new Search(options, newest, running).run(fault)
}

/** Runs a check for `findFault`. Any other failure is the service's own refusal, which holding back does not mend. */
export async function faultOf(check: () => Promise<unknown>): Promise<Undeliverable | null> {
  try {
    await check()
    return null
  } catch (thrown) {
    return thrown instanceof Undeliverable ? thrown : null
  }
}

class Search {
  readonly #options: HoldBackOptions
  readonly #past: PastWrites
  readonly #newest: Values
  readonly #running: ValuesView | undefined

  constructor(options: HoldBackOptions, newest: ValuesView, running: ValuesView | undefined) {
    this.#options = options
    this.#past = new PastWrites(options)
    this.#newest = new Values(newest.revision, newest)
    this.#running = running
  }

  async run(first: Undeliverable): Promise<HeldBack> {
    const { findFault } = this.#options
    let held = nothingHeld
    for (
      let fault: Undeliverable | null = first;
      fault !== null;
      fault = await findFault(this.#valuesOf(held))
    ) {
      // A unit that was started with the wrong identity must fail, and not run without its secrets.
      if (fault.blame.mayLackIdentity === true && !(await this.#canRunOn())) return nothingHeld
      const write = await this.#newestSuspect(fault, held)
      if (write === undefined || held.changes.length === heldChangesMax) return nothingHeld
      held = await this.#without([...held.changes, { write, fault }])
    }
    held = await this.#withoutHarmless(held)
    for (const change of held.changes) if (await this.#isFirst(change, held)) return nothingHeld
    return held
  }

  /** If several values are to blame together, harmless later writes of them were left out on the way. */
  async #withoutHarmless(all: HeldBack): Promise<HeldBack> {
    let held = all
    for (const change of all.changes.length > 1 ? all.changes : []) {
      const fewer = await this.#without(held.changes.filter((other) => other !== change))
      if ((await this.#options.findFault(this.#valuesOf(fewer))) === null) held = fewer
    }
    // A change that is taken again may correct an older one.
    return held === all ? held : this.#withoutHarmless(held)
  }

  #valuesOf({ edits }: HeldBack): ValuesView {
    return this.#newest.with(this.#newest.revision, edits)
  }

  async #canRunOn(): Promise<boolean> {
    const running = this.#running
    return (
      running !== undefined &&
      !isUnset(running) &&
      (await this.#options.findFault(running)) === null
    )
  }

  /** The newest write to a blamed path. Where several values clash, the older ones were fine until it came. */
  async #newestSuspect({ blame }: Undeliverable, held: HeldBack): Promise<PastWrite | undefined> {
    const values = this.#valuesOf(held)
    const known = [...values, ...(this.#running ?? [])].map(([path]) => path)
    const suspects = blame.paths.flatMap((blamed) => {
      const below = known.filter((path) => isAtOrBelow(path, blamed))
      return below.length > 0 || blamed.endsWith('/') ? below : [blamed]
    })
    const latestOf = (path: string): number => values.get(path)?.revision ?? Number.MAX_VALUE
    let newest: PastWrite | undefined
    for (const path of [...new Set(suspects)].sort((a, b) => latestOf(b) - latestOf(a))) {
      if (latestOf(path) <= (newest?.revision ?? 0)) break
      const write = await this.#past.originOf(path, values.get(path))
      if (typeof write === 'string' || held.changes.some((one) => one.write === write)) continue
      if (write.revision > (newest?.revision ?? 0)) newest = write
    }
    return newest
  }

  async #without(changes: readonly HeldChange[]): Promise<HeldBack> {
    const writes = new Set(changes.flatMap(({ write }) => write.group))
    const edits = new Map<string, VersionedValue | null>()
    const unproven: string[] = []
    for (const { path, value } of writes) {
      const newest = this.#newest.get(path)
      if (!this.#options.isRead(path) || edits.has(path) || !isSame(value, newest)) continue
      const origin = await this.#past.originOf(path, newest)
      if (typeof origin === 'string' || !writes.has(origin)) continue
      const earlier = await this.#valueBefore(origin, writes)
      if (earlier !== 'unknown') edits.set(path, earlier)
      else if (changes.some(({ write }) => write.path === path)) {
        edits.set(path, null)
        unproven.push(path)
      }
    }
    return {
      changes: changes.toSorted((a, b) => a.write.revision - b.write.revision),
      edits,
      unproven,
    }
  }

  async #valueBefore(
    write: PastWrite,
    held: ReadonlySet<PastWrite>,
  ): Promise<VersionedValue | null | 'unknown'> {
    const earlier = await this.#past.before(write)
    if (earlier === 'unset') return null
    if (earlier !== 'unknown')
      return held.has(earlier) ? this.#valueBefore(earlier, held) : earlier.value
    // A restore or a restriction has ended the proof. The unit's own value will do, unless this write has undone it.
    const own = write.undoes === undefined ? this.#running?.get(write.path) : undefined
    return own !== undefined && own.revision <= (write.base ?? write.revision) ? own : 'unknown'
  }

  /** Without its first values, a service would start with only those few that were changed since. */
  async #isFirst({ write, fault }: HeldChange, held: HeldBack): Promise<boolean> {
    const { whole } = fault.blame
    if (whole === undefined) return false
    const isOwn = ([path]: readonly [string, unknown]): boolean =>
      path.startsWith(whole) && !isLayoutPath(path)
    const left = [...this.#valuesOf(held)].filter(isOwn)
    if (left.some(([, { revision }]) => revision < write.revision)) return false
    // The change has replaced an earlier value, even if no node can prove that one.
    if (left.length > 0 && held.unproven.includes(write.path)) return false
    if ([...(this.#running ?? [])].some(isOwn) && (await this.#canRunOn())) return false
    for (const [path] of left) if (await this.#past.wasSet(path, write.revision)) return false
    return true
  }
}
