/** Turns the pages of one run of a program into its new requests. It counts nothing while it cannot tell. */
import type { RequestCounter } from '../../client/replica/index.js'
import {
  addedBetween,
  countOf,
  hasCheckRoute,
  mixedIn,
  withoutProbes,
  type Added,
} from './added.js'
import type { Page } from './page-reader.js'

/** Pages in a row that must fit together. Workers that share a port, and each count for themselves, fail that. */
export const firstPages = 5
/** Each page that does not fit multiplies their number by this. */
const distrust = 6
/** A program does not count a kind of our probes if they were missing this often in a row. */
const missesMax = 3

/** The requests that we have made ourselves since the page before. */
export interface ProbeCounts {
  readonly scrapes: number
  readonly checks: number
}

export class RequestTally {
  readonly #counter: RequestCounter
  #last: Page | undefined
  #fitting = 0
  #misfits = 0
  readonly #misses = { scrapes: 0, checks: 0 }

  constructor(counter: RequestCounter) {
    this.#counter = counter
  }

  get isCounting(): boolean {
    return this.#fitting >= firstPages * distrust ** this.#misfits
  }

  /** How often a count has fallen, or another process has answered, without a known cause. */
  get misfits(): number {
    return this.#misfits
  }

  /** Leaves out the requests up to the next page, and lets the program restart meanwhile. */
  skip(): void {
    this.#last = undefined
  }

  take(page: Page, probes: ProbeCounts): void {
    const last = this.#last
    this.#last = page
    if (last !== undefined && !follows(page, last)) {
      this.#misfits += 1
      this.#fitting = 0
    } else if (last?.family === page.family) {
      const added = this.#withoutProbes(addedIn(page.series, last.series), probes)
      const timed = meanOf(addedIn(page.timer, last.timer))
      for (const { count, isError = false, meanMs = timed } of this.isCounting ? added : [])
        this.#counter.add(count, isError, meanMs)
    }
    this.#fitting += 1
  }

  #withoutProbes(added: readonly Added[], probes: ProbeCounts): readonly Added[] {
    const mixed = mixedIn(added)
    const kinds: readonly (keyof ProbeCounts)[] = hasCheckRoute(added)
      ? ['scrapes']
      : ['scrapes', 'checks']
    let own = 0
    for (const kind of kinds) {
      if (this.#misses[kind] >= missesMax || probes[kind] === 0) continue
      const isThere = own + probes[kind] <= mixed
      if (isThere) own += probes[kind]
      this.#misses[kind] = isThere ? 0 : this.#misses[kind] + 1
    }
    return withoutProbes(added, own)
  }
}

/** True if the same counters can have given both pages. */
function follows(page: Page, last: Page): boolean {
  if (page.startedAt !== last.startedAt) return false
  // The first request that is no probe may bring another family.
  if (page.family !== last.family) return true
  return [...last.series].every(([key, { count }]) => count <= (page.series.get(key)?.count ?? 0))
}

const addedIn = (now: Page['series'], before: Page['series']): readonly Added[] =>
  [...now].flatMap(([key, series]) => addedBetween(before.get(key), series, series) ?? [])

function meanOf(added: readonly Added[]): number | undefined {
  const sumMs = added.reduce((sum, { count, meanMs = NaN }) => sum + count * meanMs, 0)
  const meanMs = sumMs / countOf(added)
  return Number.isFinite(meanMs) ? meanMs : undefined
}
