/** Shows how a change ended or when it took effect, with the verified receipt. */
import { restoreId } from '../../core/approval/index.js'
import { keepsRunningText } from '../../domain/deployments/words/index.js'
import { listOf, membersOf } from '../../base/unknown-json.js'
import {
  curedText,
  isExplainedByReplicas,
  rolloutPhrase,
  selectionText,
  stageText,
  waiverNeedsText,
} from '../../domain/rollouts/words/index.js'
import { endText, keptText } from '../../domain/changes/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import type { ChangeView, RolloutView, StandingView } from '../../domain/queries/index.js'
import { Notice } from '../parts/layout.js'
import { Advice } from '../parts/advice.js'
import { ChangeLinks } from '../parts/change-link.js'
import { onDemand } from '../parts/on-demand.js'
import { Words } from '../parts/phrases.js'
import { Age } from '../parts/time.js'
import { shortTimeText } from '../parts/replicas.js'
import { linkTo } from '../routes.js'
import { ApprovalState } from '../standing/approval-state.js'
import { ReceiptButton } from '../values/receipt-button.js'
import { Obstacles } from './approvals.js'
import type { OpenedChange } from './open-answer.js'
import { Proof } from './proof.js'

const RevokeReminder = onDemand(
  async () => (await import('../values/revoke-reminder.js')).RevokeReminder,
)

export function Outcome({ shown }: { readonly shown: OpenedChange }) {
  const { change } = shown
  const { activation, closed, rollout, state, end, standingApproval } = change
  const isOver = end?.state === 'ended' || end?.state === 'extended'
  if (activation === undefined && closed === undefined) return null
  const writers = overtakenBy(shown)
  const running = state === 'ROLLED_BACK' ? keepsRunningText(change.paths) : undefined
  return (
    <section class="change-outcome">
      {isOver ? (
        <h2>It {endText(end, shortTimeText)}</h2>
      ) : closed === undefined ? (
        <h2>
          Took effect <Age ms={activation?.at ?? 0} />
        </h2>
      ) : (
        <h2>
          {state === 'ROLLED_BACK' ? 'Rolled back' : 'Closed without effect'} <Age ms={closed.at} />
        </h2>
      )}
      {!isOver && closed?.reason !== undefined && (
        <p title={closed.reason.code}>
          <Advice of={escapeLine(plainWords(closed.reason.message))} />
        </p>
      )}
      {end?.extendedBy !== undefined && (
        <p>
          See <ChangeLinks ids={[end.extendedBy]} />.
        </p>
      )}
      {end?.kept !== undefined && <Notice tone="warn">{keptText(end.kept)}</Notice>}
      {standingApproval !== undefined && <Switch approval={standingApproval} />}
      {running !== undefined && <p>{running}</p>}
      {writers.length > 0 && (
        <p>
          Last written by <ChangeLinks ids={writers} />.
        </p>
      )}
      {state === 'ACTIVE' && <RevokeReminder shown={shown} />}
      {state === 'ACTIVE' && removedBy(shown).map((id) => <LeftToDo key={id} id={id} />)}
      {activation !== undefined && <Proof change={change} />}
      {activation !== undefined && (
        <div>
          <ReceiptButton changeId={change.changeId} />
        </div>
      )}
      {rollout !== undefined && <Rollout change={change} rollout={rollout} />}
    </section>
  )
}

const LastingLogin = onDemand(async () => (await import('../people/lasting-login.js')).LastingLogin)

function LeftToDo({ id }: { readonly id: string }) {
  return (
    <>
      <LastingLogin id={id} />
      <Notice>
        {escapeLine(id)} may still know secrets.{' '}
        <a href={linkTo(['people'], { id })}>See which to rotate</a>
      </Notice>
    </>
  )
}

function Switch({ approval }: { readonly approval: StandingView }) {
  return (
    <p class="row">
      <ApprovalState approval={approval} />
      <a href={linkTo(['standing'], { q: approval.name })}>See its values</a>
    </p>
  )
}

function removedBy({ diff }: OpenedChange): readonly string[] {
  return diff.flatMap(({ path, after }) => {
    const { id, status } = membersOf(after?.kind === 'value' ? after.value : undefined)
    return path.startsWith('/sys/people/') && status === 'removed' ? String(id) : []
  })
}

/** For a stale change, returns the changes that last wrote the conflicting paths. */
function overtakenBy({ change, writers }: OpenedChange): readonly string[] {
  const reason = change.closed?.reason
  const moved = reason?.code === 'STALE_BASE' ? listOf(reason.details?.['paths']) : []
  const ids = moved.map((one) => writers.get(String(membersOf(one)['path'])) ?? '')
  return [...new Set(ids)].filter((id) => id !== '' && id !== restoreId)
}

function Rollout({
  change,
  rollout,
}: {
  readonly change: ChangeView
  readonly rollout: RolloutView
}) {
  const { state, stage, plan, asked } = rollout
  const isOver = state === 'everywhere' || state === 'ended'
  // This node may be content with the replicas, while too few others are.
  const holds = change.explanation.blocked.filter(
    (hold) => state === 'held' || !isExplainedByReplicas(hold),
  )
  const cured = curedText(rollout)
  const selected = selectionText(rollout)
  return (
    <>
      {state !== 'planned' && (
        <p>
          It{' '}
          <Words of={rolloutPhrase({ ...rollout, hasEnd: change.end !== undefined }, Date.now())} />
          .
        </p>
      )}
      {cured !== undefined && <p>{cured}</p>}
      <ol class="change-stages">
        {plan.map((each, at) => (
          <li
            key={at}
            class={at <= stage ? 'reached' : undefined}
            aria-current={at === stage && !isOver ? 'step' : undefined}
          >
            {stageText(each)} <span class="quiet">for {each.bake}</span>
          </li>
        ))}
      </ol>
      {selected !== undefined && <p>Selected replicas: {selected}</p>}
      {!isOver && <Obstacles change={change} obstacles={holds} />}
      {change.waiver !== undefined && state !== 'running' && <p>{waiverNeedsText(change)}</p>}
      {asked.length > 0 && (
        <p>
          {asked.map(escapeLine).join(', ')} asked to {state === 'paused' ? 'resume' : 'pause'} it.
          More people have to ask.
        </p>
      )}
    </>
  )
}
