/**
 * Lists the replicas of a registry in steps, as they were when it began. Verdicts compare replicas with each other, and the
 * entries of one replica, so a mix of moments could show a failure that never was.
 */
import type { Ms } from '../../core/approval/index.js'
import { eachInSteps, filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import { mapInSteps, sharedSteps, type Steps } from '../../base/steps.js'
import { withFields } from '../../base/with-fields.js'
import {
  countProcesses,
  knownOf,
  standing,
  type RegistryEntry,
  type EntryRun,
  type StandsIn,
} from './entries.js'
import { entriesPerReplicaMax } from './limits.js'
import type { KnownReplica } from './types.js'

export interface ListedContents {
  /** The entries of each replica. */
  readonly units: readonly (readonly RegistryEntry[])[]
  /** The vacancies of each service. */
  readonly vacancies: readonly (readonly KnownReplica[])[]
  readonly hasUnreporting: boolean
  readonly standsIn: StandsIn
}

/** What the list needs of an entry. Later reports do not change it. */
interface Row {
  readonly unit: KnownReplica
  readonly service: EntryRun['service']
  readonly knownSince: Ms
  /** Null unless the replica is silent. */
  readonly lastSeen: Ms | null
}

export class ReplicaListing {
  readonly #standsIn: StandsIn
  /** All who wait for the list share the work. */
  readonly units: () => Steps<readonly KnownReplica[]>
  /** The replicas that have changed since it began, as they were before. Null once all replicas are read. */
  #preserved: WeakMap<readonly RegistryEntry[], readonly Row[]> | null = new WeakMap()

  constructor(contents: ListedContents) {
    this.#standsIn = contents.standsIn
    this.units = sharedSteps(() => this.#list(contents))
  }

  /** Call it before anything changes in the entries of a replica. */
  preserve(entries: readonly RegistryEntry[]): void {
    if (this.#preserved === null || this.#preserved.has(entries)) return
    const rows = standing(entries, this.#standsIn).map((entry) => rowOf(entry, entries))
    this.#preserved.set(entries, rows)
  }

  *#list({ units, vacancies, hasUnreporting }: ListedContents): Steps<KnownReplica[]> {
    const present: Row[] = []
    const names = new Set<string>()
    const unreporting: KnownReplica[] = []
    const add = (row: Row): void => {
      const { presence, unit: name } = row.unit
      if (presence === 'unreporting') unreporting.push(row.unit)
      else if (hasUnreporting) names.add(name)
      if (presence !== 'unreporting' && presence !== 'left') present.push(row)
    }
    yield* eachInSteps(units, (entries) => {
      const preserved = this.#preserved?.get(entries)
      if (preserved !== undefined) preserved.forEach(add)
      else for (const entry of standing(entries, this.#standsIn)) add(rowOf(entry, entries))
    })
    this.#preserved = null
    const replaced = yield* findReplaced(present)
    const listed = yield* mapInSteps(present, (row): KnownReplica =>
      replaced.has(row) ? withFields(row.unit, { isReplaced: true }) : row.unit,
    )
    yield* eachInSteps(vacancies, (left) => {
      for (const replica of left) listed.push(replica)
    })
    yield* eachInSteps(unreporting, (replica) => {
      // A replica that reports also watches, often at another node and without a token.
      if (!names.has(replica.unit)) listed.push(replica)
    })
    return listed
  }
}

/** `entries` are all those of its replica. */
function rowOf(entry: RegistryEntry, entries: readonly RegistryEntry[]): Row {
  const isShared = entries.length > 1 && entry.state !== 'unreporting'
  const processes = isShared ? countProcesses(entries, entry.signer) : 1
  const replica = knownOf(entry)
  return {
    unit: processes > 1 ? withFields(replica, { processes }) : replica,
    service: entry.run.service,
    knownSince: entry.knownSince,
    lastSeen: entry.state === 'silent' ? lastSeenOf(entry) : null,
  }
}

/** Returns the silent replicas for each of which another of its service has started since. */
function* findReplaced(rows: readonly Row[]): Steps<ReadonlySet<Row>> {
  const replaced = new Set<Row>()
  const serviceOf = ({ service }: Row): Row['service'] => service
  const allSilent = yield* filterInSteps(rows, ({ lastSeen }) => lastSeen !== null)
  // Mostly no replica is silent, and then none has to be sorted.
  if (allSilent.length === 0) return replaced
  // Each start takes the place of only one replica.
  const returned = new Set<Row>()
  const namesakes = yield* groupInSteps(rows, nameOf)
  yield* eachInSteps(allSilent, (row) => {
    const latest = namesakes.get(nameOf(row))?.slice(-entriesPerReplicaMax) ?? []
    const next = latest.find((one) => isRestartOf(row, one))
    if (next === undefined) return
    replaced.add(row)
    returned.add(next)
  })
  const services = yield* groupInSteps(rows, serviceOf)
  const endOf = ({ lastSeen }: Row): Ms => lastSeen ?? 0
  for (const [service, silent] of yield* groupInSteps(allSilent, serviceOf)) {
    const own = yield* filterInSteps(services.get(service) ?? [], (row) => !returned.has(row))
    const starts = Float64Array.from(yield* mapInSteps(own, ({ unit }) => unit.startedAt)).sort()
    let next = 0
    yield* eachInSteps(
      silent.toSorted((a, b) => endOf(a) - endOf(b)),
      (row) => {
        if (replaced.has(row)) return
        while ((starts[next] ?? Infinity) <= endOf(row)) next += 1
        if (next++ < starts.length) replaced.add(row)
      },
    )
    yield 0
  }
  return replaced
}

const nameOf = ({ unit: { signer, person, unit } }: Row): string => `${signer} ${person} ${unit}`

/** True if the replica has come back with more prefixes, or fewer. A namesake that was known beside it is another program. */
function isRestartOf(silent: Row, next: Row): boolean {
  const readsAllOf = (one: Row, other: Row): boolean =>
    other.unit.reads.every((read) => one.unit.reads.includes(read))
  return (
    next.knownSince > (silent.lastSeen ?? Infinity) &&
    (readsAllOf(next, silent) || readsAllOf(silent, next))
  )
}

function lastSeenOf({ aliveSince, heardAt, problem, everyMs }: RegistryEntry): Ms {
  return Math.max(aliveSince, Math.min(heardAt, (problem?.since ?? Infinity) - everyMs))
}
