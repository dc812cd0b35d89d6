/** Proposes a change of people, keys or groups, after showing what it does to open changes, switches and approvers. */
import type { ComponentChildren } from 'preact'
import { checkAuthorByRules, effectiveRules, type Person } from '../../core/approval/index.js'
import type { AffectedChange } from '../../client/changes/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import { outlookText } from '../../domain/changes/index.js'
import {
  delayText,
  findEffects,
  findStoppedStanding,
  type Effects,
  type IdentityChange,
} from '../../tasks/people/index.js'
import { useSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { Answered } from '../parts/answered.js'
import { Notice } from '../parts/layout.js'
import { TitleLink, UserText } from '../parts/user-text.js'
import type { Query } from '../routes.js'
import { useSettled } from '../settled.js'
import { editOf } from '../values/edits.js'
import { ProposalForm } from '../values/proposal-form.js'
import { taskLink } from './links.js'
import type { PeopleCluster } from './read-cluster.js'

export interface TaskProps {
  readonly cluster: PeopleCluster
  readonly person: Person
  readonly query: Query
}

export function IdentityProposal({
  cluster,
  change,
  intro,
  otherChoice = '#/people',
  children,
}: {
  readonly cluster: PeopleCluster
  readonly change: IdentityChange
  readonly intro: ComponentChildren
  /** The link back to the choice of groups. */
  readonly otherChoice?: string
  /** Follows the effects. */
  readonly children?: ComponentChildren
}) {
  const { found, genesis, revisions } = cluster
  const answer = useSettled(async () => {
    const effects = await findEffects(
      { ...cluster, client: nodeClient, nowMs: Date.now() },
      found,
      change,
    )
    return { effects, stopped: await findStoppedStanding(nodeClient, genesis, effects) }
  }, '')
  if (answer.kind === 'failed' && answer.failure.code === 'WOULD_STRAND_QUORUM') {
    return (
      <Notice tone="bad">
        <p>{escapeLine(answer.failure.message)} So this cannot be proposed.</p>
        {answer.failure.isMixedGroup === true ? (
          <p>
            <a href={otherChoice}>Choose other groups</a>
          </p>
        ) : (
          <p>
            First <a href={taskLink('invite')}>invite a colleague</a>, or{' '}
            <a href="#/people">give somebody the group or key</a> that is missing.
          </p>
        )}
      </Notice>
    )
  }
  // With the revisions that were read here, the preview warns if a document has changed in the meantime.
  const edits = change.ops.map((op) => ({
    ...editOf(op),
    seenRevision: revisions.get(op.path) ?? 0,
  }))
  return (
    <Answered answer={answer}>
      {({ effects, stopped }) => (
        <ProposalForm
          fixed={{ ops: [], asserts: [], dependsOn: [], title: change.title }}
          edits={edits}
          isFixed
        >
          <NotAllowed {...{ cluster, change }} />
          {intro}
          {remarksOf(change, effects).map((text) => (
            <Notice key={text} tone="warn">
              {escapeLine(text)}
            </Notice>
          ))}
          {stopped.map(({ name }) => (
            <Notice key={name} tone="warn">
              The switch <UserText of={name} /> loses an approval, and will stop working.{' '}
              <a href="#/standing">Renew it</a>, with approvers other than{' '}
              {effects.losers.join(', ')}.
            </Notice>
          ))}
          <OpenChanges {...effects} />
          {children}
        </ProposalForm>
      )}
    </Answered>
  )
}

function remarksOf(
  { remarks = [] }: IdentityChange,
  { approvals, isReported, delay }: Effects,
): readonly string[] {
  return [
    ...remarks,
    ...(isReported ? [] : approvals.map(({ message }) => message)),
    ...(delay === undefined ? [] : [delayText(delay)]),
  ]
}

function NotAllowed({
  cluster,
  change,
}: {
  readonly cluster: PeopleCluster
  readonly change: IdentityChange
}) {
  const { governed } = cluster.found
  const author = governed.person(useSigner()?.person ?? '')
  if (author === undefined) return null
  const paths = change.ops.map(({ path }) => path)
  const rules = effectiveRules(governed, { kind: 'identity', paths })
  const refusal = checkAuthorByRules({ rules, paths, author, governed })
  return (
    refusal && (
      <Notice tone="warn">
        You may not propose this. {escapeLine(plainWords(refusal.message))}
      </Notice>
    )
  )
}

function OpenChanges({ openChanges, signedWithEnded }: Effects) {
  const ending = new Map(signedWithEnded.map((one) => [one.change.changeId, one]))
  const all = [
    ...ending.values(),
    ...openChanges.filter(({ change }) => !ending.has(change.changeId)),
  ]
  if (all.length === 0) return null
  const textOf = (one: AffectedChange): string => {
    if (one.effect === 'voided' || one.effect === 'rejected') return 'It ends with this change.'
    const stays =
      'It was signed with a key that will no longer count, and can still take effect. Withdraw or reject it unless you trust it. '
    return `${ending.has(one.change.changeId) ? stays : ''}${outlookText(one)}`
  }
  return (
    <section class="people-affected">
      <h2>Open changes that this affects</h2>
      <ul class="people-lines">
        {all.map((one) => (
          <li key={one.change.changeId}>
            <div>
              <TitleLink of={one.change} />
              <p class="quiet">{escapeLine(textOf(one))}</p>
            </div>
          </li>
        ))}
      </ul>
    </section>
  )
}
