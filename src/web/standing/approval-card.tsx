/** One standing approval, with what the owner of the open key can do under it. */
import { useState } from 'preact/hooks'
import {
  deploymentsPrefix,
  pathsOfStanding,
  standingPathOf,
  type AllowedValues,
} from '../../core/approval/index.js'
import { readCurrent } from '../../client/api/in-browser.js'
import { escapeLine } from '../../domain/wording/index.js'
import { arrivalTexts, standingWarning } from '../../domain/changes/index.js'
import { standingText, stepsTexts } from '../../domain/governance/index.js'
import type { EntryView, StandingView } from '../../domain/queries/index.js'
import { isStuckBy, Unconfirmed, useObstacles } from '../keys/can-sign.js'
import { useSigner, type Submitted } from '../keys/signer.js'
import { Advice } from '../parts/advice.js'
import { Answered, FailureNote } from '../parts/answered.js'
import { Notice } from '../parts/layout.js'
import { shortTimeText } from '../parts/replicas.js'
import { RelatedNotices } from '../related/related.js'
import { useRelated, waitingAs } from '../related/use-related.js'
import { linkTo } from '../routes.js'
import { useLive } from '../store.js'
import { nodeClient } from '../node-client.js'
import { useAttempt, useRefreshed } from '../settled.js'
import { ActionButton } from './action-button.js'
import { ApprovalState } from './approval-state.js'
import { Choice, Current, type ChosenValue, type SpelledValues } from './choice.js'
import { signUse } from './sign-use.js'
import { StepButtons } from './step-buttons.js'
import { mayChoose } from './standing-list.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { useAnswer } from '../http.js'
import { useBeat } from '../parts/time.js'

interface CardProps {
  readonly approval: StandingView
}

/** `search` narrows an approval for many services down to the choices whose paths contain it. */
export function ApprovalCard({ approval, search }: CardProps & { readonly search: string }) {
  const { name, changeId, document, approvers, maySuspend, suspended, state } = approval
  const signer = useSigner()
  const version = useLive(({ nodeState }) => nodeState?.version)
  const choices = (document.choices ?? []).filter(
    (choice) =>
      name.includes(search) || choice.some(({ path }) => path.toLowerCase().includes(search)),
  )
  const paths = pathsOfStanding({ ...document, choices }).filter(
    (path) => !path.startsWith(deploymentsPrefix),
  )
  const [clicks, setClicks] = useState(0)
  const read = useRefreshed(async () => {
    const [{ entries }, { value }] = await Promise.all([
      readCurrent(nodeClient, paths),
      nodeClient.getChange(changeId),
    ])
    return { current: entries, warnings: value.warnings ?? [], arrival: arrivalTexts(value) }
  }, [version, clicks, signer?.keyId].join())
  const warning = standingWarning(approval, Date.now())
  const related = useRelated({ path: standingPathOf(name) })
  const isWaiting = waitingAs('edit', related).length > 0
  const canSuspend =
    signer !== null &&
    maySuspend.includes(signer.person) &&
    suspended?.why !== 'person' &&
    state !== 'expired'
  return (
    <section class="panel stack standing-card" aria-label={name}>
      <header>
        <h2>{name}</h2>
        <ApprovalState approval={approval} />
      </header>
      <p>{standingText(document, shortTimeText)}</p>
      {stepsTexts({ ...document, choices }).map((text) => (
        <p key={text} class="quiet">
          {text}
        </p>
      ))}
      {state === 'frozen' && (
        <Notice tone="warn">
          <Advice of={escapeLine(approval.why)} />
        </Notice>
      )}
      {warning !== undefined && <Notice tone="warn">{warning}</Notice>}
      <RelatedNotices of={related ?? []} />
      <Answered answer={read}>
        {({ current, warnings, arrival }) => (
          <>
            {warnings.map((text) => (
              <Notice key={text} tone="warn">
                <Advice of={escapeLine(text)} />
              </Notice>
            ))}
            {document.choices === undefined
              ? paths.map((path) => <Current key={path} path={path} entry={current.get(path)} />)
              : choices.map((choice, at) => (
                  <UsableChoice
                    key={at}
                    choice={choice}
                    approval={approval}
                    current={current}
                    reread={() => setClicks((count) => count + 1)}
                  />
                ))}
            {document.choices !== undefined && document.stages === 'none' && (
              <p>{arrival.join(' ')}</p>
            )}
          </>
        )}
      </Answered>
      <div class="standing-foot">
        <a href={linkTo(['changes', changeId])}>Approved by {escapeLine(approvers.join(', '))}</a>
        <div class="buttons">
          {state !== 'ended' && !isWaiting && (
            <a
              class={warning === undefined ? 'button' : 'button first'}
              href={linkTo(['switch'], { renew: name })}
            >
              Renew …
            </a>
          )}
          {canSuspend && <ActionButton changeId={changeId} action="reject" label="Suspend …" />}
          <a class="button" href={linkTo(['switch'], { remove: name })}>
            Remove …
          </a>
        </div>
      </div>
    </section>
  )
}

function UsableChoice({
  approval,
  choice,
  current,
  reread,
}: CardProps & {
  readonly choice: readonly AllowedValues[]
  readonly current: ReadonlyMap<string, EntryView>
  readonly reread: () => void
}) {
  const { lasts, stages } = approval.document
  const signer = useSigner()
  const obstacle = useObstacles()('propose')
  const { attempt, isBusy, failure } = useAttempt()
  const [done, setDone] = useState<Submitted | null>(null)
  const choose = (values: readonly ChosenValue[]): void => {
    if (signer === null) return
    const ops = values.map(({ path, value }) => ({ action: 'put', path, value }) as const)
    const request = { ops, asserts: [], dependsOn: [] }
    setDone(null)
    attempt(async () =>
      setDone(await signUse({ approval, request, seen: current, signer }).finally(reread)),
    )
  }
  const [first] = choice
  const isOffered = mayChoose(approval, signer?.person)
  const isRollingOut = choice.some(({ path }) => current.get(path)?.rollout !== undefined)
  return (
    <fieldset disabled={isBusy || obstacle !== null}>
      {first !== undefined && 'percents' in first ? (
        <StepButtons
          steps={first}
          entry={current.get(first.path)}
          lasts={lasts}
          choose={isOffered ? choose : undefined}
        />
      ) : (
        <Choice
          choice={choice.filter((one): one is SpelledValues => !('percents' in one))}
          current={current}
          lasts={lasts}
          choose={isOffered ? choose : undefined}
        />
      )}
      {isOffered && isRollingOut && stages === 'none' && (
        <Notice tone="warn">
          Setting a value that not all replicas have yet pauses its rollout, unless that creates the
          flag.
        </Notice>
      )}
      {/* This line always has text, so that no button below moves under a finger. */}
      <p
        role="status"
        class={done === null ? 'small quiet' : 'small'}
        hidden={!isOffered && done === null}
      >
        {isBusy && 'Signing …'}
        {done !== null && (
          <>
            Signed and active. <UseProgress changeId={done.changeId ?? ''} />
          </>
        )}
        {isOffered && !isBusy && done === null && effects[stages]}
      </p>
      {isStuckBy(obstacle, isBusy) && <Unconfirmed />}
      {failure !== null && <FailureNote failure={failure} />}
    </fieldset>
  )
}

const effects = {
  none: 'One click signs, and nobody else reviews it.',
  required: 'One click signs, and starts the required stages.',
} as const

/** Counts the replicas that have a choice. It stays within one line, so that no button below moves under a finger. */
function UseProgress({ changeId }: { readonly changeId: string }) {
  const answer = useAnswer<Adoption>(`/changes/${changeId}/adoption`, useBeat(2000))
  const adoption = answer.kind === 'ready' ? answer.value : undefined
  return (
    <a href={linkTo(['changes', changeId])}>
      {adoption?.of === 'change' && adoption.units > 0
        ? `Applied by ${adoption.applied - (adoption.written ?? 0)} of ${adoption.units}`
        : 'See which replicas have it'}
    </a>
  )
}
