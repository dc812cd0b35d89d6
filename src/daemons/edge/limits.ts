/** Bounds and times of an edge. docs/limits.md says what happens above. */
/** Watches of the gRPC port and readers over HTTP at one time. */
export const watchersMax = 20_000
/** Probes and scrapers need some when all readers are there. */
export const httpConnectionsMax = watchersMax + 256
/** For the answer of an upstream. */
export const answerMs = 5_000
/** Nodes at rest have their checkpoint cosigned every 90 s. A view that is older is looked for elsewhere. */
export const staleMs = 150_000

/** For each upstream, up to three: a copy that has refused everything for so long is not ready. */
export const refusedForMs = 5_000
/** An upstream that has sent nothing to refuse for so long counts as down. */
export const refusalKeptMs = 30_000

export interface Pace {
  /** Between two questions for the latest checkpoint. */
  readonly checkpointEveryMs: number
  /** After a watch that ended, or a view that was refused. */
  readonly followAgainMs: number
  /** Instead of {@link refusedForMs}. */
  readonly refusedForMs?: number
}

export const usualPace: Pace = { checkpointEveryMs: 5_000, followAgainMs: 1_000 }

/** Checkpoints without an activation of their own that a next edge can still continue from. */
export const passingSizesMax = 256
/** That are shown; older ones stay on the disk. */
export const alarmsShownMax = 16
/** Time for a request to arrive whole. */
export const requestTimeoutMs = 10_000

/** Of the gRPC port: all watchers may come through one proxy. */
export const edgeApiLimits = {
  connectionsMax: 4096,
  streamsPerConnectionMax: 4096,
  callsInFlightMax: watchersMax,
} as const
