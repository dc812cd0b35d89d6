/** The comments on a change. Each line of a text is quoted, so that a comment cannot pose as the sheet around it. */
import { timeText } from '../../base/time-text.js'
import { verifiedComment } from '../../domain/changes/index.js'
import type { ChangeView, CommentView } from '../../domain/queries/index.js'
import { escapeLine, escapeLines, type Style } from '../terminal-text.js'

const briefCommentsMax = 4
const briefCharactersMax = 300

/** `brief` shows the start of a few comments, so that comments cannot push the diff off a signer's screen. */
export function conversationLines(
  { comments = [], revision }: ChangeView,
  style: Style,
  length: 'whole' | 'brief' = 'whole',
  placed: ReadonlySet<string | undefined> = new Set(),
): string[] {
  const shown = length === 'whole' ? comments : latestOfEach(comments)
  const left = comments.length - shown.length
  const listed = shown.filter(({ path }) => !placed.has(path))
  if (listed.length + left === 0) return []
  return [
    left === 0 ? 'Comments' : `Comments (${left} more: countersign show)`,
    ...listed.flatMap((comment) => [
      `  ${heading(comment, revision, style)}`,
      ...quoted(comment, length),
    ]),
  ]
}

/** Renders the comments on one path, for its line in a file. */
export function pathCommentLines(
  { comments = [], revision }: ChangeView,
  path: string,
  style: Style,
  length: 'whole' | 'brief',
): string[] {
  return (length === 'whole' ? comments : latestOfEach(comments))
    .filter((comment) => comment.path === path)
    .flatMap(({ path: _atItsLine, ...comment }) => [
      `  * ${heading(comment, revision, style)}`,
      ...quoted({ ...comment, path }, length),
    ])
}

function heading(comment: CommentView, revision: number, style: Style): string {
  const { at, person, path, unanswered } = comment
  const about = [
    ...(path === undefined ? [] : [escapeLine(path)]),
    ...(comment.revision === revision ? [] : [`revision ${comment.revision}`]),
  ]
  const on = about.length === 0 ? '' : ` on ${about.join(', ')}`
  return `${timeText(at)}  ${escapeLine(person)}${on}${unanswered ? style.yellow(' (unanswered)') : ''}`
}

/** One comment for each person, so that nobody can crowd out another's question. Unanswered ones are kept first. */
function latestOfEach(comments: readonly CommentView[]): readonly CommentView[] {
  return [...new Map(comments.map((comment) => [comment.person, comment])).values()]
    .sort((a, b) => Number(b.unanswered) - Number(a.unanswered) || b.index - a.index)
    .slice(0, briefCommentsMax)
    .sort((a, b) => a.index - b.index)
}

function quoted(comment: CommentView, length: 'whole' | 'brief'): string[] {
  const text = verifiedComment(comment)
  if (text === undefined) return ['    (The text is not available, or is not what was signed.)']
  if (length === 'whole') {
    return escapeLines(text.trim())
      .split('\n')
      .map((line) => `    > ${line}`.trimEnd())
  }
  const start = Array.from(text).slice(0, briefCharactersMax).join('')
  return [`    > ${escapeLine(start)}${start === text ? '' : '… (the rest: countersign show)'}`]
}
