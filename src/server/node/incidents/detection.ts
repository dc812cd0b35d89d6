/** Builds a detector's signed report on a change, and its evidence. */
import { randomBytes } from 'node:crypto'
import {
  callGraph,
  findCulprit,
  sparkline,
  type BlamedCall,
  type Culprit,
  type Sample,
  type HealthProblem,
  type MetricState,
  type CandidateChange,
} from '../../../domain/incidents/index.js'
import { configurationOf, readServices } from '../../../domain/risk/index.js'
import {
  compareCodeUnits,
  encodeDetached,
  type Detached,
  type JsonObject,
} from '../../../core/signing/index.js'
import type { LiveChange, MachineReads } from '../../../domain/queries/index.js'
import { evidenceChangesMax, evidenceSamplesMax } from './limits.js'
import type { BadMetric } from './metric-watches.js'

interface Detection {
  readonly node: string
  readonly bad: BadMetric
  readonly samples: ReadonlyMap<string, readonly Sample[]>
  readonly changes: readonly LiveChange[]
  readonly culprit: Culprit
  readonly change: LiveChange
  readonly action: 'rollback' | 'freeze'
}

export function detectionOf(detection: Detection): {
  readonly body: JsonObject
  readonly evidence: Uint8Array
} {
  const { bad, culprit, change, action } = detection
  const { facts, alert } = bad
  const part = evidenceOf(detection)
  return {
    body: {
      changeId: change.changeId,
      contentDigest: change.contentDigest,
      trigger: facts.name,
      action,
      sources: [...alert.sources].sort(compareCodeUnits),
      from: Math.floor(alert.since),
      to: Math.ceil(alert.latest),
      scorePpm: culprit.score,
      leadPpm: culprit.lead,
      evidenceDigest: part.digest,
    },
    evidence: part.bytes,
  }
}

/** The evidence that a detector attaches for operators: samples, explanation, sparkline and ranking. */
function evidenceOf({ node, bad, samples, changes, culprit }: Detection): Detached {
  const { facts: metric, alert } = bad
  const titles = new Map(changes.map(({ changeId, title }) => [changeId, title]))
  // The comparison of replicas with and without the change, by source, if one was made.
  const { compared = [] } = bad.byUnits ?? {}
  const value = {
    format: 1,
    node,
    signal: metric.name,
    unit: metric.unit,
    from: alert.since,
    to: alert.latest,
    why: alert.why,
    blamed: culprit.why,
    sources: [...samples].map(([id, all]) => {
      const shown = all.slice(-evidenceSamplesMax)
      const picture = sparkline(shown, alert.since)
      return { id, picture, samples: shown.map(({ at, value: seen }) => [at, seen]) }
    }),
    ...(compared.length > 0 && {
      units: compared.map(({ id, found }) => ({ source: id, ...found })),
    }),
    ranking: culprit.ranking.slice(0, evidenceChangesMax).map(({ id, score, votes, vetoes }) => ({
      changeId: id,
      title: titles.get(id) ?? '',
      scorePpm: score,
      votes: votes.map(({ reason }) => reason),
      vetoes: [...vetoes],
    })),
  }
  return encodeDetached(value, randomBytes(16).toString('hex'))
}

interface BlameInput {
  /** Each change's `at` is on the same clock as the samples. */
  readonly changes: readonly LiveChange[]
  /** The problem of each metric that has data, by name; null if it is healthy. */
  readonly problems: ReadonlyMap<string, HealthProblem | null>
}

/**
 * The context for blaming a change: which service reads what, which calls which, and the state of all metrics. It is
 * built once per check and shared by all bad metrics.
 */
export class BlameContexts {
  readonly #changes: readonly CandidateChange[]
  readonly #metrics: readonly MetricState[]
  readonly #calls: readonly BlamedCall[]
  readonly #serviceOf: ReadonlyMap<string, string>
  readonly #hopsFrom: (service: string) => ReadonlyMap<string, number>
  readonly #reached = new Map<string, ReadonlyMap<string, number>>()

  constructor(reads: Pick<MachineReads, 'settledServices'>, { changes, problems }: BlameInput) {
    const services = readServices(configurationOf(new Map(reads.settledServices())))
    const all = [...services.byName.values()]
    this.#calls = all.flatMap(({ name, calls }) =>
      calls.map(({ service }) => ({ caller: name, callee: service })),
    )
    this.#hopsFrom = callGraph(this.#calls).hopsFrom
    this.#serviceOf = new Map(
      all.flatMap(({ name, signals = [] }) => signals.map((metric) => [metric, name] as const)),
    )
    this.#changes = changes.map(({ changeId, at, paths, triggers, replacedBy }) => {
      const readers = paths.flatMap((path) => services.readersOf(path).map(({ name }) => name))
      return {
        changeId,
        at,
        triggers,
        services: [...new Set(readers)],
        ...(replacedBy && { replacedBy }),
      }
    })
    this.#metrics = [...problems].map(([name, problem]) => ({
      name,
      service: this.#serviceOf.get(name) ?? '',
      problem,
    }))
  }

  /** `isInnocent` is true for a staged change if replicas without it are just as unhealthy. */
  culpritOf(
    { facts, alert }: BadMetric,
    samples: ReadonlyMap<string, readonly Sample[]>,
    isInnocent: (changeId: string) => boolean,
  ): Culprit {
    const { name, direction, intervalMs } = facts
    const service = this.#serviceOf.get(name) ?? ''
    const changes = this.#changes.filter(({ changeId }) => !isInnocent(changeId))
    const culprit = findCulprit(alert, {
      signal: { name, direction, intervalMs },
      service,
      changes,
      signals: this.#metrics,
      calls: this.#calls,
      dependsOn: (caller, callee) => this.#reachedBy(caller).has(callee),
      series: [...samples.values()].map((all) => ({ service, signal: name, samples: all })),
    })
    return culprit.changeId !== null || changes.length === this.#changes.length
      ? culprit
      : {
          ...culprit,
          why: `replicas without the staged change are just as unhealthy; apart from that change, ${culprit.why}`,
        }
  }

  #reachedBy(service: string): ReadonlyMap<string, number> {
    let reached = this.#reached.get(service)
    if (reached === undefined) {
      reached = this.#hopsFrom(service)
      this.#reached.set(service, reached)
    }
    return reached
  }
}
