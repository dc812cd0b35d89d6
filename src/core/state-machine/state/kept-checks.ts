/**
 * Runs a check that reads whole folders in steps, and keeps its result until something in them is written. A blocked
 * change is checked at every Tick, and would otherwise read its files each time. It is never stored.
 */
import { caches } from '../../../base/caches.js'
import type { Refusal } from '../../../base/errors.js'
import { aside } from '../../../base/pacing.js'
import { atOnce, type Steps } from '../../../base/steps.js'
import type { EntryRow } from './records.js'
import type { Table, TableParts } from './table.js'

/** A check must call `willRead` before it reads at or under a path. The root is "". */
type Check = (willRead: (path: string) => void) => Steps<Refusal | null>

interface Result {
  readonly fault: Refusal | null
  readonly versions: ReadonlyMap<string, symbol>
}

const pathsMax = 100_000
/** A check with so few steps is not worth another attempt. */
const stepsAtOnceMax = 2
/** Another attempt repeats the writes of the entry, and with them the checks that they have outdated. */
const repeatedWritesMax = 32

export class KeptChecks {
  readonly #parts: Pick<TableParts, 'journal' | 'recordReader'>
  readonly #versions = caches.bounded<string, symbol>(pathsMax)
  readonly #results = caches.bounded<string, Result>(pathsMax, ({ versions }) => 16 + versions.size)

  constructor(entries: Table<EntryRow>, parts: Pick<TableParts, 'journal' | 'recordReader'>) {
    this.#parts = parts
    entries.listen((path) => {
      for (let end = 0; end >= 0; end = path.indexOf('/', end + 1))
        this.#versions.delete(path.slice(0, end))
      this.#versions.delete(path)
    })
  }

  /** The result is that of running the check at once. `name` must identify all that it depends on besides those paths. */
  run(name: string, check: Check): Refusal | null {
    const kept = this.#results.get(name)
    if (kept !== undefined && this.#isCurrent(kept)) return kept.fault
    const steps = this.#record(name, check)
    for (let count = 0; count < stepsAtOnceMax; count++) {
      const step = steps.next()
      if (step.done === true) return step.value.fault
    }
    if (caches.isOn && this.#parts.journal.writeCount <= repeatedWritesMax) {
      // These steps see none of this entry's writes, and other entries may come between them.
      const found = aside(name, this.#whileOpen(this.#record(name, check)))
      if (found !== null && this.#isCurrent(found)) return found.fault
    }
    return atOnce(steps).fault
  }

  *#record(name: string, check: Check): Steps<Result> {
    const versions = new Map<string, symbol>()
    const fault = yield* check((path) => {
      if (!versions.has(path)) versions.set(path, this.#versions.of(path, Symbol))
    })
    this.#results.set(name, { fault, versions })
    return { fault, versions }
  }

  /** A snapshot may replace the state between two steps. */
  *#whileOpen(steps: Steps<Result>): Steps<Result | null> {
    while (!this.#parts.recordReader.isClosed) {
      const step = steps.next()
      if (step.done === true) return step.value
      yield 0
    }
    return null
  }

  #isCurrent({ versions }: Result): boolean {
    return [...versions].every(([path, version]) => this.#versions.get(path) === version)
  }
}
