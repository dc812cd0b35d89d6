/** The confirmation dialog before a signature. It shows the effect, the content and its short code. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { isSystemPath } from '../../core/approval/index.js'
import { clocksDifferMs } from '../../client/api/in-browser.js'
import {
  clockTerms,
  consequenceOf,
  endorses,
  isSpelledOut,
  movedSince,
  pathText,
  questionOf,
  rulesText,
  splitIntoFiles,
  type ReviewMove,
} from '../../domain/review/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import {
  isDescribed,
  meaningOf,
  shownReport,
  type ChangeAction,
} from '../../domain/changes/index.js'
import { checksBesideTrials } from '../../domain/trials/index.js'
import { coverageText } from '../../domain/risk/index.js'
import { shortCode } from '../../core/signing/index.js'
import type { Failure } from '../http.js'
import { CannotSign, isStuckBy, Unconfirmed, useObstacles } from '../keys/can-sign.js'
import type { PageSigner } from '../keys/signer.js'
import { FailureNote } from '../parts/answered.js'
import { Unbroken } from '../parts/diff-line.js'
import { Field, Notice, submitTo } from '../parts/layout.js'
import { momentText } from '../parts/moments.js'
import { Phrases } from '../parts/phrases.js'
import { Facts } from '../parts/table.js'
import { UserProse, UserText } from '../parts/user-text.js'
import { useLive } from '../store.js'
import { reasonStart } from './change-header.js'
import { furtherTerms, inLocalTime, PlannedWrites, TermLine, termRows } from './conditions.js'
import { Differences } from './differences.js'
import { NodeWarnings, Objections } from './objections.js'
import { useRollbackWrites } from './old-values.js'
import type { OpenedChange } from './open-answer.js'
import { actionLabel, signShown, type Signed } from './sign-shown.js'
import { useSignatory, useSignatoryText } from './signatory.js'
import { Timing } from './timing.js'
import { isAgainstTrial, Trials } from './trials.js'

/** A rollback of more paths is shown as a difference. */
const pathsMax = 5

const approves = (action: ChangeAction): boolean => action === 'approve' || action === 'ratify'

interface ConfirmProps {
  readonly action: ChangeAction
  /** The change as it was when the dialog opened. It stays fixed while the dialog is open. */
  readonly shown: OpenedChange
  /** The latest state from the node. */
  readonly latest: OpenedChange
  readonly signer: PageSigner
  /** A comment that was typed in an earlier dialog and not signed. */
  readonly comment: string
  /** `outcome` says what was signed, or why not, and is null for a cancel. `kept` is the typed comment, unless it was discarded. */
  readonly close: (outcome: string | null, kept: string) => void
  /** Closes the dialog to review the current state of the change, keeping the comment. */
  readonly onReview: (now: OpenedChange, comment: string) => void
}

export function Confirm({ action, shown, latest, signer, comment, close, onReview }: ConfirmProps) {
  const dialog = useRef<HTMLDialogElement>(null)
  const textarea = useRef<HTMLTextAreaElement>(null)
  const [failure, setFailure] = useState<Failure | null>(null)
  const [isSending, setSending] = useState(false)
  const [isLeaving, setLeaving] = useState(false)
  const [read, setRead] = useState<OpenedChange | null>(null)
  useEffect(() => {
    dialog.current?.showModal()
    // Focusing the comment field scrolls a long dialog past what is signed.
    dialog.current?.scrollTo(0, 0)
  }, [])
  const now =
    read !== null && read.change.updatedIndex >= latest.change.updatedIndex ? read : latest
  // Ignore updates while sending, because the user's own signature causes one.
  const moves = isSending ? [] : movedSince(shown, now, action, momentText)
  const predicted = useRef(consequenceOf(action, shown, signer.person, momentText))
  const first = useRef(predicted.current.effect)
  if (!isSending && moves.length === 0) {
    predicted.current = consequenceOf(action, now, signer.person, momentText)
  }
  const written = (): string => textarea.current?.value.trim() ?? ''
  const logTimeMs = useLive(({ nodeState }) => nodeState?.status.logTimeMs ?? 0)
  const signatory = useSignatory(signer, failure)
  const signsAs = useSignatoryText({ ...signatory, asserts: shown.opened.body.asserts ?? [] })
  const obstacle = useObstacles()(action, shown.change)
  const isStuck = isStuckBy(obstacle, isSending)
  const canSign = !isSending && moves.length === 0 && obstacle === null
  const submit = async (): Promise<void> => {
    setSending(true)
    setFailure(null)
    const { effect } = predicted.current
    const { notAfter } = signatory
    const typed = written()
    const signed = await signShown({
      action,
      shown,
      signer,
      comment: typed,
      logTimeMs,
      notAfter,
      effect,
    })
    setSending(false)
    if (signed.kind === 'signed') close(signed.text, '')
    // The dialog can be closed while the page finds out what became of the signature.
    else if (dialog.current?.open !== true) close(whyNotSigned(signed), typed)
    else if (signed.kind === 'moved') setRead(signed.now)
    else setFailure(signed.failure)
  }
  const discard = (): void => {
    if (textarea.current !== null) textarea.current.value = ''
    dialog.current?.close()
  }
  const stay = (): void => {
    setLeaving(false)
    textarea.current?.focus()
  }
  const leave = (event: Event): void => {
    event.preventDefault()
    // Closing the dialog would not stop a signature that is being sent.
    if (isSending && !isStuck) return
    if (isLeaving) stay()
    else if (written() === '') discard()
    else setLeaving(true)
  }
  const noun = action === 'reject' ? 'reason' : 'comment'
  return (
    <dialog
      ref={dialog}
      class="change-confirm"
      aria-labelledby="question"
      aria-describedby="consequence"
      // Browsers let a page block `cancel` only once in a row, but a key press every time.
      onKeyDown={(event) => event.key === 'Escape' && !event.isComposing && leave(event)}
      onCancel={leave}
      onClose={() => close(null, written())}
    >
      <form onSubmit={submitTo(() => canSign && submit())}>
        <h2 id="question">{questionOf(action, shown.change)}</h2>
        {endorses(action) && (
          <Trials
            change={
              now.opened.contentDigest === shown.opened.contentDigest ? now.change : shown.change
            }
          />
        )}
        <Subject {...{ action, shown }} />
        <div id="consequence" class="notice" aria-live="polite" hidden={moves.length > 0}>
          {predicted.current.effect !== first.current && (
            <p>The change has moved on while you were reading. You have not signed yet.</p>
          )}
          <p class="change-consequence">{predicted.current.text}</p>
          {predicted.current.waitsFor !== undefined && <p>{predicted.current.waitsFor}</p>}
        </div>
        {approves(action) && <Objections shown={shown} />}
        {action === 'rollback' && <NodeWarnings change={shown.change} />}
        {approves(action) && <Timing change={shown.change} />}
        <Warnings {...{ action, shown, logTimeMs }} />
        <Field
          label={action === 'reject' ? 'Reason' : 'Comment (optional)'}
          hint={`The ${noun} is signed too, and cannot be edited later.`}
        >
          <textarea
            ref={textarea}
            name="comment"
            rows={3}
            dir="auto"
            autofocus
            required={action === 'reject'}
            defaultValue={comment}
            onInput={() => setLeaving(false)}
            onKeyDown={({ key, ctrlKey, metaKey, currentTarget }) => {
              if (key === 'Enter' && (ctrlKey || metaKey)) currentTarget.form?.requestSubmit()
            }}
          />
        </Field>
        <p class="quiet small">
          {signsAs}
          {approves(action) && ` Rules: ${rulesText(shown.change)}.`}
        </p>
        {failure !== null && moves.length === 0 && <FailureNote failure={failure} />}
        {isStuck ? <Unconfirmed /> : <CannotSign obstacle={obstacle} />}
        <Moved
          moves={moves}
          revision={now.change.revision}
          onReview={() => onReview(now, written())}
        />
        {isLeaving ? (
          <AskToDiscard {...{ noun, stay, discard }} />
        ) : (
          <p class="buttons">
            <button
              type="submit"
              class={isAgainstTrial(action, shown.change) ? undefined : 'first'}
              disabled={!canSign}
            >
              {isSending && !isStuck
                ? 'Signing …'
                : `Sign: ${actionLabel(action, shown).toLowerCase()}`}
            </button>
            <button type="button" onClick={leave}>
              {isStuck ? 'Close' : 'Cancel'}
            </button>
          </p>
        )}
      </form>
    </dialog>
  )
}

function whyNotSigned(signed: Exclude<Signed, { kind: 'signed' }>): string {
  return signed.kind === 'moved'
    ? 'Your signature does not count, because the change has moved on.'
    : plainWords(signed.failure.message)
}

function Subject({ action, shown }: Pick<ConfirmProps, 'action' | 'shown'>) {
  const { change, opened, diff } = shown
  const isEnd = meaningOf(action, change) === 'end'
  return (
    <div class="change-subject">
      <strong>
        <UserText of={opened.body.title} />
      </strong>
      <TermLine body={opened.body} field="ticket" />
      {!approves(action) && <TermLine body={opened.body} field="target" />}
      {action === 'rollback' || isEnd ? (
        <Restored shown={shown} isEnd={isEnd} />
      ) : (
        <Written diff={diff} />
      )}
      {approves(action) && <AlsoSigned shown={shown} />}
      <p class="signed-code">
        <span class="quiet small">Fingerprint of this change</span>{' '}
        <code>{shortCode(opened.contentDigest)}</code>
      </p>
    </div>
  )
}

/** The page has these folded or below the difference, so the button can be reached without seeing them. */
function AlsoSigned({ shown }: Pick<ConfirmProps, 'shown'>) {
  // Setting the clock has a warning of its own.
  const terms = furtherTerms(shown.opened.body).filter(({ name }) => name !== 'clock')
  const reason = shown.opened.rationale?.trim() ?? ''
  const isFolded = reasonStart(reason) !== reason
  const rows = [
    ...(isFolded ? [['Reason', <UserProse of={reason} />] as const] : []),
    ...termRows(terms),
  ]
  return (
    <>
      {rows.length > 0 && <Facts label="Also signed" rows={rows} />}
      {shown.rollbackDiff.length > 0 && <PlannedWrites shown={shown} />}
    </>
  )
}

/** Shows every write, so that padding cannot push one out. Only short, plain values fit into a list. */
function Written({ diff }: Pick<OpenedChange, 'diff'>) {
  const fitsList =
    splitIntoFiles(diff).files.length === 0 &&
    diff.every(
      (item) => isSpelledOut(item) && !isDescribed(item.path) && item.delivery === undefined,
    )
  return fitsList ? <Paths diff={diff} /> : <Differences diff={diff} />
}

function Paths({ diff }: Pick<OpenedChange, 'diff'>) {
  return (
    <ul class="asked">
      {diff.map((item) => (
        <li key={item.path}>
          <code>
            <Unbroken text={pathText(item)} />
          </code>
        </li>
      ))}
    </ul>
  )
}

/** Shows the writes of a rollback in full, because the page behind the dialog shows only the change itself. */
function Restored({ shown, isEnd }: Pick<ConfirmProps, 'shown'> & { readonly isEnd: boolean }) {
  const { items: all, doubt } = useRollbackWrites(shown)
  const shownHolds = new Set(shown.change.holds)
  const items = isEnd ? all.filter(({ path }) => shownHolds.has(path)) : all
  const fitsList =
    items.length <= pathsMax &&
    items.every(
      (item) => isSpelledOut(item) && !isSystemPath(item.path) && item.delivery === undefined,
    )
  return (
    <>
      <p>
        {isEnd ? 'The end' : 'The rollback'} sets{items.length === 0 ? ' nothing.' : ':'}
      </p>
      {fitsList ? <Paths diff={items} /> : <Differences diff={items} />}
      {doubt !== undefined && <Notice tone="warn">{doubt}</Notice>}
    </>
  )
}

/** Warns of what no finding shows: a report that cannot be read, or a tier that unseen content has raised. */
function unseenRiskText({ change, report }: OpenedChange): string | undefined {
  const signed = shownReport(change)
  if (signed === undefined) return undefined
  if (report === null) return 'The details of the risk report are not available.'
  if (report.basis?.harm === undefined) return undefined
  return `It counts as ${signed.tier} risk: ${coverageText(report)}.`
}

function Warnings({
  action,
  shown,
  logTimeMs,
}: Pick<ConfirmProps, 'action' | 'shown'> & { readonly logTimeMs: number }) {
  const isApproval = approves(action)
  // Findings are sorted by severity.
  const worst = isApproval ? shown.report?.findings[0] : undefined
  const where = worst?.path === undefined ? '' : `${escapeLine(worst.path)}: `
  const failed = checksBesideTrials(shown.change).filter(({ state }) => state === 'failed')
  return [
    ...clockTerms(inLocalTime(shown.opened.body)).map(({ lines }) => <Phrases of={lines} />),
    action === 'approve' && failed.length > 0
      ? `Failed checks: ${failed.map(({ name }) => escapeLine(name)).join(', ')}. A corrected revision needs your approval again.`
      : undefined,
    worst === undefined || worst.severity === 'low'
      ? undefined
      : `Highest risk (${worst.severity}): ${where}${escapeLine(worst.message)}`,
    isApproval ? unseenRiskText(shown) : undefined,
    logTimeMs > Date.now() + clocksDifferMs
      ? `The cluster's log time is ${momentText(logTimeMs)}, which is ahead of your clock. One of the two is wrong.`
      : undefined,
  ].map(
    (text, at) =>
      text && (
        <Notice key={at} tone="warn">
          {text}
        </Notice>
      ),
  )
}

function AskToDiscard({
  noun,
  stay,
  discard,
}: {
  readonly noun: string
  readonly stay: () => void
  readonly discard: () => void
}) {
  const keep = useRef<HTMLButtonElement>(null)
  useLayoutEffect(() => keep.current?.focus(), [])
  return (
    <p class="buttons" role="alert">
      <strong>Discard your {noun}?</strong>
      <button ref={keep} type="button" class="first" onClick={stay}>
        Keep writing
      </button>
      <button type="button" class="danger" onClick={discard}>
        Discard
      </button>
    </p>
  )
}

/** Shows what happened to a change while the user was reading it, with a button to see the new state. */
export function Moved({
  moves,
  revision,
  onReview,
}: {
  readonly moves: readonly ReviewMove[]
  /** The latest revision. */
  readonly revision: number
  readonly onReview: () => void
}) {
  if (moves.length === 0) return null
  const isOther = moves.some(({ what }) => what === 'content')
  return (
    <div class="notice warn moved" role="alert">
      {moves.map(({ what, text }) => (
        <p key={what}>{text}</p>
      ))}
      <button type="button" onClick={onReview}>
        {isOther ? `Review revision ${revision}` : 'Review it again'}
      </button>
    </div>
  )
}
