/** The events of a run, for the report and the timeline. Times are milliseconds since the run began. */
export type JournalKind = 'fault' | 'heal' | 'phase' | 'trouble'

export interface JournalEntry {
  readonly atMs: number
  readonly kind: JournalKind
  /** The affected nodes. Empty means the whole cluster. */
  readonly nodes: readonly string[]
  readonly text: string
}

export class Journal {
  readonly #startedMs = performance.now()
  readonly #print: (line: string) => void
  readonly entries: JournalEntry[] = []
  /** The number of answers that clients got in each second of the run. */
  readonly answers: number[] = []

  constructor(print: (line: string) => void) {
    this.#print = print
  }

  nowMs(): number {
    return performance.now() - this.#startedMs
  }

  note(kind: JournalKind, text: string, nodes: readonly string[] = []): void {
    const entry = { atMs: this.nowMs(), kind, nodes, text }
    this.entries.push(entry)
    const seconds = (entry.atMs / 1000).toFixed(1).padStart(7)
    this.#print(`${seconds}  ${kind.padEnd(7)} ${nodes.join(', ')} ${text}`.trimEnd())
  }

  answered(): void {
    const second = Math.floor(this.nowMs() / 1000)
    this.answers[second] = (this.answers[second] ?? 0) + 1
  }
}
