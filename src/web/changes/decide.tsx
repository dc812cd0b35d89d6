/** What a person can sign about a change, and what came of it. */
import { useEffect, useRef, useState } from 'preact/hooks'
import { clockPath } from '../../approval/index.js'
import { clocksDifferMs } from '../../client/in-browser.js'
import {
  escapeLine,
  movedSince,
  pathText,
  questions,
  type Move,
} from '../../client/review/index.js'
import { shortCode } from '../../signing/index.js'
import type { Failure } from '../http.js'
import { useSigner, type Signer, type Submitted } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { momentText } from '../parts/text.js'
import { useLive } from '../store.js'
import type { OpenedChange } from './open-answer.js'
import { namesOf, signShown, wordsFor, type Word } from './sign-shown.js'

export interface DecideProps {
  /** What the user is looking at. */
  readonly shown: OpenedChange
  /** The latest state from the node. */
  readonly latest: OpenedChange
  /** Shows this state of the change from now on. */
  readonly look: (latest: OpenedChange) => void
}

export function Decide({ shown, latest, look }: DecideProps) {
  const signer = useSigner()
  const [question, setQuestion] = useState<Question | null>(null)
  const [comment, setComment] = useState('')
  const [done, setDone] = useState<Submitted | null>(null)
  const { change, opened } = shown
  // What came of a signature belongs to the revision that was signed.
  useEffect(() => {
    setDone(null)
  }, [opened.contentDigest])
  const isOpen = change.state === 'OPEN' || change.state === 'APPROVED'
  if (signer === null) {
    if (!isOpen) return null
    return (
      <p class="decide">
        <a href="#/key">Open your key</a> to sign here.
      </p>
    )
  }
  const isLatest = opened.contentDigest === latest.opened.contentDigest
  const words = isLatest ? wordsFor(change, signer.person) : []
  return (
    <section class="decide" aria-label={`Sign as ${signer.person}`}>
      {words.length === 0 && isOpen && (
        <p class="quiet">
          {isLatest
            ? `${signer.person} has nothing to sign here.`
            : 'Only the latest revision can be signed.'}
        </p>
      )}
      {words.map((word) => (
        <button
          key={word}
          type="button"
          class={word === 'approve' || word === 'ratify' ? 'first' : undefined}
          onClick={() => {
            setDone(null)
            setQuestion({ word, shown })
          }}
        >
          {namesOf[word]}
        </button>
      ))}
      <p role="status">{done !== null && resultText(done)}</p>
      {question !== null && (
        <Confirm
          {...question}
          {...{ signer, latest, comment }}
          close={(result) => {
            setQuestion(null)
            setComment('')
            setDone(result)
          }}
          look={(now, written) => {
            setQuestion(null)
            setComment(written)
            look(now)
          }}
        />
      )}
    </section>
  )
}

/** Holds on to what was shown when it was asked: that is what an answer signs, and nothing else. */
interface Question {
  readonly word: Word
  readonly shown: OpenedChange
}

function resultText({ state, activatedAt, index }: Submitted): string {
  if (activatedAt !== undefined)
    return `Signed. It took effect at log index ${String(activatedAt)}.`
  const outcome =
    state === undefined ? '' : ` The change is ${state.toLowerCase().replaceAll('_', ' ')}.`
  return `Signed, log index ${String(index)}.${outcome}`
}

/** The page behind the dialog lists all paths. */
const pathsMax = 5

/** A node may send anything: only a valid time is formatted as one. */
const momentIn = (value: unknown): number | null =>
  typeof value === 'number' && Math.abs(value) <= 8.64e15 ? value : null

interface ConfirmProps {
  readonly word: Word
  /** As it was when the question opened: it does not change while the dialog is open. */
  readonly shown: OpenedChange
  /** The latest state from the node. */
  readonly latest: OpenedChange
  readonly signer: Signer
  /** Typed before the change was revised. */
  readonly comment: string
  /** Null: nothing was signed. */
  readonly close: (result: Submitted | null) => void
  /** Shows what the change is now; the comment is kept. */
  readonly look: (now: OpenedChange, comment: string) => void
}

/** The last question before a signature: what is signed is named once more, with the code of its bytes. */
function Confirm({ word, shown, latest, signer, comment, close, look }: ConfirmProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const textarea = useRef<HTMLTextAreaElement>(null)
  const [failure, setFailure] = useState<Failure | null>(null)
  const [isSending, setSending] = useState(false)
  const [read, setRead] = useState(latest)
  useEffect(() => dialog.current?.showModal(), [])
  const now = read.change.updatedIndex > latest.change.updatedIndex ? read : latest
  // The user's own signature updates the change too.
  const moves = isSending ? [] : movedSince(shown, now, word, momentText)
  const written = (): string => textarea.current?.value.trim() ?? ''
  const logTimeMs = useLive(({ heard }) => heard?.status.logTimeMs ?? 0)
  const submit = async (): Promise<void> => {
    setSending(true)
    setFailure(null)
    const signed = await signShown({ word, shown, signer, comment: written(), logTimeMs })
    setSending(false)
    if (signed.kind === 'signed') close(signed.result)
    else if (signed.kind === 'moved') setRead(signed.now)
    else setFailure(signed.failure)
  }
  const { body, contentDigest } = shown.opened
  const more = shown.diff.length - pathsMax
  const clock = body.ops.find(({ path }) => path === clockPath)
  const backTo = clock !== undefined && 'value' in clock ? momentIn(clock.value) : null
  // Findings are sorted by severity.
  const isApproval = word === 'approve' || word === 'ratify'
  const worst = isApproval ? shown.report?.findings[0] : undefined
  return (
    <dialog
      ref={dialog}
      aria-labelledby="question"
      onClose={() => {
        close(null)
      }}
    >
      <form
        onSubmit={(event) => {
          event.preventDefault()
          void submit()
        }}
      >
        <h2 id="question">{questions[word]}</h2>
        <p>{escapeLine(body.title)}</p>
        <ul class="asked">
          {shown.diff.slice(0, pathsMax).map((item) => (
            <li key={item.path}>
              <code>{pathText(item)}</code>
            </li>
          ))}
          {more > 0 && <li class="quiet">and {more} more</li>}
        </ul>
        {backTo !== null && (
          <p class="notice">
            This sets the cluster's log time back to {momentText(backTo)}. Deadlines and waiting
            times count from then.
          </p>
        )}
        <p class="signed-code">
          <code>{shortCode(contentDigest)}</code>
        </p>
        {worst !== undefined && worst.severity !== 'low' && (
          <p class="notice">
            Highest risk ({worst.severity}): {escapeLine(worst.message)}
          </p>
        )}
        {logTimeMs > Date.now() + clocksDifferMs && (
          <p class="notice">
            The cluster's log time is {momentText(logTimeMs)}, which is ahead of your clock. One of
            the two is wrong.
          </p>
        )}
        <p class="quiet">You sign as {signer.person}.</p>
        <label>
          {word === 'reject' ? 'Reason' : 'Comment (optional)'}
          <textarea
            ref={textarea}
            name="comment"
            rows={2}
            required={word === 'reject'}
            defaultValue={comment}
          />
        </label>
        {failure !== null && moves.length === 0 && <FailureNote failure={failure} />}
        <Moved
          moves={moves}
          revision={now.change.revision}
          look={() => {
            look(now, written())
          }}
        />
        <p class="buttons">
          <button type="submit" class="first" disabled={isSending || moves.length > 0}>
            {isSending ? 'Signing …' : `Sign: ${namesOf[word].toLowerCase()}`}
          </button>
          <button
            type="button"
            onClick={() => {
              dialog.current?.close()
            }}
          >
            Cancel
          </button>
        </p>
      </form>
    </dialog>
  )
}

/** What happened to a change while the user was reading it, with a button to see the new state. */
export function Moved({
  moves,
  revision,
  look,
}: {
  readonly moves: readonly Move[]
  /** The latest one. */
  readonly revision: number
  readonly look: () => void
}) {
  if (moves.length === 0) return null
  const isOther = moves.some(({ what }) => what === 'content')
  return (
    <div class="notice moved" role="alert">
      {moves.map(({ what, text }) => (
        <p key={what}>{text}</p>
      ))}
      <button type="button" onClick={look}>
        {isOther ? `Review revision ${String(revision)}` : 'Review it again'}
      </button>
    </div>
  )
}
