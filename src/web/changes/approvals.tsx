/** The approval status of a change: who has signed, who still has to, what blocks it, and what happens next. */
import type { ComponentChildren } from 'preact'
import { asksForDeviceBound, isOpen } from '../../core/approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { groupedBy } from '../../base/grouped-by.js'
import { firstFew } from '../../base/wording.js'
import {
  awaitedChanges,
  groupApprovals,
  lackingText,
  lacksApprovals,
  nextEventPhrase,
  obstacleText,
  rejectersOf,
  whyRulesApply,
} from '../../domain/changes/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import { onlyAlarms } from '../../domain/rollbacks/index.js'
import type { ChangeView, Explanation } from '../../domain/queries/index.js'
import { useSigner } from '../keys/signer.js'
import { Advice } from '../parts/advice.js'
import { ChangeLinks } from '../parts/change-link.js'
import { Notice } from '../parts/layout.js'
import { Words } from '../parts/phrases.js'
import { UnderStanding } from '../parts/routine-tags.js'
import { Age, Time, useNow } from '../parts/time.js'
import { Signatures } from './change-table.js'

export function Approvals({ change }: { readonly change: ChangeView }) {
  const { explanation, activation, review } = change
  if (isOpen(change)) {
    const isLacking = explanation.blocked.some(lacksApprovals)
    const rejecters = rejectersOf(change)
    return (
      <section class="seats">
        <h2>{isLacking ? `Needs ${lackingText(explanation)}` : 'It has all its approvals'}</h2>
        <RequiredApprovals {...explanation} verb="approve" />
        {whyRulesApply(change).map((line) => (
          <p key={line} class="small">
            {line}
          </p>
        ))}
        {change.rules.some(asksForDeviceBound) && (
          <p>Only approvals with a device-bound key count.</p>
        )}
        {rejecters.length > 0 && (
          <p class="change-rejected">
            Rejected by {rejecters.map(escapeLine).join(', ')}. That does not stop it.
          </p>
        )}
        <Obstacles
          change={change}
          obstacles={explanation.blocked.filter((one) => !lacksApprovals(one))}
        />
      </section>
    )
  }
  if (activation === undefined) return null
  return (
    <>
      {review !== undefined && review.state !== 'ratified' && (
        <section class="seats">
          <h2>Needs {lackingText(review, 'ratification')}</h2>
          <RequiredApprovals {...review} verb="ratify" />
          {review.why !== '' && <Notice tone="warn">{escapeLine(plainWords(review.why))}</Notice>}
        </section>
      )}
      {change.standing !== undefined && activation.standing !== undefined && (
        <p>
          It took effect <UnderStanding name={change.standing} />, which{' '}
          <ChangeLinks ids={[activation.standing]} /> approved.
        </p>
      )}
      <Signed title="Approved by" people={activation.counted.map(({ person }) => person)} />
      {review?.state === 'ratified' && <Signed title="Ratified by" people={review.floor.by} />}
    </>
  )
}

function Signed({ title, people }: { readonly title: string; readonly people: readonly string[] }) {
  if (people.length === 0) return null
  return (
    <section class="seats">
      <h2>{title}</h2>
      <Signatures signed={[...new Set(people)]} missing={[]} />
    </section>
  )
}

const namesMax = 12

function namesText(people: readonly string[]): string {
  return firstFew(people, namesMax, escapeLine)
}

function RequiredApprovals({
  seats: requiredApprovals,
  floor: minimum,
  verb,
}: Pick<Explanation, 'seats' | 'floor'> & { readonly verb: string }) {
  const person = useSigner()?.person ?? ''
  // One approval counts for every rule, so rules that ask for the same are shown once.
  const alike = groupedBy(groupApprovals(requiredApprovals), ({ first, ...people }) =>
    JSON.stringify([first.line, first.group, people]),
  )
  const groups = [...alike.values()].flatMap(([one]) => one ?? [])
  return (
    <>
      {groups.map(({ first: { policy, rule, line, group }, filledBy, empty, candidates }) => (
        <div key={`${policy}/${rule}/${line}`}>
          <p title={`Rule ${policy}/${rule}`}>
            {filledBy.length} of {filledBy.length + empty} from <strong>{escapeLine(group)}</strong>
          </p>
          <ul class="signatures">
            {filledBy.map((signer) => (
              <li key={signer} class="signed">
                {escapeLine(signer)}
              </li>
            ))}
            {Array.from({ length: empty }, (_, at) =>
              at === 0 && candidates.includes(person) ? (
                <li key={at} class="missing own">
                  you
                </li>
              ) : (
                <li key={at} class="missing" aria-hidden="true" />
              ),
            )}
          </ul>
          {empty > 0 && (
            <p class="quiet small">
              {candidates.length === 0
                ? `Nobody else can ${verb} now.`
                : `Can ${verb}: ${namesText(candidates)}`}
            </p>
          )}
        </div>
      ))}
      {minimum.have < minimum.need && groups.every(({ empty }) => empty === 0) && (
        <p>
          The minimum number of approvals is {minimum.need}. This change has {minimum.have}.
        </p>
      )}
    </>
  )
}

export function Obstacles({
  change: { state, explanation },
  obstacles,
}: {
  readonly change: ChangeView
  readonly obstacles: readonly Refusal[]
}) {
  const expiresAt =
    state === 'APPROVED' && explanation.next?.what === 'expires' ? explanation.next.at : Infinity
  return obstacles.map((obstacle) => {
    const { code, message, details } = obstacle
    const until = details?.['next']
    const isTooLate = typeof until === 'number' && until >= expiresAt
    const waitsFor = awaitedChanges(obstacle)
    return (
      <Notice key={code + message} tone={isTooLate ? 'warn' : undefined}>
        <span title={code}>
          <Advice of={obstacleText(obstacle)} />
        </span>{' '}
        {typeof until === 'number' && (
          <>
            The wait ends at <Time ms={until} isShort />.{' '}
          </>
        )}
        {isTooLate && 'The change expires before that. '}
        {waitsFor.length > 0 && (
          <>
            See <ChangeLinks ids={waitsFor} />.{' '}
          </>
        )}
      </Notice>
    )
  })
}

/** Shows the next deadline of a change and what happens then. */
export function Deadline({
  change: { explanation, review, state },
}: {
  readonly change: ChangeView
}) {
  if (review?.state === 'overdue') return <span class="tag bad">Not ratified in time</span>
  if (review?.state === 'open' && review.until !== undefined) {
    return (
      <Due at={review.until} isLoss>
        {review.isOverwritten === true && 'Overwritten since. '}
        {onlyAlarms(review) ? 'Raises an alarm' : 'Rolled back'} <Age ms={review.until} /> unless it
        is ratified
      </Due>
    )
  }
  const { next } = explanation
  if (next === undefined) return null
  return (
    <Due at={next.at} isLoss={next.what === 'expires'}>
      <Words of={nextEventPhrase(state, next, Date.now())} />
    </Due>
  )
}

const soonMs = 2 * 3_600_000

function Due({
  at,
  isLoss,
  children,
}: {
  readonly at: number
  readonly isLoss: boolean
  readonly children: ComponentChildren
}) {
  const isLate = useNow((nowMs) => isLoss && at - nowMs < soonMs)
  return <span class={isLate ? 'change-due late' : 'change-due'}>{children}</span>
}
