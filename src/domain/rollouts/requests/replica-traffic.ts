/** Turns the cumulative counts of one replica into intervals, and remembers what is usual for it. */
import type { Ms } from '../../../core/approval/index.js'
import { addTraffic, noTraffic, trafficBetween, type Traffic } from './traffic.js'

/** A relay repeats each of its replicas in this time, so counts need no reports of their own. */
export const intervalMs = 10_000
/** A program is cold for this long after it has started or taken new values. Its requests are left out meanwhile. */
export const warmUpMs = 20_000
/** The past fades in about this many intervals. */
export const pastIntervals = 30

export class ReplicaTraffic {
  /** Its latest interval. Undefined if it was not warm throughout. */
  latest: Traffic | undefined
  /** The warm intervals before that one. */
  past = noTraffic
  /** Its latest interval and the one before it, also if they were cold. A cold program is often slow, so those have no times. */
  seen: { readonly latest?: Traffic | undefined; readonly previous?: Traffic | undefined } = {}
  /** True if it reports, and its latest interval is left out as cold. */
  isWarmingUp = false
  /** Requests in a second, also while it is cold. Undefined until an interval has passed. */
  perSecond: number | undefined
  #counted: { readonly traffic: Traffic; readonly at: Ms; readonly countedAt: Ms } | undefined

  /** Ends an interval. `coldAt` is when the program last started, or took other values. A relay's counts are older than `at`. */
  next(traffic: Traffic, at: Ms, coldAt: Ms, countedAt = at): void {
    if (this.latest !== undefined)
      this.past = addTraffic(this.latest, this.past, 1 - 1 / pastIntervals)
    const before = this.#counted
    const added = before && at > before.at ? trafficBetween(before.traffic, traffic) : undefined
    this.#counted = { traffic, at, countedAt }
    const isWarm = before !== undefined && before.countedAt >= coldAt + warmUpMs
    this.latest = isWarm ? added : undefined
    this.isWarmingUp = !isWarm && at > (before?.at ?? -Infinity)
    const untimed = added && { ...added, timed: 0, doublings: 0 }
    this.seen = { latest: this.latest ?? untimed, previous: this.seen.latest }
    if (before === undefined || added === undefined) return
    const perSecond = (1000 * added.requests) / (at - before.at)
    this.perSecond = (2 * (this.perSecond ?? perSecond) + perSecond) / 3
  }

  /** Goes back to an earlier past, because the time since then was spent with a change that is undone. */
  forgetSince(past: Traffic): void {
    this.past = past
    this.latest = undefined
  }
}
