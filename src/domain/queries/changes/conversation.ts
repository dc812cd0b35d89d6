/** The comments on a change, and the questions and rejections that its authors have not answered. */
import { isOpen, type Id } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { authorSetNow } from '../../../core/state-machine/counted-approvals.js'
import type { ChangeRow, CommentRow } from '../../../core/state-machine/state/records.js'
import type { CommentView } from '../views.js'

/** All lists are sorted. */
export interface OpenPoints {
  /** The people whose latest decision rejects the current revision. */
  readonly rejectedBy: readonly Id[]
  /** The people with an unanswered question. */
  readonly askedBy: readonly Id[]
  /** The authors, if there is a rejection or an unanswered question. */
  readonly answerFrom: readonly Id[]
}

export function commentViews(context: ReadContext, change: ChangeRow): readonly CommentView[] {
  const open = new Set(unansweredComments(context, change).map(({ index }) => index))
  return commentsOf(context, change).map((row) => {
    const { person, revision, path, seq, index, at, envelope, detached } = row
    const about = { person, revision, ...definedFields({ path }) }
    return { ...about, seq, index, at, envelope, detached, unanswered: open.has(index) }
  })
}

export function openPointsOf(context: ReadContext, change: ChangeRow): OpenPoints {
  const latest = isOpen(change) ? context.state.decisionIndex.latest(change.changeId).values() : []
  const rejections = [...latest].filter(
    ({ word, revision, person }) =>
      word === 'reject' && revision === change.revision && isActive(context, person),
  )
  const rejectedBy = sorted(rejections.map(({ person }) => person))
  const askedBy = sorted(unansweredComments(context, change).map(({ person }) => person))
  const isDue = rejectedBy.length + askedBy.length > 0
  return { rejectedBy, askedBy, answerFrom: isDue ? sorted(authorSetNow(context, change)) : [] }
}

/**
 * A question on an open change is unanswered until an author comments or revises, or its writer approves. The authors'
 * own questions need no answer, nor do those of people who are no longer active.
 */
function unansweredComments(context: ReadContext, change: ChangeRow): readonly CommentRow[] {
  const rows = isOpen(change) ? commentsOf(context, change) : []
  if (rows.length === 0) return []
  const { changeId, revision } = change
  const authors = authorSetNow(context, change)
  const answeredAt = Math.max(
    context.reader.revision(changeId, revision).index,
    rows.findLast(({ person }) => authors.has(person))?.index ?? 0,
  )
  const approvals = context.state.decisionIndex.of(changeId).filter((row) => row.word === 'approve')
  const approvedAt = new Map(approvals.map(({ person, index }) => [person, index]))
  return rows.filter(
    ({ person, index, detached }) =>
      index > Math.max(answeredAt, approvedAt.get(person) ?? 0) &&
      isActive(context, person) &&
      detached.some(isQuestion),
  )
}

/** Latin, Spanish, Chinese and Arabic question marks. One that begins the query of a URL does not count. */
const questionMark = /\?(?![\w%-]+=)|[¿？؟]/
const decoder = new TextDecoder()

/** The part is searched without parsing it, which lists could not afford. Beside the text it has only a salt in hex. */
function isQuestion(part: Uint8Array): boolean {
  return questionMark.test(decoder.decode(part))
}

function commentsOf({ state }: ReadContext, change: ChangeRow): readonly CommentRow[] {
  return change.commentedIndex === undefined ? [] : state.commentIndex.of(change.changeId)
}

function isActive({ state }: ReadContext, person: Id): boolean {
  return state.governance.person(person)?.status === 'active'
}

function sorted(people: Iterable<Id>): readonly Id[] {
  return [...new Set(people)].sort(compareCodeUnits)
}
