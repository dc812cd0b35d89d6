/**
 * Checks that a state received from another node is the one that the cluster certified. The state contains its audit
 * tree's root and its own root, and a node with the log proves both against the latest checkpoint.
 */
import { isSameBytes } from '../../../base/bytes.js'
import { toHex } from '../../signing/base64.js'
import { parseNote, verifyNote, type Note, type NoteVerifier } from '../../signing/note.js'
import { malformed, type Parsed } from '../../signing/parsed.js'
import { decodeLeaf } from '../read-leaf.js'
import type { LeafFields } from '../leaf.js'
import { leafHash, type HashReader } from '../merkle/hash.js'
import type { SizedTree } from '../merkle/tree-by-proofs.js'
import { proveConsistency, rangeRoot } from '../merkle/prove.js'
import { isConsistent } from '../merkle/consistency.js'
import { isIncluded } from '../merkle/verify.js'
import { parseCheckpoint } from './checkpoint.js'

interface SizedRoot {
  /** Number of leaves. */
  readonly size: number
  readonly root: Uint8Array
}

/** The tree size and roots computed from a state's records. */
export interface StatedTree extends SizedRoot {
  /** Root of the state map, the Merkle map of all the state's records. */
  readonly post: Uint8Array
}

/** The last leaf of a tree, with its inclusion path. */
export interface ProvedLeaf {
  /** Empty if the node no longer keeps the leaf. The state cannot be verified then. */
  readonly bytes: Uint8Array
  readonly inclusion: readonly Uint8Array[]
}

/** The proofs that a node with the log provides for a tree of a given size. */
export interface TreeEvidence {
  /** The root of that node's own tree at this size. */
  readonly root: Uint8Array
  readonly last: ProvedLeaf
  /** The latest certified checkpoint, or null if there is none yet. */
  readonly certified: {
    /** The signed note, including the cosignatures. */
    readonly note: Uint8Array
    readonly last: ProvedLeaf
    /** Consistency proof between the tree and the checkpoint, from the smaller to the larger. */
    readonly consistency: readonly Uint8Array[]
  } | null
}

/** The nodes that the checking node trusts, according to its own state. */
export interface KnownSigners {
  readonly origin: string
  /** The keys with which nodes sign as the log. */
  readonly logs: readonly NoteVerifier[]
  /** One key per voter. A majority of them certifies a checkpoint. */
  readonly cosigners: readonly NoteVerifier[]
}

export type TreeVerdict =
  | { readonly kind: 'certified'; readonly size: number }
  /** Nothing is wrong, but known nodes have not cosigned all of the tree. */
  | { readonly kind: 'open'; readonly why: string }
  | { readonly kind: 'refused'; readonly why: string }

/** `known` returns the signers for a tree of a given size. It is null if no keys are known. */
export function checkTree(
  stated: StatedTree,
  evidence: TreeEvidence,
  known: ((size: number) => KnownSigners) | null,
): TreeVerdict {
  if (!isSameBytes(evidence.root, stated.root))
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
  // Leaves after the checkpoint may leave the state unchanged, as the checkpoint's own entry does.
  const isCovered = stated.size <= certified.size || certifiedLeaf.value.post === post
  return isCovered
    ? { kind: 'certified', size: certified.size }
    : open(`its last ${stated.size - certified.size} leaves are not cosigned yet`)
}

/** Decodes the leaf after checking that it is the last one of the tree. */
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

/** Returns null if a majority of the known voters has cosigned. */
function checkSigners(note: Note, { logs, cosigners }: KnownSigners): TreeVerdict | null {
  const signed = verifyNote(note, logs)
  if (signed.kind === 'refused' && signed.by !== null) return refused(signed.why)
  const cosigned = verifyNote(note, cosigners)
  if (cosigned.kind === 'refused' && cosigned.by !== null) return refused(cosigned.why)
  const have = cosigned.kind === 'ok' ? cosigned.verified.length : 0
  if (have > cosigners.length / 2) return null
  const of = `${have} of the ${cosigners.length} known voters have cosigned it`
  // This is not an error: the membership may have changed since the known state.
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
 * How a tree relates to an earlier one, other than `same` or `grown`:
 * - `other-root`: they have the same size and different roots.
 * - `other-history`: the larger tree does not start with the leaves of the smaller.
 * - `smaller`: the tree has shrunk, so they cannot be compared.
 * - `unproven`: the hashes provided do not belong to the tree.
 */
export type Growth = 'same' | 'grown' | 'smaller' | 'other-root' | 'other-history' | 'unproven'

/**
 * Compares the tree `now` with one seen before. `read` supplies the hashes of `now`; which ones are requested depends
 * only on the sizes. They need not be trusted: if they do not lead to the signed root, the result is `unproven`.
 */
export function checkGrowth(before: SizedTree, now: SizedTree, read: HashReader): Growth {
  if (now.size < before.size) return 'smaller'
  if (now.size === before.size) return isSameBytes(now.root, before.root) ? 'same' : 'other-root'
  const path = proveConsistency(before.size, now.size, read)
  const firstRoot = rangeRoot(0n, before.size, read)
  const sizes = { first: before.size, second: now.size }
  // Only the true root of the tree's first leaves can lead to its signed root.
  if (!isConsistent({ ...sizes, firstRoot, secondRoot: now.root, path })) return 'unproven'
  return isSameBytes(firstRoot, before.root) ? 'grown' : 'other-history'
}
