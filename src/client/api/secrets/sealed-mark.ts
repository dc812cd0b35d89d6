/**
 * Readers hold a sealed value as `{ ciphertext, keyReference }`, and a plain value can look the same. Opening that one
 * would deliver content that was never rated as unseen. So what was signed as sealed is noted here, beside the values.
 */
import { isLayoutPath } from '../../../core/approval/index.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'

interface Sealed {
  readonly ciphertext: string
  readonly keyReference: string
}

/** `assumed` is for a value from the cache of an older build, which does not say how it was signed. */
type Signed = 'sealed' | 'plain' | 'assumed'

const signedAs = new WeakMap<object, Signed>()

export function markSealed({ ciphertext, keyReference }: Sealed): Json {
  const value = { ciphertext, keyReference }
  signedAs.set(value, 'sealed')
  return value
}

export const howSigned = (value: Json): Signed =>
  (isObject(value) ? signedAs.get(value) : undefined) ?? 'plain'

export function noteSigned(value: Json, signed: Signed): void {
  if (looksSealed(value)) signedAs.set(value, signed)
}

export const sealedIn = (value: Json): Sealed | null =>
  looksSealed(value) && howSigned(value) !== 'plain' ? value : null

/** A sealed layout stays closed, and so is ignored: its approvers could not see what it does to other settings. */
export const sealedSetting = (path: string, value: Json): Sealed | null =>
  isLayoutPath(path) ? null : sealedIn(value)

function looksSealed(value: Json): value is Json & Sealed {
  return (
    isObject(value) &&
    typeof value['ciphertext'] === 'string' &&
    typeof value['keyReference'] === 'string'
  )
}

/** What a cache stores beside its values: how those that look sealed were signed, by their positions. */
export type SignedNotes = Readonly<Record<number, Signed>>

export const signedNotesOf = (values: readonly Json[]): SignedNotes =>
  Object.fromEntries(
    values.flatMap((value, at) => (looksSealed(value) ? [[at, howSigned(value)]] : [])),
  )

export function restoreSignedNotes(values: readonly Json[], notes: SignedNotes | undefined): void {
  for (const [at, value] of values.entries()) noteSigned(value, notes?.[at] ?? 'assumed')
}
