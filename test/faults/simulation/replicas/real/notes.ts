/** What has taken effect in the real cluster, and which of it is due to each reader. */
import { matches } from '../../../approval-model/model/terms.js'
import { settingsAfter, type Standing } from '../sim-log.js'
import type { Restriction, Write } from '../vocabulary.js'
import { canDeliver, firstScopeOf, isLayout, prefixesOf, services, type Reader } from './readers.js'

export interface Proposal {
  readonly changeId: string
  readonly write: Write
  /** The paths that its receipt shows, with those of its earlier revisions. */
  readonly shown: readonly string[]
}

export interface Noted extends Proposal, Standing {
  /** Without those that are over. A rollback may undo only a part of a change. */
  readonly writes: Map<string, string | null>
  /** True while it has reached only the canaries. */
  isStaged: boolean
}

export class Notes {
  /** Their indexes count from 1. */
  readonly changes: Noted[] = []
  readonly restrictions = new Map<string, Restriction>()
  readonly scopes = new Map<string, readonly string[]>(
    services.map((name) => [name, firstScopeOf(name)]),
  )
  undoneAt = 0

  activate(proposal: Proposal): void {
    const { kind, writes, isStaged = false } = proposal.write
    const index = this.changes.length + 1
    this.changes.push({ ...proposal, index, kind, isStaged, writes: new Map(writes) })
  }

  /** `paths` are those that were written. Under a later choice that a rollback spares, the change's value is over too. */
  undo(change: Noted, paths: readonly string[], isEnd: boolean): void {
    const choices = this.changes
      .slice(change.index)
      .filter(({ kind }) => kind === 'choice' && !isEnd)
    for (const { writes } of [change, ...choices]) for (const path of paths) writes.delete(path)
    for (const { writes } of choices) for (const path of writes.keys()) change.writes.delete(path)
    if (paths.length > 0) this.undoneAt = this.changes.length
  }

  mayRead({ service = '' }: Reader, path: string): boolean {
    if (matches(this.scopes.get(service) ?? [], path)) return true
    return [...this.restrictions.values()].every(
      ({ paths, people }) => people.includes(service) || !matches(paths, path),
    )
  }

  dueTo(reader: Reader): readonly Noted[] {
    const isRead = ([path]: readonly [string, unknown]): boolean =>
      prefixesOf(reader).some((prefix) => path.startsWith(prefix)) &&
      this.mayRead(reader, path) &&
      !isLayout(path)
    return this.changes
      .filter(({ isStaged }) => reader.isCanary === true || !isStaged)
      .map((one) => ({ ...one, writes: new Map([...one.writes].filter(isRead)) }))
  }

  /** Returns the paths of undeliverable changes at which a restriction hides the receipt of an earlier value. */
  unprovable(reader: Reader): readonly string[] {
    const due = this.dueTo(reader)
    const all = due.flatMap(({ writes }) => [...writes])
    const fit = (...writes: typeof all): boolean =>
      canDeliver(reader, settingsAfter([{ writes: new Map(writes) }]))
    if (fit(...all)) return []
    const mayBeHeld = ({ writes }: Noted): boolean =>
      [...writes].some((one) => !fit(one) || all.some((other) => fit(other) && !fit(other, one)))
    const isHidden = ({ shown }: Noted): boolean =>
      shown.some((path) => !this.mayRead(reader, path))
    return [...new Map(all).keys()].filter((path) => {
      const newest = due.findLast(({ writes }) => writes.has(path))
      const end = due.findLast((one) =>
        isHidden(one) ? one.write.writes.has(path) : one.writes.has(path) && !mayBeHeld(one),
      )
      return newest !== undefined && mayBeHeld(newest) && end !== undefined && isHidden(end)
    })
  }
}
