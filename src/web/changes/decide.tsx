/** The buttons for the actions that the user can sign, and the result of signing. */
import { useEffect, useState } from 'preact/hooks'
import { consequenceOf, isOpen, wordsFor, type Word } from '../../client/review/index.js'
import type { ChangeView } from '../../state-machine/index.js'
import { useSigner, type Submitted } from '../keys/signer.js'
import { momentText } from '../parts/text.js'
import { linkTo } from '../routes.js'
import { Confirm } from './confirm.js'
import type { OpenedChange } from './open-answer.js'
import { namesOf } from './sign-shown.js'

export interface DecideProps {
  /** The change as the user sees it. */
  readonly shown: OpenedChange
  /** The latest state from the node. */
  readonly latest: OpenedChange
  /** Switches the page to this state of the change. */
  readonly look: (latest: OpenedChange) => void
}

/** An action awaiting confirmation, with the change as it was shown then. Only that state is signed. */
interface Question {
  readonly word: Word
  readonly shown: OpenedChange
}

const leading: ReadonlySet<Word> = new Set(['approve', 'ratify', 'activate'] as const)

export function Decide({ shown, latest, look }: DecideProps) {
  const signer = useSigner()
  const [question, setQuestion] = useState<Question | null>(null)
  const [comment, setComment] = useState('')
  const [done, setDone] = useState<Submitted | null>(null)
  const { change, opened } = shown
  // The result of a signature belongs to the revision that was signed.
  useEffect(() => {
    setDone(null)
  }, [opened.contentDigest])
  const awaitsPeople = isOpen(change) || (change.review?.seats.length ?? 0) > 0
  if (signer === null) {
    return (
      <div class="decide">
        {awaitsPeople && (
          <p>
            <a href={linkTo(['key'])}>Open your key</a> to sign here.
          </p>
        )}
        <NextChange change={change} />
      </div>
    )
  }
  const isLatest = opened.contentDigest === latest.opened.contentDigest
  const words = isLatest ? wordsFor(shown, signer.person) : []
  const lead = words.find((word) => leading.has(word))
  const hint = isLatest
    ? whyNoApproval(shown, signer.person)
    : 'Only the latest revision can be signed.'
  return (
    <section class="decide" aria-label={`Sign as ${signer.person}`}>
      <p role="status">{done !== null && resultText(done)}</p>
      {lead === undefined && awaitsPeople && done === null && <p class="quiet">{hint}</p>}
      {lead !== undefined && (
        <p class="decide-ahead quiet">
          If you {lead}: {lowerFirst(consequenceOf(lead, shown, signer.person, momentText).text)}
        </p>
      )}
      {words.map((word) => (
        <button
          key={word}
          type="button"
          class={word === lead ? 'first' : undefined}
          onClick={() => {
            setDone(null)
            setQuestion({ word, shown })
          }}
        >
          {namesOf[word]}
        </button>
      ))}
      {!words.includes('rollback') && <NextChange change={change} />}
      {question !== null && (
        <Confirm
          {...question}
          {...{ signer, latest, comment }}
          close={(result, kept) => {
            setQuestion(null)
            setComment(kept)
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

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1)

function whyNoApproval({ change, opened }: OpenedChange, person: string): string {
  const { explanation, review, revisions, state } = change
  if (review?.floor.by.includes(person) === true) return 'You have ratified it.'
  if (isOpen(change) && explanation.floor.by.includes(person)) return 'You have approved it.'
  const verb = isOpen(change) ? 'approve' : 'ratify'
  if (revisions.some(({ author }) => author === person))
    return `You cannot ${verb} your own change.`
  if (opened.body.sponsor === person) return `You cannot ${verb} a change of your agent.`
  if (state === 'APPROVED') return 'It needs no more approvals.'
  return `You are not among those who can ${verb} it now.`
}

const worthAnotherTry: ReadonlySet<ChangeView['state']> = new Set([
  ...(['STALE', 'EXPIRED', 'VOIDED', 'REJECTED', 'WITHDRAWN'] as const),
])

/** Links to the actions that need a new change: a rollback, or proposing again. */
function NextChange({ change: { changeId, state } }: { readonly change: ChangeView }) {
  if (state === 'ACTIVE') {
    return (
      <a class="button" href={linkTo(['rollback'], { change: changeId })}>
        Roll back …
      </a>
    )
  }
  if (!worthAnotherTry.has(state)) return null
  return (
    <a class="button" href={linkTo(['propose'], { like: changeId })}>
      Propose again
    </a>
  )
}

function resultText({ state, activatedAt, index }: Submitted): string {
  if (activatedAt !== undefined) return `Signed. It took effect at log index ${activatedAt}.`
  const outcome =
    state === undefined ? '' : ` The change is ${state.toLowerCase().replaceAll('_', ' ')}.`
  return `Signed, log index ${index}.${outcome}`
}
