/**
 * Tests whether a signal is worse in the units (processes or hosts) that have a change than in the others. Units always
 * differ, and all move with the load. So the test takes the gap between the two groups in each interval, and compares
 * it with the gap between the same units before the change.
 */
import {
  isUnusual,
  mannWhitney,
  medianOf,
  shiftBetween,
  usualRange,
  worsening,
  type Direction,
  type UsualRange,
} from './statistics.js'

/** The value of each unit in one interval. */
export interface Round {
  readonly at: number
  readonly values: ReadonlyMap<string, number>
}

interface Split {
  readonly direction: Direction
  /** Returns whether a unit has the change. Undefined means unknown, and the unit is then ignored. */
  readonly has: (unit: string) => boolean | undefined
  /** The rounds from before any unit had the change. */
  readonly before: readonly Round[]
}

export interface UnitsVerdict {
  /** `silent` means that the units with the change have stopped reporting while the others still report. */
  readonly verdict: 'worse' | 'silent' | 'no difference' | 'no data'
  /** The number of units that reported recently. */
  readonly units: { readonly with: number; readonly without: number }
  /** The number of intervals since the start of the stage in which both groups reported. */
  readonly rounds: number
  /** How much the units with the change have risen relative to the other units. */
  readonly shift: number
  /** The baseline value of one unit. */
  readonly usual: number
  /** The p-value of the difference. It is 1 if the difference is too small or there is too little data. */
  readonly p: number
  /** The start of the current run of unusual intervals. Null unless the verdict is bad. */
  readonly worseSince: number | null
}

/** The false alarm rate of a whole stage, however long it lasts and however often it is tested. */
const chanceMax = 0.01
/** Intervals needed for a first verdict. Fewer give false alarms; more delay the rollback. */
const verdictIntervalsMin = 3
/** Intervals from before the change that the baseline needs. */
const baselineIntervalsMin = 20
/** Only this many recent intervals are compared, so that hours of good data do not hide a late fault. */
const roundsCompared = 12
/** The minimum shift, as a share of the baseline. A smaller one does not justify a rollback, even if significant. */
const shareMin = 0.1
/** The minimum shift in interquartile ranges of the gap (Tukey's outer fence). A noisy gap needs a larger shift. */
const spreadsMin = 3
/** Rounds without a sample after which units count as silent, as for any other source. */
const silentMin = 3
const keptMax = 120

const noData = { verdict: 'no data', shift: 0, p: 1, worseSince: null } as const

interface Gap {
  readonly at: number
  /** The difference between the medians of the two groups, so that one outlying unit does not decide for its group. */
  readonly gap: number
  /** The difference between their means. */
  readonly meanGap: number
  readonly others: number
}

export class UnitComparison {
  readonly #direction: Direction
  readonly #has: Split['has']
  readonly #before: readonly Gap[]
  readonly #usualGap: UsualRange | undefined
  readonly #usualOthers: UsualRange | undefined
  /** The units with the change that have reported, before or since. */
  readonly #known: Set<string>
  #since: readonly Gap[] = []
  #rounds = 0
  /** The times of the rounds in which only the units without the change reported. */
  #silent: readonly number[] = []
  #found: UnitsVerdict

  constructor({ direction, has, before }: Split) {
    this.#direction = direction
    this.#has = has
    this.#before = before.flatMap((round) => this.#gapOf(round) ?? [])
    this.#usualGap = usualRange(this.#before.map(({ gap }) => gap))
    this.#usualOthers = usualRange(this.#before.map(({ others }) => others))
    const latest = before.slice(-silentMin).flatMap(({ values }) => [...values.keys()])
    this.#known = new Set(latest.filter((unit) => has(unit)))
    this.#found = {
      ...noData,
      units: this.#count(new Set(latest)),
      rounds: 0,
      usual: this.#usualOthers?.median ?? 0,
    }
  }

  get found(): UnitsVerdict {
    return this.#found
  }

  next(round: Round): void {
    const reporting = new Set(round.values.keys())
    const units = this.#count(reporting)
    for (const unit of reporting) if (this.#has(unit)) this.#known.add(unit)
    if (units.with > 0) this.#silent = []
    else if (units.without > 0) this.#silent = [...this.#silent, round.at].slice(0, silentMin)
    const gap = this.#gapOf(round)
    if (gap !== undefined) {
      this.#since = [...this.#since, gap].slice(-keptMax)
      this.#rounds += 1
    }
    const compared = { ...this.#found, ...(gap === undefined ? noData : this.#compare()) }
    const isSilent = this.#known.size > 0 && this.#silent.length >= silentMin
    const silence = { verdict: 'silent', worseSince: this.#silent[0] ?? null } as const
    this.#found = { ...compared, ...(isSilent && silence), units, rounds: this.#rounds }
  }

  /** Returns true if the units without the change have been just as bad since then, which rules the change out. */
  suffersAlike(since: number): boolean {
    const latest = this.#since.filter(({ at }) => at >= since)
    const usual = this.#usualOthers
    if (usual === undefined || latest.length === 0) return false
    const others = medianOf(latest.map((one) => one.others))
    const gap = medianOf(latest.map((one) => one.gap))
    return isUnusual(others, usual, this.#direction) && !this.#isGapUnusual(gap)
  }

  /**
   * How much worse the units with the change are on average. Unlike the median, it grows with the number of unhealthy
   * units. So if two changes share units, the one that caused the problem has the higher value.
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
   * Tests after every round with alpha spending: the k-th test may use 1/(k(k+1)) of the false alarm rate, and these
   * shares add up to 1. A real difference is significant after a few samples despite the stricter level.
   */
  #compare(): Omit<UnitsVerdict, 'units' | 'rounds' | 'usual'> {
    const look = this.#rounds - verdictIntervalsMin + 1
    if (this.#before.length < baselineIntervalsMin || this.#usualGap === undefined || look < 1) {
      return noData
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
    // Once reached, the verdict stays for as long as the difference does.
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

  #count(units: ReadonlySet<string>): UnitsVerdict['units'] {
    const has = [...units].map((unit) => this.#has(unit))
    return {
      with: has.filter((one) => one === true).length,
      without: has.filter((one) => one === false).length,
    }
  }
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
