/**
 * Finds the boundaries of a period by the times in cosignatures. Log time would not do for the start: an approved change
 * can set it back, and a proof that began there would hide the earlier part of the period.
 */
import {
  cosignedAt,
  cosignerName,
  parseCheckpoint,
  type LeafFields,
  type ParsedCheckpoint,
} from '../../core/audit/index.js'
import { minOf } from '../../base/lists.js'
import { parseNote, type Note } from '../../core/signing/index.js'

export interface EvidenceTree {
  readonly note: Note
  readonly checkpoint: ParsedCheckpoint
}

export function signedTreeIn(text: unknown): EvidenceTree | null {
  const note = typeof text === 'string' ? parseNote(new TextEncoder().encode(text)) : null
  if (note?.kind !== 'ok') return null
  const checkpoint = parseCheckpoint(note.value.text)
  return checkpoint.kind === 'ok' ? { note: note.value, checkpoint: checkpoint.value } : null
}

function timesOfNodes({ note, checkpoint }: EvidenceTree): readonly number[] {
  return note.signatures.flatMap(({ name, signature }) => {
    const isNode = name.startsWith(cosignerName(checkpoint.origin, ''))
    const seconds = isNode ? cosignedAt(signature) : null
    return seconds === null ? [] : [Number(seconds) * 1000]
  })
}

/** Returns the earliest time that a cosigning node states, so that no single node can make a checkpoint look newer. */
export function signedAtOf(signed: EvidenceTree): number {
  const times = timesOfNodes(signed)
  return times.length === 0 ? 0 : minOf(times)
}

/**
 * Returns how many leaves this leaf proves to be older than `since`: the size of a checkpoint that all its nodes
 * cosigned before then, or else 0. The state machine verified those cosignatures before it wrote the leaf.
 */
export function leavesBefore({ type, body }: LeafFields, since: number): number {
  const signed = type === 'checkpoint' ? signedTreeIn(body['note']) : null
  if (signed === null) return 0
  const times = timesOfNodes(signed)
  // A cosignature states whole seconds.
  const isBefore = times.length > 0 && times.every((ms) => ms + 1000 <= since)
  return isBefore ? Number(signed.checkpoint.size) : 0
}

/** Returns when the log began, if the cluster has an older past that is not in this log. */
export function lateStartOf({ type, ri, ts }: LeafFields): number | null {
  return type === 'epoch_start' || (type === 'log_start' && ri > 0) ? ts : null
}
