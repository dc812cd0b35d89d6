/** A C2SP tlog-checkpoint: origin, size and root hash, one line each. It is the text of a signed note. */
import { fromBase64 } from '../../signing/base64.js'
import type { Signer } from '../../signing/envelope.js'
import type { NoteVerifier, VerifierKey } from '../../signing/note.js'
import { malformed, parsed, type Parsed } from '../../signing/parsed.js'
import { verifyText } from '../../signing/recent-signatures.js'
import { signatureBytes } from '../../signing/verify.js'
import { isHash, uint64Max } from '../merkle/hash.js'

export interface Checkpoint {
  /** The log's identity, on one line. It is usually also the name of the log's keys. */
  readonly origin: string
  /** Number of leaves (uint64). */
  readonly size: bigint
  /** 32 bytes. */
  readonly root: Uint8Array
}

export interface ParsedCheckpoint extends Checkpoint {
  /** The lines after the root. They are not audited, so they are ignored. Our own checkpoints have none. */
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

/** An origin must differ from the cosignature header, or a checkpoint of that log could pass for a cosignature. */
export function isOrigin(text: string): boolean {
  return text !== '' && text !== cosignatureHeader && !/[\u0000-\u001f]/.test(text)
}

/** Shortens the cluster id in an origin to eight digits, for messages. */
export function shortOrigin(origin: string): string {
  return origin.replace(/(\/[0-9a-f]{8})[0-9a-f]{56}\b/, '$1')
}

/** The first line of a cosigned message. */
const cosignatureHeader = 'cosignature/v1'

export const timeBytes = 8
export const secondsMax = 2n ** 63n - 1n

export function cosignedText(text: string, seconds: bigint): string {
  return `${cosignatureHeader}\ntime ${seconds}\n${text}`
}

export interface Cosigner {
  readonly name: string
  readonly signer: Signer
}

/** Returns the POSIX time in a cosignature, or null if the payload is malformed. */
export function cosignedAt(payload: Uint8Array): bigint | null {
  if (payload.length !== timeBytes + signatureBytes) return null
  const seconds = new DataView(payload.buffer, payload.byteOffset).getBigUint64(0)
  return seconds <= secondsMax ? seconds : null
}

/** Returns the verifier for a key of type 0x04. */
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

/** 2^64-1 has 20 digits. Longer text is rejected before it is converted. */
const digitsMax = 20

/** Parses a C2SP size or index: an ASCII decimal uint64 without leading zeros. */
export function parseDecimal(text: string): bigint | null {
  if (text.length > digitsMax || !/^(0|[1-9][0-9]*)$/.test(text)) return null
  const value = BigInt(text)
  return value <= uint64Max ? value : null
}

/** Parses a C2SP proof path, one hash per line. Returns null unless each is 32 bytes in strict base64. */
export function parseHashLines(lines: readonly string[]): readonly Uint8Array[] | null {
  const hashes: Uint8Array[] = []
  for (const line of lines) {
    const hash = fromBase64(line)
    if (hash === null || !isHash(hash)) return null
    hashes.push(hash)
  }
  return hashes
}

/** Returns the key name under which a node cosigns checkpoints. */
export function cosignerName(origin: string, node: string): string {
  return `${origin}/node/${node}`
}
