/**
 * What imports remember on the user's machine (docs/reference/file-formats.md#what-an-import-remembers). It holds no value, only
 * fingerprints under a random key that never leaves the folder. All of it may be lost: commands then ask or warn more.
 */
import { createHmac, createSecretKey, randomBytes, type KeyObject } from 'node:crypto'
import { link, mkdir, readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import { writeFileSynced } from '../../../base/durable-files.js'
import { messageOf, systemCodeOf } from '../../../base/errors.js'
import { replaceFile } from '../../../base/replace-file.js'

const keyBytes = 32

export class LocalState {
  readonly #folder: string | undefined
  readonly #key: KeyObject
  readonly #onFailure: (why: string) => void
  readonly #isReadOnly: boolean
  /** The records as they were last read or written, by file name. */
  readonly #texts = new Map<string, string>()

  private constructor(
    folder: string | undefined,
    key: Uint8Array,
    onFailure: (why: string) => void,
    isReadOnly: boolean,
  ) {
    this.#folder = folder
    this.#key = createSecretKey(key)
    this.#onFailure = onFailure
    this.#isReadOnly = isReadOnly
  }

  /** Without a usable folder, or if it is read-only, what is written lasts as long as this object. */
  static async open(
    folder: string | undefined,
    onFailure: (why: string) => void = () => undefined,
    isReadOnly = false,
  ): Promise<LocalState> {
    try {
      const key = folder === undefined ? undefined : await (isReadOnly ? readKey : openKey)(folder)
      if (key !== undefined) return new LocalState(folder, key, onFailure, isReadOnly)
    } catch (thrown) {
      onFailure(messageOf(thrown))
    }
    return new LocalState(undefined, randomBytes(keyBytes), onFailure, isReadOnly)
  }

  fingerprint(...parts: readonly string[]): string {
    return createHmac('sha256', this.#key).update(JSON.stringify(parts)).digest('hex').slice(0, 32)
  }

  /** Returns undefined for a record that is missing or damaged. */
  async read(name: readonly string[]): Promise<unknown> {
    const file = this.#fileOf(name)
    try {
      if (this.#folder !== undefined && !this.#texts.has(file))
        this.#texts.set(file, await readFile(path.join(this.#folder, file), 'utf8'))
      const [check, text = ''] = this.#texts.get(file)?.split('\n') ?? []
      return check === this.fingerprint(file, text) ? JSON.parse(text) : undefined
    } catch {
      return undefined
    }
  }

  async write(name: readonly string[], record: unknown): Promise<void> {
    const file = this.#fileOf(name)
    const json = JSON.stringify(record)
    const text = `${this.fingerprint(file, json)}\n${json}\n`
    if (this.#texts.get(file) === text) return
    this.#texts.set(file, text)
    if (this.#folder === undefined || this.#isReadOnly) return
    const target = path.join(this.#folder, file)
    try {
      await replaceFile(target, text, 0o600)
    } catch (thrown) {
      this.#onFailure(messageOf(thrown))
      // An outdated record would mislead, and a missing one does not.
      await rm(target, { force: true }).catch(() => undefined)
    }
  }

  #fileOf(name: readonly string[]): string {
    return `${name[0] ?? ''}-${this.fingerprint(JSON.stringify(name))}`
  }
}

async function readKey(folder: string): Promise<Uint8Array | undefined> {
  const found = await readFile(path.join(folder, 'key')).catch((thrown: unknown) => {
    if (systemCodeOf(thrown) !== 'ENOENT') throw thrown
  })
  return found?.length === keyBytes ? found : undefined
}

/** The key is linked into place, so that two first commands agree on one and neither reads half of it. */
async function openKey(folder: string): Promise<Uint8Array> {
  const file = path.join(folder, 'key')
  const found = await readFile(file).catch(() => undefined)
  if (found?.length === keyBytes) return found
  await mkdir(folder, { recursive: true, mode: 0o700 })
  if (found !== undefined) await rm(file, { force: true })
  const draft = `${file}-${randomBytes(8).toString('hex')}`
  await writeFileSynced(draft, randomBytes(keyBytes), 0o600)
  try {
    await link(draft, file)
  } catch (thrown) {
    if (systemCodeOf(thrown) !== 'EEXIST') throw thrown
  } finally {
    await rm(draft)
  }
  return readFile(file)
}
