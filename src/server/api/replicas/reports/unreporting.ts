/** The named readers of one node or edge. Those that send no reports are shown as such. */
import {
  decodePlainReport,
  limits,
  type Id,
  type Reader,
  type ReplicaReport,
} from '../../../../core/approval/index.js'
import { unreportingMax } from '../limits.js'

/** A reader that polls is remembered for this long between two requests. */
const lingerMs = 60_000

interface NamedReader {
  report: ReplicaReport
  open: number
  closedAtMs: number
}

export class NamedReaders {
  readonly #wallMs: () => number
  readonly #readers = new Map<string, NamedReader>()

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  /** Returns the function to call when the read is over. A known reader costs one lookup. */
  reading(reader: Reader, prefix: string, person: Id | null): () => void {
    const key = `${person ?? ''}\n${reader.unit}`
    const named = this.#readers.get(key) ?? this.#add(key, { ...reader, reads: [prefix] }, person)
    if (named === null) return () => undefined
    const { reads } = named.report
    if (!reads.includes(prefix) && reads.length < limits.reportReadsMax) {
      named.report = reportOf({ ...reader, reads: [...reads, prefix] }, person) ?? named.report
    }
    named.open += 1
    return () => {
      named.open -= 1
      named.closedAtMs = this.#wallMs()
    }
  }

  /** Forgets the readers that are gone. */
  current(): readonly ReplicaReport[] {
    const sinceMs = this.#wallMs() - lingerMs
    for (const [key, { open, closedAtMs }] of this.#readers) {
      if (open === 0 && closedAtMs < sinceMs) this.#readers.delete(key)
    }
    return [...this.#readers.values()].map(({ report }) => report)
  }

  #add(key: string, reader: Reading, person: Id | null): NamedReader | null {
    const report = this.#readers.size < unreportingMax ? reportOf(reader, person) : null
    if (report === null) return null
    const named = { report, open: 0, closedAtMs: 0 }
    this.#readers.set(key, named)
    return named
  }
}

type Reading = Reader & Pick<ReplicaReport, 'reads'>

/** Returns null for a reader that no report can hold, because the nodes would refuse the whole batch. */
function reportOf(reader: Reading, person: Id | null): ReplicaReport | null {
  const replica = { ...reader, revision: 0 }
  const { kind } = decodePlainReport({ everyMs: limits.reportEveryMsMin, units: [replica] })
  if (kind === 'refused') return null
  return { ...replica, presence: 'unreporting', ...(person !== null && { person }) }
}
