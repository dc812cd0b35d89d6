/** Measures rankings by the rank of the right answer. A tie counts against it. */

export interface RankFigures {
  readonly cases: number
  readonly hitAt1: number
  readonly hitAt3: number
  readonly meanRank: number
  /** The 95% Wilson interval of `hitAt1`. */
  readonly hitAt1Between: readonly [low: number, high: number]
}

/** Ranks start at 1. An answer that was not named ranks after all that were. */
export function rankFigures(ranks: readonly number[]): RankFigures {
  const upTo = (last: number): number => ranks.filter((rank) => rank <= last).length
  return {
    cases: ranks.length,
    hitAt1: upTo(1) / ranks.length,
    hitAt3: upTo(3) / ranks.length,
    meanRank: ranks.reduce((sum, rank) => sum + rank, 0) / ranks.length,
    hitAt1Between: wilson(upTo(1), ranks.length),
  }
}

/** Returns the rank of `right`. `isAhead` must be true for every answer that scores at least as well. */
export function rankOf<T>(answers: readonly T[], right: T, isAhead: (other: T) => boolean): number {
  return 1 + answers.filter((other) => other !== right && isAhead(other)).length
}

export function wilson(hits: number, of: number): readonly [low: number, high: number] {
  const z = 1.96
  const share = hits / of
  const middle = (share + (z * z) / (2 * of)) / (1 + (z * z) / of)
  const half =
    (z * Math.sqrt((share * (1 - share)) / of + (z * z) / (4 * of * of))) / (1 + (z * z) / of)
  return [Math.max(middle - half, 0), Math.min(middle + half, 1)]
}

export const formatInterval = ([low, high]: readonly [number, number]): string =>
  `${low.toFixed(2)}-${high.toFixed(2)}`
