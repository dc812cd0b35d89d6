/** All watches of a server, with their shared queue budget and timer. */
import type { ServerWritableStream } from '@grpc/grpc-js'
import { epochStartIndex } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import { extended } from '../../../base/extended.js'
import { timeSlices } from '../../../base/time-slices.js'
import type { WatchBatch, WatchRequest, WatchSubscription } from '../../node/ports/index.js'
import { digestOfMembers } from '../../../wire/index.js'
import type { ReaderPort } from '../access/index.js'
import { failStream, type Logger } from './handlers.js'
import type { ApiLimits } from './limits.js'
import { proveBatch, withDeflatedReceipt } from './prove-batch.js'
import { ReceiptDifferences } from './receipt-differences.js'
import {
  WatchOutbox,
  WatchReceipts,
  type QueueBudget,
  type Prove,
  type WatchedLevel,
} from './watch-outbox.js'

/** Returns the error code for which an edge cannot confirm the values of this watch. */
export type WhyStale = (request: WatchRequest, person: ReaderPort['person']) => string | undefined

export type WatchMembers = () => Parameters<typeof digestOfMembers>[0]

/** The fields are explained in config.proto. */
export interface StreamRequest extends WatchRequest {
  readonly skipRestricted?: boolean
  readonly recheck?: boolean
  readonly deflate?: boolean
  readonly differences?: boolean
}

export interface WatchObserver {
  sent(batch: Parameters<Prove>[0]): void
  /** Without an error, the client has ended the watch. */
  ended(error: CountersignError | undefined): void
}

interface Receipts {
  readonly level: WatchedLevel
  readonly lineage: boolean
  readonly observer: WatchObserver
}

/** For fewer watches, compressing a receipt takes longer than sending it. */
export const manyWatches = 16

export class Watches {
  readonly #isReady: () => boolean
  readonly #whyStale: WhyStale | undefined
  readonly #limits: ApiLimits
  readonly #logger: Logger
  readonly #cut: (peer: string) => void
  readonly #open = new Set<WatchStream>()
  readonly #budget: QueueBudget
  /**
   * Receipts are cached per reader, so that one never gets a receipt that only another may see. Each call with a token
   * has a port of its own, so the replicas of a service are found by the key that they share.
   */
  readonly #readers = new Map<string | ReaderPort, { receipts: WatchReceipts; watches: number }>()
  readonly #differences: ReceiptDifferences
  readonly #timer: NodeJS.Timeout
  readonly #members: WatchMembers | undefined
  /** It is computed once for all watches of a tick. */
  #membersDigest: string | undefined

  constructor(options: {
    readonly isReady: () => boolean
    readonly members?: WatchMembers | undefined
    readonly whyStale?: WhyStale | undefined
    readonly limits: ApiLimits
    readonly logger: Logger
    /** Closes the connection of a peer that does not even read its final status. */
    readonly cut: (peer: string) => void
  }) {
    this.#isReady = options.isReady
    this.#members = options.members
    this.#whyStale = options.whyStale
    this.#limits = options.limits
    this.#logger = options.logger
    this.#cut = options.cut
    this.#budget = { bytes: 0, bytesMax: options.limits.watchQueuesBytesMax }
    this.#differences = new ReceiptDifferences(options.limits.watchDifferencesBytesMax)
    this.#timer = setInterval(() => {
      void this.#tick()
    }, options.limits.watchProgressMs).unref()
  }

  get size(): number {
    return this.#open.size
  }

  get queuedBytes(): number {
    return this.#budget.bytes
  }

  /**
   * Starts a watch. `receipts` is null if it wants none. Throws NODE_STARTING if the node is not ready.
   * If the node refuses with COMPACTED or BUSY, the call ends with that error.
   */
  open(
    node: ReaderPort,
    call: ServerWritableStream<Buffer, Buffer>,
    request: StreamRequest,
    receipts: Receipts | null,
  ): void {
    if (!this.#isReady()) throw notReady()
    this.#membersDigest = undefined
    const reader = node.keyId ?? node
    const shared = this.#readers.get(reader) ?? {
      receipts: new WatchReceipts(node, this.#limits),
      watches: 0,
    }
    const stream: WatchStream = new WatchStream(call, {
      node,
      request: { ...request, isProven: receipts !== null },
      limits: this.#limits,
      budget: this.#budget,
      whyStale: this.#whyStale,
      membersDigest: () =>
        this.#members && (this.#membersDigest ??= digestOfMembers(this.#members())),
      whyWaiting: receipts?.level === 'witnessed' ? 'UNWITNESSED' : 'NOT_CERTIFIED',
      prove: receipts && this.#proverOf(shared.receipts, request, receipts, () => !stream.isOver),
      closed: (why) => {
        receipts?.observer.ended(stream.failure)
        this.#open.delete(stream)
        shared.watches -= 1
        if (shared.watches === 0) this.#readers.delete(reader)
        if (why === 'stalled') {
          this.#logger.info({ peer: call.getPeer() }, 'disconnected a watcher that stopped reading')
        }
      },
      cut: this.#cut,
    })
    this.#open.add(stream)
    this.#readers.set(reader, shared)
    shared.watches += 1
    stream.start()
  }

  #proverOf(
    source: WatchReceipts,
    request: StreamRequest,
    { level, lineage, observer }: Receipts,
    isWanted: () => boolean,
  ): Prove {
    const nextDifference = request.differences === true ? this.#differences.forStream() : undefined
    return async (batch) => {
      const receiptOf = () => source.of(batch, level, isWanted, lineage)
      const proven = await proveBatch(batch, receiptOf, request.skipRestricted === true)
      if (proven === null) return null
      observer.sent(proven)
      const difference = proven.receipt && nextDifference?.(proven.receipt)
      if (difference !== undefined) return extended(batch, { receiptDifference: await difference })
      const isWorthIt = request.deflate === true && this.#open.size >= manyWatches
      return isWorthIt ? withDeflatedReceipt(proven) : proven
    }
  }

  stop(): void {
    clearInterval(this.#timer)
    const message = 'This node is shutting down. Watch another node.'
    this.endAll(new CountersignError('NODE_STOPPING', message))
  }

  endAll(error: unknown): void {
    for (const stream of [...this.#open]) stream.fail(error)
  }

  /**
   * A node without a leader may have a stale state, so its watches are ended and their clients move to another node.
   */
  async #tick(): Promise<void> {
    if (this.#open.size === 0) return
    this.#membersDigest = undefined
    const error = this.#isReady() ? null : notReady()
    for (const stream of [...this.#open]) {
      stream.tick(error)
      if (timeSlices.isSpent()) await timeSlices.next()
    }
  }
}

function notReady(): CountersignError {
  return new CountersignError(
    'NODE_STARTING',
    'This node has no leader or has not caught up yet. Watch another node, or try again.',
  )
}

/** Progress intervals for which a watch may stay silent while it catches up. Clients give up after five silent ones. */
const silentTicksMax = 2

/**
 * One watch, with a bounded queue between the node and the client. When the queue is full, the watch unsubscribes from
 * the node. Once there is room, it resubscribes after the last queued revision, so nothing is lost and memory stays
 * bounded. A client that stops reading is disconnected, and can resume after its last revision.
 */
class WatchStream {
  failure: CountersignError | undefined
  readonly #call: ServerWritableStream<Buffer, Buffer>
  readonly #node: ReaderPort
  readonly #request: StreamRequest
  readonly #limits: ApiLimits
  readonly #closed: (why: 'ended' | 'stalled') => void
  readonly #cut: (peer: string) => void
  readonly #whyStale: WhyStale | undefined
  readonly #membersDigest: () => string | undefined
  readonly #peer: string
  readonly #outbox: WatchOutbox
  #isOver = false
  #subscription: WatchSubscription | null = null
  /** Everything up to this revision is queued or sent. */
  #completeRevision: number
  /** The changes of the next revision that are already queued or sent. One revision may have several. */
  readonly #ofNextRevision = new Set<string>()
  /** A batch that is held back until it is known whether its revision has another activation. */
  #buffered: WatchBatch | null = null
  #reportedRevision: number
  /** False until a resuming client has been told that it is up to date. */
  #isCaughtUp: boolean
  #notReadyTicks = 0
  #silentTicks = 0
  #sentAtLastTick = 0
  /** The node's revision at the first tick. Later writes must not keep a client catching up for ever. */
  #backlogEnd: number | undefined

  constructor(
    call: ServerWritableStream<Buffer, Buffer>,
    options: {
      readonly node: ReaderPort
      readonly request: StreamRequest
      readonly limits: ApiLimits
      readonly budget: QueueBudget
      readonly whyStale: WhyStale | undefined
      readonly membersDigest: () => string | undefined
      readonly whyWaiting: string
      /** Gets the receipt of each batch. Null for a watch without receipts. */
      readonly prove: Prove | null
      readonly closed: (why: 'ended' | 'stalled') => void
      readonly cut: (peer: string) => void
    },
  ) {
    this.#call = call
    this.#node = options.node
    this.#request = options.request
    this.#limits = options.limits
    this.#closed = options.closed
    this.#cut = options.cut
    this.#whyStale = options.whyStale
    this.#membersDigest = options.membersDigest
    this.#peer = call.getPeer()
    this.#completeRevision =
      options.request.afterRevision ?? options.node.status().machine.appliedIndex
    this.#reportedRevision = this.#completeRevision
    this.#isCaughtUp = options.request.afterRevision === undefined
    this.#outbox = new WatchOutbox({
      ...options,
      call,
      emptied: () => {
        this.#resubscribe()
        this.#reportCaughtUp()
      },
      failed: (error) => {
        this.fail(error)
      },
    })
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** Subscribes first, so that a refusal by the node ends the call before anything is sent. */
  start(): void {
    this.#call.on('cancelled', () => {
      this.#end('ended')
    })
    this.#call.on('close', () => {
      this.#end('ended')
    })
    // The node may deliver batches synchronously. They must wait behind the `started` message.
    const revision = this.#completeRevision
    this.#outbox.hold()
    try {
      this.#subscribe()
    } catch (error) {
      this.fail(error)
      return
    }
    this.#outbox.begin({ kind: 'started', revision })
  }

  fail(error: unknown): void {
    if (this.#isOver) return
    this.failure = CountersignError.from(error)
    this.#end('ended')
    failStream(this.#call, error)
  }

  /** Runs every few seconds to report progress, detect a stalled client, and end the watch if the node is not ready. */
  tick(notReady: CountersignError | null): void {
    if (this.#isOver) return
    this.#notReadyTicks = notReady === null ? 0 : this.#notReadyTicks + 1
    if (notReady !== null && this.#notReadyTicks > 1) {
      this.fail(notReady)
      return
    }
    const refusal = this.#node.whyWatchEnds(this.#request)
    if (refusal !== null) {
      this.fail(refusal)
      return
    }
    if (this.#outbox.isWriting) {
      if (this.#outbox.unreadMs >= this.#limits.watchStallMs) this.#disconnect()
      return
    }
    // A client may take the first progress message to mean that it has caught up. Send it earlier only to avoid a timeout.
    if (!this.#isCaughtUp && this.#countSilentTicks() <= silentTicksMax) return
    const isBusy = !this.#outbox.isIdle || this.#buffered !== null
    const sent = isBusy ? this.#outbox.reportedRevision : (this.#subscription?.delivered() ?? 0)
    const isCaughtUp = this.#isCaughtUp || sent >= (this.#backlogEnd ?? Infinity)
    if (isBusy || !isCaughtUp) this.#outbox.sendKeepAlive(isCaughtUp)
    else this.#reportProgress()
  }

  #countSilentTicks(): number {
    const sent = this.#outbox.reportedRevision
    this.#backlogEnd ??= this.#node.status().machine.appliedIndex
    if (sent > this.#sentAtLastTick && sent < this.#backlogEnd) this.#silentTicks = 0
    this.#sentAtLastTick = sent
    return ++this.#silentTicks
  }

  #reportProgress(): void {
    const delivered = this.#subscription?.delivered() ?? this.#completeRevision
    this.#reportedRevision = Math.max(this.#reportedRevision, delivered)
    const news = definedFields({
      stale: this.#whyStale?.(this.#request, this.#node.person),
      membersDigest: this.#membersDigest(),
    })
    this.#outbox.send({
      kind: 'progress',
      revision: this.#reportedRevision,
      caughtUp: true,
      ...news,
    })
  }

  /** Reports without waiting for the next tick, because a starting service waits for this message. */
  readonly #reportCaughtUp = (): void => {
    if (this.#isCaughtUp || this.#isOver || this.#buffered !== null || !this.#outbox.isIdle) return
    if (this.#subscription === null) return
    const isBehind = this.#subscription.delivered() < this.#completeRevision
    if (isBehind || this.#subscription.isCatchingUp?.() === true) {
      setImmediate(this.#reportCaughtUp)
      return
    }
    this.#isCaughtUp = true
    this.#reportProgress()
  }

  #subscribe(): void {
    const subscription = this.#node.watch(
      { ...this.#request, afterRevision: this.#completeRevision },
      (batch) => {
        this.#take(batch)
      },
      (error) => {
        this.fail(error)
      },
    )
    // Synchronous delivery may already have filled the queue.
    if (this.#outbox.isFull() || this.#isOver) subscription.close()
    else this.#subscription = subscription
  }

  #take(batch: WatchBatch): void {
    // A batch that is dropped here is delivered again by the next subscription.
    if (this.#isOver) return
    if (isRestore(batch) || batch.isLate) {
      this.fail(listAgain(batch))
      return
    }
    const { recheck = false, afterRevision = 0 } = this.#request
    if (recheck && batch.revision > afterRevision + 1) return
    if (this.#outbox.isFull()) {
      this.#unsubscribe()
      return
    }
    if (batch.revision <= this.#completeRevision) return
    const buffered = this.#buffered
    if (buffered === null) void timeSlices.next().then(this.#releaseWhenComplete)
    else this.#release(buffered, buffered.revision === batch.revision)
    if (this.#ofNextRevision.has(batch.changeId)) return
    if (this.#outbox.isFull()) this.#unsubscribe()
    else this.#buffered = batch
  }

  /** Sends the held batch once the node has delivered its whole revision. */
  readonly #releaseWhenComplete = (): void => {
    const buffered = this.#buffered
    if (buffered === null || this.#isOver) return
    if (this.#subscription !== null && this.#subscription.delivered() >= buffered.revision) {
      this.#release(buffered, false)
      if (this.#outbox.isFull()) this.#unsubscribe()
    } else if (this.#subscription !== null) {
      void timeSlices.next().then(this.#releaseWhenComplete)
    }
  }

  #release(batch: WatchBatch, more: boolean): void {
    this.#buffered = null
    this.#outbox.send({ kind: 'batch', ...batch, more })
    if (more) {
      this.#ofNextRevision.add(batch.changeId)
    } else {
      this.#completeRevision = batch.revision
      this.#reportedRevision = Math.max(this.#reportedRevision, batch.revision)
      this.#ofNextRevision.clear()
    }
  }

  #unsubscribe(): void {
    this.#subscription?.close()
    this.#subscription = null
    this.#buffered = null
  }

  #resubscribe(): void {
    if (this.#isOver || this.#subscription !== null) return
    try {
      this.#subscribe()
    } catch (error) {
      this.fail(error)
    }
  }

  #disconnect(): void {
    const error = new CountersignError(
      'SLOW_WATCHER',
      'The watcher stopped reading and was disconnected. Resume after the last index.',
      { details: { stallMs: this.#limits.watchStallMs } },
    )
    this.#end('stalled')
    failStream(this.#call, error)
    // The status is queued behind unread data, so the connection may have to be closed. That ends its other calls too.
    const timer = setTimeout(() => {
      if (this.#outbox.isWriting) this.#cut(this.#peer)
    }, this.#limits.watchFinalStatusMs)
    timer.unref()
    this.#call.once('close', () => {
      clearTimeout(timer)
    })
  }

  #end(why: 'ended' | 'stalled'): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#unsubscribe()
    this.#outbox.close()
    this.#closed(why)
  }
}

/** A restore from backup is one unbounded batch without a receipt, and a late batch is out of order. Both end the watch. */
function listAgain({ revision: goesOnAt, isLate }: WatchBatch): CountersignError {
  const why = isLate ? 'This edge has got an earlier change' : 'The cluster was restored'
  const message = `${why}. List the current values, then watch from their index.`
  return new CountersignError('COMPACTED', message, { details: { goesOnAt } })
}

/** A restore has the first revision of a new epoch. Its change id proves nothing: any change may use that id. */
function isRestore(batch: WatchBatch): boolean {
  return batch.isRestore === true || batch.revision === epochStartIndex(batch.revision)
}
