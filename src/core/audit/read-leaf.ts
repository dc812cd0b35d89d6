/** Reads the stored bytes of a leaf, for those who copy or replay the audit log. */
import { decodeCanonical } from '../signing/canonical-json.js'
import type { SignatureForms } from '../signing/envelope.js'
import { malformed, type Parsed } from '../signing/parsed.js'
import { checkLeafFields, type LeafFields } from './leaf.js'

/** Decodes a leaf strictly: only the canonical encoding, and no extra fields. */
export function decodeLeaf(bytes: Uint8Array, forms?: SignatureForms): Parsed<LeafFields> {
  const decoded = decodeCanonical(bytes)
  if (decoded.kind === 'refused')
    return malformed(`it is not canonical JSON: ${decoded.refusal.message}`)
  return checkLeafFields(decoded.value, forms)
}

const typesInReceipts: readonly string[] = ['activated', 'rolled_back', 'epoch_start', 'stood']

/** Reports whether a receipt may need this leaf. Such leaves are kept when old leaves are deleted. */
export function isInReceipts(bytes: Uint8Array): boolean {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (!typesInReceipts.some((type) => text.includes(`"type":"${type}"`))) return false
  const decoded = decodeLeaf(bytes)
  return decoded.kind === 'ok' && typesInReceipts.includes(decoded.value.type)
}

const mark = Buffer.from('"parts":["')

/** Returns the digests of the leaf's detached parts (data stored outside it). Empty for an invalid leaf. */
export function partsInLeaf(bytes: Uint8Array): readonly string[] {
  // Most leaves have no parts, and searching is cheaper than decoding.
  if (!Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).includes(mark)) return []
  const decoded = decodeLeaf(bytes)
  return decoded.kind === 'ok' ? listPartDigests(decoded.value.body) : []
}

export function listPartDigests({
  parts,
}: {
  readonly [field: string]: unknown
}): readonly string[] {
  if (!Array.isArray(parts)) return []
  return (parts as readonly unknown[]).filter(
    (part): part is string => typeof part === 'string' && /^[0-9a-f]{64}$/.test(part),
  )
}
