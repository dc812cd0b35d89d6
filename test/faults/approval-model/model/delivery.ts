/**
 * The fourth property: approved values reach their readers.
 *
 * - A reader is stopped only by a change of its own paths.
 * - A value that cannot be delivered holds back at most its own change, and the reader says so.
 * - No value stays after its rollback or its end.
 * - A new replica gets what the running one has.
 *
 * Where two values clash, the model often accepts either. It does not say how a reader finds the earlier values.
 */
import { canDeliver, nameOf, textOf, type Reader, type Value } from './deliverable.js'
import { isLayout, isSame, matches, type Objections } from './terms.js'

/** Null is a deletion. */
export type Writes = Readonly<Record<string, Value | null>>

export interface Restriction {
  readonly paths: readonly string[]
  readonly people: readonly string[]
}

/** What a replica gives its program. */
export interface Delivered {
  /** By name. Null if it has not started. */
  readonly settings: Readonly<Record<string, string>> | null
  /** What it has said about a failure, or about a change that it lacks. */
  readonly complaint?: string | undefined
}

interface Version {
  readonly change: number
  readonly path: string
  readonly value: Value | null
  readonly isChosen: boolean
  isUndone?: true
  /** A rollback or another change has written the same value, so a reader may take or lack it with that one. */
  isRepeated?: boolean
}

export class DeliveryModel {
  readonly restrictions = new Map<string, Restriction>()
  readonly scopes = new Map<string, readonly string[]>()
  /** The changes that have reached only the canaries. */
  readonly staged = new Set<number>()
  /** The newest comes first. */
  readonly #versions: Version[] = []
  /** For each reader, the changes after which it could get all values. A later clash is not their fault. */
  readonly #innocent = new Map<Reader, Set<number>>()
  /** For each change, the paths that its receipt shows, with those of its earlier revisions. */
  readonly #shown = new Map<number, readonly string[]>()

  propose(change: number, paths: readonly string[]): void {
    this.#shown.set(change, [...(this.#shown.get(change) ?? []), ...paths])
  }

  activate(change: number, writes: Writes, isChosen = false): void {
    for (const [path, value] of Object.entries(writes)) {
      const isRepeated = this.#versions.some((one) => one.path === path && isSame(one.value, value))
      this.#versions.unshift({ change, path, value, isChosen, isRepeated })
    }
  }

  /** A rollback also overwrites later choices, which an end spares. */
  rollBack(change: number, paths: readonly string[]): void {
    for (const version of this.#versions) {
      if (version.change === change) break
      if (version.isChosen && paths.includes(version.path)) version.isUndone = true
    }
    this.end(change, paths)
  }

  end(change: number, paths: readonly string[]): void {
    for (const version of this.#versions.filter(({ path }) => paths.includes(path))) {
      if (version.change === change) version.isUndone = true
      else version.isRepeated = true
    }
    // A value that comes back can clash with any that was written meanwhile.
    this.#innocent.clear()
  }

  /** Returns what the cluster has, or would have without one change. */
  values(without?: number): Writes {
    const standing = this.#versions.filter((one) => !one.isUndone && one.change !== without)
    return Object.fromEntries(standing.reverse().map(({ path, value }) => [path, value]))
  }

  mayRead({ service = '' }: Reader, path: string): boolean {
    if (matches(this.scopes.get(service) ?? [], path)) return true
    return [...this.restrictions.values()].every(
      ({ paths, people }) => people.includes(service) || !matches(paths, path),
    )
  }

  /** Call this when a reader may read other paths than before. */
  forget(reader: Reader): void {
    this.#innocent.delete(reader)
  }

  /**
   * An exception of docs/delivery.md. Returns the paths of undeliverable changes at which a restriction hides the
   * receipt of an earlier value. A replica may lack them, or have them although it lacks the rest of their change.
   */
  unprovable(reader: Reader): readonly string[] {
    const all = this.#versionsFor(reader)
    const standing = all.filter(({ isUndone }) => !isUndone)
    const newest = firstOfEachPath(standing)
    if (canDeliver(reader, newest)) return []
    const bad = standing.filter((one) =>
      standing.some(
        (other) =>
          !canDeliver(reader, [one, other]) && (one === other || canDeliver(reader, [other])),
      ),
    )
    const mayBeHeld = ({ change }: Version): boolean => bad.some((one) => one.change === change)
    const isHidden = ({ change }: Version): boolean =>
      this.#shown.get(change)?.some((path) => !this.mayRead(reader, path)) === true
    return newest.filter(mayBeHeld).flatMap(({ path }) => {
      const end = all.find(
        (one) => one.path === path && (isHidden(one) || !(one.isUndone ?? mayBeHeld(one))),
      )
      return end && isHidden(end) ? path : []
    })
  }

  *check(
    reader: Reader,
    { settings, complaint }: Delivered,
    excused: readonly string[] = [],
  ): Objections {
    const all = this.#versionsFor(reader)
    const standing = all.filter(({ isUndone }) => !isUndone)
    const newest = firstOfEachPath(standing)
    const isDeliverable = canDeliver(reader, newest)
    if (isDeliverable) this.#innocent.set(reader, new Set(newest.map(({ change }) => change)))
    if (settings === null) {
      // No program starts without any value, also if the exception has left the last ones unset.
      const isUnset = (one: Version): boolean =>
        one.value === null || (excused.includes(one.path) && !canDeliver(reader, [one]))
      if (!isDeliverable && complaint !== undefined && newest.every(isUnset)) return
      const kind = isDeliverable
        ? 'stopped by other paths'
        : 'stopped beside an undeliverable value'
      yield [kind, complaint ?? '']
      return
    }

    const isGiven = ({ path, value }: Version): boolean =>
      value !== null && settings[nameOf(reader, path)] === textOf(reader, value)
    const given = firstOfEachPath(standing.filter(isGiven))
    for (const [name, text] of Object.entries(settings)) {
      const explains = (one: Version): boolean => isGiven(one) && nameOf(reader, one.path) === name
      if (given.some(explains)) continue
      yield [all.some(explains) ? 'rolled-back value stays' : 'unknown value', `${name}=${text}`]
      return
    }
    if (!canDeliver(reader, given)) yield ['undeliverable value given', JSON.stringify(settings)]

    const used = firstOfEachPath([...given, ...standing.filter(({ value }) => value === null)])
    const newerThan = (one: Version): readonly Version[] =>
      standing.slice(0, standing.indexOf(one)).filter(({ path }) => path === one.path)
    const lacked = standing.filter(
      (one) => ![one, ...newerThan(one)].some((it) => used.includes(it)),
    )
    const held = new Set(lacked.map(({ change }) => change))
    for (const change of held) {
      if (lacked.every((one) => one.change !== change || excused.includes(one.path))) continue
      const its = standing.filter(
        (one) => one.change === change && newerThan(one).every((newer) => held.has(newer.change)),
      )
      const isToBlame =
        !isDeliverable &&
        this.#innocent.get(reader)?.has(change) !== true &&
        !canDeliver(reader, firstOfEachPath([...its, ...used]))
      const isOnlyFromIt = (one: Version): boolean =>
        one.change === change && one.isRepeated !== true && !excused.includes(one.path)
      const why = `it lacks #${change}, and has ${JSON.stringify(settings)}. ${complaint ?? ''}`
      if (!isToBlame) yield ['deliverable change missing', why]
      else if (given.some(isOnlyFromIt) && lacked.some(isOnlyFromIt))
        yield ['part of a change given', why]
      else if (complaint === undefined) yield ['change held back in silence', why]
    }
  }

  #versionsFor(reader: Reader): readonly Version[] {
    return this.#versions.filter(
      ({ path, change }) =>
        path.startsWith(reader.prefix) &&
        this.mayRead(reader, path) &&
        !isLayout(path) &&
        (reader.isCanary || !this.staged.has(change)),
    )
  }
}

export function* compareReplicas(
  older: Delivered,
  fresh: Delivered,
  excusedNames: readonly string[] = [],
): Objections {
  const names = Object.keys({ ...older.settings, ...fresh.settings })
  const agree = (name: string): boolean =>
    excusedNames.includes(name) || older.settings?.[name] === fresh.settings?.[name]
  if (fresh.settings === null || names.every(agree)) return
  yield [
    'replicas differ',
    `it has ${JSON.stringify(older.settings)}, and a new one ${JSON.stringify(fresh.settings)}`,
  ]
}

const firstOfEachPath = (versions: readonly Version[]): readonly Version[] =>
  versions.filter((one) => versions.find(({ path }) => path === one.path) === one)
