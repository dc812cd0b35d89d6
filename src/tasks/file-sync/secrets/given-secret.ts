/** Turns what a person types, pastes or has in a file into the secret that a service gets, for the terminal and the page alike. */
import { isSealedJson, type Path } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { decodeText, withoutLastBreak } from '../../../base/text.js'
import { readTypedJson, sealJson, sealValue } from '../../../client/api/in-browser.js'
import type { SealedContent, SealTarget } from '../../../client/api/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { WrittenContent } from '../../../domain/differences/index.js'
import { sealedBytes } from '../../../domain/secrets/index.js'

/** A ciphertext shows only that it holds JSON, and how long that is. */
export type SecretType =
  | 'a list'
  | 'a mapping'
  | 'a list or a mapping'
  | 'a number, a list or a mapping'

/** No number has a longer text in JSON. */
const numberBytesMax = 25

/** Returns undefined for a value that a text may replace. */
export function secretTypeOf(content: WrittenContent | undefined): SecretType | undefined {
  if (content?.kind !== 'sealed')
    return content !== undefined && 'value' in content ? structureOf(content.value) : undefined
  if (!isSealedJson(content.ciphertext)) return undefined
  const mayBeNumber = (sealedBytes(content.ciphertext) ?? Infinity) <= numberBytesMax
  return mayBeNumber ? 'a number, a list or a mapping' : 'a list or a mapping'
}

function structureOf(value: Json): SecretType | undefined {
  if (Array.isArray(value)) return 'a list'
  return typeof value === 'object' && value !== null ? 'a mapping' : undefined
}

/**
 * Returns the secret, which keeps the type of the value that it replaces. Only a binary one, such as a key, stays bytes.
 * Throws INPUT_INVALID, and never quotes the secret.
 */
export function readGivenSecret(
  path: Path,
  given: Uint8Array | string,
  type?: SecretType,
): Json | Uint8Array {
  const text = textIn(typeof given === 'string' ? new TextEncoder().encode(given) : given)
  if (type === undefined) return text ?? given
  const read = readTypedJson(text ?? '')
  if (read.kind === 'ok' && fits(type, read.value)) return read.value
  throw badInput(
    `${path} is ${type}, and the new secret is not that in JSON.`,
    'Give the whole value as JSON, or import its settings file. If it is to become a text, put it in double quotes.',
  )
}

/** Drops the line break that Enter, `echo` or an editor adds. Returns undefined for binary data. */
function textIn(bytes: Uint8Array): string | undefined {
  const decoded = decodeText(bytes)
  if (decoded.kind === 'refused') return undefined
  // Random bytes can begin like a UTF-16 byte order mark. Real text also contains a printable ASCII character or a
  // newline.
  const isLikeUtf16 = (bytes[0] ?? 0) >= 0xfe
  if (isLikeUtf16 && !/[\n\x20-\x7e]/.test(decoded.text)) return undefined
  return withoutLastBreak(decoded.text)
}

export function sealGivenSecret(
  path: Path,
  secret: Json | Uint8Array,
  targets: readonly SealTarget[],
): Promise<SealedContent> {
  return secret instanceof Uint8Array
    ? sealValue(path, secret, targets)
    : sealJson(path, secret, targets)
}

/** Double quotes are how an author says that a text is meant. */
function fits(type: SecretType, value: Json): boolean {
  if (typeof value === 'string' || type === 'a number, a list or a mapping') return true
  const given = structureOf(value)
  return type === 'a list or a mapping' ? given !== undefined : given === type
}
