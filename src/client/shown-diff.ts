/** One path of a change as people are shown it, with what is not known about it. */
import type { Hex32, Path, PathRevision } from '../approval/index.js'
import { CountersignError } from '../base/errors.js'
import type { DiffView } from '../state-machine/index.js'

export interface ShownDiff extends DiffView {
  /**
   * Why the old value is not proven. `before` and `modRevision` are then only what a node says: they are not shown,
   * and nothing is left out for being equal to them.
   */
  readonly unverified?: string
  /** The digest of a new value that the node did not send. Without it, no `after` means a deletion. */
  readonly missing?: Hex32
}

export interface ClaimedDiff {
  /** Against what a node says is at the paths. */
  readonly diff: readonly ShownDiff[]
  /** From the signed message. */
  readonly base: readonly PathRevision[]
  /** By path, the change that the node names as its writer. Without it the history is asked. */
  readonly writers?: ReadonlyMap<Path, string> | undefined
}

/** The difference while nothing is verified. Only a path that the base names as absent needs no proof. */
export function withoutProof({ diff, base }: ClaimedDiff, why: string): readonly ShownDiff[] {
  const absent = new Set(base.flatMap(({ path, modRevision }) => (modRevision === 0 ? path : [])))
  return diff.map((item) =>
    absent.has(item.path) && item.before === undefined ? item : { ...item, unverified: why },
  )
}

/** Nobody agrees to a value that a node has kept back. Throws CONTENT_MISMATCH. */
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
