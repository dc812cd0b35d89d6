/** One path of a change as it is shown to people, including what is not known about it. */
import { extended } from '../../base/extended.js'
import type { Hex32, Path, PathRevision } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { Sentence } from '../wording/index.js'
import type { DiffView, EntryView } from '../queries/index.js'

/** A setting or layout that a change does not write. The value of an unverified one must not be shown. */
export interface Neighbour extends Pick<EntryView, 'path' | 'content'> {
  readonly isVerified: boolean
}

export interface Surroundings {
  readonly neighbours: readonly Neighbour[]
  /** The prefixes of the files whose settings have all been read. */
  readonly wholeFiles: readonly string[]
}

/** A symbol, so that the JSON of a diff has only what the change writes. */
export const surroundings = Symbol('surroundings')
export const groupMembers = Symbol('groupMembers')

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
  /** The same for every path of a diff. */
  readonly [surroundings]?: Surroundings
  /** For a standing approval: the members of the groups that it names. */
  readonly [groupMembers]?: ReadonlyMap<string, readonly string[]>
}

export function withSurroundings(
  diff: readonly ShownDiff[],
  around: Surroundings,
): readonly ShownDiff[] {
  return diff.map((item) => extended(item, { [surroundings]: around }))
}

/** Masks or removes the unchanged values that are shown around a diff. */
export function editNeighbours(
  diff: readonly ShownDiff[],
  edit: (neighbours: readonly Neighbour[]) => readonly Neighbour[],
): readonly ShownDiff[] {
  const around = diff[0]?.[surroundings]
  if (around === undefined) return diff
  const neighbours = edit(around.neighbours)
  const wholeFiles = neighbours.length < around.neighbours.length ? [] : around.wholeFiles
  return withSurroundings(diff, { neighbours, wholeFiles })
}

export interface ClaimedDiff {
  /** The diff against the old values that a node reports. */
  readonly diff: readonly ShownDiff[]
  /** The base from the signed message. */
  readonly base: readonly PathRevision[]
  /** The change that wrote each path, as the node reports it. If absent, it is looked up in the history. */
  readonly writers?: ReadonlyMap<Path, string> | undefined
}

/** Lets current entries be verified like the old values of a diff. */
export const claimOf = (entries: readonly EntryView[]): ClaimedDiff => ({
  diff: entries.map(({ path, modRevision, content }) => ({ path, modRevision, before: content })),
  // A base of 0 needs no proof, and an entry that exists has no such revision.
  base: entries.filter(({ modRevision }) => modRevision !== 0),
  writers: new Map(entries.map(({ path, changeId }) => [path, changeId])),
})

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
