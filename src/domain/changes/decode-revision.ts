/** Decodes what a signed revision writes. The review of a change rests on it. */
import { splitIdToken } from '../../base/stored-marks.js'
import {
  decodeBody,
  featureLevelMax,
  type Hex32,
  type Op,
  type Path,
  type PathRevision,
  type ProposeBody,
  type SignedBody,
} from '../../core/approval/index.js'
import { copyJson } from '../../base/copy-json.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import type { EntryView } from '../queries/index.js'
import {
  decodeDetached,
  detachedDigest,
  type Envelope,
  type Json,
} from '../../core/signing/index.js'
import type { EntryContent } from '../../core/state-machine/index.js'
import type { ShownDiff } from '../differences/index.js'

/** A revision whose signed bytes match everything that the server claimed about it. */
export interface OpenedRevision {
  readonly body: ProposeBody
  /** Computed from the envelope. */
  readonly contentDigest: Hex32
  /** The detached values of the ops, by digest. */
  readonly values: ReadonlyMap<Hex32, Json>
  /** The full reason, if it is still stored. */
  readonly rationale?: string
  /** The ID token at the end of the reason, not yet verified. It is left out of `rationale`. */
  readonly idToken?: string
  /** Digests of values that the ops name and the server did not send. */
  readonly missing: readonly Hex32[]
}

/** The current entries at some paths, and their revisions, which a change to them signs as its base. */
export interface CurrentEntries {
  readonly entries: ReadonlyMap<Path, EntryView>
  readonly base: readonly PathRevision[]
}

/**
 * Decodes a signed revision and its detached parts, without checking the signature. Throws NON_CANONICAL or BAD_TYPE.
 */
export function openContent(
  revision: Envelope,
  detached: readonly Uint8Array[],
): Omit<OpenedRevision, 'contentDigest'> {
  const signed = decodeOrThrow(revision)
  if (signed.word !== 'propose') throw mismatch('The revision is not a proposal.', {})
  // The decoder caches large bodies, and the caller may change this one.
  return { body: copyJson(signed.body), ...collectNamedParts(signed.body, detached) }
}

/** An op whose value was not sent has no `after`, and its digest in `missing`. */
export function diffOps(
  opened: Pick<OpenedRevision, 'values'> & { readonly ops: readonly Op[] },
  current: Pick<CurrentEntries, 'entries'>,
): readonly ShownDiff[] {
  return opened.ops.map((op) => {
    const entry = current.entries.get(op.path)
    const after = contentAfter(op, opened.values)
    return {
      path: op.path,
      modRevision: entry?.modRevision ?? 0,
      ...(entry !== undefined && { before: entry.content }),
      ...definedFields({ after }),
      ...(after === undefined && 'detached' in op && { missing: op.detached.digest }),
    }
  })
}

function contentAfter(op: Op, values: ReadonlyMap<Hex32, Json>): EntryContent | undefined {
  if (op.action === 'delete') return undefined
  if ('value' in op) return { kind: 'value', value: op.value }
  if ('sealed' in op) return { kind: 'sealed', ...op.sealed }
  const value = values.get(op.detached.digest)
  return value === undefined ? undefined : { kind: 'detached', ...op.detached, value }
}

/** Decodes and validates the body of an envelope. Checking the signature is left to the nodes. */
export function decodeOrThrow(envelope: Envelope): SignedBody {
  const decoded = decodeBody(envelope, featureLevelMax)
  if (decoded.kind === 'refused') throw CountersignError.fromRefusal(decoded.refusal)
  return decoded.signed
}

function collectNamedParts(
  body: ProposeBody,
  detached: readonly Uint8Array[],
): Pick<OpenedRevision, 'values' | 'rationale' | 'idToken' | 'missing'> {
  const parts = openParts(detached)
  const values = new Map<Hex32, Json>()
  const missing: Hex32[] = []
  // The values of the rollback plan are signed too.
  for (const op of [...body.ops, ...(body.rollback?.ops ?? [])]) {
    if (op.action === 'delete' || !('detached' in op)) continue
    const value = parts.get(op.detached.digest)
    if (value === undefined) missing.push(op.detached.digest)
    else values.set(op.detached.digest, value)
  }
  const rationale = body.rationaleDigest === undefined ? undefined : parts.get(body.rationaleDigest)
  if (typeof rationale !== 'string') return { values, missing }
  const { reason, ...token } =
    body.kind === 'identity' ? splitIdToken(rationale) : { reason: rationale }
  return { values, missing, rationale: reason, ...token }
}

/** Indexes parts by a digest computed from their bytes, so a part that the body does not name is never used. */
export function openParts(detached: readonly Uint8Array[]): ReadonlyMap<Hex32, Json> {
  const parts = new Map<Hex32, Json>()
  for (const bytes of detached) {
    const decoded = decodeDetached(bytes)
    if (decoded.kind === 'ok') parts.set(detachedDigest(bytes), decoded.value)
  }
  return parts
}

export function mismatch(message: string, details: Record<string, unknown>): CountersignError {
  return new CountersignError('CONTENT_MISMATCH', message, { details })
}
