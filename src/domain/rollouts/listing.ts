/**
 * Lists the units of a registry in steps, as they were when it began. Verdicts compare units with each other, and the
 * entries of one unit, so a mix of moments could show a failure that never was.
 */
import type { Ms } from '../../core/approval/index.js'
import { eachInSteps, filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import { mapInSteps, sharedSteps, type Steps } from '../../base/steps.js'
import { withFields } from '../../base/with-fields.js'
import {
  countProcesses,
  knownOf,
  standing,
  type Entry,
  type Run,
  type StandsIn,
} from './entries.js'
import { entriesPerUnitMax } from './limits.js'
import type { KnownUnit } from './types.js'

export interface Contents {
  /** The entries of each unit. */
  readonly units: readonly (readonly Entry[])[]
  /** The vacancies of each service. */
  readonly vacancies: readonly (readonly KnownUnit[])[]
  readonly hasUnreporting: boolean
  readonly standsIn: StandsIn
}

/** What the list needs of an entry. Later reports do not change it. */
interface Row {
  readonly unit: KnownUnit
  readonly service: Run['service']
  readonly knownSince: Ms
  /** Null unless the unit is silent. */
  readonly lastSeen: Ms | null
}

export class Listing {
  readonly #standsIn: StandsIn
  /** All who wait for the list share the work. */
  readonly units: () => Steps<readonly KnownUnit[]>
  /** The units that have changed since it began, as they were before. Null once all units are read. */
  #preserved: WeakMap<readonly Entry[], readonly Row[]> | null = new WeakMap()

  constructor(contents: Contents) {
    this.#standsIn = contents.standsIn
    this.units = sharedSteps(() => this.#list(contents))
  }

  /** Call it before anything changes in the entries of a unit. */
  preserve(entries: readonly Entry[]): void {
    if (this.#preserved === null || this.#preserved.has(entries)) return
    const rows = standing(entries, this.#standsIn).map((entry) => rowOf(entry, entries))
    this.#preserved.set(entries, rows)
  }

  *#list({ units, vacancies, hasUnreporting }: Contents): Steps<KnownUnit[]> {
    const present: Row[] = []
    const names = new Set<string>()
    const unreporting: KnownUnit[] = []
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
    const listed = yield* mapInSteps(present, (row): KnownUnit =>
      replaced.has(row) ? withFields(row.unit, { isReplaced: true }) : row.unit,
    )
    yield* eachInSteps(vacancies, (left) => {
      for (const unit of left) listed.push(unit)
    })
    yield* eachInSteps(unreporting, (unit) => {
      // A unit that reports also watches, often at another node and without a token.
      if (!names.has(unit.unit)) listed.push(unit)
    })
    return listed
  }
}

/** `entries` are all those of its unit. */
function rowOf(entry: Entry, entries: readonly Entry[]): Row {
  const isShared = entries.length > 1 && entry.state !== 'unreporting'
  const processes = isShared ? countProcesses(entries, entry.signer) : 1
  const unit = knownOf(entry)
  return {
    unit: processes > 1 ? withFields(unit, { processes }) : unit,
    service: entry.run.service,
    knownSince: entry.knownSince,
    lastSeen: entry.state === 'silent' ? lastSeenOf(entry) : null,
  }
}

/** Returns the silent units for each of which another of its service has started since. */
function* findReplaced(rows: readonly Row[]): Steps<ReadonlySet<Row>> {
  const replaced = new Set<Row>()
  const serviceOf = ({ service }: Row): Row['service'] => service
  const allSilent = yield* filterInSteps(rows, ({ lastSeen }) => lastSeen !== null)
  // Mostly no unit is silent, and then none has to be sorted.
  if (allSilent.length === 0) return replaced
  // Each start takes the place of only one unit.
  const returned = new Set<Row>()
  const namesakes = yield* groupInSteps(rows, nameOf)
  yield* eachInSteps(allSilent, (row) => {
    const latest = namesakes.get(nameOf(row))?.slice(-entriesPerUnitMax) ?? []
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

/** True if the unit has come back with more prefixes, or fewer. A namesake that was known beside it is another program. */
function isRestartOf(silent: Row, next: Row): boolean {
  const readsAllOf = (one: Row, other: Row): boolean =>
    other.unit.reads.every((read) => one.unit.reads.includes(read))
  return (
    next.knownSince > (silent.lastSeen ?? Infinity) &&
    (readsAllOf(next, silent) || readsAllOf(silent, next))
  )
}

function lastSeenOf({ aliveSince, heardAt, problem, everyMs }: Entry): Ms {
  return Math.max(aliveSince, Math.min(heardAt, (problem?.since ?? Infinity) - everyMs))
}
