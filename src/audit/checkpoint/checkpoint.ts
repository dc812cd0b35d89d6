/**
 * The text of a checkpoint, C2SP tlog-checkpoint: origin, size and root hash, a line each. It is the
 * text of a signed note, and others cosign it.
 */
import {
  fromBase64,
  malformed,
  noteKeyOf,
  noteKeyTypes,
  parsed,
  signatureBytes,
  toBase64,
  verifyText,
  type NoteSignature,
  type NoteVerifier,
  type Parsed,
  type Signer,
  type VerifierKey,
} from '../../signing/index.js'
import { isHash, isUint64, uint64Max } from '../merkle/hash.js'

export interface Checkpoint {
  /** The log's identity, one line; also the name of its keys, most often. */
  readonly origin: string
  /** Leaves, uint64. */
  readonly size: bigint
  /** 32 bytes. */
  readonly root: Uint8Array
}

export interface ParsedCheckpoint extends Checkpoint {
  /**
   * Lines below the root. Signatures may cover them, but nobody audits them, so their content is
   * never used here; and no checkpoint of ours has any.
   */
  readonly extensions: readonly string[]
}

/** The state machine records these messages in the audit log, so they must not be reworded. */
export function parseCheckpoint(text: string): Parsed<ParsedCheckpoint> {
  if (!text.endsWith('\n')) return malformed('a checkpoint ends in a newline')
  const [origin = '', sizeLine, rootLine, ...extensions] = text.slice(0, -1).split('\n')
  if (!isOrigin(origin)) return malformed('the origin of a checkpoint is not one')
  if (sizeLine === undefined) return malformed('a checkpoint has a size line')
  const size = parseDecimal(sizeLine)
  if (size === null) return malformed('the size of a checkpoint is no decimal below 2^64')
  const root = fromBase64(rootLine ?? '')
  if (root === null || !isHash(root)) return malformed('the root hash is no 32 bytes in base64')
  if (extensions.includes('')) return malformed('an extension line of a checkpoint is empty')
  return parsed({ origin, size, root, extensions })
}

/** Throws RangeError for what no checkpoint can say. */
export function renderCheckpoint({ origin, size, root }: Checkpoint): string {
  if (!isOrigin(origin)) throw new RangeError('this cannot be the origin of a log')
  if (!isUint64(size) || !isHash(root)) throw new RangeError('a size is uint64, a root 32 bytes')
  return `${origin}\n${size}\n${toBase64(root)}\n`
}

/**
 * One line that is not empty. The first line of a cosigned message is no origin either: a log of that
 * name could have its checkpoint pass for a cosignature.
 */
export function isOrigin(text: string): boolean {
  return text !== '' && text !== cosignatureHeader && !/[\u0000-\u001f]/.test(text)
}

/** For sentences: the cluster id in an origin is cut to eight digits. */
export function shortOrigin(origin: string): string {
  return origin.replace(/(\/[0-9a-f]{8})[0-9a-f]{56}\b/, '$1')
}

/** First line of what a cosigner signs. */
const cosignatureHeader = 'cosignature/v1'

const timeBytes = 8
/** The largest time that a cosignature may carry. */
const secondsMax = 2n ** 63n - 1n

/**
 * What a cosigner signs, C2SP tlog-cosignature: "at this time this was the largest consistent tree that I have seen of
 * this log". It does not name the cosigner, so a key belongs to one cosigner and has no other use.
 *
 * `text` is the whole text of the checkpoint, extension lines and last newline included.
 */
export function cosignatureMessage(text: string, seconds: bigint): Uint8Array {
  return new TextEncoder().encode(cosignedText(text, seconds))
}

function cosignedText(text: string, seconds: bigint): string {
  return `${cosignatureHeader}\ntime ${seconds}\n${text}`
}

/** The 0x04 verifier key of a cosigner. Throws RangeError for a name that no note can carry. */
export function cosignerKeyOf(name: string, signer: Signer): VerifierKey {
  return noteKeyOf(name, signer, noteKeyTypes.cosignature)
}

export interface Cosigner {
  readonly name: string
  readonly signer: Signer
}

/** `seconds`: POSIX time. Throws RangeError outside 0 to 2^63-1. */
export function cosign(text: string, seconds: bigint, { name, signer }: Cosigner): NoteSignature {
  if (seconds < 0n || seconds > secondsMax) throw new RangeError('the time is out of range')
  const payload = new Uint8Array(timeBytes + signatureBytes)
  new DataView(payload.buffer).setBigUint64(0, seconds)
  payload.set(signer.sign(cosignatureMessage(text, seconds)), timeBytes)
  return { name, keyId: cosignerKeyOf(name, signer).keyId, signature: payload }
}

/** The time that a payload claims, in seconds; null when it has not the form of a cosignature. */
export function cosignedAt(payload: Uint8Array): bigint | null {
  if (payload.length !== timeBytes + signatureBytes) return null
  const seconds = new DataView(payload.buffer, payload.byteOffset).getBigUint64(0)
  return seconds <= secondsMax ? seconds : null
}

/** For keys of type 0x04. */
export function cosignatureVerifier({ name, keyId, publicKey }: VerifierKey): NoteVerifier {
  return {
    name,
    keyId,
    verify(text, payload) {
      const seconds = cosignedAt(payload)
      if (seconds === null) return false
      const signature = payload.subarray(timeBytes)
      return verifyText(publicKey, cosignedText(text, seconds), signature)
    },
  }
}

/** 2^64-1 has 20 digits; a longer text is refused before it becomes a number. */
const digitsMax = 20

/** Sizes and indices in C2SP's formats: ASCII decimal, no leading zero, uint64. */
export function parseDecimal(text: string): bigint | null {
  if (text.length > digitsMax || !/^(0|[1-9][0-9]*)$/.test(text)) return null
  const value = BigInt(text)
  return value <= uint64Max ? value : null
}

/** Proof paths in C2SP's formats, one hash a line. Null when one of them is not strict base64 of 32 bytes. */
export function parseHashLines(lines: readonly string[]): readonly Uint8Array[] | null {
  const hashes: Uint8Array[] = []
  for (const line of lines) {
    const hash = fromBase64(line)
    if (hash === null || !isHash(hash)) return null
    hashes.push(hash)
  }
  return hashes
}
