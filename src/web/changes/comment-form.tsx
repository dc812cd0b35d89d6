/** The field in which a person writes and signs a comment, on a change or on one of its paths. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { limits } from '../../core/approval/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { Failure } from '../http.js'
import { CannotSign, isStuckBy, Unconfirmed, useObstacles } from '../keys/can-sign.js'
import { useSigner, type PageSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Field, submitTo } from '../parts/layout.js'
import type { OpenedChange } from './open-answer.js'
import { signComment } from './sign-comment.js'
import { useSignatory, useSignatoryText } from './signatory.js'

/** Drafts by person, change and path, kept while the page is open, because people look things up while writing. */
const unsent = new Map<string, string>()

const draftKey = (
  { person }: PageSigner,
  { changeId }: ChangeView,
  path: string | undefined,
): string => `${person} ${changeId} ${path ?? ''}`

export const hasDraft = (signer: PageSigner | null, change: ChangeView, path: string): boolean =>
  signer !== null && unsent.has(draftKey(signer, change, path))

export const commentFieldId = 'new-comment'

function isAtLimit({ comments = [] }: ChangeView, signer: PageSigner): boolean {
  const own = comments.filter(({ person }) => person === signer.person)
  return own.length >= limits.commentsPerPersonMax
}

/** Reports whether the open key can comment on the change now. */
export function useMayComment(change: ChangeView): boolean {
  const signer = useSigner()
  const obstacle = useObstacles()('comment', change)
  return signer !== null && obstacle === null && !isAtLimit(change, signer)
}

/** The end of the discussion: the form, or why there is none. */
export function NewComment({ shown }: { readonly shown: OpenedChange }) {
  const signer = useSigner()
  const obstacle = useObstacles()('comment', shown.change)
  if (signer === null) return <CannotSign obstacle={obstacle} to="comment" />
  // The side panel says what is wrong with the key. During an outage the form stays, with what was typed.
  if (obstacle?.kind === 'checking') return null
  if (obstacle?.kind === 'key') return <p class="quiet small">This key cannot sign a comment.</p>
  if (isAtLimit(shown.change, signer)) {
    return (
      <p class="quiet small">
        You have written {limits.commentsPerPersonMax} comments on this change, which is the limit
        for one person.
      </p>
    )
  }
  return <CommentForm key={signer.person} {...{ shown, signer }} />
}

interface FormProps {
  readonly shown: OpenedChange
  readonly signer: PageSigner
  readonly path?: string
  /** Set for a form that was opened on request. Called when its comment is signed or discarded. */
  readonly close?: () => void
}

export function CommentForm({ shown, signer, path, close }: FormProps) {
  const key = draftKey(signer, shown.change, path)
  const field = useRef<HTMLTextAreaElement>(null)
  const [typed, setTyped] = useState(unsent.get(key) ?? '')
  const [step, setStep] = useState<'writing' | 'sending' | 'signed'>('writing')
  const [failure, setFailure] = useState<Failure | null>(null)
  const obstacle = useObstacles()('comment', shown.change)
  const text = typed.trim()
  const signatory = useSignatory(signer, failure ?? text === '')
  const signsAs = useSignatoryText(signatory)
  useEffect(() => {
    if (close !== undefined && typed === '') field.current?.focus()
  }, [])
  const type = (next: string): void => {
    setTyped(next)
    if (next === '') unsent.delete(key)
    else unsent.set(key, next)
  }
  const over = new TextEncoder().encode(text).length - limits.commentBytesMax
  const canSign = text !== '' && over <= 0 && step !== 'sending' && obstacle === null
  const isStuck = isStuckBy(obstacle, step === 'sending')
  const submit = async (): Promise<void> => {
    setStep('sending')
    const isRetry = failure !== null
    const signed = await signComment({ shown, signer, signatory, text, path, isRetry })
    setFailure(signed.kind === 'failed' ? signed.failure : null)
    setStep(signed.kind === 'failed' ? 'writing' : 'signed')
    if (signed.kind === 'failed') return
    type('')
    close?.()
  }
  return (
    <form class="comment-form" onSubmit={submitTo(() => canSign && submit())}>
      <Field
        label={path === undefined ? 'Ask or answer' : `About ${escapeLine(path)}`}
        hint="A comment decides nothing. With a question mark, it waits for the author's answer. It is signed, and cannot be edited."
        problem={over > 0 ? `The comment is ${over} bytes too long.` : null}
      >
        <textarea
          ref={field}
          id={path === undefined ? commentFieldId : undefined}
          rows={3}
          dir="auto"
          value={typed}
          readOnly={step === 'sending'}
          aria-invalid={over > 0}
          onInput={({ currentTarget }) => {
            type(currentTarget.value)
            setStep('writing')
          }}
          onKeyDown={({ key: pressed, ctrlKey, metaKey, currentTarget }) => {
            if (pressed === 'Enter' && (ctrlKey || metaKey)) currentTarget.form?.requestSubmit()
          }}
        />
      </Field>
      {failure !== null && <FailureNote failure={failure} />}
      {isStuck ? <Unconfirmed /> : text !== '' && <CannotSign obstacle={obstacle} />}
      <p class="buttons">
        <button type="submit" class={text === '' ? undefined : 'first'} disabled={!canSign}>
          {step === 'sending' && !isStuck ? 'Signing …' : 'Sign and send'}
        </button>
        {close !== undefined && (
          <button
            type="button"
            disabled={step === 'sending'}
            onClick={() => {
              type('')
              close()
            }}
          >
            {text === '' ? 'Cancel' : 'Discard'}
          </button>
        )}
        <span class="quiet" aria-live="polite">
          {step === 'signed' && 'Your comment is recorded.'}
        </span>
      </p>
      {text !== '' && <p class="quiet small">{signsAs}</p>}
    </form>
  )
}
