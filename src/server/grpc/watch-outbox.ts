/**
 * What waits for the reader of one watch, in order. One message is written at a time: the library's own
 * buffer must not become a second queue. A batch that needs a receipt gets it when it is the next one, so
 * no more than one receipt a watch is held; meanwhile the reader still hears that the watch lives.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { ServerWritableStream } from '@grpc/grpc-js'
import { CountersignError, errorTable } from '../../base/errors.js'
import { turns } from '../../base/turns.js'
import type { ReceiptLevel } from '../../node/ports/index.js'
import { configMethods, type WatchResponse } from '../../wire/index.js'
import type { ReaderPort } from '../access/index.js'
import { toBuffer } from '../../base/bytes.js'
import type { ApiLimits } from './limits.js'

type Batch = Extract<WatchResponse, { kind: 'batch' }>

/** Null: nobody waits for it any more. */
export type ReceiptOf = (batch: Batch) => Promise<Uint8Array | null>

/** Bytes that wait in the queues of all watches of a server. */
export interface QueueBudget {
  bytes: number
  readonly bytesMax: number
}

interface Waiting {
  readonly response: WatchResponse
  readonly bytes: Buffer
}

export class WatchOutbox {
  readonly #call: ServerWritableStream<Buffer, Buffer>
  readonly #limits: ApiLimits
  readonly #budget: QueueBudget
  readonly #receiptOf: ReceiptOf | null
  readonly #emptied: () => void
  readonly #failed: (error: unknown) => void
  #queue: Waiting[] = []
  #queuedBytes = 0
  #isWriting = false
  #isProving = false
  #isClosed = false
  /** Null unless the reader has a message that it has not taken. */
  #writtenAtMs: number | null = null
  /** Everything up to here has been written. */
  #toldRevision = 0

  constructor(options: {
    readonly call: ServerWritableStream<Buffer, Buffer>
    readonly limits: ApiLimits
    readonly budget: QueueBudget
    readonly receiptOf: ReceiptOf | null
    /** Calls after each write that leaves nothing to be written. */
    readonly emptied: () => void
    readonly failed: (error: unknown) => void
  }) {
    this.#call = options.call
    this.#limits = options.limits
    this.#budget = options.budget
    this.#receiptOf = options.receiptOf
    this.#emptied = options.emptied
    this.#failed = options.failed
  }

  /** The reader has not taken the last message yet. */
  get isWriting(): boolean {
    return this.#isWriting
  }

  get isIdle(): boolean {
    return !this.#isWriting && !this.#isProving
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

  /** What is sent from now on waits for the first message. */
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

  /** While a receipt is waited for: says again how far the reader has come. */
  stillThere(): void {
    if (this.#isWriting) return
    const response = { kind: 'progress', revision: this.#toldRevision } as const
    this.#write({ response, bytes: encoded(response) })
  }

  close(): void {
    this.#isClosed = true
    this.#count(-this.#queuedBytes)
    this.#queue = []
  }

  #enqueue(waiting: Waiting): void {
    this.#queue.push(waiting)
    this.#count(waiting.bytes.length)
  }

  #enqueueFirst(waiting: Waiting): void {
    this.#queue.unshift(waiting)
    this.#count(waiting.bytes.length)
  }

  #count(bytes: number): void {
    this.#queuedBytes += bytes
    this.#budget.bytes += bytes
  }

  #next(waiting: Waiting): void {
    const { response } = waiting
    const isReady = response.kind !== 'batch' || response.receipt !== undefined
    if (isReady || this.#receiptOf === null) this.#write(waiting)
    else void this.#prove(response, this.#receiptOf)
  }

  async #prove(batch: Batch, receiptOf: ReceiptOf): Promise<void> {
    this.#isProving = true
    try {
      const receipt = await receiptOf(batch)
      // Thousands of watches get the same receipt at the same moment.
      if (turns.isSpent()) await turns.next()
      if (receipt === null || this.#isClosed) return
      const response = { ...batch, receipt }
      const proven = { response, bytes: encoded(response) }
      this.#isProving = false
      // A sign of life may be under way.
      if (this.#isWriting) this.#enqueueFirst(proven)
      else this.#write(proven)
    } catch (thrown) {
      this.#failed(thrown)
    }
  }

  /** The library copies the bytes for each watch, and the socket encrypts them. */
  #write(waiting: Waiting): void {
    this.#isWriting = true
    if (turns.isSpent()) void turns.next().then(() => this.#writeNow(waiting))
    else this.#writeNow(waiting)
  }

  #writeNow({ response, bytes }: Waiting): void {
    if (this.#isClosed) {
      this.#isWriting = false
      return
    }
    turns.isSpent(bytes.length)
    this.#writtenAtMs = performance.now()
    this.#call.write(bytes, () => {
      this.#isWriting = false
      this.#writtenAtMs = null
      if (response.kind !== 'batch' || !response.more) this.#toldRevision = response.revision
      if (this.#isClosed || this.#isProving) return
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

/**
 * By what an activation wrote, as all watches of a prefix are given it: a receipt is some 40 kB, and thousands
 * of queues may hold the same one.
 */
const shared = new WeakMap<Batch['written'], { readonly of: Batch; readonly bytes: Buffer }>()

function encoded(response: WatchResponse): Buffer {
  if (response.kind !== 'batch') return encode(response)
  const { written, more, receipt } = response
  const known = shared.get(written)
  if (known?.of.more === more && known.of.receipt === receipt) return known.bytes
  const bytes = encode(response)
  shared.set(written, { of: response, bytes })
  return bytes
}

function encode(response: WatchResponse): Buffer {
  return toBuffer(configMethods.watch.response.encode(response))
}

/**
 * Receipts for watches. Many services watch the same paths, so each receipt is made once for all of them
 * and kept for a while. One that cannot be had yet is waited for: a watch is late rather than short.
 */
export type WatchedLevel = Exclude<ReceiptLevel, 'promised'>

/** Most are there some hundred milliseconds after the change: asking adds no more than a quarter to that. */
const firstRetryMs = 10
const retryGrowth = 1.25

interface Asked {
  readonly wantedBy: Set<() => boolean>
  receipt: Promise<Uint8Array | null> | null
}

export class WatchReceipts {
  readonly #node: Pick<ReaderPort, 'receipt' | 'admitChange'>
  readonly #limits: Pick<ApiLimits, 'watchReceiptsBytesMax' | 'watchReceiptRetryMs'>
  /** By level, change and revision; the oldest first. */
  readonly #made = new Map<string, Uint8Array>()
  readonly #asked = new Map<string, Asked>()
  #bytes = 0

  constructor(
    node: Pick<ReaderPort, 'receipt' | 'admitChange'>,
    limits: Pick<ApiLimits, 'watchReceiptsBytesMax' | 'watchReceiptRetryMs'>,
  ) {
    this.#node = node
    this.#limits = limits
  }

  /** Null once it is not wanted any more. Rejects with UNPROVEN when this node will never have it. */
  async of(
    { changeId, revision }: { readonly changeId: string; readonly revision: number },
    level: WatchedLevel,
    isWanted: () => boolean,
    lineage = false,
  ): Promise<Uint8Array | null> {
    const name = `${level} ${lineage} ${changeId} ${revision}`
    while (isWanted()) {
      const made = this.#made.get(name)
      if (made !== undefined) return this.#admitted(changeId, made)
      // Thousands of watches wait for the same one: it is asked for once.
      const asked = this.#asked.get(name) ?? { wantedBy: new Set(), receipt: null }
      this.#asked.set(name, asked)
      asked.wantedBy.add(isWanted)
      asked.receipt ??= this.#untilMade(name, changeId, { level, lineage }, asked.wantedBy)
      const receipt = await asked.receipt
      if (turns.isSpent()) await turns.next()
      if (receipt !== null) return isWanted() ? this.#admitted(changeId, receipt) : null
    }
    return null
  }

  /** It may have been made before a path of the change was closed. */
  #admitted(changeId: string, receipt: Uint8Array): Uint8Array {
    try {
      this.#node.admitChange(changeId)
      return receipt
    } catch (thrown) {
      throw unproven(changeId, CountersignError.from(thrown))
    }
  }

  /** Null when nobody wants it any more. */
  async #untilMade(
    name: string,
    changeId: string,
    how: { readonly level: WatchedLevel; readonly lineage: boolean },
    wantedBy: ReadonlySet<() => boolean>,
  ): Promise<Uint8Array | null> {
    let pauseMs = firstRetryMs
    try {
      while ([...wantedBy].some((isWanted) => isWanted())) {
        try {
          const receipt = await this.#node.receipt(changeId, { ...how, consistency: 'local' })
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
      this.#asked.delete(name)
    }
  }

  #keep(name: string, receipt: Uint8Array): void {
    this.#made.set(name, receipt)
    this.#bytes += receipt.length
    for (const [oldest, { length }] of this.#made) {
      if (this.#bytes <= this.#limits.watchReceiptsBytesMax) return
      this.#made.delete(oldest)
      this.#bytes -= length
    }
  }
}

function unproven(changeId: string, { code, message }: CountersignError): CountersignError {
  const finding = `${code}: ${message}`
  return new CountersignError('UNPROVEN', `This node has no receipt. ${finding}`, {
    details: { changeId, finding },
  })
}

/** Leaves that are missing here come from the other nodes, unless the cluster keeps them no longer. */
function isBeingFetched({ code, details }: CountersignError): boolean {
  const { index = 0, entriesFrom = 0 } = details as {
    readonly index?: number
    readonly entriesFrom?: number
  }
  return code === 'UNKNOWN_TILE' && index >= entriesFrom
}
