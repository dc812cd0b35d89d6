/** A plain model of what the cluster has written, and of what its watches, listings and receipts show to one replica. */
import { covers, type ReadPrefixes } from '../../../../src/base/prefixes.js'
import type { PastWrite } from '../../../../src/client/replica/decision/questions.js'
import type { LedgerWrite } from '../../../../src/client/replica/ledger.js'

/** Null deletes the path. */
export type Writes = ReadonlyMap<string, string | null>
export type Settings = ReadonlyMap<string, string>

export interface Change {
  readonly changeId: string
  readonly index: number
  readonly kind: 'change' | 'emergency' | 'choice'
  readonly writes: Writes
  readonly endsAt?: number | undefined
  /** Undefined while its stages have not reached the replica. */
  readonly deliveredAt: (replica: string) => number | undefined
  /** `paths` lacks those that a later change has written. */
  over?: { readonly index: number; readonly isEnd: boolean; readonly paths: readonly string[] }
}

/** What the generator and the oracle know of a change, at both levels. */
export type Standing = Pick<Change, 'index' | 'kind' | 'writes'>

export interface Entry {
  readonly change: Change
  readonly path: string
  readonly value: string | null
  readonly revision: number
  /** The revision of the value that it replaced, or 0. */
  readonly base: number
}

export interface Delivery {
  readonly revision: number
  readonly change: Change
  readonly entries: readonly Entry[]
}

const isUndoing = ({ change, revision }: Entry): boolean => revision !== change.index
const versionOf = ({ value, revision }: Entry): PastWrite['value'] =>
  value === null ? null : { value, revision }

export function settingsAfter(changes: readonly Pick<Change, 'writes'>[]): Settings {
  const settings = new Map<string, string>()
  for (const { writes } of changes) {
    for (const [path, value] of writes) {
      if (value === null) settings.delete(path)
      else settings.set(path, value)
    }
  }
  return settings
}

export class SimLog {
  readonly changes: Change[] = []
  index = 0
  readonly #entries: Entry[] = []

  /** The changes that were neither rolled back nor have ended. */
  get standing(): readonly Change[] {
    return this.changes.filter(({ over }) => over === undefined)
  }

  activate(change: Change): void {
    this.changes.push(change)
    for (const [path, value] of change.writes) this.#write(change, path, value, change.index)
  }

  /** The paths of a change that no later one has written. */
  pathsOn(change: Change): readonly string[] {
    return [...change.writes.keys()].filter(
      (path) => this.standing.findLast(({ writes }) => writes.has(path)) === change,
    )
  }

  undo(change: Change, index: number, isEnd: boolean): void {
    const paths = this.pathsOn(change)
    change.over = { index, isEnd, paths }
    const left = settingsAfter(this.standing)
    for (const path of paths) this.#write(change, path, left.get(path) ?? null, index)
  }

  /** The oldest comes first. A rollback reaches everybody, and a stage leaves out what was overwritten meanwhile. */
  deliveriesTo(replica: string, reads: ReadPrefixes): readonly Delivery[] {
    const all = new Map<number, Delivery>()
    for (const entry of this.#entries) {
      const { change, path } = entry
      const revision = isUndoing(entry) ? entry.revision : change.deliveredAt(replica)
      if (revision === undefined || !covers(reads, path)) continue
      if (this.#entries.findLast((one) => one.path === path && one.revision <= revision) !== entry)
        continue
      all.set(revision, {
        revision,
        change,
        entries: [...(all.get(revision)?.entries ?? []), entry],
      })
    }
    return [...all.values()].sort((a, b) => a.revision - b.revision)
  }

  history(path: string, before: number, limit: number): readonly LedgerWrite[] {
    return this.#entries
      .filter((one) => one.path === path && (before === 0 || one.revision < before))
      .slice(-limit)
      .reverse()
      .map((one) => ({
        changeId: one.change.changeId,
        revision: one.revision,
        value: versionOf(one),
      }))
  }

  /** What the receipt of a change proves to this replica. */
  writesOf(changeId: string, replica: string): readonly PastWrite[] {
    const together: PastWrite[] = []
    return this.#entries
      .filter(({ change }) => change.changeId === changeId)
      .map((entry) => {
        const { change, path, revision, base } = entry
        const group = isUndoing(entry) ? [] : together
        const common = { changeId, path, revision, base, group, value: versionOf(entry) }
        const write: PastWrite = isUndoing(entry)
          ? {
              ...common,
              kind: change.over?.isEnd === true ? 'end' : 'rollback',
              deliveredAt: revision,
              undoes: change.index,
            }
          : { ...common, ...termsOf(change), deliveredAt: change.deliveredAt(replica) }
        group.push(write)
        return write
      })
  }

  #write(change: Change, path: string, value: string | null, revision: number): void {
    const last = this.#entries.findLast((one) => one.path === path)
    const base = last === undefined || last.value === null ? 0 : last.revision
    this.#entries.push({ change, path, value, revision, base })
  }
}

export function termsOf({ kind, endsAt, over }: Change): Pick<PastWrite, 'kind' | 'endsAt'> {
  return { kind: kind === 'change' ? kind : 'urgent', endsAt: over?.isEnd === true ? 0 : endsAt }
}
