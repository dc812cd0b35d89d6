/** Opens the sealed values of a reader. One that cannot be opened is noted, and fails only what reads it. */
import { readSealedFor, recipientMark } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { GuardedSecret, Secrets } from '../../../domain/formats/settings/deliver.js'
import type { Json } from '../../../core/signing/index.js'
import { sealedSetting } from './sealed-mark.js'
import { openSealedContent, recipientsIn, type SealedContent } from './sealing.js'

export interface OpenedValues {
  /** The values, with each opened secret in the place of its sealed value. */
  readonly values: ReadonlyMap<string, Json>
  readonly secrets: Secrets
}

interface OpenerOptions {
  /** The text of the identity file. */
  readonly identity: string | undefined
  /** The name of the service that reads, if it is known. */
  readonly service?: string | undefined
  /** Returns the reason not to try a value. It must give one if there is no identity. */
  readonly whyClosed: (path: string, sealed: SealedContent) => CountersignError | null
}

interface Outcome {
  readonly sealed: SealedContent
  readonly content: Json | Uint8Array | CountersignError
}

export class SecretOpener {
  readonly #options: OpenerOptions
  /** The latest outcome for each path, so that a change decrypts only what it has changed. */
  readonly #latest = new Map<string, Outcome>()

  constructor(options: OpenerOptions) {
    this.#options = options
  }

  async open(
    stored: Iterable<readonly [path: string, value: Json]>,
    isRead: (path: string) => boolean = () => true,
  ): Promise<OpenedValues> {
    const values = new Map(stored)
    const outcomes = new Map<string, Outcome>()
    for (const [path, value] of values) {
      const sealed = sealedSetting(path, value)
      if (sealed !== null && isRead(path)) outcomes.set(path, await this.#outcomeOf(path, sealed))
    }
    const opensSome = [...outcomes.values()].some(({ content }) => !(content instanceof Error))
    const secrets = new Map<string, GuardedSecret>()
    for (const [path, { sealed, content }] of outcomes) {
      if (content instanceof CountersignError) {
        const mayLackIdentity = await this.#mayLackIdentity(sealed, opensSome)
        secrets.set(path, { kind: 'closed', why: content, mayLackIdentity })
      } else if (content instanceof Uint8Array) {
        secrets.set(path, { kind: 'binary', bytes: content })
      } else {
        secrets.set(path, { kind: 'opened' })
        values.set(path, content)
      }
    }
    return { values, secrets }
  }

  async #outcomeOf(path: string, sealed: SealedContent): Promise<Outcome> {
    const { identity = '', whyClosed } = this.#options
    const closed = whyClosed(path, sealed)
    if (closed !== null) return { sealed, content: closed }
    const known = this.#latest.get(path)
    const { ciphertext, keyReference } = sealed
    if (known?.sealed.ciphertext === ciphertext && known.sealed.keyReference === keyReference)
      return known
    const content = await openSealedContent(path, sealed, identity).catch((thrown: unknown) => {
      if (thrown instanceof CountersignError) return thrown
      throw thrown
    })
    this.#latest.set(path, { sealed, content })
    return { sealed, content }
  }

  /** False if the value is clearly meant for others, or names this reader's key and still does not open. */
  async #mayLackIdentity(sealed: SealedContent, opensSome: boolean): Promise<boolean> {
    const { identity = '', service } = this.#options
    const sealedFor = readSealedFor(sealed) ?? []
    const marks = (await recipientsIn(identity)).map(recipientMark)
    if (sealedFor.some(({ mark }) => marks.includes(mark))) return false
    return sealedFor.some((one) => (service === undefined ? !opensSome : one.service === service))
  }
}
