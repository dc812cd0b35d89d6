/**
 * What `init --invite` keeps beside the cluster folder until everybody has their files, so that a second run continues
 * with the same invitation, answers and key.
 */
import { mkdir, readFile, rm, rmdir } from 'node:fs/promises'
import path from 'node:path'
import { systemCodeOf } from '../../base/errors.js'
import { readFailure } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'
import { jsonText, type HandedIn, type ListenerIdentity } from '../../tasks/provisioning/index.js'
import type { Rules } from './settings.js'

export interface Progress {
  readonly founder: string
  /** The founder's key, by which a second run recognises the cluster that the first one created. */
  readonly keyId: string
  readonly rules: Rules
  readonly identity: ListenerIdentity
  readonly port: number
  /** Wall time. A second run does not extend it, because the invitation may have been stolen. */
  readonly endsAt: number
  readonly arrivals: readonly HandedIn[]
  /** Short codes that the founder has refused. */
  readonly removed: readonly string[]
  /** Short codes of the joiners that have their files. */
  readonly served: readonly string[]
}

export class InviteState {
  readonly folder: string
  readonly #file: string
  #saved: Promise<void> = Promise.resolve()

  constructor(directory: string) {
    this.folder = `${directory}.founding`
    this.#file = path.join(this.folder, 'progress.json')
  }

  keyFileOf(person: string): string {
    return path.join(this.folder, `${person}.key.pem`)
  }

  async read(): Promise<Progress | undefined> {
    try {
      return JSON.parse(await readFile(this.#file, 'utf8')) as Progress
    } catch (thrown) {
      if (systemCodeOf(thrown) === 'ENOENT') return undefined
      throw readFailure(this.#file, thrown)
    }
  }

  /** Writes one after the other, because joiners arrive at the same time. */
  save(progress: Progress): Promise<void> {
    return this.#enqueue(async () => {
      await mkdir(this.folder, { recursive: true, mode: 0o700 })
      await replaceFile(this.#file, jsonText(progress), 0o600)
    })
  }

  /** Ends the invitation. A key that is still in the folder is kept. */
  forget(): Promise<void> {
    return this.#enqueue(async () => {
      await rm(this.#file, { force: true })
      await rmdir(this.folder).catch(() => undefined)
    })
  }

  #enqueue(write: () => Promise<void>): Promise<void> {
    return (this.#saved = this.#saved.then(write, write))
  }
}
