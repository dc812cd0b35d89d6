/** A secret that is typed in, or read from a file, keeps the type of the value that it replaces. */
import { isSealedJson, type Path } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { readTypedJson } from '../../../client/api/in-browser.js'
import type { Json } from '../../../core/signing/index.js'
import type { WrittenContent } from '../../../domain/wording/review/index.js'
import { sealedBytes } from './secret-tags.js'

/** A ciphertext shows only that it holds JSON, and how long that is. */
export type SecretType =
  'a list' | 'a mapping' | 'a list or a mapping' | 'a number, a list or a mapping'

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

/** Returns undefined if the secret is not JSON of that type. Double quotes are how an author says that a text is meant. */
export function secretAs(type: SecretType, secret: string): Json | undefined {
  const read = readTypedJson(secret)
  return read.kind === 'ok' && fits(type, read.value) ? read.value : undefined
}

/** Throws INPUT_INVALID, and never quotes the secret. */
export function readSecretAs(type: SecretType, path: Path, secret: string): Json {
  const value = secretAs(type, secret)
  if (value !== undefined) return value
  throw badInput(
    `${path} is ${type}, and the new secret is not that in JSON.`,
    'Give the whole value as JSON, or import its settings file. If it is to become a text, put it in double quotes.',
  )
}

function fits(type: SecretType, value: Json): boolean {
  if (typeof value === 'string' || type === 'a number, a list or a mapping') return true
  const given = structureOf(value)
  return type === 'a list or a mapping' ? given !== undefined : given === type
}
