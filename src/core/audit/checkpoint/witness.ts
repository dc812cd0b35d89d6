/**
 * Both sides of the C2SP tlog-witness protocol, without I/O. The witness maps its stored state and a request to a
 * response and a new state. The caller must handle one request at a time, and must sync the new state before it sends
 * the response.
 */
import { isSameBytes } from '../../../base/bytes.js'
import { toBase64 } from '../../signing/base64.js'
import {
  ed25519NoteVerifier,
  parseNote,
  parseSignatureLines,
  renderSignatureLine,
  verifyNote,
  type Note,
  type NoteSignature,
  type VerifierKey,
} from '../../signing/note.js'
import { malformed, parsed, type Parsed } from '../../signing/parsed.js'
import { consistencyPathMax } from '../limits.js'
import { emptyRoot } from '../merkle/hash.js'
import { isConsistent } from '../merkle/consistency.js'
import { cosign, makeCosignerKey } from './cosign.js'
import {
  cosignatureVerifier,
  cosignedAt,
  parseCheckpoint,
  parseDecimal,
  parseHashLines,
  type Checkpoint,
  type Cosigner,
} from './checkpoint.js'

export interface WitnessedLog {
  readonly origin: string
  /** At least one key of type 0x01. Their names may differ from the origin. */
  readonly keys: readonly VerifierKey[]
  /** The name of the restore that began a cluster's log. Without it, no later nodes of that log are learned. */
  readonly restore?: string
}

/** The latest checkpoint that the witness cosigned for one origin. */
export interface Witnessed {
  readonly size: bigint
  readonly root: Uint8Array
  /** The note as the witness serves it: the log's verified signatures, and the witness's cosignature. */
  readonly note: Note
}

export interface Submission {
  /** The size that the client thinks the witness cosigned last. */
  readonly old: bigint
  /** Consistency path from `old` to the checkpoint, at most 63 hashes. */
  readonly path: readonly Uint8Array[]
  readonly note: Note
  readonly checkpoint: Checkpoint
}

export type WitnessAnswer =
  | { readonly status: 200; readonly body: string; readonly next: Witnessed }
  | { readonly status: 400 | 403 | 404 | 409 | 422; readonly body: string; readonly next: null }

export interface WitnessContext {
  /** The log with the submission's origin, or undefined if it is unknown. */
  readonly log: WitnessedLog | undefined
  /** The last checkpoint cosigned for this origin, if any. */
  readonly stored: Witnessed | null
  readonly cosigner: Cosigner
  /** POSIX time. */
  readonly seconds: bigint
}

/** Content type of a 409 response, whose body is a tree size. */
export const treeSizeType = 'text/x.tlog.size'

/** Parses `old <size>`, up to 63 hash lines, an empty line and a checkpoint. A failure here is HTTP 400. */
export function parseSubmission(bytes: Uint8Array): Parsed<Submission> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const split = buffer.indexOf('\n\n')
  if (split < 0) return malformed('there is no empty line before the checkpoint')
  const [oldLine = '', ...hashLines] = buffer.subarray(0, split).toString('latin1').split('\n')
  const old = oldLine.startsWith('old ') ? parseDecimal(oldLine.slice('old '.length)) : null
  if (old === null) return malformed('the first line is not "old <size>"')
  if (hashLines.length > consistencyPathMax) return malformed('there are more than 63 hashes')
  const path = parseHashLines(hashLines)
  if (path === null) return malformed('a line is not a 32-byte hash in base64')
  const note = parseNote(bytes.subarray(split + 2))
  if (note.kind === 'refused') return note
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused') return checkpoint
  return parsed({ old, path, note: note.value, checkpoint: checkpoint.value })
}

/** Runs the checks in the order of the specification. The first failure is the response. */
export function answerSubmission(
  { old, path, note, checkpoint }: Submission,
  { log, stored, cosigner, seconds }: WitnessContext,
): WitnessAnswer {
  const { size, root } = checkpoint
  if (log === undefined) return refused(404, 'this witness does not know the log')
  const verified = verifyNote(note, log.keys.map(ed25519NoteVerifier))
  if (verified.kind === 'refused') return refused(403, verified.why)
  if (old > size) return refused(400, 'the old size is larger than the checkpoint')
  const latest = stored?.size ?? 0n
  if (old !== latest) return { status: 409, body: `${latest}\n`, next: null }
  if (size === 0n && !isSameBytes(root, emptyRoot())) {
    return refused(422, 'the root is not that of an empty tree')
  }
  if (!continues(old, stored?.root ?? emptyRoot(), checkpoint, path)) {
    return refused(422, 'the checkpoint is not consistent with the previous one')
  }
  const cosignature = cosign(note.text, seconds, cosigner)
  const next = {
    size,
    root,
    note: { text: note.text, signatures: [...verified.verified, cosignature] },
  }
  return { status: 200, body: renderSignatureLine(cosignature), next }
}

/**
 * Parses a stored note and verifies the witness's own cosignature on it. That serves as the checksum, and rejects a
 * record made with another key.
 */
export function witnessedOf(bytes: Uint8Array, cosigner: Cosigner): Parsed<Witnessed & Checkpoint> {
  const note = parseNote(bytes)
  if (note.kind === 'refused') return note
  const own = cosignatureVerifier(makeCosignerKey(cosigner.name, cosigner.signer))
  const verified = verifyNote(note.value, [own])
  if (verified.kind === 'refused')
    return malformed(`this witness did not cosign it: ${verified.why}`)
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused') return checkpoint
  return parsed({ ...checkpoint.value, note: note.value })
}

/** Any tree may follow the empty one, without a proof. Otherwise the consistency proof must verify. */
function continues(
  old: bigint,
  oldRoot: Uint8Array,
  { size, root }: Checkpoint,
  path: readonly Uint8Array[],
): boolean {
  if (old === 0n) return path.length === 0
  return isConsistent({ first: old, second: size, firstRoot: oldRoot, secondRoot: root, path })
}

function refused(status: 400 | 403 | 404 | 422, why: string): WitnessAnswer {
  return { status, body: `${why}\n`, next: null }
}

/**
 * The request that a log sends to a witness. Two replies mean that the log itself is at fault: the witness has cosigned
 * a size that the log never reached, or a tree that this one does not extend.
 */
export interface WitnessRequest {
  /** The size that the witness is assumed to have cosigned last. */
  readonly old: number
  /** Consistency path from `old`. It is empty if `old` is 0 or the checkpoint's size. */
  readonly path: readonly Uint8Array[]
  readonly checkpoint: {
    readonly size: number
    readonly text: string
    /** The note with its signatures. */
    readonly note: string
  }
}

export type WitnessReply =
  | {
      readonly kind: 'cosigned'
      readonly cosignature: NoteSignature
      /** POSIX time that the witness states. */
      readonly seconds: number
    }
  /** The last checkpoint that the witness cosigned has a different size than `old`. */
  | { readonly kind: 'otherSize'; readonly size: bigint }
  /** The last tree that the witness cosigned is not a prefix of this one. */
  | { readonly kind: 'contradicted' }
  /** The witness knows none of the log keys that have signed. */
  | { readonly kind: 'unknownKeys' }
  /** Any other failure. It implies nothing about the log. */
  | { readonly kind: 'refused'; readonly why: string }

export function renderWitnessRequest({ old, path, checkpoint }: WitnessRequest): string {
  return [`old ${old}`, ...path.map(toBase64), '', checkpoint.note].join('\n')
}

export function readReply(
  { old, checkpoint }: WitnessRequest,
  reply: { readonly status: number; readonly body: string },
  witness: VerifierKey,
): WitnessReply {
  const { status, body } = reply
  switch (status) {
    case 200:
      return cosignatureIn(body, checkpoint.text, witness)
    case 409: {
      const size = body.endsWith('\n') ? parseDecimal(body.slice(0, -1)) : null
      if (size !== null && size !== BigInt(old)) return { kind: 'otherSize', size }
      // The specification also uses 409 for a different root at the same size. Real witnesses answer 422.
      if (old === checkpoint.size) return { kind: 'contradicted' }
      return refusedReply('it answered HTTP 409 without a new size')
    }
    case 422:
      return { kind: 'contradicted' }
    case 403:
      return { kind: 'unknownKeys' }
    case 404:
      return refusedReply('it does not know this log, or there is no witness at this address')
    default:
      return refusedReply(`it answered HTTP ${status}`)
  }
}

function cosignatureIn(body: string, text: string, witness: VerifierKey): WitnessReply {
  const lines = parseSignatureLines(body)
  if (lines.kind === 'refused') return refusedReply(`its answer is not a cosignature: ${lines.why}`)
  const verified = verifyNote({ text, signatures: lines.value }, [cosignatureVerifier(witness)])
  if (verified.kind === 'refused')
    return refusedReply(`its cosignature is not valid: ${verified.why}`)
  const [cosignature] = verified.verified
  const seconds = cosignature && cosignedAt(cosignature.signature)
  if (cosignature === undefined || seconds === null || seconds === undefined) {
    return refusedReply('its cosignature has no time')
  }
  return { kind: 'cosigned', cosignature, seconds: Number(seconds) }
}

function refusedReply(why: string): WitnessReply {
  return { kind: 'refused', why }
}
