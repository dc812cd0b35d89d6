/** A change that belongs to another change or to a path (docs/guides/changes.md#what-has-happened-since). */
import type { ChangeState, Hex16, Id, Ms, Path } from '../../../core/approval/index.js'

/** In the order in which people are told, so that the warnings come first. */
export const relations = [
  /** It has the values of the rolled-back change again. */
  'brought-back',
  /** The values were promoted from it, and it is rolled back. */
  'source',
  /** It is the emergency whose value the path has, and is not ratified. */
  'unratified',
  'rollback',
  'redaction',
  'promotion',
  /** It writes or removes a standing approval for the path. */
  'switch',
  /** Its values have taken the place of those of the change, or the change was withdrawn for it. */
  'replacement',
  /** It is open, and writes the same paths. */
  'edit',
] as const

export type Relation = (typeof relations)[number]

/** A path stands for all that is under it too. A switch is the path of its standing approval. */
export type RelatedTo = { readonly changeId: Hex16 } | { readonly path: Path }

export interface RelatedChange {
  /** Later versions may add words. */
  readonly relation: string
  readonly changeId: Hex16
  readonly title: string
  readonly state: ChangeState
  readonly author: Id
  readonly openedAt: Ms
  /** The first few paths at which the relation holds. Empty if it is about the whole change. */
  readonly paths: readonly Path[]
  /** True if `paths` leaves some out. */
  readonly hasMorePaths: boolean
}
