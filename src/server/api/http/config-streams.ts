/**
 * Server-Sent Events and long polls. Events are never buffered for a slow reader: its watch is closed while its socket
 * is full, and reopened after the last event that was sent. No event is lost, and a slow reader costs only its socket's
 * buffer.
 */
import { createHash } from 'node:crypto'
import type { ServerResponse } from 'node:http'
import { isLayoutPath } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { timeSlices } from '../../../base/time-slices.js'
import type { WatchBatch, WatchRequest, WatchSubscription } from '../../node/ports/index.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import type { WrittenPath } from '../../../core/state-machine/index.js'
import type { ReaderIdentity, ReaderPort } from '../access/index.js'
import { frameEvent, type StreamEvent } from './event-stream.js'
import { eventTextBytesMax, eventTextsMax, type ConfigHttpLimits } from './limits.js'

/** A stream position: after all earlier revisions, and after the first `taken` changes of `revision`. */
export interface StreamPosition {
  readonly revision: number
  readonly taken: number
}

/** The values that one reader may see. */
export type ConfigSource = Pick<ReaderPort, 'read' | 'watch' | 'whyWatchEnds' | 'status'>

export interface ConfigRequest extends Omit<WatchRequest, 'afterRevision'> {
  readonly source: ConfigSource
  readonly identity?: ReaderIdentity
}

interface Reader {
  readonly response: ServerResponse
  readonly wanted: ConfigRequest
  at: StreamPosition
  watch: WatchSubscription | null
  /** The time since which the socket has been full. Null while the reader keeps up. */
  stuckSinceMs: number | null
}

export class ConfigStreams {
  readonly #limits: ConfigHttpLimits
  readonly #refuse: () => void
  readonly #readers = new Set<Reader>()
  readonly #longPolls = new Set<() => void>()
  /** Encoded events are cached, because most readers of a prefix get the same ones. */
  readonly #texts = new Map<string, Buffer>()
  #textBytes = 0
  readonly #timer: NodeJS.Timeout

  /** `refuse` throws if readers should use another node. */
  constructor(limits: ConfigHttpLimits, refuse: () => void) {
    this.#limits = limits
    this.#refuse = refuse
    this.#timer = setInterval(() => {
      void this.#sendKeepAlives()
    }, limits.keepAliveMs).unref()
  }

  get size(): number {
    return this.#readers.size + this.#longPolls.size
  }

  /** Throws BUSY. */
  refuseWhenFull(): void {
    if (this.size < this.#limits.readersMax) return
    const message = `Too many readers: the limit is ${this.#limits.readersMax} open streams and waiting requests. Try again later.`
    throw new CountersignError('BUSY', message)
  }

  /** Takes over a response. `begin` writes its headers, and is not called if opening the watch throws. */
  add(
    response: ServerResponse,
    wanted: ConfigRequest,
    after: StreamPosition,
    begin: () => void,
  ): void {
    const reader: Reader = { response, wanted, at: after, watch: null, stuckSinceMs: null }
    this.#follow(reader)
    begin()
    this.#readers.add(reader)
    response.on('drain', () => {
      reader.stuckSinceMs = null
      if (reader.watch === null) this.#followAgain(reader)
    })
    response.on('error', () => response.destroy())
    response.once('close', () => {
      this.#readers.delete(reader)
      closeWatch(reader)
    })
  }

  /**
   * Waits for a change under the prefix. Resolves with false after the timeout. Throws if the watch cannot be opened.
   */
  async changed(
    selection: ConfigRequest,
    afterRevision: number,
    ms: number,
    gone: AbortSignal,
  ): Promise<boolean> {
    this.#refuse()
    this.refuseWhenFull()
    let end: (isChanged: boolean) => void = () => undefined
    const ended = new Promise<boolean>((resolve) => {
      end = resolve
    })
    const giveUp = (): void => {
      end(false)
    }
    const changed = (): void => {
      end(true)
    }
    const request = { ...requestOf(selection), afterRevision }
    const watch = selection.source.watch(request, changed, changed)
    const timer = setTimeout(giveUp, ms)
    gone.addEventListener('abort', giveUp, { once: true })
    this.#longPolls.add(giveUp)
    try {
      return await ended
    } finally {
      this.#longPolls.delete(giveUp)
      gone.removeEventListener('abort', giveUp)
      clearTimeout(timer)
      watch.close()
    }
  }

  close(): void {
    clearInterval(this.#timer)
    this.endAll()
  }

  endAll(): void {
    for (const end of this.#longPolls) end()
    for (const { response } of this.#readers) response.end()
  }

  #follow(reader: Reader): void {
    const { wanted, at: start } = reader
    let known = start.taken
    const afterRevision = Math.max(0, start.revision - 1)
    const request = { ...requestOf(wanted), afterRevision }
    const take = (batch: WatchBatch): void => {
      if (batch.revision === start.revision && known > 0) known -= 1
      else this.#take(reader, batch)
    }
    reader.watch = wanted.source.watch(request, take, () => {
      // The client reconnects, and its identity is checked again.
      reader.response.end()
    })
  }

  #followAgain(reader: Reader): void {
    try {
      this.#follow(reader)
    } catch {
      // The client reconnects, and gets the error then.
      reader.response.destroy()
    }
  }

  #take(reader: Reader, batch: WatchBatch): void {
    // A batch that is dropped here is delivered again by the next watch.
    if (reader.stuckSinceMs !== null) return
    const { revision } = batch
    const { at } = reader
    reader.at = { revision, taken: revision === at.revision ? at.taken + 1 : 1 }
    write(reader, this.#textOf(reader, batch))
  }

  #textOf({ at }: Reader, batch: WatchBatch): Buffer {
    const id = idOf(at)
    // The key includes the paths and layouts, because readers may see different parts of a change and access can change.
    const seen = batch.written.map(({ path, content }) =>
      isLayoutPath(path)
        ? `${path} ${createHash('sha256').update(JSON.stringify(content)).digest('hex')}`
        : path,
    )
    const name = [id, batch.changeId, ...seen].join(' ')
    const known = this.#texts.get(name)
    if (known !== undefined) return known
    const data = JSON.stringify(shownBatch(batch))
    const text = Buffer.from(frameEvent({ event: 'change', id, data }))
    this.#texts.set(name, text)
    this.#textBytes += text.length
    for (const [oldest, { length }] of this.#texts) {
      if (this.#texts.size <= eventTextsMax && this.#textBytes <= eventTextBytesMax) break
      this.#texts.delete(oldest)
      this.#textBytes -= length
    }
    return text
  }

  /** Sends each reader its current position as a keep-alive, and disconnects stalled readers. */
  async #sendKeepAlives(): Promise<void> {
    try {
      this.#refuse()
    } catch {
      // The clients reconnect, and then learn which node to use.
      this.endAll()
      return
    }
    const nowMs = performance.now()
    for (const reader of [...this.#readers]) {
      if (timeSlices.isSpent()) await timeSlices.next()
      const { response, stuckSinceMs, watch } = reader
      if (!this.#readers.has(reader) || response.writableEnded) continue
      if (stuckSinceMs !== null) {
        if (nowMs - stuckSinceMs > this.#limits.stuckAfterMs) response.destroy()
        continue
      }
      if (reader.wanted.source.whyWatchEnds(requestOf(reader.wanted)) !== null) {
        response.end()
        continue
      }
      const delivered = watch?.delivered() ?? 0
      if (delivered >= reader.at.revision) reader.at = { revision: delivered, taken: Infinity }
      write(reader, frameEvent(positionEvent(reader.at)))
    }
  }
}

function requestOf({
  source: _port,
  identity: _identity,
  ...request
}: ConfigRequest): Omit<WatchRequest, 'afterRevision'> {
  return request
}

function write(reader: Reader, text: Buffer | string): void {
  timeSlices.isSpent(text.length)
  if (reader.response.write(text)) return
  reader.stuckSinceMs = performance.now()
  closeWatch(reader)
}

function closeWatch(reader: Reader): void {
  reader.watch?.close()
  reader.watch = null
}

/**
 * A keep-alive whose id is the position at which the reader can resume. It has data because some clients ignore the id
 * of an event without data. The data looks like an empty change, for clients that ignore event names.
 */
export function positionEvent(at: StreamPosition): StreamEvent {
  const data = JSON.stringify({ revision: at.revision, written: [] })
  return { event: 'position', id: idOf(at), data }
}

/** The id `12` means after all of revision 12, and `12.1` means after its first activation. */
function idOf({ revision, taken }: StreamPosition): string {
  return taken === Infinity ? String(revision) : `${revision}.${taken}`
}

/** Returns null if the text is not an event id. */
export function parseEventId(id: string): StreamPosition | null {
  const [, revision, taken] = /^(\d{1,15})(?:\.(\d{1,6}))?$/.exec(id) ?? []
  if (revision === undefined) return null
  return { revision: Number(revision), taken: taken === undefined ? Infinity : Number(taken) }
}

type Content = WrittenPath['content']

/** Returns `{path, revision, value}`, or the same with `sealed` or `deleted` instead of `value`. */
export function shownEntry({
  path,
  modRevision: revision,
  content,
}: Pick<WrittenPath, 'path' | 'modRevision' | 'content'>): JsonObject {
  return { path, revision, ...shownContent(content) }
}

function shownBatch({ revision, at, changeId, written }: WatchBatch): JsonObject {
  return { revision, at, changeId, written: written.map(shownEntry) }
}

function shownContent(content: Content): JsonObject {
  switch (content.kind) {
    case 'value':
    case 'detached':
      return { value: content.value }
    case 'sealed':
      return { sealed: sealedOf(content) }
    case 'deleted':
      return { deleted: true }
  }
}

/** Returns the response body and media type of a single value. */
export function bodyOf({ content }: EntryView): { readonly type: string; readonly json: Json } {
  return content.kind === 'sealed'
    ? { type: 'application/vnd.countersign.sealed+json', json: sealedOf(content) }
    : { type: 'application/json', json: content.value }
}

function sealedOf({
  ciphertext,
  keyReference,
}: Extract<Content, { readonly kind: 'sealed' }>): JsonObject {
  return { ciphertext, keyReference }
}

/** Returns the ETag of a list. It changes when a path is added, removed or written. */
export function tagOf(entries: readonly Pick<EntryView, 'path' | 'modRevision'>[]): string {
  const hash = createHash('sha256')
  for (const { path, modRevision } of entries) hash.update(`${path} ${modRevision}\n`)
  return hash.digest('hex').slice(0, 32)
}
