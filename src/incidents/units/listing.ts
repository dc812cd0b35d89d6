/**
 * Lists the units of a registry in steps. Which runs there are, and which places are vacant, is fixed when it begins, so
 * a unit that leaves or returns meanwhile is neither missed nor listed twice. What a run says may be newer than that.
 */
import { eachInSteps, filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import { mapInSteps, type Steps } from '../../base/steps.js'
import { withFields } from '../../base/with-fields.js'
import { countProcesses, knownOf, standing, type Entry, type StandsIn } from './entries.js'
import type { KnownUnit } from './types.js'

export interface Contents {
  /** The entries of each unit. */
  readonly units: readonly (readonly Entry[])[]
  /** The vacancies of each service. */
  readonly vacancies: readonly (readonly KnownUnit[])[]
  readonly hasUnreporting: boolean
  readonly standsIn: StandsIn
}

/** All who wait for the list share the work: each of them takes the next step. */
export class Listing {
  readonly #steps: Steps<readonly KnownUnit[]>
  #last: IteratorResult<number, readonly KnownUnit[]> = { value: 0 }

  constructor(contents: Contents) {
    this.#steps = list(contents)
  }

  *units(): Steps<readonly KnownUnit[]> {
    while (this.#last.done !== true) {
      this.#last = this.#steps.next()
      if (this.#last.done !== true) yield 0
    }
    return this.#last.value
  }
}

function* list({ units, vacancies, hasUnreporting, standsIn }: Contents): Steps<KnownUnit[]> {
  const present: Entry[] = []
  const shared = new Map<Entry, number>()
  const names = new Set<string>()
  const unreporting: Entry[] = []
  yield* eachInSteps(units, (entries) => {
    for (const entry of standing(entries, standsIn)) {
      if (entry.state === 'unreporting') unreporting.push(entry)
      else if (hasUnreporting) names.add(entry.report.unit)
      if (entry.state === 'unreporting' || entry.state === 'left') continue
      present.push(entry)
      if (entries.length > 1) shared.set(entry, countProcesses(entries, entry.signer))
    }
  })
  const replaced = yield* findReplaced(present)
  const listed = yield* mapInSteps(present, (entry): KnownUnit => {
    const known = knownOf(entry)
    // It may have reported again since it was found.
    if (entry.state === 'silent' && replaced.has(entry))
      return withFields(known, { isReplaced: true })
    const processes = shared.get(entry) ?? 1
    return processes > 1 ? withFields(known, { processes }) : known
  })
  yield* eachInSteps(vacancies, (left) => {
    for (const unit of left) listed.push(unit)
  })
  yield* eachInSteps(unreporting, (entry) => {
    // A unit that reports also watches, often at another node and without a token.
    if (!names.has(entry.report.unit)) listed.push(knownOf(entry))
  })
  return listed
}

/** Returns the silent units for each of which another of its service has started since. */
function* findReplaced(entries: readonly Entry[]): Steps<ReadonlySet<Entry>> {
  const replaced = new Set<Entry>()
  const serviceOf = ({ run }: Entry): unknown => run.service
  const allSilent = yield* filterInSteps(entries, ({ state }) => state === 'silent')
  // Mostly no unit is silent, and then none has to be sorted.
  if (allSilent.length === 0) return replaced
  const services = yield* groupInSteps(entries, serviceOf)
  for (const [service, silent] of yield* groupInSteps(allSilent, serviceOf)) {
    const own = services.get(service) ?? []
    const starts = Float64Array.from(yield* mapInSteps(own, ({ aliveSince }) => aliveSince)).sort()
    const ends = yield* mapInSteps(silent, (entry) => ({ entry, at: lastSeen(entry) }))
    ends.sort((a, b) => a.at - b.at)
    let next = 0
    yield* eachInSteps(ends, ({ entry, at }) => {
      while ((starts[next] ?? Infinity) <= at) next += 1
      if (next++ < starts.length) replaced.add(entry)
    })
    yield 0
  }
  return replaced
}

function lastSeen({ aliveSince, heardAt, problem, everyMs }: Entry): number {
  return Math.max(aliveSince, Math.min(heardAt, (problem?.since ?? Infinity) - everyMs))
}
