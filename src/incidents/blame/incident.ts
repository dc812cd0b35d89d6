import { isUnusual, usualRange, type Direction, type Sample } from '../statistics.js'

export interface Alert {
  /** When it was raised; milliseconds since 1970, as every time here. Nothing later is looked at. */
  readonly at: number
  readonly service: string
  readonly signal: string
  /** Which way the signal went. */
  readonly direction: Direction
}

export interface Measurement extends Sample {
  /** How many requests the value is the mean of: a slow service that few ask delays few. */
  readonly requests?: number
}

/** One signal of a service: as a whole, or only as one caller sees it, or only of one unit. */
export interface Series {
  readonly service: string
  readonly signal: string
  readonly caller?: string
  /** A process, container or host that runs the service. */
  readonly unit?: string
  /** In the order of time. */
  readonly samples: readonly Measurement[]
}

export interface Call {
  readonly caller: string
  readonly callee: string
}

/** A step of a rollout. */
export interface Stage {
  readonly at: number
  /** When all units of the step had the change; undefined: under way, or all at once. */
  readonly done?: number
  /** Those that the step gives the change; undefined: all there are, at once. */
  readonly units?: readonly string[]
}

/** A change that went live, or began to, and may be guilty. */
export interface Suspect {
  readonly id: string
  /** Those that run what was changed, or read it. */
  readonly services: readonly string[]
  /** In the order of time. */
  readonly stages: readonly Stage[]
}

export interface Incident {
  readonly alert: Alert
  readonly suspects: readonly Suspect[]
  readonly calls: readonly Call[]
  readonly series: readonly Series[]
}

/** The incident as it was known when the alert was raised. */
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

const underWay = ({ at, units = [] }: Stage): Stage => ({ at, units })

/** Samples say between which two moments a symptom began, and no more. */
export interface Onset {
  readonly lastGood: number
  readonly firstBad: number
  /** A second bad sample in a row: what begins later did not begin it. */
  readonly confirmed: number
}

/** Assumed where samples do not say how far apart they are. */
const usualInterval = 60_000

/**
 * The series that show the symptom: how the alerted service does, or, when nobody measures that, how it does with
 * those that it calls.
 */
export function symptomSeries(
  { service, signal }: Alert,
  series: readonly Series[],
): readonly Series[] {
  const whole = series.filter((one) => one.unit === undefined && one.signal === signal)
  const own = whole.filter((one) => one.service === service)
  return own.length > 0 ? own : whole.filter(({ caller }) => caller === service)
}

/** Back from the alert, as long as the signal was worse than usual. */
export function findOnset(alert: Alert, series: readonly Series[]): Onset {
  const isBad = new Map<number, boolean>()
  for (const { samples } of symptomSeries(alert, series)) {
    // The older half: an incident that lasts must not teach what is usual.
    const calm = samples.slice(0, Math.ceil(samples.length / 2))
    const usual = usualRange(calm.map(({ value }) => value))
    for (const { at, value } of samples) {
      const isWorse = usual !== undefined && isUnusual(value, usual, alert.direction)
      isBad.set(at, isWorse || isBad.get(at) === true)
    }
  }
  const times = [...isBad.keys()].sort((a, b) => b - a)
  const [latest = alert.at, before = latest - usualInterval] = times
  // The alert speaks of the latest sample, whatever that says, unless the next one was nearly due.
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
  /** Calls between a service and each that it depends on, directly or not; itself has 0. */
  readonly hopsFrom: (service: string) => ReadonlyMap<string, number>
}

export function callGraph(calls: readonly Call[]): CallGraph {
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
      // A map is walked in the order of insertion, also through what is added on the way.
      const hops = new Map([[service, 0]])
      for (const [reached, far] of hops) {
        for (const callee of calleesOf(reached)) if (!hops.has(callee)) hops.set(callee, far + 1)
      }
      return hops
    },
  }
}
