/** Says what a promotion does with one write of its source change. Its author and its approvers ask the same function. */
import { isExcepted, ruleMatches, type Path, type Rule } from '../../../core/approval/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import { isSameWritten } from '../../../domain/differences/index.js'

export interface PromotionSides {
  /** What the change wrote. Undefined for a deletion. */
  readonly wrote: EntryView['content'] | undefined
  /** The entries of today. */
  readonly source: EntryView | undefined
  readonly target: EntryView | undefined
  /** True if the target's value will end. */
  readonly isTemporary: boolean
}

export interface SourceWrite {
  /** Its place in the target. Undefined if it lies outside the promoted prefix. */
  readonly path: Path | undefined
  /** True if the promotion has a copy at that place, or a value that its author has given. */
  readonly isWritten: boolean
  readonly sides: PromotionSides | 'unreadable' | 'not-active'
}

export type Omission =
  | 'excepted'
  | 'no-rule'
  | 'unreadable'
  | 'not-active'
  | 'secret'
  | 'deletion'
  | 'value'
  | 'ends'

/** A write is left out unless something shows that the target gets it or has it. */
export function accountFor(
  { path, isWritten, sides }: SourceWrite,
  rules: readonly Rule[],
): 'written' | 'there' | Omission {
  if (path === undefined) return 'no-rule'
  if (isWritten) return 'written'
  const own = rules.flatMap((rule) =>
    rule.promote && path.startsWith(rule.promote.to) && ruleMatches(rule, path) ? rule.promote : [],
  )
  const isThere = typeof sides !== 'string' && hasArrived(sides)
  if (isThere && !sides.isTemporary) return 'there'
  if (own.length === 0) return 'no-rule'
  if (own.every((promote) => isExcepted(promote, path))) return 'excepted'
  if (typeof sides === 'string') return sides
  if (isThere) return 'ends'
  if (sides.wrote === undefined) return 'deletion'
  return [sides.wrote.kind, sides.target?.content.kind].includes('sealed') ? 'secret' : 'value'
}

/** Secrets cannot be compared. That of the target counts unless the source's has been replaced after it. */
function hasArrived({ wrote, source, target }: PromotionSides): boolean {
  if (source?.content.kind === 'sealed' && target?.content.kind === 'sealed')
    return source.createRevision === source.modRevision || target.modRevision >= source.modRevision
  return [wrote, source?.content].some((content) => isSameWritten(content, target?.content))
}
