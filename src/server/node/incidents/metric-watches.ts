import {
  durationMs,
  makeDeliveryCheck,
  type Hex16,
  type Id,
  type Metric,
} from '../../../core/approval/index.js'
import { invariant } from '../../../base/invariant.js'
import { maxOf } from '../../../base/lists.js'
import {
  alertOf,
  healthProblemOf,
  silenceOf,
  SourceWatch,
  ReplicaComparison,
  replicasAlertOf,
  type ComparedSource,
  type Culprit,
  type Sample,
  type HealthProblem,
  type MetricAlert,
} from '../../../domain/incidents/index.js'
import type { LiveChange, StageMove } from '../../../domain/queries/index.js'
import type { MetricFacts, MetricsPort, TakenSample } from '../ports/index.js'
import { logTimeBehindMaxMs, valuesBegunMax } from './limits.js'
import type { ComparisonFacts } from '../ports/status.js'

export interface BadMetric {
  readonly facts: MetricFacts
  readonly alert: MetricAlert
  /** True if an approved rule defines the metric as bad, false if it is only an anomaly. */
  readonly isSignedRule: boolean
  /** Set if the metric is bad in the replicas that have a change and not in the others. */
  readonly byUnits?: { readonly culprit: Culprit; readonly compared: readonly ComparedSource[] }
}

interface Seen {
  readonly bad: readonly BadMetric[]
  /** The problem of each metric that has data, by name; null if it is healthy. */
  readonly problems: ReadonlyMap<string, HealthProblem | null>
}

interface Watched {
  readonly signal: Metric
  readonly bySource: Map<string, SourceWatch>
}

export class MetricWatches {
  readonly #metrics: Pick<MetricsPort, 'list' | 'samplesOf'>
  readonly #watched = new Map<string, Watched>()

  constructor(metrics: Pick<MetricsPort, 'list' | 'samplesOf'>) {
    this.#metrics = metrics
  }

  take({ signal, source, sample }: TakenSample): void {
    const watched = this.#watchedOf(signal)
    const watch = watched.bySource.get(source)
    if (watch !== undefined) {
      watch.next(sample)
      return
    }
    const { name } = signal
    const begun = new SourceWatch({ ...signal, intervalMs: durationMs(signal.interval) })
    watched.bySource.set(source, begun)
    // Replay the stored samples, including this one, to learn the baseline.
    for (const past of this.#metrics.samplesOf(name, source, 0, sample.at)) begun.next(past)
  }

  check(nowMs: number): Seen {
    const all = this.#metrics.list()
    const names = new Set(all.map(({ name }) => name))
    for (const name of this.#watched.keys()) if (!names.has(name)) this.#watched.delete(name)
    const bad: BadMetric[] = []
    const problems = new Map<string, HealthProblem | null>()
    for (const facts of all) {
      const { name, intervalMs, critical } = facts
      const watched = this.#watched.get(name)
      const sources = facts.sources.map(({ id, state, last, heardAt }) => ({
        id,
        isHeard: state === 'fresh',
        lastAt: heardAt ?? last?.at ?? null,
        symptom: watched?.bySource.get(id)?.symptom ?? null,
      }))
      const silence = critical ? silenceOf(sources, { intervalMs, nowMs }) : null
      const alert = silence ?? alertOf(sources)
      // A metric without data is not known to be healthy.
      if (alert !== null || sources.some(({ isHeard }) => isHeard)) {
        problems.set(name, alert ?? healthProblemOf(sources, { intervalMs, nowMs, critical }))
      }
      if (alert === null) continue
      const isSignedRule = silence !== null || watched?.signal.threshold !== undefined
      bad.push({ facts, alert, isSignedRule })
    }
    return { bad, problems }
  }

  /** Starts afresh when the metric's document has changed, because other values may be bad under it. */
  #watchedOf(signal: Metric): Watched {
    const known = this.#watched.get(signal.name)
    if (known?.signal === signal) return known
    const watched = { signal, bySource: new Map<string, SourceWatch>() }
    this.#watched.set(signal.name, watched)
    return watched
  }
}

export const samplesBefore = (
  metrics: Pick<MetricsPort, 'samplesOf'>,
  { facts, alert }: BadMetric,
  pastMs: number,
): ReadonlyMap<string, readonly Sample[]> =>
  new Map(
    facts.sources.map(({ id }) => [
      id,
      metrics.samplesOf(facts.name, id, alert.since - pastMs, alert.latest),
    ]),
  )

interface Compared {
  readonly changeId: Hex16
  readonly signal: Id
  readonly source: Id
  /** One comparison for each stage except the last, each with a baseline from before the change. */
  readonly byStage: readonly ReplicaComparison[]
  readonly stage: number
  readonly comparison: ReplicaComparison
  /** Time of the last round (one value per unit) fed to the comparison. */
  seenTo: number
  /** Set if the nodes select the replicas: how often they have, and the rounds before the change. */
  readonly selections?: number
  readonly before?: Rounds
}

type Rounds = ReturnType<MetricsPort['roundsOf']>

interface LastCheck {
  readonly before: ReadonlyMap<string, Compared>
  readonly nowMs: number
}

interface Harmful {
  readonly bad: BadMetric
  readonly harm: number
}

interface ComparisonInput {
  readonly change: LiveChange
  readonly facts: MetricFacts
  readonly source: Id
  readonly move: StageMove
  readonly last: LastCheck
}

/**
 * Compares replicas (instances of a service) that have a staged change with those that do not. It uses every metric that
 * may roll the change back and has values per unit (docs/guides/rollback.md).
 */
export class CanaryWatch {
  readonly #metrics: Pick<MetricsPort, 'roundsOf' | 'readerOf'>
  #compared = new Map<string, Compared>()
  /** Past values processed in this check to start comparisons. */
  #begunWith = 0

  constructor(metrics: Pick<MetricsPort, 'roundsOf' | 'readerOf'>) {
    this.#metrics = metrics
  }

  /** Processes new rounds, and returns the metrics that are bad in the replicas with a change. */
  check(
    changes: readonly LiveChange[],
    metrics: readonly MetricFacts[],
    nowMs: number,
  ): readonly BadMetric[] {
    const before = this.#compared
    this.#compared = new Map()
    this.#begunWith = 0
    return metrics.flatMap((facts) => {
      const harmful = changes
        .filter(({ triggers }) => triggers.includes(facts.name))
        .flatMap((change) => this.#harmOf(change, facts, { before, nowMs }) ?? [])
      // Blame only the worst change: it may harm other changes' replicas too. The rest are checked once it is gone.
      const [worst] = harmful.sort((a, b) => b.harm - a.harm)
      return worst === undefined ? [] : [worst.bad]
    })
  }

  /** True if, in every compared source, replicas without the change have been just as unhealthy since `since`. */
  isInnocent(changeId: Hex16, metric: Id, since: number): boolean {
    const compared = [...this.#compared.values()].filter(
      (one) => one.changeId === changeId && one.signal === metric,
    )
    return compared.length > 0 && compared.every(({ comparison }) => comparison.suffersAlike(since))
  }

  facts(): readonly ComparisonFacts[] {
    return [...this.#compared.values()].map(({ changeId, signal, source, stage, comparison }) => ({
      changeId,
      signal,
      source,
      stage,
      ...comparison.found,
    }))
  }

  #harmOf(change: LiveChange, facts: MetricFacts, last: LastCheck): Harmful | null {
    const { changeId, rollout } = change
    const move = rollout?.moves.at(-1)
    // In the last stage all replicas have the change, so there is no control group.
    if (rollout === undefined || move === undefined) return null
    if (move.stage >= rollout.stages.length - 1) return null
    const { unit, critical } = facts
    const sources = facts.sources.filter(({ units }) => units !== null)
    const isBegun = sources.some(({ id }) => last.before.has(keyOf(changeId, facts.name, id)))
    // Spread the work: all nodes start comparing at once, and none may be busy for so long that it seems dead.
    if (!isBegun && this.#begunWith >= valuesBegunMax) return null
    const compared = sources.map(({ id }) => {
      const { found, isComparing } = this.#compare({ change, facts, source: id, move, last })
      return { id, found, isComparing }
    })
    const alert = replicasAlertOf(compared, { unit, critical }, last.nowMs)
    if (alert === null) return null
    const bad = compared.filter(({ id }) => alert.sources.includes(id))
    // The score is at least 1: silence is not tested, and 0 means that a change is only suspected.
    const chance = maxOf(bad.map(({ found }) => found.p))
    const score = Math.max(1, Math.round(1_000_000 * (1 - chance)))
    const why = 'replicas with the change do worse than replicas without it'
    const culprit = { changeId, why, suspected: null, ranking: [], score, lead: score }
    return {
      bad: { facts, alert, isSignedRule: true, byUnits: { culprit, compared } },
      harm: maxOf(
        bad.map(({ found }) => (found.verdict === 'silent' ? Infinity : Math.abs(found.shift))),
      ),
    }
  }

  #compare(input: ComparisonInput): ReplicaComparison {
    const { change, facts, source, move, last } = input
    const { changeId } = change
    const signal = facts.name
    const key = keyOf(changeId, signal, source)
    const known = last.before.get(key)
    const selections = change.rollout?.selections
    const isSameSides = known?.stage === move.stage && known.selections === selections?.length
    const before = known?.before ?? (known ? [] : this.#roundsBefore(input))
    const byStage =
      known && (isSameSides || !selections) ? known.byStage : this.#begin(input, before)
    const comparison = byStage[move.stage]
    invariant(comparison !== undefined, 'a stage before the last one is compared')
    const grownAt = Math.max(move.at, selections?.at(-1)?.at ?? 0)
    const begunAt =
      move.stage === 0 && !selections
        ? change.at
        : Math.min(last.nowMs, grownAt + logTimeBehindMaxMs)
    const compared = {
      changeId,
      signal,
      source,
      byStage,
      stage: move.stage,
      comparison,
      seenTo: isSameSides ? known.seenTo : begunAt,
      ...(selections && { selections: selections.length, before }),
    }
    this.#compared.set(key, compared)
    for (const round of this.#metrics.roundsOf(signal, source, compared.seenTo)) {
      comparison.next(round)
      compared.seenTo = round.at
    }
    return comparison
  }

  #roundsBefore({ change, facts, source }: ComparisonInput): Rounds {
    return this.#metrics.roundsOf(facts.name, source, 0).filter(({ at }) => at <= change.at)
  }

  /** The replicas of a later stage are not known while the nodes select them, so each selection begins a new comparison. */
  #begin(
    { change, facts, source, move }: ComparisonInput,
    before: Rounds,
  ): readonly ReplicaComparison[] {
    const { changeId, rollout } = change
    const { name: metric, direction, intervalMs, windowMs } = facts
    const { stages = [], seed, selections } = rollout ?? {}
    const compared = stages.slice(0, selections ? move.stage + 1 : -1)
    this.#begunWith += stages.length * before.reduce((sum, { values }) => sum + values.size, 0)
    return compared.map((_, stage) => {
      const moves = stages.slice(0, stage + 1).map((_stage, index) => ({ index }))
      const has = makeDeliveryCheck(
        { changeId, seed, stages, moves, ...(selections && { selections }) },
        (unit) => this.#metrics.readerOf(metric, source, unit),
      )
      return new ReplicaComparison({ direction, has, before, intervalMs, windowMs })
    })
  }
}

const keyOf = (changeId: Hex16, metric: Id, source: Id): string => `${changeId} ${metric} ${source}`
