/** The simulations of open changes that a node has heard of. The leader repeats them, so the next leader has them too. */
import { limits, type Hex16, type Id } from '../../../core/approval/index.js'
import type { KnownSimulation, TriedRevision } from '../../../wire/index.js'
import { newsBytesMax, simulationMs } from './limits.js'

interface Entry {
  readonly known: KnownSimulation
  /** When the leader last told it. */
  toldMs: number
  isNew: boolean
}

interface Program {
  readonly service: Id
  readonly folders: readonly string[]
}

const keyOf = ({ service, folders }: Program): string => [service, ...folders.toSorted()].join(' ')

export class KnownSimulations {
  readonly #nowMs: () => number
  readonly #changes = new Map<Hex16, Map<string, Entry>>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  get isEmpty(): boolean {
    return this.#changes.size === 0
  }

  of(changeId: Hex16, revision: number): readonly KnownSimulation[] {
    const all = Array.from(this.#changes.get(changeId)?.values() ?? [], ({ known }) => known)
    return all.filter((known) => known.revision === revision)
  }

  find({ changeId, revision }: TriedRevision, program: Program): KnownSimulation | undefined {
    const known = this.#changes.get(changeId)?.get(keyOf(program))?.known
    return known?.revision === revision ? known : undefined
  }

  /** A service's key could make up programs without end, so each change has room for only some. */
  hasRoom(changeId: Hex16, program: Program): boolean {
    const entries = this.#changes.get(changeId) ?? new Map<string, Entry>()
    const own = [...entries.values()].filter(
      ({ known }) => known.simulation.service === program.service,
    )
    return entries.has(keyOf(program)) || own.length < limits.trialProgramsMax
  }

  put(known: KnownSimulation): void {
    const { changeId, folders, simulation } = known
    const entries = this.#changes.get(changeId) ?? new Map<string, Entry>()
    const key = keyOf({ service: simulation.service, folders })
    entries.set(key, { known, toldMs: this.#nowMs(), isNew: true })
    this.#changes.set(changeId, entries)
  }

  /** For the leader. Forgets what is not current, and returns a bounded part of what is new or due to be repeated. */
  news(isCurrent: (known: KnownSimulation) => boolean): readonly KnownSimulation[] {
    const nowMs = this.#nowMs()
    const news: KnownSimulation[] = []
    let bytes = 0
    this.#keep((entry) => {
      if (!isCurrent(entry.known)) return false
      if (bytes < newsBytesMax && (entry.isNew || nowMs >= entry.toldMs + simulationMs.retell)) {
        Object.assign(entry, { toldMs: nowMs, isNew: false })
        news.push(entry.known)
        bytes += JSON.stringify(entry.known).length
      }
      return true
    })
    return news
  }

  /** For the other nodes. */
  forgetUntold(): void {
    const nowMs = this.#nowMs()
    this.#keep(({ toldMs }) => nowMs < toldMs + simulationMs.kept)
  }

  #keep(isKept: (entry: Entry) => boolean): void {
    for (const [changeId, entries] of this.#changes) {
      for (const [key, entry] of entries) if (!isKept(entry)) entries.delete(key)
      if (entries.size === 0) this.#changes.delete(changeId)
    }
  }
}
