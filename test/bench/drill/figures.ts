/** Summarizes many incidents: how fast and how often the right change was rolled back. */
import { drillKinds, intervalMs, planIncident, type DrillKind } from './incidents.js'
import { runIncident, type Outcome } from './run-incident.js'

export interface DrillFigures {
  readonly incidents: number
  /** Incidents that a change caused. */
  readonly guilty: number
  /** Guilty changes that were rolled back. */
  readonly right: number
  /** Innocent changes that were rolled back. */
  readonly wrong: number
  /** Incidents without a rollback, in which paths were frozen and people notified. */
  readonly frozen: number
  /** Time from the first bad sample to the rollback of the guilty change, in sample intervals. */
  readonly median: number | null
  readonly p95: number | null
}

export async function drill(
  seeds: readonly number[],
): Promise<ReadonlyMap<DrillKind, readonly Outcome[]>> {
  const byKind = new Map<DrillKind, readonly Outcome[]>()
  for (const kind of drillKinds) {
    const outcomes: Outcome[] = []
    for (const seed of seeds) outcomes.push(await runIncident(planIncident(kind, seed)))
    byKind.set(kind, outcomes)
  }
  return byKind
}

export function figuresOf(outcomes: readonly Outcome[]): DrillFigures {
  const back = outcomes.flatMap(({ plan, rolledBack, firstBadMs = NaN }) =>
    rolledBack.map(({ change, atMs }) => ({
      isRight: change === plan.guilty,
      intervals: (atMs - firstBadMs) / intervalMs,
    })),
  )
  const times = back
    .flatMap(({ isRight, intervals }) => (isRight ? [intervals] : []))
    .sort((a, b) => a - b)
  return {
    incidents: outcomes.length,
    guilty: outcomes.filter(({ plan }) => plan.guilty !== undefined).length,
    right: times.length,
    wrong: back.length - times.length,
    frozen: outcomes.filter(({ rolledBack, isFrozen }) => rolledBack.length === 0 && isFrozen)
      .length,
    median: quantile(times, 0.5),
    p95: quantile(times, 0.95),
  }
}

/** Returns the value that the given share of the values does not exceed. */
const quantile = (rising: readonly number[], share: number): number | null =>
  rising[Math.ceil(share * rising.length) - 1] ?? null
