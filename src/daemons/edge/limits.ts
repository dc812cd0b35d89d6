/** Limits and timeouts of an edge. docs/limits.md says what happens when one is exceeded. */
/** Concurrent gRPC watches and HTTP readers. */
export const watchersMax = 20_000
/** Leaves connections for probes and scrapers when the reader limit is reached. */
export const httpConnectionsMax = watchersMax + 256
export const answerMs = 5_000
/** Idle nodes cosign a checkpoint every 90 s. If the view is older than this, the edge tries another upstream. */
export const staleMs = 150_000

/** A copy becomes unready after refusing all answers for this long, times the upstreams (at most three). */
export const refusedForMs = 5_000
/** A refusal is forgotten after this long without another one. The upstream then counts as down. */
export const refusalKeptMs = 30_000

export interface Pace {
  readonly checkpointEveryMs: number
  /** The pause after a watch has ended or an answer was refused. */
  readonly followAgainMs: number
  readonly refusedForMs?: number
}

export const defaultPace: Pace = { checkpointEveryMs: 5_000, followAgainMs: 1_000 }

/** How many checkpoints without an activation are kept, so that a downstream edge can get proofs from them. */
export const passingSizesMax = 256
/** Alarms shown in the status. Older ones stay on disk. */
export const alarmsShownMax = 16
/** The time allowed for a whole request to arrive. */
export const requestTimeoutMs = 10_000

/** Limits of the gRPC port. They allow for all watchers coming through one proxy. */
export const edgeApiLimits = {
  connectionsMax: 4096,
  streamsPerConnectionMax: 4096,
  callsInFlightMax: watchersMax,
} as const
