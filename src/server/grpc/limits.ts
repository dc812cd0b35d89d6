import { limits } from '../../approval/index.js'
import type { Allowance } from '../access/index.js'

/** Limits of the client port. Tests may override any of them. */
export interface ApiLimits {
  /** Concurrent connections. Further clients are refused. */
  readonly connectionsMax: number
  /** A connection without a call is closed after this time. The oldest is closed earlier if the port is full. */
  readonly firstCallMs: number
  /** Partly received requests. Above this number, the connection with the oldest one is closed. */
  readonly unfinishedRequestsMax: number
  /** The time in which a request must arrive completely. */
  readonly requestTimeoutMs: number
  /** Concurrent calls with a stream of requests (ProposeStream, reflection). */
  readonly requestStreamsMax: number
  readonly requestStreamsPerConnectionMax: number
  /** Concurrent calls on one connection, including watches. */
  readonly streamsPerConnectionMax: number
  /** Concurrent calls of any kind that wait for the node. Further calls get BUSY. */
  readonly callsInFlightMax: number
  /** Queued responses of one watch, and of all watches together. */
  readonly watchQueueBytesMax: number
  readonly watchQueuesBytesMax: number
  readonly watchQueueBatchesMax: number
  /** A watcher that has not read a pending message for this long is disconnected. */
  readonly watchStallMs: number
  /** The time that such a watcher gets to read its final status before its connection is closed. */
  readonly watchFinalStatusMs: number
  /** The interval at which an idle watch reports its revision. */
  readonly watchProgressMs: number
  /** The size of the receipt cache for watches. */
  readonly watchReceiptsBytesMax: number
  /** The longest pause between attempts to get a receipt that is not available yet. */
  readonly watchReceiptRetryMs: number
  /** Unanswered messages on one stream. At this number the node stops reading from it. */
  readonly submitStreamWindow: number
  /** Token buckets for messages without an authenticated sender. */
  readonly noisePerConnection: Allowance
  readonly noisePerAddress: Allowance
  /** The token bucket for validly signed messages that were refused. */
  readonly refusalsPerPerson: Allowance
  /** Bytes of entries in one page, so that a response fits gRPC's default limit of 4 MiB. */
  readonly pageBytesMax: number
  /** The interval of keepalive pings to clients, and the timeout for the reply. */
  readonly keepaliveMs: number
  readonly keepaliveTimeoutMs: number
  /** Connections are renewed at this age, so that load spreads over the nodes. */
  readonly connectionAgeMs: number
  readonly connectionAgeGraceMs: number
  /** The time that running calls get to finish at shutdown. */
  readonly stopGraceMs: number
}

export const defaultLimits: ApiLimits = {
  connectionsMax: 2048,
  firstCallMs: 10_000,
  unfinishedRequestsMax: 64,
  requestTimeoutMs: 10_000,
  requestStreamsMax: 64,
  requestStreamsPerConnectionMax: 16,
  streamsPerConnectionMax: 512,
  callsInFlightMax: 4096,
  watchQueueBytesMax: 1024 * 1024,
  watchQueuesBytesMax: 64 * 1024 * 1024,
  watchQueueBatchesMax: 256,
  watchStallMs: 10_000,
  watchFinalStatusMs: 5_000,
  watchProgressMs: 3_000,
  watchReceiptsBytesMax: 16 * 1024 * 1024,
  watchReceiptRetryMs: 250,
  submitStreamWindow: 256,
  noisePerConnection: { burst: 100, perSecond: 10 },
  noisePerAddress: { burst: 1000, perSecond: 50 },
  refusalsPerPerson: { burst: 200, perSecond: 5 },
  pageBytesMax: 2 * 1024 * 1024,
  keepaliveMs: 20_000,
  keepaliveTimeoutMs: 10_000,
  connectionAgeMs: 60 * 60 * 1000,
  connectionAgeGraceMs: 60_000,
  stopGraceMs: 2_000,
}

/** A larger gRPC message is refused before it is decoded. */
export const receiveBytesMax = 1.5 * 1024 * 1024

/** The sizes of a signed body, and of a command with its detached parts. */
export const { bodyBytesMax, commandBytesMax } = limits
/** One part for each of 256 ops, one for the reason, and one for a proof from another cluster. */
export const detachedPartsMax = 258
export const payloadTypeBytesMax = 128
export const keyIdLength = 64

/** Maximum labels of a reader, and maximum length of its unit (process or host), label names and values. */
export const readerLabelsMax = 32
export const readerTextMax = 128

export const listLimitMax = 1000
/** States in the filter of a list of changes. This is more than the number of states that exist. */
export const listStatesMax = 16
