/**
 * Tracks the certified trees of the cluster's audit log and verifies that each extends the previous one. So an upstream
 * cannot move the edge to a different history or back to an older one.
 */
import {
  checkCheckpoint,
  parseCheckpoint,
  TreeByProofs,
  type ParsedCheckpoint,
  type SizedTree,
  type TreeChange,
  type TreeStep,
  type TrustPolicy,
} from '../../core/audit/index.js'
import { isSameBytes } from '../../base/bytes.js'
import { CountersignError } from '../../base/errors.js'
import { parseNote, renderNote, type Note } from '../../core/signing/index.js'
import { passingSizesMax } from './limits.js'

/** A checkpoint that the policy has accepted. */
export interface CertifiedLog {
  readonly tree: SizedTree
  /** The checkpoint as a signed note. */
  readonly text: string
  /** When each cosigner signed this tree as the largest that it knew, in seconds. */
  readonly seenAt: ReadonlyMap<string, number>
}

type ContradictionKind = 'other-root' | 'split-view' | 'roll-back'

/** Yields consistency proofs between two sizes (smaller first), one from each upstream that has one. */
export type EdgeProofs = (first: bigint, second: bigint) => AsyncIterable<readonly Uint8Array[]>

export class KnownLog {
  readonly #tree: TreeByProofs
  #tip: CertifiedLog | null

  constructor(steps: readonly TreeStep[], tip: CertifiedLog | null) {
    this.#tree = new TreeByProofs(steps, passingSizesMax)
    this.#tip = tip
  }

  get tip(): CertifiedLog | null {
    return this.#tip
  }

  /** Returns a consistency proof, or null unless both sizes are known. */
  prove(first: bigint, second: bigint): readonly Uint8Array[] | null {
    return this.#tree.prove(first, second)
  }

  /**
   * Adds a checkpoint. `isKept` means that an activation's receipt uses this tree, so it may be an old one. Throws
   * LOG_CONTRADICTED if the tree has a different history or its cosigners had signed a larger one before, and UNPROVEN
   * if no upstream supplies a proof.
   */
  async take(seen: CertifiedLog, isKept: boolean, proofs: EdgeProofs): Promise<TreeChange> {
    const tip = this.#tip
    const { tree } = seen
    const known = this.#tree.rootAt(tree.size)
    if (known !== null && !isSameBytes(known, tree.root)) {
      throw contradiction('other-root', tip, seen, 'two different logs of this size were signed')
    }
    if (tip !== null && tree.size < tip.tree.size && !isKept) {
      if (!wentBack(tip, seen)) return nothing
      throw contradiction('roll-back', tip, seen, 'its cosigners signed a longer log before')
    }
    const change = await this.#join(seen, isKept, proofs)
    const isNewer = tip !== null && tree.size === tip.tree.size && seenAtMs(seen) > seenAtMs(tip)
    if (tip === null || tree.size > tip.tree.size || isNewer) this.#tip = seen
    return change
  }

  async #join(seen: CertifiedLog, isKept: boolean, proofs: EdgeProofs): Promise<TreeChange> {
    const { tree } = seen
    const tip = this.#tip?.tree ?? tree
    const [first, second] = tree.size < tip.size ? [tree.size, tip.size] : [tip.size, tree.size]
    const own = first === second ? [] : this.prove(first, second)
    const joined = own && this.#tree.take(tree, own, isKept)
    if (joined) return joined
    let isAnswered = false
    for await (const path of proofs(first, second)) {
      const change = this.#tree.take(tree, path, isKept)
      if (change !== null) return change
      isAnswered = true
    }
    if (isAnswered) {
      const why = 'the longer log does not continue the shorter one'
      throw contradiction('split-view', this.#tip, seen, why)
    }
    const message = `Cannot verify that the audit log of ${second} leaves continues that of ${first}. No upstream sent a proof.`
    throw new CountersignError('UNPROVEN', message)
  }
}

const nothing: TreeChange = { written: [], gone: [] }

/** Throws CHECKPOINT_MALFORMED, CHECKPOINT_INVALID or CHECKPOINT_UNDECIDED. */
export function certifiedCheckpoint(policy: TrustPolicy, bytes: Uint8Array): CertifiedLog {
  const note = parseNote(bytes)
  const checkpoint = note.kind === 'ok' ? parseCheckpoint(note.value.text) : note
  if (note.kind === 'refused' || checkpoint.kind === 'refused') {
    throw new CountersignError('CHECKPOINT_MALFORMED', 'The upstream sent an invalid checkpoint.')
  }
  return certifiedBy(policy, { note: note.value, checkpoint: checkpoint.value })
}

/** Throws CHECKPOINT_INVALID or CHECKPOINT_UNDECIDED unless the policy accepts the checkpoint. */
export function certifiedBy(
  policy: TrustPolicy,
  { note, checkpoint }: { readonly note: Note; readonly checkpoint: ParsedCheckpoint },
): CertifiedLog {
  const { verdict, findings, cosignatures } = checkCheckpoint({ note, checkpoint }, policy)
  if (verdict !== 'valid') {
    const fault = findings.find((each) => each.verdict === verdict)
    const code = verdict === 'invalid' ? 'CHECKPOINT_INVALID' : 'CHECKPOINT_UNDECIDED'
    throw new CountersignError(
      code,
      `The latest checkpoint failed verification: ${fault?.found ?? verdict}.`,
    )
  }
  const { size, root } = checkpoint
  const seenAt = cosignatures.map(({ witness, seconds }) => [witness, Number(seconds)] as const)
  return { tree: { size, root }, text: renderNote(note), seenAt: new Map(seenAt) }
}

/** Returns the median of the cosigners' times, so that a single cosigner cannot make a view look fresh. */
export function seenAtMs({ seenAt }: CertifiedLog): number {
  const times = [...seenAt.values()].sort((a, b) => b - a)
  return (times[times.length >> 1] ?? 0) * 1000
}

/** Returns true if a cosigner signed the smaller tree after the larger one. An honest node never does that. */
function wentBack(tip: CertifiedLog, seen: CertifiedLog): boolean {
  if (seen.tree.size >= tip.tree.size) return false
  return [...seen.seenAt].some(([name, seconds]) => seconds > (tip.seenAt.get(name) ?? Infinity))
}

function contradiction(
  kind: ContradictionKind,
  tip: CertifiedLog | null,
  seen: CertifiedLog,
  why: string,
): CountersignError {
  const sizes = `${seen.tree.size} leaves that contradicts the known one of ${tip?.tree.size ?? 0n}`
  return new CountersignError(
    'LOG_CONTRADICTED',
    `The upstream sent an audit log of ${sizes}: ${why}.`,
    {
      details: { kind, before: tip?.text ?? null, seen: seen.text },
    },
  )
}
