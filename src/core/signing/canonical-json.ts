/**
 * Strict canonical JSON: RFC 8785 over the I-JSON subset (RFC 7493). Signatures cover exactly these bytes, so
 * non-canonical input is rejected and never repaired.
 *
 * Decoding parses, encodes again and compares. JSON.parse alone keeps the last of two duplicate names, rounds
 * 9007199254740993, and reads `-0` as -0 and `1e400` as Infinity. The comparison catches all of these.
 */
import { CountersignError, refusal, type Refusal } from '../../base/errors.js'
import { decodeUtf8 } from './base64.js'
import { stringifySorted, writeCanonical } from './canonical-writer.js'
import type { Json } from './json.js'

/** Nesting of a configuration value. Exceeded: `VALUE_NOT_CANONICAL`. See docs/reference/limits.md#json. */
export const valueDepthMax = 32

/** Nesting of a signed body, which contains such values. It bounds the recursion. Exceeded: `VALUE_NOT_CANONICAL`. */
export const documentDepthMax = 64

interface CanonicalOptions {
  /** Default: {@link documentDepthMax}. */
  readonly depthMax?: number
}

type Decoded =
  | { readonly kind: 'ok'; readonly value: Json }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

const decoder = new TextDecoder()

/** Returns a value's canonical text. Throws VALUE_NOT_CANONICAL if the value is not I-JSON. */
export function canonicalText(value: Json, options: CanonicalOptions = {}): string {
  const { depthMax = documentDepthMax } = options
  return stringifySorted(value, depthMax) ?? decoder.decode(writeCanonical(value, depthMax))
}

export function encodeCanonical(value: Json, options: CanonicalOptions = {}): Uint8Array {
  return writeCanonical(value, options.depthMax ?? documentDepthMax).slice()
}

/** Fails with NON_CANONICAL if encoding again gives other bytes, and with VALUE_NOT_CANONICAL outside I-JSON. */
export function decodeCanonical(bytes: Uint8Array, options: CanonicalOptions = {}): Decoded {
  return parseCanonical(decodeUtf8(bytes) ?? '', options)
}

/** {@link decodeCanonical} for bytes that are decoded as UTF-8 already. */
export function parseCanonical(text: string, options: CanonicalOptions = {}): Decoded {
  const value = parse(text)
  if (value === undefined) return refused('NON_CANONICAL', 'the bytes are not JSON in UTF-8')
  try {
    if (canonicalText(value, options) === text) return { kind: 'ok', value }
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    return { kind: 'refused', refusal: refusal(thrown.code, thrown.message) }
  }
  return refused('NON_CANONICAL', 'encoding the value again gives other bytes (RFC 8785)')
}

/** Returns the nesting depth of arrays and objects, which is 0 for a scalar. */
export function measureDepth(value: Json): number {
  if (typeof value !== 'object' || value === null) return 0
  let deepest = 0
  for (const inner of Object.values(value)) deepest = Math.max(deepest, measureDepth(inner))
  return deepest + 1
}

function parse(text: string): Json | undefined {
  try {
    return JSON.parse(text) as Json
  } catch {
    return undefined
  }
}

function refused(code: 'NON_CANONICAL', message: string): Decoded {
  return { kind: 'refused', refusal: refusal(code, message) }
}
