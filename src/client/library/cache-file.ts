/** The file from which a service starts when no node answers. */
import { mkdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { CountersignError, messageOf, systemCodeOf } from '../../base/errors.js'
import { tryParseJson } from '../../base/parse-json.js'
import { rangeOf } from '../../base/prefixes.js'
import { replaceWithDraft } from '../../base/replace-file.js'
import { sha256Hex } from '../../core/signing/index.js'
import type { Skip } from '../api/follow/index.js'
import { restoreSignedNotes, signedNotesOf, type SignedNotes } from '../api/secrets/sealed-mark.js'
import { narrowedTo, valuesIn, type StoredRecord } from '../replica/index.js'
import { cacheCharactersMax } from './limits.js'

export interface CachedValues extends StoredRecord {
  /** The newest revision that was received. It is above `revision` if the service does not run with it. */
  readonly received?: number
  /** When the values were last confirmed to be up to date (wall clock, in ms). */
  readonly confirmedAt: number
  /** The changes that the values lack. */
  readonly skipped?: readonly Skip[]
  /** True if they were kept for other prefixes, and so may lack some values. It is not stored. */
  readonly isInherited?: boolean
}

/** The facts by which a file is told from that of another cluster, service or replica. */
export interface CacheOwner {
  readonly service: readonly string[]
  readonly unit: readonly string[]
}

interface Stored extends CachedValues {
  readonly format: number
  /** A hash of the cluster, prefix and replica that may go on from these values. */
  readonly of: string
  /** A hash of the cluster, prefix and service. Release 0.3 did not write it. */
  readonly service?: string
  /** What was read, so that a restore can tell which paths were deleted. Release 0.6 did not write it. */
  readonly prefixes?: readonly string[]
  readonly signed?: SignedNotes
}

/**
 * The last values of a service on its disk, used at start when no node answers. The file is replaced atomically and
 * carries a hash of its content. Anyone who can write to the folder is trusted, as with the service's code.
 */
export class CacheFile {
  readonly #file: string
  readonly #prefixes: readonly string[]
  readonly #owner: CacheOwner
  readonly #of: string
  readonly #service: string
  #last: Promise<void> = Promise.resolve()
  /** The write that waits for the last one. A later call replaces its content. */
  #next: { kept: CachedValues; readonly done: Promise<void> } | undefined

  constructor(folder: string, prefixes: readonly string[], owner: CacheOwner) {
    const prefix = prefixes.toSorted().join(' ')
    this.#prefixes = prefixes
    this.#owner = owner
    this.#file = path.join(folder, `config-${hashOf(prefix).slice(0, 12)}.json`)
    this.#of = hashOf(JSON.stringify([prefix, ...owner.unit]))
    this.#service = hashOf(JSON.stringify([prefix, ...owner.service]))
  }

  /** Each set of prefixes has its own file. Until the service has run with these, its last values are in an earlier one. */
  async readForStart(
    readBefore: readonly (readonly string[])[] = [],
  ): Promise<CachedValues | null> {
    const [ownPrefix = '/'] = this.#prefixes
    const earlier = readBefore
      .filter((prefixes) => prefixes.includes(ownPrefix))
      .map((prefixes) => new CacheFile(path.dirname(this.#file), prefixes, this.#owner))
    let newest = await this.#read()
    // If the service has returned to these prefixes, their file may be from long ago.
    if (newest !== null && earlier.every((one) => one.#file !== this.#file)) return newest
    for (const file of earlier) {
      const found = await file.#read().catch(() => null)
      if (found === null || found.confirmedAt <= (newest?.confirmedAt ?? -1)) continue
      const record = narrowedTo(rangeOf(this.#prefixes), found, Date.now())
      if (record !== undefined)
        newest = {
          ...record,
          received: found.received ?? found.revision,
          confirmedAt: found.confirmedAt,
          isInherited: true,
        }
    }
    return newest
  }

  /** Returns null if the file is missing, damaged or belongs to another configuration. Throws CACHE_FAILED. */
  async #read(): Promise<CachedValues | null> {
    const text = await readFile(this.#file, 'utf8').catch((thrown: unknown) => {
      if (systemCodeOf(thrown) === 'ENOENT') return ''
      throw this.#failed('read', thrown)
    })
    const stored = recordInCache(text)
    if (stored === undefined) return null
    const { of, service, prefixes: _prefixes, ...values } = stored
    if (of !== this.#of && service !== this.#service) return null
    return { ...values, needsListing: of !== this.#of }
  }

  /** Resolves when the file is durable. Keeps a newer revision written by another process. Throws CACHE_FAILED. */
  write(kept: CachedValues): Promise<void> {
    if (this.#next !== undefined) {
      this.#next.kept = kept
      return this.#next.done
    }
    const done = this.#last.then(() => {
      const latest = this.#next?.kept ?? kept
      this.#next = undefined
      return this.#write(latest)
    })
    this.#next = { kept, done }
    this.#last = done.catch(() => undefined)
    return done
  }

  async #write(kept: CachedValues): Promise<void> {
    // A file that cannot be read is of no use, and is replaced.
    const found = await this.#read().catch(() => null)
    // The newer values of a replica that has gone may have been rolled back before they reached this one.
    const isCurrent = found?.needsListing === false || (found?.confirmedAt ?? 0) >= kept.confirmedAt
    if (isCurrent && newestIn(found) > newestIn(kept)) return
    const stored: Stored = {
      format: 1,
      of: kept.needsListing === true ? '' : this.#of,
      service: this.#service,
      prefixes: this.#prefixes,
      ...kept,
      signed: signedNotesOf(valuesIn(kept)),
    }
    const content = JSON.stringify(stored)
    if (content.length > cacheCharactersMax) {
      const message = `The configuration is too large for the cache ${this.#file}. The limit is ${cacheCharactersMax} characters.`
      throw new CountersignError('CACHE_FAILED', message)
    }
    const text = `${hashOf(content)}\n${content}`
    try {
      await mkdir(path.dirname(this.#file), { recursive: true })
      await replaceWithDraft(this.#file, (draft) => draft.writeFile(text), 0o600)
    } catch (thrown) {
      throw this.#failed('written', thrown)
    }
  }

  #failed(done: 'read' | 'written', thrown: unknown): CountersignError {
    const message = `${this.#file} cannot be ${done}: ${messageOf(thrown)}`
    return new CountersignError('CACHE_FAILED', message, { cause: thrown })
  }
}

export const isCacheFileName = (name: string): boolean => /^config-[0-9a-f]{12}\.json$/.test(name)

/** Returns undefined if the text is damaged, or is no cache. */
export function recordInCache(text: string): Omit<Stored, 'format' | 'signed'> | undefined {
  const end = text.indexOf('\n')
  const content = text.slice(end + 1)
  if (end < 0 || hashOf(content) !== text.slice(0, end)) return undefined
  const { format, signed, ...record } = (tryParseJson(content) ?? {}) as Stored
  if (format !== 1) return undefined
  restoreSignedNotes(valuesIn(record), signed)
  return record
}

const hashOf = (text: string): string => sha256Hex(Buffer.from(text))

const newestIn = (kept: CachedValues | null): number => kept?.received ?? kept?.revision ?? 0
