/**
 * Models the utilisation and response time of the described services. Each is an M/M/c queue (Poisson arrivals,
 * exponential service time, c servers). After its own work, a request calls other services in sequence without holding
 * a server. Timeouts cause retries, which add load and cause more timeouts, so load and response time are iterated to a
 * fixed point.
 *
 * There may be two stable states. Starting with no timeouts, the load rises to the lower one. Starting with every call
 * timing out, it falls. If it then stays above a service's capacity, even a brief outage does not end by itself (a
 * metastable failure; Bronson et al., HotOS 2021).
 */
import type { Service } from '../../../core/approval/index.js'
import type { ConfigurationView } from '../subject.js'
import {
  none,
  outcomeOf,
  responseOf,
  sum,
  times,
  type Delay,
  type QueueingOutcome,
} from './queueing.js'
import { amountOf } from './services.js'

export interface ServiceLoad {
  readonly service: Service
  readonly arrivalsPerSecond: number
  /** Undefined if the capacity is unknown. At 1 or more, the queue grows without bound. */
  readonly utilisation: number | undefined
  /** The mean response time, including calls to other services. Null if the service is overloaded. */
  readonly responseMs: number | null
  /** The ratio of arrivals with retries to arrivals without them. */
  readonly amplification: number
  /** True if the service recovers from a period in which every call timed out. */
  readonly recovers: boolean
  readonly calls: readonly CallLoad[]
}

interface CallLoad {
  readonly service: string
  readonly timeoutMs: number
  /** The mean number of concurrent calls. */
  readonly underWay: number
  readonly pool: number | undefined
}

export function modelLoad(
  services: ReadonlyMap<string, Service>,
  configuration: Pick<ConfigurationView, 'valueAt'>,
): ReadonlyMap<string, ServiceLoad> {
  const stations = calleesFirst(services).map((service) => stationOf(service, configuration))
  const byName = new Map(stations.map((station) => [station.service.name, station]))
  for (const station of stations) {
    for (const call of station.calls) call.callee = byName.get(call.service)
  }
  for (const { calls } of stations) for (const call of calls) assume(call, outcomeOf(null, call))
  settle(stations)
  const stuck = new Set(stations.filter(({ response }) => response === null))

  for (const { calls } of stations) for (const call of calls) assume(call, atOnce)
  spreadArrivals(stations)
  const withoutRetries = new Map(stations.map((station) => [station, station.arrivals]))
  settle(stations)
  return new Map(
    stations.map((station) => {
      const load = loadOf(station, withoutRetries.get(station) ?? 0, !stuck.has(station))
      return [station.service.name, load]
    }),
  )
}

function assume(call: Call, outcome: QueueingOutcome): void {
  call.outcome = outcome
  call.from = undefined
}

const atOnce: QueueingOutcome = { tries: 1, delay: none }

function settle(stations: readonly Station[]): void {
  for (let round = 0; round < roundsMax; round++) {
    spreadArrivals(stations)
    let moved = 0
    for (const station of stations) moved = Math.max(moved, respond(station))
    if (moved < precision) return
  }
}

/** Convergence is slow only near saturation, which is flagged long before. */
const roundsMax = 60
const precision = 1e-4

interface Station {
  readonly service: Service
  /** External requests per millisecond. */
  readonly fromOutside: number
  readonly capacity: { readonly servers: number; readonly workMs: number } | undefined
  readonly calls: Call[]
  arrivals: number
  response: Delay | null
}

interface Call {
  readonly service: string
  /** Calls per request. */
  readonly count: number
  readonly timeoutMs: number
  readonly retries: number
  readonly pool: number | undefined
  callee: Station | undefined
  outcome: QueueingOutcome
  /** The callee's response from which `outcome` was computed. */
  from: Delay | null | undefined
}

function stationOf(service: Service, configuration: Pick<ConfigurationView, 'valueAt'>): Station {
  const { capacity, milliRequestsPerSecond = 0 } = service
  const servers = capacity && amountOf(capacity.servers, configuration)
  const micros = capacity && amountOf(capacity.microsPerRequest, configuration)
  return {
    service,
    fromOutside: (amountOf(milliRequestsPerSecond, configuration) ?? 0) / 1e6,
    capacity:
      servers === undefined || micros === undefined
        ? undefined
        : { servers: Math.floor(servers), workMs: micros / 1000 },
    calls: service.calls.map(({ service: called, timeoutMs, retries, milliCalls, pool }) => ({
      service: called,
      count: milliCalls / 1000,
      timeoutMs: Math.max(1, amountOf(timeoutMs, configuration) ?? noTimeoutMs),
      retries: Math.min(retriesMax, Math.floor(amountOf(retries, configuration) ?? 0)),
      pool: pool === undefined ? undefined : amountOf(pool, configuration),
      callee: undefined,
      from: undefined,
      outcome: atOnce,
    })),
    arrivals: 0,
    response: none,
  }
}

/** An unknown timeout is modelled as one hour, which is effectively none. */
const noTimeoutMs = 3_600_000
/** More retries would not change the findings. */
const retriesMax = 100

/** Propagates arrivals from callers to callees. One pass is exact if the call graph has no cycles. */
function spreadArrivals(stations: readonly Station[]): void {
  const arrivals = new Map(stations.map((station) => [station, station.fromOutside]))
  for (let at = stations.length - 1; at >= 0; at--) {
    const station = stations[at] as Station
    station.arrivals = arrivals.get(station) ?? 0
    const { capacity } = station
    // An overloaded service passes on only as many requests as it can handle.
    const most = capacity === undefined ? Infinity : capacity.servers / capacity.workMs
    const done = Math.min(station.arrivals, most)
    for (const { callee, count, outcome } of station.calls) {
      if (callee === undefined) continue
      arrivals.set(callee, (arrivals.get(callee) ?? 0) + done * count * outcome.tries)
    }
  }
}

/** Recomputes a service's calls and response time. Returns the largest relative change. */
function respond(station: Station): number {
  const { capacity, arrivals, calls } = station
  let moved = 0
  for (const call of calls) {
    if (call.callee === undefined || call.from === call.callee.response) continue
    call.from = call.callee.response
    const outcome = outcomeOf(call.callee.response, call)
    moved = Math.max(moved, Math.abs(outcome.tries / call.outcome.tries - 1))
    call.outcome = outcome
  }
  const own =
    capacity === undefined
      ? none
      : responseOf({ arrivals, servers: capacity.servers, workMs: capacity.workMs })
  const response =
    own && sum([own, ...calls.map(({ outcome, count }) => times(outcome.delay, count))])
  const old = station.response?.mean ?? Infinity
  const now = response?.mean ?? Infinity
  const change = old === now ? 0 : Math.abs(now - old) / Math.max(now, old)
  // Keep the same object if the response has converged, so that callers can skip their recomputation.
  if (!(change < precision / 100)) station.response = response
  return Math.max(moved, change)
}

function loadOf(station: Station, withoutRetries: number, recovers: boolean): ServiceLoad {
  const { service, arrivals, capacity, response, calls } = station
  return {
    service,
    arrivalsPerSecond: arrivals * 1000,
    utilisation: capacity && (arrivals * capacity.workMs) / capacity.servers,
    responseMs: response === null ? null : response.mean,
    amplification: withoutRetries === 0 ? 1 : arrivals / withoutRetries,
    recovers,
    calls: calls.map(({ service: called, timeoutMs, outcome, count, pool }) => ({
      service: called,
      timeoutMs,
      underWay: arrivals * count * outcome.delay.mean,
      pool,
    })),
  }
}

/** Sorts services so that each comes after those that it calls, as far as cycles allow. */
function calleesFirst(services: ReadonlyMap<string, Service>): readonly Service[] {
  const ordered: Service[] = []
  const seen = new Set<string>()
  for (const start of services.values()) {
    if (seen.has(start.name)) continue
    seen.add(start.name)
    const stack = [{ service: start, next: 0 }]
    while (stack.length > 0) {
      const here = stack.at(-1) as (typeof stack)[number]
      const call = here.service.calls[here.next++]
      if (call === undefined) {
        ordered.push(here.service)
        stack.pop()
        continue
      }
      const callee = services.get(call.service)
      if (callee === undefined || seen.has(callee.name)) continue
      seen.add(callee.name)
      stack.push({ service: callee, next: 0 })
    }
  }
  return ordered
}
