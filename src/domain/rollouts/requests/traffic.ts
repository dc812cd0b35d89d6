/** The requests of some replicas in some time, in a form that can be added up. */
import { durationBoundsMs, type RequestCounts } from '../../../core/approval/index.js'
import type { RequestSummary } from './types.js'

export interface Traffic {
  readonly requests: number
  readonly errors: number
  /** The requests whose duration is known, and the sum of the numbers of their buckets. Each bucket doubles the time. */
  readonly timed: number
  readonly doublings: number
}

export const noTraffic: Traffic = { requests: 0, errors: 0, timed: 0, doublings: 0 }

export function trafficOf({ total, errors, durations = [] }: RequestCounts): Traffic {
  const timed = durations.reduce((sum, count) => sum + count, 0)
  const doublings = durations.reduce((sum, count, bucket) => sum + count * bucket, 0)
  return { requests: total, errors, timed, doublings }
}

/** Returns `a + times * b`. */
export function addTraffic(a: Traffic, b: Traffic, times = 1): Traffic {
  return {
    requests: a.requests + times * b.requests,
    errors: a.errors + times * b.errors,
    timed: a.timed + times * b.timed,
    doublings: a.doublings + times * b.doublings,
  }
}

export const sumTraffic = (all: readonly Traffic[]): Traffic =>
  all.reduce((sum, one) => addTraffic(sum, one), noTraffic)

/** Returns what came between two cumulative counts. Undefined if they cannot be of the same run. */
export function trafficBetween(before: Traffic, after: Traffic): Traffic | undefined {
  const added = addTraffic(after, before, -1)
  const { requests, errors, timed, doublings } = added
  const isPossible =
    Math.min(errors, timed, doublings) >= 0 &&
    Math.max(errors, timed) <= requests &&
    doublings <= timed * durationBoundsMs.length
  return isPossible ? added : undefined
}

/** The logarithm of the geometric mean of the durations, which a few slow requests hardly move. */
export const meanDoublings = ({ timed, doublings }: Traffic): number => doublings / (timed || 1)

export function summarise(traffic: Traffic): RequestSummary {
  const typicalMs = Math.round(durationBoundsMs[0] * 2 ** meanDoublings(traffic))
  return {
    total: Math.round(traffic.requests),
    errors: Math.round(traffic.errors),
    ...(traffic.timed > 0 && { typicalMs }),
  }
}
