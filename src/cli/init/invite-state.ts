/**
 * What `init --invite` keeps until everybody has their files, so that a second run continues
 * with the same invitation, answers and key.
 */
import { existsSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import { systemCodeOf } from '../../base/errors.js'
import { foundingFolder } from '../../base/durable-files.js'
import { ignoreFile, makeSecretFolder } from '../../base/out-of-git.js'
import { readFailure } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'
import {
  jsonText,
  type FounderKeys,
  type ListenerIdentity,
} from '../../tasks/provisioning/index.js'
import type { RuleSettings } from './settings.js'

export interface InviteProgress {
  readonly founder: string
  /** The founder's key, by which a second run recognises the cluster that the first one created. */
  readonly keyId: string
  readonly rules: RuleSettings
  readonly identity: ListenerIdentity
  readonly port: number
  /** Wall time. A second run does not extend it, because the invitation may have been stolen. */
  readonly endsAt: number
  readonly arrivals: readonly FounderKeys[]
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
    const beside = `${directory}.founding`
    // A cluster folder that is there from the start may be a volume, and the only place that can be written.
    const isInside = existsSync(directory) && !existsSync(beside)
    this.folder = isInside ? path.join(directory, foundingFolder) : beside
    this.#file = path.join(this.folder, 'progress.json')
  }

  keyFileOf(person: string): string {
    return path.join(this.folder, `${person}.key.pem`)
  }

  async read(): Promise<InviteProgress | undefined> {
    try {
      return JSON.parse(await readFile(this.#file, 'utf8')) as InviteProgress
    } catch (thrown) {
      if (systemCodeOf(thrown) === 'ENOENT') return undefined
      throw readFailure(this.#file, thrown)
    }
  }

  /** Writes one after the other, because joiners arrive at the same time. */
  save(progress: InviteProgress): Promise<void> {
    return this.#enqueue(async () => {
      await makeSecretFolder(this.folder)
      await replaceFile(this.#file, jsonText(progress), 0o600)
    })
  }

  /** Ends the invitation. A key that is still in the folder is kept. */
  forget(): Promise<void> {
    return this.#enqueue(async () => {
      await rm(this.#file, { force: true })
      const left = await readdir(this.folder).catch(() => undefined)
      if (left?.every((name) => name === ignoreFile)) await rm(this.folder, { recursive: true })
    })
  }

  #enqueue(write: () => Promise<void>): Promise<void> {
    return (this.#saved = this.#saved.then(write, write))
  }
}
