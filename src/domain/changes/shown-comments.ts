import { definedFields } from '../../base/defined-fields.js'
import type { ChangeView, CommentView } from '../queries/index.js'
import { verifiedComment } from './objections.js'

interface ShownComment extends Pick<
  CommentView,
  'person' | 'revision' | 'path' | 'at' | 'unanswered'
> {
  /** Not escaped. Absent if the node did not send the text that was signed. */
  readonly text?: string
}

/** Returns the comments on a change as plain data, oldest first. */
export function shownComments({ comments = [] }: ChangeView): readonly ShownComment[] {
  return comments.map((comment) => {
    const { person, revision, path, at, unanswered } = comment
    const text = verifiedComment(comment)
    return { person, revision, at, unanswered, ...definedFields({ path, text }) }
  })
}
