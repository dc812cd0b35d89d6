/** The signed fields of a change besides its values: origin, deployment, timing and rollback. */
import type { ComponentChildren } from 'preact'
import { replicaReportsTrigger, type ProposeBody } from '../../core/approval/index.js'
import {
  conditionTerms,
  fieldTerms,
  originTerms,
  planDiff,
  type SignedTerm,
  type TermContext,
} from '../../domain/review/index.js'
import { describeRollback, ungrantedPlanText } from '../../domain/rollbacks/index.js'
import { escapeLine, plainText } from '../../domain/wording/index.js'
import type { RollbackView } from '../../domain/queries/index.js'
import { adviceText } from '../parts/advice-parts.js'
import { Fold, Panel } from '../parts/layout.js'
import { Facts } from '../parts/table.js'
import { momentText } from '../parts/moments.js'
import { AdvicePhrases, capitalised, Phrases, Words } from '../parts/phrases.js'
import { ValueDiff } from '../parts/value-diff.js'
import type { OpenedChange } from './open-answer.js'
import { useSentences } from './use-sentences.js'

export function inLocalTime(body: ProposeBody): TermContext {
  return { body, timeText: momentText, momentText }
}

export function termRows(
  terms: readonly SignedTerm[],
): readonly (readonly [name: string, value: ComponentChildren])[] {
  return terms.map(({ name, lines }) => [
    capitalised(name),
    // Only this term has no word of the author's.
    name === 'activation' ? <AdvicePhrases of={lines} /> : <Phrases of={lines} />,
  ])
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

/** Returns the signed fields that neither the header nor the difference shows. */
export function furtherTerms(body: ProposeBody): readonly SignedTerm[] {
  const context = inLocalTime(body)
  const isPlainAuthor = body.sponsor === undefined && body.provenance === undefined
  const isInHeader = ({ name }: SignedTerm): boolean =>
    name === 'ticket' || (name === 'author' && isPlainAuthor)
  return [...originTerms(context).filter((term) => !isInHeader(term)), ...conditionTerms(context)]
}

export function Conditions({ terms }: { readonly terms: readonly SignedTerm[] }) {
  if (terms.length === 0) return null
  return (
    <Panel title="Also signed" class="change-terms">
      <Facts label="Also signed" rows={termRows(terms)} />
    </Panel>
  )
}

/** Shows how the change can be undone. Approving the change also approves this rollback. */
export function RollbackPlan({ shown }: { readonly shown: OpenedChange }) {
  const { change, opened } = shown
  const { wayBack: rollback, state } = change
  const isKnown = rollback !== undefined && state !== 'ROLLED_BACK' && rollback.why !== 'level'
  // The values of a plan are signed, so they are shown whatever the node says about the rollback.
  const written = shown.rollbackDiff
  const ungranted = ungrantedPlanText(opened.body, rollback)
  if (!isKnown && written.length === 0) return null
  const isStaged = change.rollout !== undefined
  const head = isKnown && describeRollback(rollback, { nowMs: Date.now(), isStaged, stepsMax }).head
  // The usual rollback only brings the old values back, and is folded.
  const isUnusual =
    written.length > 0 || ungranted !== undefined || (rollback?.stays.length ?? 0) > 0
  return (
    <Fold
      title="Rollback"
      class="change-rollback"
      gist={head && adviceText(plainText(head))}
      isOpen={isUnusual}
    >
      {ungranted !== undefined && <p>{ungranted}</p>}
      {isKnown && <RollbackTerms rollback={rollback} isStaged={isStaged} />}
      {written.length > 0 && <PlannedWrites shown={shown} />}
    </Fold>
  )
}

export function PlannedWrites({ shown }: { readonly shown: OpenedChange }) {
  const { change, diff, rollbackDiff: written } = shown
  const sentences = useSentences(planDiff(diff, written))
  return (
    <>
      <p>{change.state === 'ROLLED_BACK' ? 'Its rollback plan:' : 'A rollback would write:'}</p>
      {written.map((item) => (
        <ValueDiff
          key={item.path}
          {...item}
          sentences={sentences.get(item.path)}
          note={item.after === undefined ? 'deletes' : 'writes'}
        />
      ))}
    </>
  )
}

/** The change lists all paths, so a long rollback only counts them. */
const stepsMax = 3

export function RollbackTerms({
  rollback,
  isStaged,
}: {
  readonly rollback: RollbackView
  readonly isStaged: boolean
}) {
  const { head, details } = describeRollback(rollback, { nowMs: Date.now(), isStaged, stepsMax })
  const isGranted = rollback.state === 'planned' || rollback.state === 'open'
  const metrics = rollback.triggers.filter((name) => isGranted && name !== replicaReportsTrigger)
  const watched = `watches the metrics ${metrics.map(escapeLine).join(', ')}`
  return (
    <div class="clauses">
      <AdvicePhrases of={[head, ...details, ...(metrics.length === 0 ? [] : [watched])]} />
    </div>
  )
}
