/** One path of a change as it is shown to people, including what is not known about it. */
import type { Hex32, Path, PathRevision } from '../approval/index.js'
import { CountersignError } from '../base/errors.js'
import type { Sentence } from '../describe/index.js'
import type { DiffView } from '../queries/index.js'

export interface ShownDiff extends DiffView {
  /**
   * The reason why the old value is not verified. If set, `before` and `modRevision` are only a node's claim: they must
   * not be shown, or used to omit unchanged lines.
   */
  readonly unverified?: string
  /** The digest of a new value that the node did not send. If this and `after` are both absent, the path is deleted. */
  readonly missing?: Hex32
  /** What layouts make of this write for readers of files, beyond what the row shows. */
  readonly delivery?: readonly Sentence[]
  /** Set if `delivery` may lack something. Its last sentence says why. */
  readonly isDeliveryUncertain?: true
}

export interface ClaimedDiff {
  /** The diff against the old values that a node reports. */
  readonly diff: readonly ShownDiff[]
  /** The base from the signed message. */
  readonly base: readonly PathRevision[]
  /** The change that wrote each path, as the node reports it. If absent, it is looked up in the history. */
  readonly writers?: ReadonlyMap<Path, string> | undefined
}

/** Marks every old value as unverified, except at paths that the signed base names as absent. */
export function withoutProof({ diff, base }: ClaimedDiff, why: string): readonly ShownDiff[] {
  const absent = new Set(base.flatMap(({ path, modRevision }) => (modRevision === 0 ? path : [])))
  return diff.map((item) =>
    absent.has(item.path) && item.before === undefined ? item : { ...item, unverified: why },
  )
}

/** Throws CONTENT_MISMATCH for an approval or ratification if the node has withheld a value. */
export function refuseUnread(
  word: string,
  { missing }: { readonly missing: readonly Hex32[] },
): void {
  if (missing.length === 0 || (word !== 'approve' && word !== 'ratify')) return
  throw new CountersignError(
    'CONTENT_MISMATCH',
    'The node did not send every value of this change, so it cannot be shown in full. Nothing was signed.',
    { details: { missing, next: 'Try another node, and tell the operator of this one.' } },
  )
}

export function unverifiedText(why: string, isDeleted: boolean): string {
  const shown = isDeleted ? 'it is not shown' : 'the whole new value is shown'
  return `The old value is not verified, so ${shown}: ${why}.`
}
