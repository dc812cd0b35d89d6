/** The comments on one path, beside its difference. */
import { useRef, useState } from 'preact/hooks'
import { escapeLine } from '../../domain/wording/index.js'
import { verifiedComment } from '../../domain/changes/index.js'
import type { CommentView } from '../../domain/queries/index.js'
import { useSigner } from '../keys/signer.js'
import { Age } from '../parts/time.js'
import { UserProse } from '../parts/user-text.js'
import { CommentForm, hasDraft } from './comment-form.js'
import type { OpenedChange } from './open-answer.js'

export const unverifiedComment = 'This node did not send the text as it was signed.'

export function PathComments({
  shown,
  path,
  mayComment,
}: {
  readonly shown: OpenedChange
  readonly path: string
  readonly mayComment: boolean
}) {
  const { change } = shown
  const signer = useSigner()
  const opener = useRef<HTMLButtonElement>(null)
  const [isWriting, setWriting] = useState(hasDraft(signer, change, path))
  const comments = change.comments?.filter((comment) => comment.path === path) ?? []
  const word = comments.length === 0 ? 'Comment' : 'Reply'
  return (
    <>
      {mayComment && (
        <button
          ref={opener}
          type="button"
          class="plain small path-comment"
          aria-label={`${word} on ${escapeLine(path)}`}
          aria-expanded={isWriting}
          onClick={() => setWriting(!isWriting)}
        >
          {word}
        </button>
      )}
      {(comments.length > 0 || isWriting) && (
        <div class="path-thread">
          {comments.map((comment) => (
            <PathComment key={comment.index} comment={comment} revision={change.revision} />
          ))}
          {isWriting && signer !== null && (
            <CommentForm
              key={signer.person}
              {...{ shown, signer, path }}
              close={() => {
                setWriting(false)
                opener.current?.focus()
              }}
            />
          )}
        </div>
      )}
    </>
  )
}

function PathComment({
  comment,
  revision,
}: {
  readonly comment: CommentView
  /** The revision whose difference is shown. */
  readonly revision: number
}) {
  const text = verifiedComment(comment)
  return (
    <div>
      <p class="path-writer">
        <strong>{escapeLine(comment.person)}</strong> <Age ms={comment.at} />
        {comment.revision !== revision && <span class="tag">revision {comment.revision}</span>}
        {comment.unanswered && <span class="tag warn">unanswered</span>}
      </p>
      {text === undefined ? <p class="quiet">{unverifiedComment}</p> : <UserProse of={text} />}
    </div>
  )
}
