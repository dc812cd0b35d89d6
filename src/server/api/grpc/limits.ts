/** Limits of the client port. See docs/reference/limits.md#client-port. */

/** Tests may override any of these. */
export const defaultLimits = {
  /** Connections; the oldest one without a call is closed first. Exceeded: the new connection is closed. */
  connectionsMax: 2048,
  /** Connections that are tunnels, and at most a quarter of all. Exceeded: the new tunnel is refused. */
  tunnelsMax: 512,
  /** Time until the first call on a connection. Exceeded: the connection is closed. */
  firstCallMs: 10_000,
  /** Incomplete requests. Exceeded: the oldest such connection is closed. Unlisted. */
  unfinishedRequestsMax: 64,
  /** Time to receive a request. Exceeded: the connection is closed. Unlisted. */
  requestTimeoutMs: 10_000,
  /** Calls with a stream of requests; as many again of `Calls.Stream`. Exceeded: `BUSY`. */
  requestStreamsMax: 64,
  /** Such calls on one connection. Exceeded: `BUSY`. */
  requestStreamsPerConnectionMax: 16,
  /** Calls on one connection, including watches. Exceeded: the sender waits. */
  streamsPerConnectionMax: 512,
  /** Calls in progress. Exceeded: `BUSY`. */
  callsInFlightMax: 4096,
  /** Time for which a watcher does not read while its queue is full. Exceeded: `SLOW_WATCHER`. */
  watchStallMs: 10_000,
  /** Unanswered messages on one `ProposeStream` or `Calls.Stream`. Exceeded: the sender waits. Unlisted. */
  submitStreamWindow: 256,
  /** Messages without a valid signature on one connection. Exceeded: `RATE_LIMITED`. */
  noisePerConnection: { burst: 100, perSecond: 10 },
  /** Such messages from one address. Exceeded: `RATE_LIMITED`. */
  noisePerAddress: { burst: 1000, perSecond: 50 },
  /** Refused messages signed by one key. Exceeded: `RATE_LIMITED`. */
  refusalsPerPerson: { burst: 200, perSecond: 5 },
  /** Time to answer a ping. Exceeded: the connection is closed. Unlisted. */
  keepaliveTimeoutMs: 10_000,
  /** Age of a connection. Renewing them spreads the load over the nodes. Exceeded: the client is asked to reconnect. */
  connectionAgeMs: 60 * 60 * 1000,
  /** Time for its calls to finish after that. Exceeded: the connection is closed. Unlisted. */
  connectionAgeGraceMs: 60_000,
  /** Time for calls to finish when the node stops. Exceeded: `NODE_STOPPING`. Unlisted. */
  stopGraceMs: 2_000,

  // Users do not meet the rest.
  /** Queued responses of one watch, and of all watches together. Above this, a watch pauses. */
  watchQueueBytesMax: 1024 * 1024,
  watchQueuesBytesMax: 64 * 1024 * 1024,
  watchQueueBatchesMax: 256,
  /** The time that a slow watcher gets to read its final status before its connection is closed. */
  watchFinalStatusMs: 5_000,
  /** The interval at which an idle watch reports its revision. */
  watchProgressMs: 3_000,
  /** The size of the receipt cache for watches. */
  watchReceiptsBytesMax: 16 * 1024 * 1024,
  /** The receipts that watches were last sent, from which their next differences are made. */
  watchDifferencesBytesMax: 16 * 1024 * 1024,
  /** The longest pause between attempts to get a receipt that is not available yet. */
  watchReceiptRetryMs: 250,
  /** Bytes of entries in one page, so that a response fits gRPC's default limit of 4 MiB. */
  pageBytesMax: 2 * 1024 * 1024,
  /** The interval of keepalive pings to clients. */
  keepaliveMs: 20_000,
}

export type ApiLimits = Readonly<typeof defaultLimits>

/** One gRPC message, before it is decoded. Exceeded: gRPC `RESOURCE_EXHAUSTED`, `TOO_LARGE` in our client. */
export const receiveBytesMax = 2.5 * 1024 * 1024

/** Detached parts of one message. 256 large values, the reason and a proof from another cluster fit. Exceeded: `TOO_LARGE`. */
export const detachedPartsMax = 258

/** `limit` of a list request. Exceeded: `INPUT_INVALID`. */
export const listLimitMax = 1000

// Users do not meet the rest.
export const payloadTypeBytesMax = 128
export const keyIdLength = 64
/** States in the filter of a list of changes. This is more than the number of states that exist. */
export const listStatesMax = 16
