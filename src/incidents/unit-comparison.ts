/**
 * Is a signal worse in the units that have a change than in those that have not? Units differ anyway, and all of
 * them move with the load. So what counts is the gap between both sides, interval by interval, held against what the
 * gap between the very same units was before the change.
 */
import {
  isUnusual,
  mannWhitney,
  quantile,
  shiftBetween,
  usualRange,
  worsening,
  type Direction,
  type UsualRange,
} from './statistics.js'

/** What each unit measured in one interval. */
export interface Round {
  readonly at: number
  readonly values: ReadonlyMap<string, number>
}

interface Split {
  readonly direction: Direction
  /** Undefined: nobody can tell, so the unit is left out. */
  readonly has: (unit: string) => boolean | undefined
  /** Rounds before anybody had the change. */
  readonly before: readonly Round[]
}

export interface UnitsFound {
  /** `silent`: nothing comes any more from the units that have the change, while the others are heard. */
  readonly verdict: 'worse' | 'silent' | 'no difference' | 'no data'
  /** Units heard lately. */
  readonly units: { readonly with: number; readonly without: number }
  /** Intervals in which both sides were heard, since the stage began. */
  readonly rounds: number
  /** How much higher the units with the change are than before, beside what moved all. */
  readonly shift: number
  /** What the signal of one unit usually is. */
  readonly usual: number
  /** Chance of such a difference when the change does nothing; 1 where it is too small, or there is too little data. */
  readonly p: number
  /** First of the latest intervals that are all out of the usual; null while the verdict is fine. */
  readonly worseSince: number | null
}

/** A healthy stage is called worse in one of a hundred, however long it lasts and however often one looks. */
const chanceMax = 0.01
/** Of the first look. Fewer would be chance, and more would be seconds in which users suffer. */
const roundsMin = 3
/** By which it is known what is usual. */
const pastMin = 20
/** Only the latest ones count, so that harm that comes late is not hidden by the hours before it. */
const roundsCompared = 12
/** Of what is usual: what is certain but smaller is no reason to roll a change back. */
const shareMin = 0.1
/** Beyond the usual range of the gap (Tukey's outer fence): a gap that always wandered says nothing. */
const spreadsMin = 3
/** Rounds without a word, as of any other source. */
const silentMin = 3
const keptMax = 120

const nothingToSay = { verdict: 'no data', shift: 0, p: 1, worseSince: null } as const

interface Gap {
  readonly at: number
  /** Between the medians of both sides. */
  readonly gap: number
  /** Between their means. */
  readonly meanGap: number
  readonly others: number
}

export class UnitComparison {
  readonly #direction: Direction
  readonly #has: Split['has']
  readonly #before: readonly Gap[]
  readonly #usualGap: UsualRange | undefined
  readonly #usualOthers: UsualRange | undefined
  /** Units that have the change and were heard, before or since. */
  readonly #known: Set<string>
  #since: readonly Gap[] = []
  #rounds = 0
  /** Times of the latest rounds in which only the others were heard. */
  #silent: readonly number[] = []
  #found: UnitsFound

  constructor({ direction, has, before }: Split) {
    this.#direction = direction
    this.#has = has
    this.#before = before.flatMap((round) => this.#gapOf(round) ?? [])
    this.#usualGap = usualRange(this.#before.map(({ gap }) => gap))
    this.#usualOthers = usualRange(this.#before.map(({ others }) => others))
    const latest = before.slice(-silentMin).flatMap(({ values }) => [...values.keys()])
    this.#known = new Set(latest.filter((unit) => has(unit)))
    this.#found = {
      ...nothingToSay,
      units: this.#count(new Set(latest)),
      rounds: 0,
      usual: this.#usualOthers?.median ?? 0,
    }
  }

  get found(): UnitsFound {
    return this.#found
  }

  next(round: Round): void {
    const heard = new Set(round.values.keys())
    const units = this.#count(heard)
    for (const unit of heard) if (this.#has(unit)) this.#known.add(unit)
    if (units.with > 0) this.#silent = []
    else if (units.without > 0) this.#silent = [...this.#silent, round.at].slice(0, silentMin)
    const gap = this.#gapOf(round)
    if (gap !== undefined) {
      this.#since = [...this.#since, gap].slice(-keptMax)
      this.#rounds += 1
    }
    const compared = { ...this.#found, ...(gap === undefined ? nothingToSay : this.#compare()) }
    const isSilent = this.#known.size > 0 && this.#silent.length >= silentMin
    const silence = { verdict: 'silent', worseSince: this.#silent[0] ?? null } as const
    this.#found = { ...compared, ...(isSilent && silence), units, rounds: this.#rounds }
  }

  /** Those without the change suffer as well since then, and no less: so it is not the change. */
  suffersAlike(since: number): boolean {
    const latest = this.#since.filter(({ at }) => at >= since)
    const usual = this.#usualOthers
    if (usual === undefined || latest.length === 0) return false
    const others = medianOf(latest.map((one) => one.others))
    const gap = medianOf(latest.map((one) => one.gap))
    return isUnusual(others, usual, this.#direction) && !this.#isGapUnusual(gap)
  }

  /**
   * How much worse all units with the change are together. It grows with the number of sick ones, while the medians
   * only say whether most are sick: so of two changes that share units, the one that did it has more.
   */
  get harm(): number {
    if (this.#found.verdict === 'silent') return Number.POSITIVE_INFINITY
    const [before, since] = [this.#before, this.#since.slice(-roundsCompared)]
    if (before.length === 0 || since.length === 0) return 0
    const usual = medianOf(before.map(({ meanGap }) => meanGap))
    const latest = medianOf(since.map(({ meanGap }) => meanGap))
    return worsening(latest, { median: usual, spread: 0 }, this.#direction)
  }

  /**
   * At every round, and yet one chance in all: the k-th look may err with 1/k(k+1) of it, which sums up to 1. A
   * real difference is so certain after a few samples that it does not matter.
   */
  #compare(): Omit<UnitsFound, 'units' | 'rounds' | 'usual'> {
    const look = this.#rounds - roundsMin + 1
    if (this.#before.length < pastMin || this.#usualGap === undefined || look < 1) {
      return nothingToSay
    }
    const latest = this.#since.slice(-roundsCompared)
    const before = this.#before.map(({ gap }) => gap)
    const since = latest.map(({ gap }) => gap)
    const shift = shiftBetween(before, since)
    const harm = worsening(shift, { median: 0, spread: 0 }, this.#direction)
    const leastHarm = Math.max(
      shareMin * Math.abs(this.#found.usual),
      spreadsMin * this.#usualGap.spread,
    )
    const fine = { verdict: 'no difference', shift, p: 1, worseSince: null } as const
    if (harm <= 0 || harm < leastHarm) return fine
    const { p } = mannWhitney(since, before)
    // Said once, it holds as long as the difference does.
    const isCertain = this.#found.verdict === 'worse' || p <= chanceMax / (look * (look + 1))
    if (!isCertain) return { ...fine, p }
    const lastFine = since.findLastIndex((gap) => !this.#isGapUnusual(gap))
    return { verdict: 'worse', shift, p, worseSince: latest[lastFine + 1]?.at ?? null }
  }

  #isGapUnusual(gap: number): boolean {
    const usual = this.#usualGap
    return usual !== undefined && isUnusual(gap, usual, this.#direction)
  }

  #gapOf({ at, values }: Round): Gap | undefined {
    const sides: Record<'with' | 'without', number[]> = { with: [], without: [] }
    for (const [unit, value] of values) {
      const has = this.#has(unit)
      if (has !== undefined) sides[has ? 'with' : 'without'].push(value)
    }
    if (sides.with.length === 0 || sides.without.length === 0) return undefined
    const others = medianOf(sides.without)
    const meanGap = meanOf(sides.with) - meanOf(sides.without)
    return { at, gap: medianOf(sides.with) - others, meanGap, others }
  }

  #count(units: ReadonlySet<string>): UnitsFound['units'] {
    const has = [...units].map((unit) => this.#has(unit))
    return {
      with: has.filter((one) => one === true).length,
      without: has.filter((one) => one === false).length,
    }
  }
}

/** One odd unit does not speak for its side. */
function medianOf(values: readonly number[]): number {
  return quantile(Float64Array.from(values).sort(), 0.5)
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
