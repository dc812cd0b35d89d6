/**
 * Finds the services in which a symptom originates. A caller's degradation is its own plus that of its callees: if a
 * callee takes a second longer, its caller waits a second longer. So each service is attributed the part that its
 * callees do not explain. A callee explains only degradation that coincides with the symptom.
 */
import {
  callGraph,
  symptomSeries,
  type Alert,
  type BlamedCall,
  type CallGraph,
  type Measurement,
  type BlameSeries,
} from './incident.js'
import { isUnusual, sumOf, usualRange, worsening } from '../statistics.js'

export interface BlameOrigin {
  readonly service: string
  /** The part of the symptom that originates in this service. The shares add up to 1. */
  readonly share: number
}

/** How much worse than usual a signal is, for each sampling interval of the symptom. */
type Excess = readonly number[]

/** The excesses by service. A service that was not measured has no entry. */
interface Excesses {
  readonly of: ReadonlyMap<string, Excess>
  /** The excess that each caller sees, by caller and then by callee. */
  readonly between: ReadonlyMap<string, ReadonlyMap<string, Excess>>
}

/** The largest share of past windows that may have been equally bad, for the alerted service and for the others. */
interface Rarity {
  readonly alerted: number
  readonly others: number
}

const rare: Rarity = { alerted: 0.05, others: 0.05 }
/** The fallback if no rare symptom is found: a more common one, which needs clearer evidence of its origin. */
const ordinary: Rarity = { alerted: 0.2, others: 0.02 }

/**
 * Ranks the alerted service and its dependencies by the share of the symptom that originates in each. The result is
 * empty if no symptom is visible between `since` and the alert. An everyday symptom is never attributed to the alerted
 * service itself, because it would not have raised an alert.
 */
export function localise(
  alert: Alert,
  since: number,
  calls: readonly BlamedCall[],
  series: readonly BlameSeries[],
): readonly BlameOrigin[] {
  const graph = callGraph(calls)
  const origins = originsOf(alert, graph, measure(alert, { since, rarity: rare }, series))
  if (origins.length > 0) return sharesOf(origins)
  const doubtful = originsOf(alert, graph, measure(alert, { since, rarity: ordinary }, series))
  return sharesOf(doubtful.filter(({ service }) => service !== alert.service))
}

interface Unexplained {
  readonly service: string
  /** The excess that the service's callees do not explain. */
  readonly rest: number
}

function originsOf(alert: Alert, graph: CallGraph, measured: Excesses): readonly Unexplained[] {
  const excesses = coincidingWith(alert.service, measured)
  const own = [...affected(alert.service, graph, excesses)].map((service) => {
    const explained = measuredCallees(service, graph, excesses).map((callee) =>
      sumOf(excesses.between.get(service)?.get(callee) ?? excesses.of.get(callee) ?? []),
    )
    return { service, rest: sumOf(excesses.of.get(service) ?? []) - sumOf(explained) }
  })
  return own.filter(({ rest }) => rest > 0)
}

function sharesOf(origins: readonly Unexplained[]): readonly BlameOrigin[] {
  const all = sumOf(origins.map(({ rest }) => rest))
  return origins
    .map(({ service, rest }) => ({ service, share: rest / all }))
    .sort((a, b) => b.share - a.share || (a.service < b.service ? -1 : 1))
}

interface Window {
  readonly since: number
  readonly rarity: Rarity
}

function measure(alert: Alert, window: Window, series: readonly BlameSeries[]): Excesses {
  const { since } = window
  const ends = (symptomSeries(alert, series)[0]?.samples ?? [])
    .map(({ at }) => at)
    .filter((at) => at >= since && at <= alert.at)
  const views = new Map<string, Excess[]>()
  const between = new Map<string, Map<string, Excess>>()
  for (const one of series) {
    if (one.unit !== undefined || one.signal !== alert.signal) continue
    const excess = excessOf(one, alert, window, ends)
    if (excess === undefined) continue
    views.set(one.service, [...(views.get(one.service) ?? []), excess])
    if (one.caller === undefined) continue
    const seen = between.get(one.caller) ?? new Map<string, Excess>()
    between.set(one.caller, seen.set(one.service, excess))
  }
  const of = new Map([...views].map(([service, seen]) => [service, meanOf(seen)]))
  const felt = [...(between.get(alert.service)?.values() ?? [])]
  if (!of.has(alert.service) && felt.length > 0) of.set(alert.service, sumBySlot(felt))
  return { of, between }
}

function excessOf(
  { service, samples }: BlameSeries,
  { at: end, service: alerted, direction }: Alert,
  { since, rarity }: Window,
  ends: readonly number[],
): Excess | undefined {
  const past = samples.filter(({ at }) => at < since)
  const now = samples.filter(({ at }) => at >= since && at <= end)
  const usual = usualRange(past.map(({ value }) => value))
  if (usual === undefined || now.length === 0) return undefined
  const worse = ({ value, requests = 1 }: Measurement): number => {
    // The alerted service is known to be unhealthy, so its samples count even if they are not individually unusual.
    const counts = service === alerted || isUnusual(value, usual, direction)
    return counts ? Math.max(worsening(value, usual, direction), 0) * requests : 0
  }
  const rareMax = service === alerted ? rarity.alerted : rarity.others
  if (!isRare(now.map(worse), past.map(worse), rareMax)) return ends.map(() => 0)
  return ends.map((slotEnd, slot) => {
    const begin = ends[slot - 1] ?? Number.NEGATIVE_INFINITY
    return sumOf(now.filter(({ at }) => at > begin && at <= slotEnd).map(worse))
  })
}

/** Returns true if at most the share `rareMax` of equally long past windows was as bad as the current one. */
function isRare(now: Excess, past: Excess, rareMax: number): boolean {
  const excess = sumOf(now)
  const windows = Math.max(past.length - now.length + 1, 1)
  let asBad = 0
  for (let from = 0; from < windows; from += 1) {
    if (sumOf(past.slice(from, from + now.length)) >= excess) asBad += 1
  }
  return excess > 0 && asBad <= rareMax * windows
}

/**
 * Reduces each excess to the part that coincides with the symptom. The excess is capped at the alerted service's in
 * each interval, and scaled by the Ruzicka similarity of the two series.
 */
function coincidingWith(alerted: string, { of, between }: Excesses): Excesses {
  const symptom = of.get(alerted) ?? []
  const reduce = (excess: Excess): Excess => {
    const common = symptom.map((one, slot) => Math.min(one, excess[slot] ?? 0))
    const either = sumOf(symptom.map((one, slot) => Math.max(one, excess[slot] ?? 0)))
    return common.map((one) => (either === 0 ? 0 : (one * sumOf(common)) / either))
  }
  const reduceAll = (excesses: ReadonlyMap<string, Excess>): ReadonlyMap<string, Excess> =>
    new Map([...excesses].map(([service, excess]) => [service, reduce(excess)]))
  return {
    of: reduceAll(of),
    between: new Map([...between].map(([caller, seen]) => [caller, reduceAll(seen)])),
  }
}

/** Follows the calls downstream for as long as the symptom is present. Unmeasured services are passed through. */
function affected(
  service: string,
  { calleesOf }: CallGraph,
  { of }: Excesses,
): ReadonlySet<string> {
  const goesOn = (one: string): boolean => {
    const excess = of.get(one)
    return excess === undefined || sumOf(excess) > 0
  }
  // Breadth-first search: iterating over a Set also visits the items that are added meanwhile.
  const reached = new Set(goesOn(service) ? [service] : [])
  for (const one of reached) {
    for (const callee of calleesOf(one)) if (goesOn(callee)) reached.add(callee)
  }
  return reached
}

/** Returns the nearest measured callees, skipping over unmeasured ones. */
function measuredCallees(
  service: string,
  { calleesOf }: CallGraph,
  { of }: Excesses,
): readonly string[] {
  const seen = new Set(calleesOf(service))
  for (const callee of seen) {
    if (!of.has(callee)) for (const next of calleesOf(callee)) seen.add(next)
  }
  return [...seen].filter((callee) => callee !== service && of.has(callee))
}

const sumBySlot = (excesses: readonly Excess[]): Excess =>
  (excesses[0] ?? []).map((_, slot) => sumOf(excesses.map((excess) => excess[slot] ?? 0)))

const meanOf = (excesses: readonly Excess[]): Excess =>
  sumBySlot(excesses).map((sum) => sum / excesses.length)
