/**
 * Signed notes (C2SP signed-note v1.0.0): a text that ends in a newline, an empty line, and one line `— <name>
 * <base64(key id || signature)>` per signature. The signature covers the text and its final newline.
 *
 * Do not trust a note's text until {@link verifyNote} has accepted it.
 */
import { fromBase64, fromHex, toBase64, toHex, decodeUtf8 } from './base64.js'
import { sha256 } from './hash.js'
import { malformed, parsed, type Malformed, type Parsed } from './parsed.js'
import { verifyText } from './recent-signatures.js'
import { isPrimeOrderPoint, publicKeyBytes } from './verify.js'

export interface NoteSignature {
  readonly name: string
  /** Eight lower-case hex digits. */
  readonly keyId: string
  /** The bytes after the key id, at least one. Their format depends on the key's type. */
  readonly signature: Uint8Array
}

export interface Note {
  /** Ends in a newline, and may contain empty lines. */
  readonly text: string
  /** At least one, in the order of the note. */
  readonly signatures: readonly NoteSignature[]
}

export interface NoteVerifier {
  readonly name: string
  readonly keyId: string
  verify(text: string, signature: Uint8Array): boolean
}

/**
 * Signatures of a note. Exceeded: `PROOF_MALFORMED`, HTTP 400. See docs/reference/limits.md#proofs-notes-and-trust-policies.
 * Unlisted.
 */
// C2SP requires support for at least 16. Go's sumdb/note also stops at 100.
export const noteSignaturesMax = 100
/** A signed note. A hundred lines of ML-DSA-44 are about 340 kB. Exceeded: `PROOF_MALFORMED`, HTTP 400. Unlisted. */
export const noteBytesMax = 1024 * 1024

const dash = '\u2014'
const signatureLine = new RegExp(`^${dash} ([^ ]+) ([^ ]+)$`)
const keyIdBytes = 4
/** Control characters below U+0020, except the newline. */
const control = /[\u0000-\u0009\u000b-\u001f]/

export function parseNote(bytes: Uint8Array): Parsed<Note> {
  if (bytes.length > noteBytesMax) return malformed('the note is larger than 1 MiB')
  const whole = decodeUtf8(bytes)
  if (whole === null) return malformed('the note is not UTF-8')
  if (control.test(whole)) return malformed('the note has a control character')
  // The text may contain empty lines, so the last one is the separator.
  const split = whole.lastIndexOf('\n\n')
  if (split < 0) return malformed('no empty line separates the text from its signatures')
  const signatures = parseSignatureLines(whole.slice(split + 2))
  if (signatures.kind === 'refused') return signatures
  return parsed({ text: whole.slice(0, split + 1), signatures: signatures.value })
}

/** Parses the signature part of a note: one or more lines, each ending in a newline. */
export function parseSignatureLines(lines: string): Parsed<readonly NoteSignature[]> {
  if (lines === '') return malformed('there is no signature')
  if (!lines.endsWith('\n')) return malformed('the last signature line has no newline')
  const each = lines.slice(0, -1).split('\n')
  if (each.length > noteSignaturesMax) return malformed('there are more than 100 signatures')
  const signatures: NoteSignature[] = []
  for (const line of each) {
    const signature = parseSignatureLine(line)
    if (signature === null) return malformed('a line below the empty line is no signature')
    signatures.push(signature)
  }
  return parsed(signatures)
}

export function renderNote({ text, signatures }: Note): string {
  return `${text}\n${signatures.map(renderSignatureLine).join('')}`
}

/** The result ends in a newline. */
export function renderSignatureLine({ name, keyId, signature }: NoteSignature): string {
  const payload = Buffer.concat([fromHex(keyId) ?? new Uint8Array(), signature])
  return `${dash} ${name} ${toBase64(payload)}\n`
}

/** Returns the verifier for a key of type 0x01. */
export function ed25519NoteVerifier({ name, keyId, publicKey }: VerifierKey): NoteVerifier {
  return {
    name,
    keyId,
    verify: (text, signature) => verifyText(publicKey, text, signature),
  }
}

export type VerifiedNote =
  | {
      readonly kind: 'ok'
      /** The valid signatures of known keys, in the note's order: at least one, and one per key. */
      readonly verified: readonly NoteSignature[]
    }
  | (Malformed & {
      /** The known key whose signature is invalid, or null if no known key has signed. */
      readonly by: NoteVerifier | null
    })

/** Ignores signatures of unknown keys (by name and id). One invalid signature by a known key rejects the note. */
export function verifyNote(note: Note, known: readonly NoteVerifier[]): VerifiedNote {
  const verified = new Map<NoteVerifier, NoteSignature>()
  for (const each of note.signatures) {
    const verifier = known.find(({ name, keyId }) => name === each.name && keyId === each.keyId)
    if (verifier === undefined) continue
    if (!verifier.verify(note.text, each.signature)) {
      return { ...malformed(`the signature of ${each.name} does not verify`), by: verifier }
    }
    if (!verified.has(verifier)) verified.set(verifier, each)
  }
  if (verified.size === 0) return { ...malformed('no known key has signed'), by: null }
  return { kind: 'ok', verified: [...verified.values()] }
}

function parseSignatureLine(line: string): NoteSignature | null {
  const [, name, base64] = signatureLine.exec(line) ?? []
  if (name === undefined || base64 === undefined || !isKeyName(name)) return null
  const bytes = fromBase64(base64)
  if (bytes === null || bytes.length <= keyIdBytes) return null
  return {
    name,
    keyId: toHex(bytes.subarray(0, keyIdBytes)),
    signature: bytes.slice(keyIdBytes),
  }
}

/** The supported signature types of C2SP signed-note. Keys of other types are rejected. */
export const noteKeyTypes = {
  /** Ed25519 over the text of the note. */
  ed25519: 0x01,
  /** Ed25519 over a time and the text: C2SP tlog-cosignature, `cosignature/v1`. */
  cosignature: 0x04,
  /** ML-DSA-44. Such keys can be parsed, but their signatures are not verified. */
  mlDsa44: 0x06,
} as const

export type NoteKeyType = (typeof noteKeyTypes)[keyof typeof noteKeyTypes]

export interface VerifierKey {
  /** Not empty, no Unicode space, no "+". */
  readonly name: string
  /** Four big-endian bytes in lower-case hex. Together with the name, this identifies the key. */
  readonly keyId: string
  readonly type: NoteKeyType
  /** 32 bytes for Ed25519, 1,312 for ML-DSA-44. */
  readonly publicKey: Uint8Array
}

/** FIPS 204, table 2. */
const mlDsa44PublicKeyBytes = 1312

const publicKeyLengths: Readonly<Record<NoteKeyType, number>> = {
  [noteKeyTypes.ed25519]: publicKeyBytes,
  [noteKeyTypes.cosignature]: publicKeyBytes,
  [noteKeyTypes.mlDsa44]: mlDsa44PublicKeyBytes,
}

/** Builds a verifier key and computes its id. Throws RangeError for a name that is invalid in a note. */
export function verifierKey(name: string, type: NoteKeyType, publicKey: Uint8Array): VerifierKey {
  if (!isKeyName(name)) throw new RangeError('a key name is not empty, without spaces and "+"')
  return { name, keyId: noteKeyId(name, type, publicKey), type, publicKey }
}

/** Rejects a wrong key id, an unsupported type, a wrong key length, and an Ed25519 key of small order. */
export function decodeVerifierKey(text: string): Parsed<VerifierKey> {
  // Base64 can contain "+", so only the first two are separators.
  const first = text.indexOf('+')
  const second = text.indexOf('+', first + 1)
  if (first < 0 || second < 0) return malformed('a verifier key is <name>+<key id>+<base64>')
  const name = text.slice(0, first)
  const keyId = text.slice(first + 1, second)
  if (!isKeyName(name)) return malformed('the name of a verifier key is empty or has a space')
  if (!/^[0-9a-f]{8}$/.test(keyId)) return malformed('a key id is eight lower-case hex digits')
  const bytes = fromBase64(text.slice(second + 1))
  if (bytes === null) return malformed('the key is not strict base64')
  const type = Object.values(noteKeyTypes).find((each) => each === bytes[0])
  if (type === undefined) return malformed('the type of the key is not 0x01, 0x04 or 0x06')
  const publicKey = bytes.slice(1)
  if (publicKey.length !== publicKeyLengths[type]) return malformed('the key has a wrong length')
  if (type !== noteKeyTypes.mlDsa44 && !isPrimeOrderPoint(publicKey)) {
    return malformed('the key is no sound Ed25519 key')
  }
  if (noteKeyId(name, type, publicKey) !== keyId) {
    return malformed('the key id is not that of this name and key')
  }
  return parsed({ name, keyId, type, publicKey })
}

function isKeyName(name: string): boolean {
  return name !== '' && !/[\p{White_Space}+]/u.test(name)
}

/** First four bytes of SHA-256(name || 0x0A || type || public key), in hex. */
function noteKeyId(name: string, type: NoteKeyType, publicKey: Uint8Array): string {
  const head = new TextEncoder().encode(`${name}\n`)
  return toHex(sha256(head, Uint8Array.of(type), publicKey).subarray(0, keyIdBytes))
}
