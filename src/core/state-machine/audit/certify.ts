/**
 * Applies a checkpoint entry: a signed note with the cosignatures of enough nodes. Only the signatures are checked
 * here. Comparing the root with the node's own tree, and stopping on a mismatch, is the job of node/certification/.
 */
import {
  cosignatureVerifier,
  cosignerName,
  parseCheckpoint,
  type ParsedCheckpoint,
} from '../../audit/checkpoint/checkpoint.js'
import { caches } from '../../../base/caches.js'
import { refusal } from '../../../base/errors.js'
import { toHex } from '../../signing/base64.js'
import {
  ed25519NoteVerifier,
  noteKeyTypes,
  parseNote,
  verifierKey,
  verifyNote,
  type Note,
  type NoteVerifier,
} from '../../signing/note.js'
import type { ApplyContext } from '../apply-context.js'
import type { CommandResult } from '../events.js'
import { refuse, type Refused } from '../refused.js'
import { checkpointRowId, type LogKeyRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { requiredCosigners, keysAt, decodeRawKey } from './log-keys.js'

/** The number of recent certified checkpoints that a message may name in `seen`. */
const checkpointsKept = 256

const decoder = new TextDecoder()

export type CheckpointVerdict =
  | { readonly kind: 'ok'; readonly checkpoint: ParsedCheckpoint; readonly note: string }
  | Refused

export function checkCheckpointEntry(
  state: State,
  origin: string,
  bytes: Uint8Array,
): CheckpointVerdict {
  const note = parseNote(bytes)
  if (note.kind === 'refused') return invalid(note.why)
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused') return invalid(checkpoint.why)
  const { size, extensions } = checkpoint.value
  if (checkpoint.value.origin !== origin) return invalid('It is of another log.')
  if (extensions.length > 0) return invalid('It has extension lines, which nobody audits.')
  const { tree } = state
  if (size <= BigInt(tree.certified?.size ?? 0)) {
    return invalid(`Its size ${size} is not above that of the last certified tree.`)
  }
  const why = whyNotCertified(state, origin, note.value, Number(size))
  if (why !== undefined) return invalid(why)
  const certified = { checkpoint: checkpoint.value, note: decoder.decode(bytes) }
  return size > BigInt(tree.size)
    ? tooFewLeaves(tree.size, certified)
    : { kind: 'ok', ...certified }
}

export function certify(
  { state, index, events }: ApplyContext,
  { checkpoint, note }: Extract<CheckpointVerdict, { kind: 'ok' }>,
): CommandResult {
  const size = Number(checkpoint.size)
  const root = toHex(checkpoint.root)
  const number = (state.tree.certified?.number ?? 0) + 1
  state.setTree({ ...state.tree, certified: { size, root, number } })
  state.checkpoints.put(checkpointRowId(size), { size, root, note, index })
  const oldest = state.oldestCheckpoint(checkpointsKept)
  if (oldest !== undefined) state.checkpoints.delete(oldest)
  events.push({ kind: 'certified', size, root, note })
  return { kind: 'accepted', index, repeated: false }
}

function whyNotCertified(
  state: State,
  origin: string,
  note: Note,
  size: number,
): string | undefined {
  const keys = keysAt(state, size)
  const logs = keys.map((row) => cachedVerifiers(origin, row).log)
  const signed = verifyNote(note, logs)
  if (signed.kind === 'refused') return signed.why
  const voters = keys.filter(({ node }) => state.governance.node(node)?.role === 'voter')
  const cosigned = verifyNote(
    note,
    voters.map((row) => cachedVerifiers(origin, row).cosigner),
  )
  if (cosigned.kind === 'refused') return cosigned.why
  const need = requiredCosigners(state)
  const have = cosigned.verified.length
  return have < need ? `${have} nodes have cosigned it, ${need} must.` : undefined
}

interface Verifiers {
  readonly origin: string
  readonly log: NoteVerifier
  readonly cosigner: NoteVerifier
}

/** A cache of verifiers. Rows are immutable, and every checkpoint needs the same ones. */
const verifiers = caches.byObject<LogKeyRow, Verifiers>()

function cachedVerifiers(origin: string, row: LogKeyRow): Verifiers {
  const known = verifiers.get(row)
  if (known?.origin === origin) return known
  const { ed25519, cosignature } = noteKeyTypes
  const logKey = verifierKey(origin, ed25519, decodeRawKey(row.logKey))
  const cosignerKey = verifierKey(
    cosignerName(origin, row.node),
    cosignature,
    decodeRawKey(row.cosignerKey),
  )
  const made = {
    origin,
    log: ed25519NoteVerifier(logKey),
    cosigner: cosignatureVerifier(cosignerKey),
  }
  verifiers.set(row, made)
  return made
}

/** The cosigners had applied these leaves before the entry was proposed, so a state with fewer has diverged. */
function tooFewLeaves(
  own: number,
  { checkpoint, note }: { readonly checkpoint: ParsedCheckpoint; readonly note: string },
): Refused {
  const message = `Enough nodes have cosigned ${checkpoint.size} leaves, and this state has made ${own}.`
  const certified = { size: Number(checkpoint.size), root: toHex(checkpoint.root), note }
  return refuse(refusal('DIVERGED', message, certified))
}

function invalid(why: string): Refused {
  return refuse(refusal('BODY_INVALID', `The checkpoint does not count: ${why}`))
}

export interface NodeLogKeys {
  readonly node: string
  /** Raw Ed25519 keys. */
  readonly logKey: Uint8Array
  readonly cosignerKey: Uint8Array
  /** The keys are valid for tree sizes above `fromSize`, up to and including `toSize`. */
  readonly fromSize: number
  readonly toSize?: number
}

export interface CertifiedCheckpoint {
  readonly size: number
  readonly root: Uint8Array
  /** The signed note, with the cosignatures. */
  readonly note: string
}

export interface AuditFacts {
  readonly origin: string
  /** The number of leaves. */
  readonly size: number
  readonly root: Uint8Array
  readonly frontier: readonly Uint8Array[]
  /** The root of the state map, the Merkle tree over the state's rows. */
  readonly post: Uint8Array
  readonly certified: CertifiedCheckpoint | null
  /** The keys of all current and former nodes. */
  readonly keys: readonly NodeLogKeys[]
  readonly cosignQuorum: number
  /** True if the uncertified part of the tree has leaves other than checkpoints. */
  readonly wantsCheckpoint: boolean
  /** The last leaf that is no checkpoint, if it could hold restricted values. That is so only below feature level 16. */
  readonly exposedLeaf?: number
}
