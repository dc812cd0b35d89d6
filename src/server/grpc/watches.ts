/** All watches of this server: what they share, and their end when the server stops. */
import type { ServerWritableStream } from '@grpc/grpc-js'
import { beginningOf } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { turns } from '../../base/turns.js'
import type { WatchBatch, WatchRequest, WatchSubscription } from '../../node/ports/index.js'
import type { ReaderPort } from '../access/index.js'
import { failStream, type Logger } from './handlers.js'
import type { ApiLimits } from './limits.js'
import {
  WatchOutbox,
  WatchReceipts,
  type QueueBudget,
  type ReceiptOf,
  type WatchedLevel,
} from './watch-outbox.js'

export class Watches {
  readonly #isReady: () => boolean
  readonly #limits: ApiLimits
  readonly #logger: Logger
  readonly #cut: (peer: string) => void
  readonly #open = new Set<WatchStream>()
  readonly #budget: QueueBudget
  /** A reader's port hands out no receipt that is closed to him. */
  readonly #receipts = new WeakMap<ReaderPort, WatchReceipts>()
  readonly #timer: NodeJS.Timeout

  constructor(options: {
    readonly isReady: () => boolean
    readonly limits: ApiLimits
    readonly logger: Logger
    /** Closes the connection of a peer that does not even take its status. */
    readonly cut: (peer: string) => void
  }) {
    this.#isReady = options.isReady
    this.#limits = options.limits
    this.#logger = options.logger
    this.#cut = options.cut
    this.#budget = { bytes: 0, bytesMax: options.limits.watchQueuesBytesMax }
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
   * `receipts`: their level; null for none. Throws NODE_STARTING when the node does not know the present;
   * COMPACTED, BUSY of the node.
   */
  open(
    node: ReaderPort,
    call: ServerWritableStream<Buffer, Buffer>,
    request: WatchRequest,
    receipts: WatchedLevel | null,
    lineage = false,
  ): void {
    if (!this.#isReady()) throw notReady()
    const stream: WatchStream = new WatchStream(call, {
      node,
      request: { ...request, isProven: receipts !== null },
      limits: this.#limits,
      budget: this.#budget,
      receiptOf:
        receipts === null
          ? null
          : (batch) => this.#receiptsOf(node).of(batch, receipts, () => !stream.isOver, lineage),
      closed: (why) => {
        this.#open.delete(stream)
        if (why === 'stalled') {
          this.#logger.info({ peer: call.getPeer() }, 'disconnected a watcher that stopped reading')
        }
      },
      cut: this.#cut,
    })
    this.#open.add(stream)
    stream.start()
  }

  #receiptsOf(node: ReaderPort): WatchReceipts {
    let receipts = this.#receipts.get(node)
    if (receipts === undefined) {
      this.#receipts.set(node, (receipts = new WatchReceipts(node, this.#limits)))
    }
    return receipts
  }

  stop(): void {
    clearInterval(this.#timer)
    const error = new CountersignError(
      'NODE_STOPPING',
      'This node is shutting down. Watch another node.',
    )
    for (const stream of [...this.#open]) stream.fail(error)
  }

  /** A node that lost its leader shows an old state: its watchers are better off elsewhere. */
  async #tick(): Promise<void> {
    if (this.#open.size === 0) return
    const isReady = this.#isReady()
    const error = isReady ? null : notReady()
    for (const stream of [...this.#open]) {
      stream.tick(error)
      if (turns.isSpent()) await turns.next()
    }
  }
}

function notReady(): CountersignError {
  return new CountersignError(
    'NODE_STARTING',
    'This node has no leader or has not caught up yet. Watch another node, or try again.',
  )
}

/** Time for the status of a cut watch to leave, before its connection is closed. */
const lastWordMs = 5_000
/** Clients give up a watch after five. */
const silentTicksMax = 2

/**
 * One watch. The node pushes, the caller pulls; between them is a queue with a bound. When it is full the watch
 * lets go of the node and takes hold again after the last queued revision once there is room: nothing is lost,
 * nothing grows. A caller that reads nothing for long is cut; it may resume after the last revision that it has.
 */
class WatchStream {
  readonly #call: ServerWritableStream<Buffer, Buffer>
  readonly #node: ReaderPort
  readonly #request: WatchRequest
  readonly #limits: ApiLimits
  readonly #closed: (why: 'ended' | 'stalled') => void
  readonly #cut: (peer: string) => void
  readonly #peer: string
  readonly #outbox: WatchOutbox
  #isOver = false
  #subscription: WatchSubscription | null = null
  /** Everything up to here is queued or sent. */
  #completeRevision: number
  /** Changes of the next revision that are queued or sent already, when it has several. */
  readonly #ofNextRevision = new Set<string>()
  /** Kept back until it is known whether another activation of its revision follows. */
  #held: WatchBatch | null = null
  #toldRevision: number
  /** False while a reader who resumes does not know yet that it has everything. */
  #isCaughtUp: boolean
  #notReadyTicks = 0
  #catchingUpTicks = 0

  constructor(
    call: ServerWritableStream<Buffer, Buffer>,
    options: {
      readonly node: ReaderPort
      readonly request: WatchRequest
      readonly limits: ApiLimits
      readonly budget: QueueBudget
      /** Of each batch; null: the watch goes without. */
      readonly receiptOf: ReceiptOf | null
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
    this.#peer = call.getPeer()
    this.#completeRevision =
      options.request.afterRevision ?? options.node.status().machine.appliedIndex
    this.#toldRevision = this.#completeRevision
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

  /** Subscribes first, so that a refusal of the node ends the call before anything was sent. */
  start(): void {
    this.#call.on('cancelled', () => {
      this.#end('ended')
    })
    this.#call.on('close', () => {
      this.#end('ended')
    })
    // A node may deliver at once: that waits in the queue behind the first message.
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
    this.#end('ended')
    failStream(this.#call, error)
  }

  /** Every few seconds: progress, stalls, and whether this node still knows the present. */
  tick(notReady: CountersignError | null): void {
    if (this.#isOver) return
    this.#notReadyTicks = notReady === null ? 0 : this.#notReadyTicks + 1
    if (notReady !== null && this.#notReadyTicks > 1) {
      this.fail(notReady)
      return
    }
    if (this.#outbox.isWriting) {
      if (this.#outbox.unreadMs >= this.#limits.watchStallMs) this.#cutOff()
      return
    }
    if (!this.#outbox.isIdle) {
      this.#outbox.stillThere()
      return
    }
    // A service takes the first progress for the end of its start, so it comes only if silence would end the watch.
    if (!this.#isCaughtUp && ++this.#catchingUpTicks <= silentTicksMax) return
    if (this.#held !== null) this.#outbox.stillThere()
    else this.#reportProgress()
  }

  #reportProgress(): void {
    const delivered = this.#subscription?.delivered() ?? this.#completeRevision
    this.#toldRevision = Math.max(this.#toldRevision, delivered)
    this.#outbox.send({ kind: 'progress', revision: this.#toldRevision })
  }

  /** At once, and not only with the next tick: a service waits for it at its start. */
  readonly #reportCaughtUp = (): void => {
    if (this.#isCaughtUp || this.#isOver || this.#held !== null || !this.#outbox.isIdle) return
    if (this.#subscription === null) return
    if (this.#subscription.delivered() < this.#completeRevision) {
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
    // A node that delivers at once may have filled the queue already.
    if (this.#outbox.isFull() || this.#isOver) subscription.close()
    else this.#subscription = subscription
  }

  #take(batch: WatchBatch): void {
    // What is left here comes again with the next subscription.
    if (this.#isOver) return
    if (isRestore(batch)) {
      this.fail(restored(batch.revision))
      return
    }
    if (this.#outbox.isFull()) {
      this.#unsubscribe()
      return
    }
    if (batch.revision <= this.#completeRevision) return
    const held = this.#held
    if (held === null) void turns.next().then(this.#releaseWhenComplete)
    else this.#release(held, held.revision === batch.revision)
    if (this.#ofNextRevision.has(batch.changeId)) return
    if (this.#outbox.isFull()) this.#unsubscribe()
    else this.#held = batch
  }

  /** Once the node says that it delivered the whole revision. */
  readonly #releaseWhenComplete = (): void => {
    const held = this.#held
    if (held === null || this.#isOver) return
    if (this.#subscription !== null && this.#subscription.delivered() >= held.revision) {
      this.#release(held, false)
      if (this.#outbox.isFull()) this.#unsubscribe()
    } else if (this.#subscription !== null) {
      void turns.next().then(this.#releaseWhenComplete)
    }
  }

  #release(batch: WatchBatch, more: boolean): void {
    this.#held = null
    this.#outbox.send({ kind: 'batch', ...batch, more })
    if (more) {
      this.#ofNextRevision.add(batch.changeId)
    } else {
      this.#completeRevision = batch.revision
      this.#toldRevision = Math.max(this.#toldRevision, batch.revision)
      this.#ofNextRevision.clear()
    }
  }

  #unsubscribe(): void {
    this.#subscription?.close()
    this.#subscription = null
    this.#held = null
  }

  #resubscribe(): void {
    if (this.#isOver || this.#subscription !== null) return
    try {
      this.#subscribe()
    } catch (error) {
      this.fail(error)
    }
  }

  #cutOff(): void {
    const error = new CountersignError(
      'SLOW_WATCHER',
      'The watcher stopped reading and was disconnected. Resume after the last revision.',
      { details: { stallMs: this.#limits.watchStallMs } },
    )
    this.#end('stalled')
    failStream(this.#call, error)
    // The status waits behind what was not read. The caller's other calls end with the connection.
    const timer = setTimeout(() => {
      if (this.#outbox.isWriting) this.#cut(this.#peer)
    }, lastWordMs)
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

/** An edge tells it as one batch, which may be of any size and has no receipt of its own. */
function restored(goesOnAt: number): CountersignError {
  const message =
    'The cluster was restored. List the current values, then watch from their revision.'
  return new CountersignError('COMPACTED', message, { details: { goesOnAt } })
}

/** A node has a restore at the first revision of an epoch. The change id says nothing: a change may have it too. */
function isRestore(batch: WatchBatch): boolean {
  return batch.isRestore === true || batch.revision === beginningOf(batch.revision)
}
