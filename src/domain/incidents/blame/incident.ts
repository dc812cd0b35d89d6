import { isUnusual, usualRange, type Direction, type Sample } from '../statistics.js'

export interface Alert {
  /** The time of the alert. All times here are milliseconds since the Unix epoch. Later data is ignored. */
  readonly at: number
  readonly service: string
  readonly signal: string
  readonly direction: Direction
}

export interface Measurement extends Sample {
  /** The number of requests that the value is averaged over. A slow service with few requests does little harm. */
  readonly requests?: number
}

/** The samples of one signal of a service: overall, as one caller sees it, or for one replica. */
export interface BlameSeries {
  readonly service: string
  readonly signal: string
  readonly caller?: string
  /** A process, container or host that runs the service. */
  readonly unit?: string
  /** Oldest first. */
  readonly samples: readonly Measurement[]
}

export interface BlamedCall {
  readonly caller: string
  readonly callee: string
}

export interface BlamedStage {
  readonly at: number
  /** The time by which all replicas of the stage had the change. Absent if the stage is in progress or was instant. */
  readonly done?: number
  /** The replicas that get the change in this stage. If absent, all replicas get it at once. */
  readonly units?: readonly string[]
}

/** A change that went live, fully or in part, and may have caused the incident. */
export interface Suspect {
  readonly id: string
  /** The services that run or read what was changed. */
  readonly services: readonly string[]
  /** Oldest first. */
  readonly stages: readonly BlamedStage[]
}

export interface Incident {
  readonly alert: Alert
  readonly suspects: readonly Suspect[]
  readonly calls: readonly BlamedCall[]
  readonly series: readonly BlameSeries[]
}

export function untilAlert({ alert, suspects, calls, series }: Incident): Incident {
  const known = <T extends { readonly at: number }>(moments: readonly T[]): readonly T[] =>
    moments.filter(({ at }) => at <= alert.at)
  return {
    alert,
    calls,
    suspects: suspects.map((suspect) => ({
      ...suspect,
      stages: known(suspect.stages).map((stage) =>
        stage.done !== undefined && stage.done > alert.at ? underWay(stage) : stage,
      ),
    })),
    series: series.map((one) => ({ ...one, samples: known(one.samples) })),
  }
}

const underWay = ({ at, units = [] }: BlamedStage): BlamedStage => ({ at, units })

/** The samples that bracket the start of a symptom. */
export interface Onset {
  readonly lastGood: number
  readonly firstBad: number
  /** The time of the second bad sample in a row. A change that starts later cannot be the cause. */
  readonly confirmed: number
}

/** The sampling interval to assume if the samples do not reveal it, in milliseconds. */
const usualInterval = 60_000

/** Returns the alerted service's series of the signal or, if it has none, those of its calls to other services. */
export function symptomSeries(
  { service, signal }: Alert,
  series: readonly BlameSeries[],
): readonly BlameSeries[] {
  const whole = series.filter((one) => one.unit === undefined && one.signal === signal)
  const own = whole.filter((one) => one.service === service)
  return own.length > 0 ? own : whole.filter(({ caller }) => caller === service)
}

/** Finds the onset by walking back from the alert for as long as the signal was worse than usual. */
export function findOnset(alert: Alert, series: readonly BlameSeries[]): Onset {
  const isBad = new Map<number, boolean>()
  for (const { samples } of symptomSeries(alert, series)) {
    // The baseline uses only the older half, so that a long incident does not distort it.
    const calm = samples.slice(0, Math.ceil(samples.length / 2))
    const usual = usualRange(calm.map(({ value }) => value))
    for (const { at, value } of samples) {
      const isWorse = usual !== undefined && isUnusual(value, usual, alert.direction)
      isBad.set(at, isWorse || isBad.get(at) === true)
    }
  }
  const times = [...isBad.keys()].sort((a, b) => b - a)
  const [latest = alert.at, before = latest - usualInterval] = times
  // Treat the latest sample as bad, because it raised the alert, unless it is more than half an interval old.
  const isOwn = alert.at - latest <= (latest - before) / 2
  let firstBad = isOwn ? latest : alert.at
  let confirmed = alert.at
  for (const at of isOwn ? times.slice(1) : times) {
    if (isBad.get(at) !== true) return { lastGood: at, firstBad, confirmed }
    confirmed = firstBad
    firstBad = at
  }
  return { lastGood: firstBad - usualInterval, firstBad, confirmed }
}

export interface CallGraph {
  readonly calleesOf: (service: string) => readonly string[]
  /** Returns the distance in calls from a service to each of its direct and indirect dependencies, and 0 for itself. */
  readonly hopsFrom: (service: string) => ReadonlyMap<string, number>
}

export function callGraph(calls: readonly BlamedCall[]): CallGraph {
  const callees = new Map<string, Set<string>>()
  for (const { caller, callee } of calls) {
    const known = callees.get(caller)
    if (known === undefined) callees.set(caller, new Set([callee]))
    else known.add(callee)
  }
  const calleesOf = (service: string): readonly string[] => [...(callees.get(service) ?? [])]
  return {
    calleesOf,
    hopsFrom: (service) => {
      // Breadth-first search: iterating over a Map also visits the entries that are added meanwhile.
      const hops = new Map([[service, 0]])
      for (const [reached, far] of hops) {
        for (const callee of calleesOf(reached)) if (!hops.has(callee)) hops.set(callee, far + 1)
      }
      return hops
    },
  }
}
