/**
 * The outgoing queue of one watch. Messages are written one at a time, so that the buffer of grpc-js does not become a
 * second queue. A batch gets its receipt only at the head of the queue, so a watch holds at most one receipt. While it
 * waits for that receipt, the client gets progress messages.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { ServerWritableStream } from '@grpc/grpc-js'
import { errorTable } from '../../../base/error-table.js'
import { CountersignError } from '../../../base/errors.js'
import { timeSlices } from '../../../base/time-slices.js'
import type { ServedReceiptLevel, WatchBatch } from '../../node/ports/index.js'
import { configMethods, type WatchResponse } from '../../../wire/index.js'
import type { ReaderPort } from '../access/index.js'
import { toBuffer } from '../../../base/bytes.js'
import type { ApiLimits } from './limits.js'

type Batch = Extract<WatchResponse, { kind: 'batch' }> & Pick<WatchBatch, 'isSkipped'>

/** Resolves with the batch as it is sent, or with null if the watch has ended in the meantime. */
export type Prove = (batch: Batch) => Promise<Batch | null>

/** The bytes queued by all watches of a server. */
export interface QueueBudget {
  bytes: number
  readonly bytesMax: number
}

interface QueuedMessage {
  readonly response: WatchResponse
  readonly bytes: Buffer
}

export class WatchOutbox {
  readonly #call: ServerWritableStream<Buffer, Buffer>
  readonly #limits: ApiLimits
  readonly #budget: QueueBudget
  readonly #prove: Prove | null
  readonly #whyWaiting: string
  readonly #emptied: () => void
  readonly #failed: (error: unknown) => void
  #queue: QueuedMessage[] = []
  #queuedBytes = 0
  #isWriting = false
  #awaitsReceipt = false
  #askedAtMs = 0
  #isClosed = false
  /** The time at which the message that the client has not yet read was written, or null. */
  #writtenAtMs: number | null = null
  /** Everything up to this revision has been written. */
  #reportedRevision = 0

  constructor(options: {
    readonly call: ServerWritableStream<Buffer, Buffer>
    readonly limits: ApiLimits
    readonly budget: QueueBudget
    readonly prove: Prove | null
    /** The error code for a receipt that does not come. */
    readonly whyWaiting: string
    /** Called after each write that leaves the queue empty. */
    readonly emptied: () => void
    readonly failed: (error: unknown) => void
  }) {
    this.#call = options.call
    this.#limits = options.limits
    this.#budget = options.budget
    this.#prove = options.prove
    this.#whyWaiting = options.whyWaiting
    this.#emptied = options.emptied
    this.#failed = options.failed
  }

  /** True until the client has read the last message. */
  get isWriting(): boolean {
    return this.#isWriting
  }

  get isIdle(): boolean {
    return !this.#isWriting && !this.#awaitsReceipt
  }

  get reportedRevision(): number {
    return this.#reportedRevision
  }

  isFull(): boolean {
    return (
      this.#queue.length > 0 &&
      (this.#queue.length >= this.#limits.watchQueueBatchesMax ||
        this.#queuedBytes >= this.#limits.watchQueueBytesMax ||
        this.#budget.bytes >= this.#budget.bytesMax)
    )
  }

  get unreadMs(): number {
    return this.#writtenAtMs === null ? 0 : performance.now() - this.#writtenAtMs
  }

  /** Queues all messages until `begin` has written the first one. */
  hold(): void {
    this.#isWriting = true
  }

  begin(first: WatchResponse): void {
    this.#writeNow({ response: first, bytes: encoded(first) })
  }

  send(response: WatchResponse): void {
    const waiting = { response, bytes: encoded(response) }
    if (this.isIdle) this.#next(waiting)
    else this.#enqueue(waiting)
  }

  /** Repeats the last progress message, to keep the watch alive while it waits. */
  sendKeepAlive(caughtUp: boolean): void {
    if (this.#isWriting) return
    const isLate = performance.now() - this.#askedAtMs > this.#limits.watchProgressMs
    const stale = (!caughtUp || (this.#awaitsReceipt && isLate)) && { stale: this.#whyWaiting }
    const response = {
      kind: 'progress',
      revision: this.#reportedRevision,
      caughtUp,
      ...stale,
    } as const
    this.#write({ response, bytes: encoded(response) })
  }

  close(): void {
    this.#isClosed = true
    this.#count(-this.#queuedBytes)
    this.#queue = []
  }

  #enqueue(waiting: QueuedMessage): void {
    this.#queue.push(waiting)
    this.#count(waiting.bytes.length)
  }

  #enqueueFirst(waiting: QueuedMessage): void {
    this.#queue.unshift(waiting)
    this.#count(waiting.bytes.length)
  }

  #count(bytes: number): void {
    this.#queuedBytes += bytes
    this.#budget.bytes += bytes
  }

  #next(waiting: QueuedMessage): void {
    const { response } = waiting
    const isReady =
      response.kind !== 'batch' || (proofOf(response) ?? response.restricted) !== undefined
    if (isReady || this.#prove === null) this.#write(waiting)
    else void this.#attachReceipt(response, this.#prove)
  }

  async #attachReceipt(batch: Batch, prove: Prove): Promise<void> {
    this.#awaitsReceipt = true
    this.#askedAtMs = performance.now()
    try {
      const response = await prove(batch)
      // Thousands of watches may get the same receipt at once. Spread them over time slices.
      if (timeSlices.isSpent()) await timeSlices.next()
      if (response === null || this.#isClosed) return
      const proven = { response, bytes: encoded(response) }
      this.#awaitsReceipt = false
      // A keep-alive write may still be in progress.
      if (this.#isWriting) this.#enqueueFirst(proven)
      else this.#write(proven)
    } catch (thrown) {
      this.#failed(thrown)
    }
  }

  /** Writes are spread over time slices, because each one copies and encrypts the bytes. */
  #write(waiting: QueuedMessage): void {
    this.#isWriting = true
    if (timeSlices.isSpent()) void timeSlices.next().then(() => this.#writeNow(waiting))
    else this.#writeNow(waiting)
  }

  #writeNow({ response, bytes }: QueuedMessage): void {
    if (this.#isClosed) {
      this.#isWriting = false
      return
    }
    timeSlices.isSpent(bytes.length)
    this.#writtenAtMs = performance.now()
    this.#call.write(bytes, () => {
      this.#isWriting = false
      this.#writtenAtMs = null
      if (response.kind !== 'batch' || !response.more) this.#reportedRevision = response.revision
      if (this.#isClosed || this.#awaitsReceipt) return
      this.#writeNext()
    })
  }

  #writeNext(): void {
    const next = this.#queue.shift()
    if (next === undefined) {
      this.#emptied()
      return
    }
    this.#count(-next.bytes.length)
    this.#next(next)
  }
}

interface Frame extends Pick<Batch, 'revision' | 'more'> {
  readonly bytes: Buffer
}

/**
 * Encoded batches, keyed by the `written` array that all watches of a prefix share, and then by the form of the receipt.
 * Thousands of queues may hold the same one. An edge keeps `written` for good, so a frame must go with its receipt.
 */
const frames = new WeakMap<Batch['written'], WeakMap<object, readonly Frame[]>>()
/** The stages of a rollout may deliver the same writes at several revisions. */
const framesMax = 4

const proofOf = (batch: Batch): object | undefined =>
  batch.receipt ?? batch.deflatedReceipt ?? batch.receiptDifference

function encoded(response: WatchResponse): Buffer {
  if (response.kind !== 'batch') return encode(response)
  const { written, revision, more } = response
  const proof = proofOf(response) ?? written
  const byProof = frames.get(written) ?? new WeakMap<object, readonly Frame[]>()
  const alike = byProof.get(proof) ?? []
  const known = alike.find((frame) => frame.revision === revision && frame.more === more)
  if (known !== undefined) return known.bytes
  const bytes = encode(response)
  byProof.set(proof, [{ revision, more, bytes }, ...alike].slice(0, framesMax))
  frames.set(written, byProof)
  return bytes
}

function encode(response: WatchResponse): Buffer {
  return toBuffer(configMethods.watch.response.encode(response))
}

/**
 * Receipts for watches. Many services watch the same paths, so each receipt is built once and cached. If a receipt is
 * not available yet, the watch waits for it and never omits it.
 */
export type WatchedLevel = Exclude<ServedReceiptLevel, 'promised'>

/** Most receipts are ready a few hundred milliseconds after the change. This backoff adds at most 25% to the wait. */
const firstRetryMs = 10
const retryGrowth = 1.25

interface PendingReceipt {
  readonly wantedBy: Set<() => boolean>
  receipt: Promise<Uint8Array | null> | null
}

export class WatchReceipts {
  readonly #node: Pick<ReaderPort, 'recentReceipt' | 'admitReceipt'>
  readonly #limits: Pick<ApiLimits, 'watchReceiptsBytesMax' | 'watchReceiptRetryMs'>
  /** Cached receipts by level, lineage, change and revision, oldest first. */
  readonly #cache = new Map<string, Uint8Array>()
  readonly #pending = new Map<string, PendingReceipt>()
  #bytes = 0

  constructor(
    node: Pick<ReaderPort, 'recentReceipt' | 'admitReceipt'>,
    limits: Pick<ApiLimits, 'watchReceiptsBytesMax' | 'watchReceiptRetryMs'>,
  ) {
    this.#node = node
    this.#limits = limits
  }

  /** Resolves with null once `isWanted` is false. Rejects with UNPROVEN if this node will never have the receipt. */
  async of(
    { changeId, revision }: { readonly changeId: string; readonly revision: number },
    level: WatchedLevel,
    isWanted: () => boolean,
    lineage = false,
  ): Promise<Uint8Array | null> {
    const name = `${level} ${lineage} ${changeId} ${revision}`
    while (isWanted()) {
      const made = this.#cache.get(name)
      try {
        if (made !== undefined) return this.#admitted(changeId, made)
      } catch {
        // It may end with the leaf of a change that was redacted since, which a new one does not.
        this.#cache.delete(name)
        this.#bytes -= made?.length ?? 0
      }
      // Thousands of watches may wait for the same receipt, so they share one request.
      const pending = this.#pending.get(name) ?? { wantedBy: new Set(), receipt: null }
      this.#pending.set(name, pending)
      pending.wantedBy.add(isWanted)
      pending.receipt ??= this.#fetchWithRetry(name, changeId, { level, lineage }, pending.wantedBy)
      const receipt = await pending.receipt
      if (timeSlices.isSpent()) await timeSlices.next()
      if (receipt !== null) return isWanted() ? this.#admitted(changeId, receipt) : null
    }
    return null
  }

  /** Checks access again, because a path of the change may have been restricted since the receipt was cached. */
  #admitted(changeId: string, receipt: Uint8Array): Uint8Array {
    try {
      this.#node.admitReceipt(changeId, receipt)
      return receipt
    } catch (thrown) {
      throw unproven(changeId, CountersignError.from(thrown))
    }
  }

  /** Retries until the receipt is available. Returns null once no watch wants it. */
  async #fetchWithRetry(
    name: string,
    changeId: string,
    how: { readonly level: WatchedLevel; readonly lineage: boolean },
    wantedBy: ReadonlySet<() => boolean>,
  ): Promise<Uint8Array | null> {
    let pauseMs = firstRetryMs
    try {
      while ([...wantedBy].some((isWanted) => isWanted())) {
        try {
          const receipt = await this.#node.recentReceipt(changeId, { ...how, consistency: 'local' })
          this.#keep(name, receipt)
          return receipt
        } catch (thrown) {
          const error = CountersignError.from(thrown)
          if (!errorTable[error.code].retryable && !isBeingFetched(error)) {
            throw unproven(changeId, error)
          }
        }
        await pause(Math.min(pauseMs, this.#limits.watchReceiptRetryMs), undefined, { ref: false })
        pauseMs *= retryGrowth
      }
      return null
    } finally {
      this.#pending.delete(name)
    }
  }

  #keep(name: string, receipt: Uint8Array): void {
    this.#cache.set(name, receipt)
    this.#bytes += receipt.length
    for (const [oldest, { length }] of this.#cache) {
      if (this.#bytes <= this.#limits.watchReceiptsBytesMax) return
      this.#cache.delete(oldest)
      this.#bytes -= length
    }
  }
}

export function unproven(changeId: string, { code, message }: CountersignError): CountersignError {
  const finding = `${code}: ${message}`
  return new CountersignError('UNPROVEN', `This node has no receipt. ${finding}`, {
    details: { changeId, finding },
  })
}

/** Missing leaves are fetched from the other nodes, unless the cluster has removed their content. */
function isBeingFetched({ code, details }: CountersignError): boolean {
  const { index = 0, entriesFrom = 0 } = details as {
    readonly index?: number
    readonly entriesFrom?: number
  }
  return code === 'UNKNOWN_TILE' && index >= entriesFrom
}
