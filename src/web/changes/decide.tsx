import { useEffect, useState } from 'preact/hooks'
import { isOpen } from '../../core/approval/index.js'
import { consequenceOf } from '../../domain/review/index.js'
import { possibleActions, shownState, type ChangeAction } from '../../domain/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { useLinkedReview } from '../batch/review-linked.js'
import { Promote, UndoLink } from '../follow-ups/links.js'
import { CannotSign, useKeyObstacle, useObstacles } from '../keys/can-sign.js'
import { useSigner } from '../keys/signer.js'
import { momentText } from '../parts/moments.js'
import { linkTo } from '../routes.js'
import { commentFieldId, useMayComment } from './comment-form.js'
import { Confirm } from './confirm.js'
import type { OpenedChange } from './open-answer.js'
import { actionLabel } from './sign-shown.js'
import { isAgainstTrial } from './trials.js'

export interface DecideProps {
  /** The change as the user sees it. */
  readonly shown: OpenedChange
  /** The latest state from the node. */
  readonly latest: OpenedChange
  /** Switches the page to this state of the change. */
  readonly onReview: (latest: OpenedChange) => void
}

/** An action awaiting confirmation, with the change as it was shown then. Only that state is signed. */
interface PendingAction {
  readonly action: ChangeAction
  readonly shown: OpenedChange
}

const leading: ReadonlySet<ChangeAction> = new Set(['approve', 'ratify', 'activate'] as const)

export function awaitsSignatures(change: ChangeView): boolean {
  return isOpen(change) || (change.review?.seats.length ?? 0) > 0
}

export function Decide({ shown, latest, onReview }: DecideProps) {
  const signer = useSigner()
  const obstacleTo = useObstacles()
  const isKeyUsable = useKeyObstacle() === null
  const [pending, setPending] = useState<PendingAction | null>(null)
  const [comment, setComment] = useState('')
  const [done, setDone] = useState<string | null>(null)
  const linked = useLinkedReview(shown, signer?.person)
  const { change, opened } = shown
  // The result of a signature belongs to the revision that was signed.
  useEffect(() => {
    setDone(null)
  }, [opened.contentDigest])
  const awaitsPeople = awaitsSignatures(change)
  if (signer === null) {
    return (
      <div class="decide">
        {awaitsPeople && <CannotSign obstacle={obstacleTo('approve', change)} />}
        <Promote change={change} />
        <NextChange change={change} />
      </div>
    )
  }
  const isLatest = opened.contentDigest === latest.opened.contentDigest
  const allowed = isLatest ? possibleActions(shown, signer.person) : []
  const actions = allowed.filter((action) => obstacleTo(action, change) === null)
  const verb = isOpen(change) ? 'approve' : 'ratify'
  const excluded = isLatest ? whyNoApproval(shown, signer.person, verb) : onlyLatest
  // The node does not list a person whose keys do not count, so the key may be why an approval is not allowed.
  const isApprover = Object.values(shown.groups).some((members) => members.includes(signer.person))
  const mayWant = awaitsPeople && (!isKeyUsable || (isApprover && excluded === null))
  const wanted: readonly ChangeAction[] = mayWant ? [verb, ...allowed] : allowed
  const obstacle = wanted.map((action) => obstacleTo(action, change)).find(Boolean) ?? null
  const lead = actions.find((action) => leading.has(action))
  const main = isAgainstTrial(lead, change) ? 'reject' : lead
  const hint =
    excluded ??
    (obstacle === null || (isKeyUsable && !isApprover)
      ? `You are not among those who can ${verb} it now.`
      : null)
  const begin = (action: ChangeAction): void => {
    setDone(null)
    setPending({ action, shown })
  }
  return (
    <section class="decide" aria-label={`Sign as ${signer.person}`}>
      <p role="status">{done}</p>
      {lead === undefined && awaitsPeople && done === null && hint !== null && (
        <p class="quiet">{hint}</p>
      )}
      <CannotSign obstacle={obstacle} />
      {lead !== undefined && (
        <p class="decide-ahead quiet">
          If you {lead}: {lowerFirst(consequenceOf(lead, shown, signer.person, momentText).text)}
        </p>
      )}
      {actions.map((action) => (
        <button
          key={action}
          type="button"
          class={action === main ? 'first' : undefined}
          onClick={() => {
            if (action !== 'approve') begin(action)
            else void linked.approve(() => begin(action))
          }}
        >
          {actionLabel(action, shown)}
        </button>
      ))}
      {change.end?.state === 'running' && change.holds !== undefined && (
        <a class="button" href={linkTo(['propose'], { extend: change.changeId })}>
          Extend …
        </a>
      )}
      <Promote change={change} />
      <TalkButtons shown={shown} />
      {linked.buttons(lead === 'approve' ? () => begin('approve') : undefined)}
      {!allowed.includes('rollback') && <NextChange change={change} />}
      {pending !== null && (
        <Confirm
          {...pending}
          {...{ signer, latest, comment }}
          close={(outcome, kept) => {
            setPending(null)
            setComment(kept)
            setDone(outcome)
          }}
          onReview={(now, written) => {
            setPending(null)
            setComment(written)
            onReview(now)
          }}
        />
      )}
    </section>
  )
}

/** The buttons beside the decisions that decide nothing. */
function TalkButtons({ shown: { change } }: { readonly shown: OpenedChange }) {
  const person = useSigner()?.person
  const mayComment = useMayComment(change)
  const mayPropose = useObstacles()('propose') === null
  if (person === undefined || !isOpen(change)) return null
  return (
    <>
      {/* The same people may revise and withdraw. */}
      {mayPropose && change.explanation.mayWithdraw.includes(person) && (
        <a class="button" href={linkTo(['propose'], { revise: change.changeId })}>
          Revise
        </a>
      )}
      {mayComment && (
        <button type="button" onClick={goToComment}>
          Comment
        </button>
      )}
    </>
  )
}

function goToComment(): void {
  const field = document.getElementById(commentFieldId)
  field?.scrollIntoView({ block: 'center' })
  field?.focus({ preventScroll: true })
}

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1)

const onlyLatest = 'Only the latest revision can be signed.'

/** Returns a reason that holds whichever key the person uses. */
function whyNoApproval(
  { change, opened }: OpenedChange,
  person: string,
  verb: string,
): string | null {
  const { explanation, review, revisions, state } = change
  if (review?.floor.by.includes(person) === true) return 'You have ratified it.'
  if (isOpen(change) && explanation.floor.by.includes(person)) return 'You have approved it.'
  if (revisions.some(({ author }) => author === person))
    return `You cannot ${verb} your own change.`
  if (opened.body.sponsor === person) return `You cannot ${verb} a change that you sponsor.`
  if (state === 'APPROVED') return 'It needs no more approvals.'
  return null
}

const worthAnotherTry: ReadonlySet<string> = new Set([
  ...(['STALE', 'EXPIRED', 'VOIDED', 'REJECTED', 'WITHDRAWN', 'ENDED'] as const),
])

/** Links to the actions that need a new change: a rollback, undoing one, or proposing again. */
function NextChange({ change }: { readonly change: ChangeView }) {
  const { changeId } = change
  const state = shownState(change)
  if (state === 'ACTIVE') {
    return (
      <a class="button" href={linkTo(['rollback'], { change: changeId })}>
        Roll back …
      </a>
    )
  }
  if (state === 'ROLLED_BACK') return <UndoLink change={change} />
  if (!worthAnotherTry.has(state)) return null
  return (
    <a class="button" href={linkTo(['propose'], { like: changeId })}>
      Propose again
    </a>
  )
}
