/**
 * Is a state that another node hands over the one that the cluster has certified? The state names its tree
 * and has a root of its own; a node that holds the log proves both against the latest checkpoint.
 */
import {
  malformed,
  parseNote,
  toHex,
  verifyNote,
  type Note,
  type NoteVerifier,
  type Parsed,
} from '../../signing/index.js'
import { decodeLeaf, type LeafFields } from '../leaf.js'
import { isSameHash, leafHash, type HashReader } from '../merkle/hash.js'
import type { SizedTree } from '../merkle/tree-by-proofs.js'
import { proveConsistency, rangeRoot } from '../merkle/tree.js'
import { isConsistent, isIncluded } from '../merkle/verify.js'
import { parseCheckpoint } from './checkpoint.js'

interface SizedRoot {
  /** Leaves. */
  readonly size: number
  readonly root: Uint8Array
}

/** What a state says of itself, worked out from its records. */
export interface StatedTree extends SizedRoot {
  /** Root of the state map. */
  readonly post: Uint8Array
}

/** The last leaf of a tree, and the way to its root. */
export interface ProvedLeaf {
  /** Empty when the holder does not keep it any more: then no state can be verified. */
  readonly bytes: Uint8Array
  readonly inclusion: readonly Uint8Array[]
}

/** What a holder of the log shows for a tree of some size. */
export interface TreeEvidence {
  /** Of the holder's own tree at that size. */
  readonly root: Uint8Array
  readonly last: ProvedLeaf
  /** The latest certified checkpoint; null before the first. */
  readonly certified: {
    /** Signed, with the cosignatures. */
    readonly note: Uint8Array
    readonly last: ProvedLeaf
    /** Between the tree and that of the checkpoint, whichever is smaller. */
    readonly consistency: readonly Uint8Array[]
  } | null
}

/** The nodes that the checking node trusts, according to its own state. */
export interface KnownSigners {
  readonly origin: string
  /** Keys with which nodes sign as the log. */
  readonly logs: readonly NoteVerifier[]
  /** Of the voters, one each: a majority of them certifies. */
  readonly cosigners: readonly NoteVerifier[]
}

export type TreeVerdict =
  | { readonly kind: 'certified'; readonly size: number }
  /** Nothing is wrong, and not everything is cosigned by nodes that are known. */
  | { readonly kind: 'open'; readonly why: string }
  | { readonly kind: 'refused'; readonly why: string }

/** `known`: who counted for a tree of that size; null when no keys are known. */
export function checkTree(
  stated: StatedTree,
  evidence: TreeEvidence,
  known: ((size: number) => KnownSigners) | null,
): TreeVerdict {
  if (!isSameHash(evidence.root, stated.root))
    return refused('the log has a different tree of that size')
  const leaf = readLast(stated, evidence.last)
  if (leaf.kind === 'refused') return leaf
  const post = toHex(stated.post)
  if (leaf.value.post !== post) return refused('the last leaf has a different state root')
  if (evidence.certified === null) return open('no checkpoint is certified yet')
  const note = parseNote(evidence.certified.note)
  if (note.kind === 'refused') return refused(`the checkpoint is malformed: ${note.why}`)
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused')
    return refused(`the checkpoint is malformed: ${checkpoint.why}`)
  const certified = { size: Number(checkpoint.value.size), root: checkpoint.value.root }
  if (!isOneLog(stated, certified, evidence.certified.consistency)) {
    return refused('the tree is not consistent with the checkpoint')
  }
  const certifiedLeaf = readLast(certified, evidence.certified.last)
  if (certifiedLeaf.kind === 'refused') return certifiedLeaf
  if (known === null) return open('the keys of the nodes are not known here')
  const signers = known(certified.size)
  if (checkpoint.value.origin !== signers.origin)
    return refused('the checkpoint belongs to another log')
  const unsigned = checkSigners(note.value, signers)
  if (unsigned !== null) return unsigned
  // What came behind the checkpoint may have left the state as it was: the entry of the checkpoint does.
  const isCovered = stated.size <= certified.size || certifiedLeaf.value.post === post
  return isCovered
    ? { kind: 'certified', size: certified.size }
    : open(`its last ${stated.size - certified.size} leaves are not cosigned yet`)
}

/** Refused when it is not the last one of that tree. */
function readLast(
  { size, root }: SizedRoot,
  { bytes, inclusion: path }: ProvedLeaf,
): Parsed<LeafFields> {
  if (bytes.length === 0) return malformed(`the last leaf of ${size} is no longer kept`)
  const place = { index: BigInt(size) - 1n, size: BigInt(size) }
  if (!isIncluded({ ...place, leafHash: leafHash(bytes), path, root })) {
    return malformed(`the last leaf of ${size} does not match the tree`)
  }
  const leaf = decodeLeaf(bytes)
  return leaf.kind === 'ok' ? leaf : malformed(`the last leaf of ${size} is malformed: ${leaf.why}`)
}

/** Null when a majority of the known voters has cosigned. */
function checkSigners(note: Note, { logs, cosigners }: KnownSigners): TreeVerdict | null {
  const signed = verifyNote(note, logs)
  if (signed.kind === 'refused' && signed.by !== null) return refused(signed.why)
  const cosigned = verifyNote(note, cosigners)
  if (cosigned.kind === 'refused' && cosigned.by !== null) return refused(cosigned.why)
  const have = cosigned.kind === 'ok' ? cosigned.verified.length : 0
  if (have > cosigners.length / 2) return null
  const of = `${have} of the ${cosigners.length} known voters have cosigned it`
  // The members may be others, or fewer, today than those that are known.
  return open(of)
}

function isOneLog(a: SizedRoot, b: SizedRoot, path: readonly Uint8Array[]): boolean {
  const [first, second] = a.size <= b.size ? [a, b] : [b, a]
  return isConsistent({
    first: BigInt(first.size),
    second: BigInt(second.size),
    path,
    firstRoot: first.root,
    secondRoot: second.root,
  })
}

const open = (why: string): TreeVerdict => ({ kind: 'open', why })
const refused = (why: string): TreeVerdict => ({ kind: 'refused', why })

/**
 * `other-root`: two trees of one size. `other-history`: the larger one does not begin with the leaves of the smaller.
 * `smaller`: nothing can be said without what was there before. `unproven`: the hashes are not those of the tree.
 */
export type Growth = 'same' | 'grown' | 'smaller' | 'other-root' | 'other-history' | 'unproven'

/**
 * How the tree `now` relates to one that was seen before. `read` gives its hashes, and is asked for the same ones,
 * whatever they are. They need no trust: what does not lead to the signed root is noticed, and then nothing is
 * said about the past.
 */
export function checkGrowth(before: SizedTree, now: SizedTree, read: HashReader): Growth {
  if (now.size < before.size) return 'smaller'
  if (now.size === before.size) return isSameHash(now.root, before.root) ? 'same' : 'other-root'
  const path = proveConsistency(before.size, now.size, read)
  const firstRoot = rangeRoot(0n, before.size, read)
  const sizes = { first: before.size, second: now.size }
  // Only the root of its own first leaves leads to the root of the tree.
  if (!isConsistent({ ...sizes, firstRoot, secondRoot: now.root, path })) return 'unproven'
  return isSameHash(firstRoot, before.root) ? 'grown' : 'other-history'
}
