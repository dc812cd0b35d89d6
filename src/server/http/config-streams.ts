/**
 * Readers that stay: Server-Sent Events, and requests that wait for a change. What a reader has not taken
 * is never kept for it: its watch is let go while its socket is full, and taken up again behind the last
 * event that went out. So nothing is left out, and a slow reader costs no more than what its socket holds.
 */
import { createHash } from 'node:crypto'
import type { ServerResponse } from 'node:http'
import { CountersignError } from '../../base/errors.js'
import { turns } from '../../base/turns.js'
import type { WatchBatch, WatchRequest, WatchSubscription } from '../../node/ports/index.js'
import type { Json, JsonObject } from '../../signing/index.js'
import type { EntryView, WrittenPath } from '../../state-machine/index.js'
import type { ReaderPort } from '../access/index.js'
import { eventTextBytesMax, eventTextsMax, type ConfigHttpLimits } from './limits.js'

/** Everything before `revision`, and so many of its own activations: one entry may have several. */
export interface Place {
  readonly revision: number
  readonly taken: number
}

export interface Wanted extends Omit<WatchRequest, 'afterRevision'> {
  /** As this reader has it. */
  readonly source: ReaderPort
}

interface Reader {
  readonly response: ServerResponse
  readonly wanted: Wanted
  at: Place
  watch: WatchSubscription | null
  /** Null while it takes what it is given. */
  stuckSinceMs: number | null
}

export class ConfigStreams {
  readonly #limits: ConfigHttpLimits
  readonly #refuse: () => void
  readonly #readers = new Set<Reader>()
  readonly #endings = new Set<() => void>()
  /** Most readers of a prefix get the same. */
  readonly #texts = new Map<string, Buffer>()
  #textBytes = 0
  readonly #timer: NodeJS.Timeout

  /** `refuse` throws when readers should ask another node. */
  constructor(limits: ConfigHttpLimits, refuse: () => void) {
    this.#limits = limits
    this.#refuse = refuse
    this.#timer = setInterval(() => {
      void this.#look()
    }, limits.signOfLifeMs).unref()
  }

  get size(): number {
    return this.#readers.size + this.#endings.size
  }

  /** Throws BUSY. */
  refuseWhenFull(): void {
    if (this.size < this.#limits.readersMax) return
    const message = `Too many readers: the limit is ${this.#limits.readersMax} open streams and waiting requests. Try again later.`
    throw new CountersignError('BUSY', message)
  }

  /** Takes over an answer whose head is written; throws what the watch throws, and then has not. */
  add(response: ServerResponse, wanted: Wanted, after: Place, begin: () => void): void {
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
      letGo(reader)
    })
  }

  /** False when nothing under the prefix has changed in that time. Throws what the watch throws. */
  async changed(
    wanted: Wanted,
    afterRevision: number,
    ms: number,
    gone: AbortSignal,
  ): Promise<boolean> {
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
    const request = { ...requestOf(wanted), afterRevision }
    const watch = wanted.source.watch(request, changed, changed)
    const timer = setTimeout(giveUp, ms)
    gone.addEventListener('abort', giveUp, { once: true })
    this.#endings.add(giveUp)
    try {
      return await ended
    } finally {
      this.#endings.delete(giveUp)
      gone.removeEventListener('abort', giveUp)
      clearTimeout(timer)
      watch.close()
    }
  }

  close(): void {
    clearInterval(this.#timer)
    this.#endAll()
  }

  #endAll(): void {
    for (const end of this.#endings) end()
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
    // What is left here comes again with the next watch.
    if (reader.stuckSinceMs !== null) return
    const { revision } = batch
    const { at } = reader
    reader.at = { revision, taken: revision === at.revision ? at.taken + 1 : 1 }
    give(reader, this.#textOf(reader, batch))
  }

  #textOf({ at }: Reader, batch: WatchBatch): Buffer {
    const id = idOf(at)
    // Not everybody gets all of a change, and what is open today may be closed tomorrow.
    const name = [id, batch.changeId, ...batch.written.map(({ path }) => path)].join(' ')
    const known = this.#texts.get(name)
    if (known !== undefined) return known
    const data = JSON.stringify(shownBatch(batch))
    const text = Buffer.from(`event: change\nid: ${id}\ndata: ${data}\n\n`)
    this.#texts.set(name, text)
    this.#textBytes += text.length
    for (const [oldest, { length }] of this.#texts) {
      if (this.#texts.size <= eventTextsMax && this.#textBytes <= eventTextBytesMax) break
      this.#texts.delete(oldest)
      this.#textBytes -= length
    }
    return text
  }

  /** Moves where the reader will resume. */
  async #look(): Promise<void> {
    try {
      this.#refuse()
    } catch {
      // The clients reconnect, and learn then where to ask.
      this.#endAll()
      return
    }
    const nowMs = performance.now()
    for (const reader of [...this.#readers]) {
      if (turns.isSpent()) await turns.next()
      const { response, stuckSinceMs, watch } = reader
      if (!this.#readers.has(reader) || response.writableEnded) continue
      if (stuckSinceMs !== null) {
        if (nowMs - stuckSinceMs > this.#limits.stuckAfterMs) response.destroy()
        continue
      }
      const delivered = watch?.delivered() ?? 0
      if (delivered >= reader.at.revision) reader.at = { revision: delivered, taken: Infinity }
      give(reader, positionEvent(reader.at))
    }
  }
}

function requestOf({ source: _port, ...request }: Wanted): Omit<WatchRequest, 'afterRevision'> {
  return request
}

function give(reader: Reader, text: Buffer | string): void {
  turns.isSpent(text.length)
  if (reader.response.write(text)) return
  reader.stuckSinceMs = performance.now()
  letGo(reader)
}

function letGo(reader: Reader): void {
  reader.watch?.close()
  reader.watch = null
}

/**
 * A sign of life, and what the reader sends when it comes back. It has data because some clients forget the id of
 * an event without; and that of a change which wrote nothing, for those that look at no names of events.
 */
export function positionEvent(at: Place): string {
  const data = JSON.stringify({ revision: at.revision, written: [] })
  return `event: position\nid: ${idOf(at)}\ndata: ${data}\n\n`
}

/** `12`: all of revision 12. `12.1`: its first activation. */
function idOf({ revision, taken }: Place): string {
  return taken === Infinity ? String(revision) : `${revision}.${taken}`
}

/** Null if it is not an event id. */
export function placeIn(id: string): Place | null {
  const [, revision, taken] = /^(\d{1,15})(?:\.(\d{1,6}))?$/.exec(id) ?? []
  if (revision === undefined) return null
  return { revision: Number(revision), taken: taken === undefined ? Infinity : Number(taken) }
}

type Content = WrittenPath['content']

/** `{path, revision, value}`; or `sealed` or `deleted` instead of `value`. */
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

/** The body of a single value, and what kind of thing it is. */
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

/** Of a list: the same as long as it has the same paths, each as it was last written. */
export function tagOf(entries: readonly Pick<EntryView, 'path' | 'modRevision'>[]): string {
  const hash = createHash('sha256')
  for (const { path, modRevision } of entries) hash.update(`${path} ${modRevision}\n`)
  return hash.digest('hex').slice(0, 32)
}
