/** Says whether a sealed value holds a given secret. Only somebody who has sealed or opened that value gets an answer. */
import { ignoreFailure } from '../../../base/failures.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import { openSealedJson, type SealedContent, type SealTarget } from '../../../client/api/index.js'
import { sealWithKey } from '../../../client/api/internal.js'
import type { LocalState } from '../compare/local-state.js'
import { sealedBytes } from '../../../domain/secrets/index.js'
import { matchesTag, withTag } from './secret-tags.js'

interface SecretKeys {
  /** The text of the identity files that the user has named. */
  readonly identity?: string | undefined
  /** It is called at most once, and only if needed, because it may ask for a passphrase. */
  readonly tagKey?: () => Promise<Uint8Array | undefined>
}

export const secretText = (value: Json): string =>
  typeof value === 'string' ? value : canonicalText(value)

export function differsInLength({ ciphertext }: SealedContent, value: Json): boolean {
  const bytes = sealedBytes(ciphertext)
  return bytes !== undefined && bytes !== Buffer.byteLength(secretText(value))
}

export type SecretComparer = Pick<KnownSecrets, 'holds'>

export class KnownSecrets {
  readonly #state: LocalState
  readonly #keys: SecretKeys
  #tagKey: Promise<Uint8Array | undefined> | undefined

  constructor(state: LocalState, keys: SecretKeys = {}) {
    this.#state = state
    this.#keys = keys
  }

  /** Returns undefined if it cannot be known here. */
  async holds(path: string, sealed: SealedContent, value: Json): Promise<boolean | undefined> {
    const { ciphertext } = sealed
    const text = secretText(value)
    if (differsInLength(sealed, value)) return false
    const noted = await this.#state.read(['sealed', ciphertext])
    if (noted !== undefined) return noted === this.#state.fingerprint(ciphertext, text)
    const opened = await this.open(path, sealed)
    if (opened !== undefined) return secretText(opened) === text
    const tagKey = await this.#readTagKey()
    return tagKey && matchesTag(ciphertext, text, tagKey)
  }

  /** Returns undefined if no identity opens it, or if it is binary. */
  async open(path: string, sealed: SealedContent): Promise<Json | undefined> {
    const { identity } = this.#keys
    if (identity === undefined) return undefined
    return openSealedJson(path, sealed, identity).catch(ignoreFailure)
  }

  async seal(path: string, value: Json, targets: readonly SealTarget[]): Promise<SealedContent> {
    const sealed = await sealWithKey(path, value, targets)
    const tagKey = await this.#readTagKey()
    const ciphertext = tagKey ? withTag(sealed, secretText(value), tagKey) : sealed.ciphertext
    return { ciphertext, keyReference: sealed.keyReference }
  }

  /** Call it only for a secret that is in a file of this user anyway. */
  async remember({ ciphertext }: SealedContent, value: Json): Promise<void> {
    const fingerprint = this.#state.fingerprint(ciphertext, secretText(value))
    await this.#state.write(['sealed', ciphertext], fingerprint)
  }

  /** Says whether a file of this user has had the secret. */
  async remembers({ ciphertext }: SealedContent): Promise<boolean> {
    return (await this.#state.read(['sealed', ciphertext])) !== undefined
  }

  async #readTagKey(): Promise<Uint8Array | undefined> {
    return (this.#tagKey ??= this.#keys.tagKey?.())
  }
}
