/** The signed fields of a change besides its values: origin, deployment, timing and rollback. */
import type { ComponentChildren } from 'preact'
import { lengthInWords, type ProposeBody } from '../../approval/index.js'
import { diffWayBack } from '../../client/in-browser.js'
import {
  conditionTerms,
  escapeLine,
  fieldTerms,
  plainWords,
  planDiff,
  triggersOf,
  ungrantedPlanText,
  whyNoRollback,
  type Term,
  type TermContext,
} from '../../client/review/index.js'
import type { RollbackView } from '../../queries/index.js'
import { Id } from '../parts/badge.js'
import { Panel } from '../parts/layout.js'
import { Facts } from '../parts/table.js'
import { momentText } from '../parts/moments.js'
import { capitalised, Phrases, Words } from '../parts/phrases.js'
import { Age } from '../parts/time.js'
import { ValueDiff } from '../parts/value-diff.js'
import { linkTo } from '../routes.js'
import type { OpenedChange } from './open-answer.js'
import { useSentences } from './use-sentences.js'

type Row = readonly [name: string, value: ComponentChildren]

export function inLocalTime(body: ProposeBody): TermContext {
  return { body, timeText: momentText, momentText }
}

export function termRows(terms: readonly Term[]): readonly Row[] {
  return terms.map(({ name, lines }) => [capitalised(name), <Phrases of={lines} />])
}

/** Shows one field in a line, outside a list of facts. */
export function TermLine({
  body,
  field,
}: {
  readonly body: ProposeBody
  readonly field: 'ticket' | 'target'
}) {
  return fieldTerms([field], inLocalTime(body)).map(({ name, lines }) => (
    <span key={name} class="term-line">
      {capitalised(name)} <Words of={lines} />
    </span>
  ))
}

export function Conditions({ body }: { readonly body: ProposeBody }) {
  const rows = termRows(conditionTerms(inLocalTime(body)))
  if (rows.length === 0) return null
  return (
    <Panel title="Conditions">
      <Facts label="Conditions" rows={rows} />
    </Panel>
  )
}

function row(name: string, value: ComponentChildren): readonly Row[] {
  return value === undefined ? [] : [[name, value]]
}

export function ChangeLinks({ ids }: { readonly ids: readonly string[] }) {
  return ids.map((id, at) => (
    <>
      {at > 0 && ', '}
      <Id of={id} to={linkTo(['changes', id])} />
    </>
  ))
}

/** Shows how the change can be undone. Approving the change also approves this rollback. */
export function RollbackPlan({ shown }: { readonly shown: OpenedChange }) {
  const { change, opened, diff } = shown
  const { wayBack, state } = change
  const isKnown = wayBack !== undefined && state !== 'ROLLED_BACK' && wayBack.why !== 'level'
  // The values of a plan are signed, so they are shown whatever the node says about the rollback.
  const written = diffWayBack(opened)
  const ungranted = ungrantedPlanText(opened.body, wayBack)
  const sentences = useSentences(planDiff(diff, written))
  if (!isKnown && written.length === 0) return null
  return (
    <Panel title="Rollback" class="change-rollback">
      {ungranted !== undefined && <p>{ungranted}</p>}
      {isKnown && <RollbackTerms wayBack={wayBack} isStaged={change.rollout !== undefined} />}
      {written.length > 0 && (
        <p>{state === 'ROLLED_BACK' ? 'Its rollback plan:' : 'A rollback would write:'}</p>
      )}
      {written.map((item) => (
        <ValueDiff
          key={item.path}
          {...item}
          sentences={sentences.get(item.path)}
          note={item.after === undefined ? 'deletes' : 'writes'}
        />
      ))}
    </Panel>
  )
}

function RollbackTerms({
  wayBack,
  isStaged,
}: {
  readonly wayBack: RollbackView
  readonly isStaged: boolean
}) {
  const isGranted = wayBack.state === 'planned' || wayBack.state === 'open'
  return (
    <>
      {isGranted ? (
        <Grant {...wayBack} isStaged={isStaged} />
      ) : (
        <p>To undo this, a new change has to be approved. {whyNoGrant(wayBack)}</p>
      )}
      {wayBack.first.length > 0 && (
        <p>
          Roll back these later changes first: <ChangeLinks ids={wayBack.first} />
        </p>
      )}
    </>
  )
}

function Grant(grant: RollbackView & { readonly isStaged: boolean }) {
  const { until, forMs, by, people, asked, steps, stays, expectedMs = 0 } = grant
  const { signals, reports } = triggersOf(grant)
  const from = grant.isStaged ? 'it reaches all units' : 'it takes effect'
  const names = (list: readonly string[]) => list.map(escapeLine).join(', ')
  const needs = by.map(({ lines }) =>
    lines.map(({ count, group }) => `${count} from ${escapeLine(group)}`).join(' or '),
  )
  const does = (['restores', 'deletes', 'writes'] as const).flatMap((verb) => {
    const paths = steps.filter((step) => step.does === verb).map(({ path }) => path)
    const what = paths.length > 3 ? `${paths.length} values` : names(paths)
    return paths.length === 0 ? [] : `${verb} ${what}`
  })
  const rows = [
    ...row(
      'Pre-approved',
      until === undefined ? (
        `For ${lengthInWords(forMs)} after ${from}`
      ) : (
        <>
          Ends <Age ms={until} />
        </>
      ),
    ),
    ...row('Effect', `It ${does.join('; ')}`),
    ...row('Not restored', stays.length === 0 ? undefined : names(stays)),
    ...row(
      'Needs',
      `${needs.join(', and ')}. Can request it: ${names(people) || 'nobody at the moment'}`,
    ),
    ...row('Requested by', asked.length === 0 ? undefined : names(asked)),
    ...row('Watched signals', signals.length === 0 ? undefined : names(signals)),
    ...row('Reports of units', reports),
    ...row('Usually takes', expectedMs < 1000 ? undefined : `Up to ${lengthInWords(expectedMs)}`),
  ]
  return <Facts label="Rollback" rows={rows} />
}

function whyNoGrant({ state, why, forMs }: RollbackView): string {
  if (state === 'closed') return forMs === 0 ? '' : escapeLine(plainWords(why))
  return whyNoRollback(why).trim()
}
