/** The events and comments of a change, in log order. */
import type { ComponentChildren } from 'preact'
import { useMemo } from 'preact/hooks'
import { differenceText, isSameContent } from '../../domain/review/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import { stageText, waivedStageText } from '../../domain/rollouts/words/index.js'
import { verifiedComment, whyNotCounted } from '../../domain/changes/index.js'
import { signedRating } from '../../domain/risk/words/index.js'
import type { ChangeView, CommentView, DecisionView } from '../../domain/queries/index.js'
import { Panel } from '../parts/layout.js'
import { Age } from '../parts/time.js'
import { UserProse } from '../parts/user-text.js'
import { NewComment } from './comment-form.js'
import { betweenRevisions, type OpenedChange } from './open-answer.js'
import { unverifiedComment } from './path-comments.js'

interface Step {
  readonly index: number
  readonly at: number
  readonly person?: string
  readonly what: ComponentChildren
  readonly tone?: 'good' | 'bad' | undefined
  readonly remark?: ComponentChildren
  readonly comment?: string | undefined
}

export function Discussion({ shown }: { readonly shown: OpenedChange }) {
  const steps = useMemo(() => stepsOf(shown), [shown])
  return (
    <Panel title="Discussion">
      <ol class="said">
        {steps.map(({ at, person, what, tone, remark, comment }, place) => (
          <li key={place} class={tone}>
            <p>
              {person !== undefined && <strong>{escapeLine(person)} </strong>}
              {what}
            </p>
            <Age ms={at} />
            {remark !== undefined && <p class="quiet">{remark}</p>}
            {comment !== undefined && (
              <blockquote>
                <UserProse of={comment} />
              </blockquote>
            )}
          </li>
        ))}
      </ol>
      <div class="said-new">
        <NewComment shown={shown} />
      </div>
    </Panel>
  )
}

/** The sort is stable, so a signature comes before its effect in the same log entry. */
function stepsOf(shown: OpenedChange): readonly Step[] {
  const { change } = shown
  return [
    ...change.revisions.map(({ revision, author, index, at }): Step => {
      const what = revision === 1 ? 'proposed this' : `proposed revision ${revision}`
      return { index, at, person: author, what, remark: revisionRemark(shown, revision) }
    }),
    ...reportSteps(change),
    ...change.decisions.map((decision) => decisionStep(change, decision)),
    ...change.actions.map((action): Step => {
      const { index, at, person } = action
      const waived = waivedStageText(action)
      const what = waived === undefined ? wordFor(change, action.action, index) : `asked ${waived}`
      return { index, at, person, what, comment: verifiedComment(action) }
    }),
    ...(change.comments ?? []).map((comment) => commentStep(change, comment)),
    ...outcomeSteps(change),
  ].sort((a, b) => a.index - b.index)
}

function revisionRemark(shown: OpenedChange, revision: number): string | undefined {
  const difference = revision === 1 ? null : betweenRevisions(shown, revision - 1, revision)
  if (difference === null) return undefined
  if (isSameContent(difference)) return 'The same content, based on newer values.'
  const text = differenceText(difference)
  // For a single value, `differenceText` leaves out the path.
  const path = escapeLine(difference.writes[0]?.path ?? '')
  return text.startsWith(path) ? text : `${path}: ${text}`
}

/** Collapses equal reports, which several nodes may send. */
function reportSteps({ reports }: ChangeView): readonly Step[] {
  const rated = reports.map((report) => ({ ...report, rating: signedRating(report) }))
  return rated
    .filter(
      ({ revision, rating }, at) =>
        rated[at - 1]?.revision !== revision || rated[at - 1]?.rating !== rating,
    )
    .map(({ index, at, person, rating }) => ({
      index,
      at,
      person,
      what:
        rating === 'medium' || rating === 'high'
          ? `rated the risk as ${rating}`
          : 'added a risk report',
    }))
}

const words = {
  approve: 'approved',
  reject: 'rejected',
  revoke: 'revoked the approval',
  ratify: 'ratified',
  withdraw: 'withdrew it',
  activate: 'activated it',
  rollback: 'asked to roll it back',
  pause: 'asked to pause it',
  resume: 'asked to resume it',
} as const

/** Once a change is active, a withdrawal ends it and a rejection suspends its standing approval. */
function wordFor({ activation }: ChangeView, act: keyof typeof words, index: number): string {
  const isAfter = activation !== undefined && index > activation.index
  if (isAfter && act === 'withdraw') return 'asked to end it early'
  return isAfter && act === 'reject' ? 'suspended it' : words[act]
}

function decisionStep(change: ChangeView, view: DecisionView): Step {
  const { index, at, person, decision, revision, counts } = view
  const why = whyNotCounted(view)?.replace(/\.$/, '')
  const which = revision < change.revision && decision !== 'revoke' ? ` revision ${revision}` : ''
  return {
    index,
    at,
    person,
    what: wordFor(change, decision, index) + which,
    comment: verifiedComment(view),
    tone: decision === 'reject' ? 'bad' : counts && decision !== 'revoke' ? 'good' : undefined,
    remark: why && `It does not count: ${why}.`,
  }
}

function commentStep(change: ChangeView, view: CommentView): Step {
  const { index, at, person, path, revision, unanswered } = view
  const comment = verifiedComment(view)
  const what = (
    <>
      commented
      {path !== undefined && (
        <>
          {' '}
          on <code>{escapeLine(path)}</code>
        </>
      )}
      {revision < change.revision && ` in revision ${revision}`}{' '}
      {unanswered && <span class="tag warn">unanswered</span>}
    </>
  )
  const remark = comment === undefined ? unverifiedComment : undefined
  return { index, at, person, what, comment, remark }
}

function outcomeSteps({ activation, rollout, closed, state, end }: ChangeView): readonly Step[] {
  const steps: Step[] = []
  if (activation !== undefined) {
    const { index, at } = activation
    steps.push({ index, at, what: 'Took effect', tone: 'good' })
  }
  for (const { stage, index, at } of rollout?.moves ?? []) {
    const planned = rollout?.plan[stage]
    if (planned !== undefined) steps.push({ index, at, what: `Reached ${stageText(planned)}` })
  }
  if (end?.state === 'ended' || end?.state === 'extended') {
    const what = end.state === 'ended' ? 'Ended' : 'Extended by another change'
    return [...steps, { index: closed?.index ?? Infinity, at: end.endedAt ?? 0, what }]
  }
  // A withdrawal has its own line.
  if (closed !== undefined && state !== 'WITHDRAWN') {
    const { index, at, reason } = closed
    const what = state === 'ROLLED_BACK' ? 'Rolled back' : `Closed as ${state.toLowerCase()}`
    steps.push({
      index,
      at,
      what,
      tone: 'bad',
      remark: reason && escapeLine(plainWords(reason.message)),
    })
  }
  return steps
}
