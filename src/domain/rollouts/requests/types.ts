/** What the requests of a service show about a change (docs/reference/requests.md). */
import type { Ms, ReadMode, RequestSummary } from '../../../core/approval/index.js'

export type { RequestSummary }

export type RequestHarm = 'errors' | 'slowness'

/**
 * - `warming-up`: no replica has run the change for long enough.
 * - `too-few`: there is too little traffic to tell, or nothing to compare it with.
 * - `no-harm`: nothing shows harm.
 * - `doubtful`: the last intervals point to harm, which is not sure yet.
 * - `raised`: the replicas with the change do worse than before, but not surely worse than others.
 * - `harmed`: they do worse than before, and worse than the replicas without it.
 */
export type RequestFinding = 'warming-up' | 'too-few' | 'no-harm' | 'doubtful' | 'raised' | 'harmed'

/** One interval, which ended at `at`. */
export interface RequestInterval {
  readonly at: Ms
  readonly with: RequestSummary
  readonly without: RequestSummary
}

export interface ServiceRequests {
  readonly service: string
  readonly finding: RequestFinding
  /** Set for `doubtful`, `raised` and `harmed`, as is `since`. */
  readonly harm?: RequestHarm
  readonly since?: Ms
  /** The replicas that counted in the last interval. */
  readonly replicasWith: number
  /** Only those that had requests. While all warm up or are briefly idle, it stays as it was. */
  readonly replicasWithout: number
  /** The two groups since `since`, or else over the `intervals` since another change was last undone. */
  readonly with: RequestSummary
  readonly without: RequestSummary
  /** The replicas with the change in the minutes before they took it. */
  readonly before: RequestSummary
  /** The latest ones, the oldest first. */
  readonly intervals: readonly RequestInterval[]
}

/**
 * Why requests would not stop a change in its first stage.
 * - `no-reports`: its rule has no `bake.reports`.
 * - `no-rollback`: it has no pre-approved rollback that reports can trigger.
 * - `protected`: it is a secret, a switch or an emergency.
 * - `all-at-once`: no replica of the service would be left without it.
 * - `short-stage`: the first stage ends before `noticedMs`.
 * - `unreached`: no replica of the service has the labels of the first stage.
 */
export type ForecastLimit =
  | 'no-reports'
  | 'no-rollback'
  | 'protected'
  | 'all-at-once'
  | 'short-stage'
  | 'unreached'

export interface ServiceForecast {
  readonly service: string
  readonly reader?: ReadMode['kind']
  /** The most that its replicas report. With `crashes`, all say that they have no health check. */
  readonly sees: 'crashes' | 'health' | 'requests'
  /** The requests of the whole service. Absent if it does not count them, or has only just begun. */
  readonly perSecond?: number
  /** How soon errors at `forecastErrorRate` would be noticed. Absent if there is too little traffic. */
  readonly noticedMs?: number
  readonly limit?: ForecastLimit
}

/** What will watch a change that is not active yet. */
export interface WatchForecast {
  /** Those that are watched least. */
  readonly services: readonly ServiceForecast[]
  readonly servicesTotal: number
  /** True if its rules also watch metrics. */
  readonly hasMetrics: boolean
}
