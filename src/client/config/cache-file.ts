/** The file from which a service starts when no node answers. */
import { mkdir, open, readFile, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import { CountersignError, messageOf, systemCodeOf } from '../../base/errors.js'
import { sha256Hex } from '../../signing/index.js'
import { restoreSignedNotes, signedNotesOf, type SignedNotes } from '../held-sealed.js'
import { keptValuesIn, type KeptValues } from '../unit/index.js'
import { cacheCharactersMax } from './limits.js'

export interface CachedValues extends KeptValues {
  /** The newest revision that was received. It is above `revision` if the service does not run with it. */
  readonly received?: number
  /** When the values were last confirmed to be up to date (wall clock, in ms). */
  readonly confirmedAt: number
}

interface Stored extends CachedValues {
  readonly format: number
  /** A hash of the cluster, prefix and reader that the cache belongs to. */
  readonly of: string
  readonly signed?: SignedNotes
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
    const { signed, ...stored } = JSON.parse(content) as Stored
    if (stored.format !== 1 || stored.of !== this.#of) return null
    restoreSignedNotes(keptValuesIn(stored), signed)
    return stored
  }

  /** Resolves when the file is durable. Keeps a newer revision written by another process. Throws CACHE_FAILED. */
  write(kept: CachedValues): Promise<void> {
    const turn = this.#last.then(() => this.#write(kept))
    this.#last = turn.catch(() => undefined)
    return turn
  }

  async #write(kept: CachedValues): Promise<void> {
    if (newestIn(await this.read()) > newestIn(kept)) return
    const stored: Stored = {
      format: 1,
      of: this.#of,
      ...kept,
      signed: signedNotesOf(keptValuesIn(kept)),
    }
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

const newestIn = (kept: CachedValues | null): number => kept?.received ?? kept?.revision ?? 0
