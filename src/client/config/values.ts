/** The values under a prefix, and their cache file. Values only move forward: an older write is ignored. */
import { mkdir, open, readFile, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { beginningOf } from '../../approval/index.js'
import { CountersignError, messageOf, systemCodeOf } from '../../base/errors.js'
import { canonicalText, sha256Hex, type Json } from '../../signing/index.js'
import { valueOf, type WatchEvent } from '../index.js'
import { cacheCharactersMax } from './limits.js'

type Snapshot = Pick<Extract<WatchEvent, { readonly kind: 'snapshot' }>, 'revision' | 'entries'>
type Writes = Extract<WatchEvent, { readonly kind: 'batch' }>['written']

export interface VersionedValue {
  readonly value: Json
  /** The revision that wrote the value. */
  readonly revision: number
}

export interface ConfigChange {
  readonly revision: number
  readonly paths: readonly string[]
}

export class Values {
  readonly #held: Map<string, VersionedValue>
  #revision: number

  constructor(revision = 0, held: Iterable<readonly [string, VersionedValue]> = []) {
    this.#held = new Map(held)
    this.#revision = revision
  }

  /** The values include every write up to this revision. */
  get revision(): number {
    return this.#revision
  }

  get(path: string): VersionedValue | undefined {
    return this.#held.get(path)
  }

  [Symbol.iterator](): MapIterator<[string, VersionedValue]> {
    return this.#held.entries()
  }

  take(revision: number, written: Writes): ConfigChange {
    const paths = written
      .filter(({ path, modRevision }) => modRevision > (this.#held.get(path)?.revision ?? 0))
      .filter(({ path, modRevision, content }) => this.#put(path, modRevision, valueOf(content)))
      .map(({ path }) => path)
    this.#revision = Math.max(this.#revision, revision)
    return { revision: this.#revision, paths }
  }

  /**
   * Applies a full listing. A path missing from it counts as deleted, unless its value is newer than everything listed:
   * then the listing may be stale. After a restore of the cluster, any value may have been undone.
   */
  replace({ revision, entries }: Snapshot): ConfigChange {
    if (beginningOf(revision) > beginningOf(this.#revision)) {
      for (const [path, { value }] of this.#held) this.#held.set(path, { value, revision: 0 })
    }
    const listed = new Set(entries.map(({ path }) => path))
    const newest = entries.reduce((latest, { modRevision }) => Math.max(latest, modRevision), 0)
    const gone = [...this.#held].filter(
      ([path, held]) => !listed.has(path) && held.revision <= newest,
    )
    for (const [path] of gone) this.#held.delete(path)
    const { paths } = this.take(
      revision,
      entries.map((entry) => ({ ...entry, previousModRevision: 0 })),
    )
    return { revision: this.#revision, paths: [...gone.map(([path]) => path), ...paths] }
  }

  /** Sets or deletes a value, and reports whether it changed. */
  #put(path: string, revision: number, value: Json | undefined): boolean {
    const before = this.#held.get(path)
    if (value === undefined) return this.#held.delete(path)
    this.#held.set(path, { value, revision })
    return before === undefined || canonicalText(before.value) !== canonicalText(value)
  }
}

interface CachedValues {
  readonly revision: number
  /** When the values were last confirmed to be up to date (wall clock, in ms). */
  readonly confirmedAt: number
  readonly values: readonly (readonly [string, VersionedValue])[]
}

interface Stored extends CachedValues {
  readonly format: number
  /** A hash of the cluster, prefix and reader that the cache belongs to. */
  readonly of: string
}

/**
 * The last values of a service on its disk, used at start when no node answers. The file is replaced atomically and
 * carries a hash of its content. Anyone who can write to the folder is trusted, as with the service's code.
 */
export class CacheFile {
  readonly #file: string
  readonly #of: string
  #last: Promise<void> = Promise.resolve()

  constructor(folder: string, prefix: string, belongsTo: readonly string[]) {
    this.#file = path.join(folder, `config-${hashOf(prefix).slice(0, 12)}.json`)
    this.#of = hashOf(JSON.stringify([prefix, ...belongsTo]))
  }

  /** Returns null if the file is missing, damaged or belongs to another configuration. Throws CACHE_FAILED. */
  async read(): Promise<CachedValues | null> {
    const text = await readFile(this.#file, 'utf8').catch((thrown: unknown) => {
      if (systemCodeOf(thrown) === 'ENOENT') return ''
      throw this.#failed('read', thrown)
    })
    const end = text.indexOf('\n')
    const content = text.slice(end + 1)
    if (end < 0 || hashOf(content) !== text.slice(0, end)) return null
    const stored = JSON.parse(content) as Stored
    return stored.format === 1 && stored.of === this.#of ? stored : null
  }

  /** Resolves when the file is durable. Keeps a newer revision written by another process. Throws CACHE_FAILED. */
  write(kept: CachedValues): Promise<void> {
    const turn = this.#last.then(() => this.#write(kept))
    this.#last = turn.catch(() => undefined)
    return turn
  }

  async #write(kept: CachedValues): Promise<void> {
    if (((await this.read())?.revision ?? 0) > kept.revision) return
    const stored: Stored = { format: 1, of: this.#of, ...kept }
    const content = JSON.stringify(stored)
    if (content.length > cacheCharactersMax) {
      const message = `The configuration is too large for the cache ${this.#file}. The limit is ${cacheCharactersMax} characters.`
      throw new CountersignError('CACHE_FAILED', message)
    }
    const draft = `${this.#file}.${process.pid}`
    try {
      await mkdir(path.dirname(this.#file), { recursive: true })
      const handle = await open(draft, 'w', 0o600)
      try {
        await handle.writeFile(`${hashOf(content)}\n${content}`)
        await handle.sync()
      } finally {
        await handle.close()
      }
      await rename(draft, this.#file)
    } catch (thrown) {
      await rm(draft, { force: true }).catch(() => undefined)
      throw this.#failed('written', thrown)
    }
  }

  #failed(done: 'read' | 'written', thrown: unknown): CountersignError {
    const message = `${this.#file} cannot be ${done}: ${messageOf(thrown)}`
    return new CountersignError('CACHE_FAILED', message, { cause: thrown })
  }
}

const hashOf = (text: string): string => sha256Hex(Buffer.from(text))
