/** Limits and timeouts of an edge. See docs/reference/limits.md#edges. */

/** Watches, streams and waiting requests. Exceeded: `BUSY`. */
export const watchersMax = 20_000
/** Connections over HTTP. Some are left for probes and scrapers. Exceeded: the new one is closed. Unlisted. */
export const httpConnectionsMax = watchersMax + 256
/** Time for an upstream node or edge to answer. Exceeded: another one is asked. Unlisted. */
export const answerMs = 5_000
/** Age of the data. Idle nodes cosign a checkpoint every 90 s. Exceeded: another upstream is tried. */
export const staleMs = 150_000

/** Time in which an edge refuses all that it is sent, for each upstream up to three. Exceeded: it is not ready. */
export const refusedForMs = 5_000
/** Time since the last refusal. Exceeded: the upstreams count as down, and the edge is ready. Unlisted. */
export const refusalKeptMs = 30_000
/** Time to receive a request. Exceeded: HTTP 408. Unlisted. */
export const requestTimeoutMs = 10_000

/** Limits of the gRPC port. They allow for all watchers coming through one proxy. */
export const edgeApiLimits = {
  /** Connections of the gRPC port. Exceeded: the new one is closed. */
  connectionsMax: 4096,
  /** Calls and watches on one of them. Exceeded: the next one waits. */
  streamsPerConnectionMax: 4096,
  /** Calls in progress, in total. Exceeded: `BUSY`. */
  callsInFlightMax: watchersMax,
} as const

// Users do not meet the rest.
export interface EdgePace {
  readonly checkpointEveryMs: number
  /** The pause after a watch has ended or an answer was refused. */
  readonly followAgainMs: number
  readonly refusedForMs?: number
}

export const defaultPace: EdgePace = { checkpointEveryMs: 5_000, followAgainMs: 1_000 }

/** How many checkpoints without an activation are kept, so that a downstream edge can get proofs from them. */
export const passingSizesMax = 256
/** Alarms shown in the status. Older ones stay on disk. */
export const alarmsShownMax = 16
