/** Rolls a change back: at once if a rollback was approved with it and is still open, else by a new change. */
import { useState } from 'preact/hooks'
import { readCurrent, requestOfInverse, type ProposedOp } from '../../client/api/in-browser.js'
import { consequenceOf } from '../../domain/review/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import { rollbackNeedsText } from '../../domain/rollbacks/index.js'
import type { ChangeAnswer } from '../../server/api/status-port/index.js'
import type { DiffView, RollbackView } from '../../domain/queries/index.js'
import type { EntryContent } from '../../core/state-machine/index.js'
import { Differences } from '../changes/differences.js'
import { NodeWarnings } from '../changes/objections.js'
import { useRollbackWrites, useVerified } from '../changes/old-values.js'
import { changePath, openAnswer, type OpenedChange } from '../changes/open-answer.js'
import { signShown } from '../changes/sign-shown.js'
import { useSignatory, useSignatoryText } from '../changes/signatory.js'
import { RollbackNotice } from '../find/rollback-notice.js'
import { useAnswer, type Failure } from '../http.js'
import { CannotSign, isStuckBy, Unconfirmed, useObstacles } from '../keys/can-sign.js'
import type { SigningObstacle } from '../keys/obstacles.js'
import { useSigner, type PageSigner } from '../keys/signer.js'
import { Answered, FailureNote } from '../parts/answered.js'
import { ChangeLinks } from '../parts/change-link.js'
import { Field, Notice, PageHeader, Panel, submitTo } from '../parts/layout.js'
import { momentText } from '../parts/moments.js'
import { Age } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { Related } from '../related/related.js'
import { linkTo, type Query } from '../routes.js'
import { useLive } from '../store.js'
import { nodeClient } from '../node-client.js'
import { useSettled, useValuesVersion } from '../settled.js'
import { ProposalForm } from './proposal-form.js'

export function Rollback({ query }: { readonly query: Query }) {
  const { change: given = '' } = query
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  const signer = useSigner()
  const route = changePath(encodeURIComponent(given), signer?.person)
  const answer = useAnswer<ChangeAnswer>(clusterId === undefined ? null : route, useValuesVersion())
  // Advice names a change by the start of its id.
  const whole = answer.kind === 'ready' ? answer.value.change.changeId : ''
  const changeId = whole.startsWith(given) ? whole : given
  const found =
    answer.kind === 'ready'
      ? openAnswer(answer.value, { changeId, clusterId: clusterId ?? '' })
      : null
  return (
    <>
      <PageHeader title="Roll back">
        {found?.kind === 'ready' && (
          <a href={linkTo(['changes', changeId])}>
            <UserText of={found.value.opened.body.title} />
          </a>
        )}
      </PageHeader>
      <Answered answer={answer}>
        {() => (
          <>
            {found?.kind === 'failed' && <FailureNote failure={found.failure} />}
            {found?.kind === 'ready' && (
              <Ways shown={found.value} signer={signer} isProposed={'propose' in query} />
            )}
          </>
        )}
      </Answered>
    </>
  )
}

function Ways({
  shown,
  signer,
  isProposed,
}: {
  readonly shown: OpenedChange
  readonly signer: PageSigner | null
  /** True if the user has chosen a new change although the pre-approved rollback is still open. */
  readonly isProposed: boolean
}) {
  const { changeId, state, wayBack: rollback, activation, end } = shown.change
  if (end?.state === 'ended')
    return <Notice>This change has ended, so there is nothing to roll back.</Notice>
  if (end?.extendedBy !== undefined) {
    return (
      <Notice>
        This change was extended.{' '}
        <a href={linkTo(['changes', end.extendedBy])}>End its extension</a> instead.
      </Notice>
    )
  }
  if (state === 'ROLLED_BACK') {
    return (
      <div class="stack" role="status">
        <Notice tone="good">
          This change is rolled back. <a href={linkTo(['timeline'])}>See the timeline</a>
        </Notice>
        <RollbackNotice changeId={changeId} />
        <Related to={{ changeId }} />
      </div>
    )
  }
  if (activation === undefined)
    return <Notice>This change has not taken effect, so there is nothing to roll back.</Notice>
  if (rollback?.state === 'open' && !isProposed)
    return <ByGrant shown={shown} signer={signer} rollback={rollback} />
  return <ByChange shown={shown} />
}

/** Compares the current values with those that the rollback writes. */
async function against(
  writes: readonly { path: string; after: EntryContent | undefined }[],
): Promise<readonly DiffView[]> {
  const { entries } = await readCurrent(
    nodeClient,
    writes.map(({ path }) => path),
  )
  return writes.map(({ path, after }) => {
    const entry = entries.get(path)
    return {
      path,
      modRevision: entry?.modRevision ?? 0,
      ...(entry && { before: entry.content }),
      ...(after && { after }),
    }
  })
}

function ByGrant({
  shown,
  signer,
  rollback,
}: {
  readonly shown: OpenedChange
  readonly signer: PageSigner | null
  readonly rollback: RollbackView
}) {
  const { stays, until, people, asked } = rollback
  const verified = useVerified(shown)
  const restored = useRollbackWrites(verified ?? shown)
  const writes = verified && restored
  const obstacle = useObstacles()('rollback')
  const mayAsk = signer !== null && people.includes(signer.person)
  const hasAsked = signer !== null && asked.includes(signer.person)
  return (
    <div class="propose">
      <Panel title="The rollback writes">
        {writes === null ? (
          <p class="quiet">Verifying the old values …</p>
        ) : (
          <Differences diff={writes.items} />
        )}
        {writes?.doubt !== undefined && <Notice tone="warn">{writes.doubt}</Notice>}
        <Stays paths={stays} />
        <NodeWarnings change={shown.change} />
      </Panel>
      <Panel title="No new approvals needed">
        <div class="stack">
          <p>
            This rollback was approved with the change. It {rollbackNeedsText(rollback)}.{' '}
            {until !== undefined && (
              <>
                It closes <Age ms={until} />.
              </>
            )}
          </p>
          <p role="status" hidden={asked.length === 0}>
            Asked so far: {asked.map(escapeLine).join(', ')}. More have to ask.
          </p>
          <CannotSign obstacle={obstacle} to="roll it back" />
          {mayAsk && !hasAsked && writes !== null && (
            <Ask shown={shown} signer={signer} obstacle={obstacle} />
          )}
          <p>
            <a href={linkTo(['rollback'], { change: shown.change.changeId, propose: 1 })}>
              Propose it as a new change instead
            </a>
          </p>
        </div>
      </Panel>
    </div>
  )
}

function Ask({
  shown,
  signer,
  obstacle,
}: {
  readonly shown: OpenedChange
  readonly signer: PageSigner
  readonly obstacle: SigningObstacle | null
}) {
  const logTimeMs = useLive(({ nodeState }) => nodeState?.status.logTimeMs ?? 0)
  const [comment, setComment] = useState('')
  const [step, setStep] = useState<'asked' | 'sending' | 'moved' | 'signed'>('asked')
  const [failure, setFailure] = useState<Failure | null>(null)
  const { effect, text } = consequenceOf('rollback', shown, signer.person, momentText)
  const signatory = useSignatory(signer, failure)
  const signsAs = useSignatoryText({ ...signatory, asserts: shown.opened.body.asserts ?? [] })
  const isStuck = isStuckBy(obstacle, step === 'sending')
  const sign = async (): Promise<void> => {
    setStep('sending')
    const signed = await signShown({
      action: 'rollback',
      shown,
      signer,
      comment: comment.trim(),
      logTimeMs,
      notAfter: signatory.notAfter,
      effect,
    })
    setFailure(signed.kind === 'failed' ? signed.failure : null)
    setStep(signed.kind === 'failed' ? 'asked' : signed.kind)
  }
  return (
    <form class="stack" onSubmit={submitTo(sign)}>
      <p>
        <strong>{text}</strong>
      </p>
      <Field label="Reason (optional)">
        <textarea
          dir="auto"
          rows={2}
          value={comment}
          onInput={({ currentTarget }) => setComment(currentTarget.value)}
        />
      </Field>
      {failure !== null && <FailureNote failure={failure} />}
      {isStuck && <Unconfirmed />}
      {step === 'moved' && (
        <Notice tone="bad">Nothing was signed. The change has moved on, so check it again.</Notice>
      )}
      <p class="buttons">
        <button
          type="submit"
          class="first"
          disabled={obstacle !== null || step === 'sending' || step === 'signed'}
        >
          {step === 'sending' && !isStuck ? 'Signing …' : 'Sign and roll back'}
        </button>
      </p>
      <p class="quiet small">{signsAs}</p>
    </form>
  )
}

function ByChange({ shown: { change } }: { readonly shown: OpenedChange }) {
  const { wayBack: rollback, changeId } = change
  const inverse = useSettled(async () => {
    const request = await requestOfInverse(nodeClient, change)
    return {
      request,
      diff: await against(request.ops.map((op) => ({ path: op.path, after: contentOf(op) }))),
    }
  }, changeId)
  const isOver = rollback?.state === 'closed' && rollback.by.length > 0
  return (
    <Answered answer={inverse}>
      {({ request, diff }) => (
        <ProposalForm
          fixed={request}
          edits={[]}
          outlook={
            <Panel title="Difference">
              <Differences diff={diff} />
            </Panel>
          }
        >
          <p>
            This proposes the previous values as a new change, which has to be approved.{' '}
            {isOver && escapeLine(plainWords(rollback.why))}
          </p>
          {rollback !== undefined && rollback.first.length > 0 && (
            <Notice tone="warn">
              Later changes build on this one. Roll them back first:{' '}
              <ChangeLinks ids={rollback.first} />
            </Notice>
          )}
          <Stays paths={rollback?.stays ?? []} />
        </ProposalForm>
      )}
    </Answered>
  )
}

function contentOf(op: ProposedOp): EntryContent | undefined {
  if ('sealed' in op) return { kind: 'sealed', ...op.sealed }
  return 'value' in op ? { kind: 'value', value: op.value } : undefined
}

function Stays({ paths }: { readonly paths: readonly string[] }) {
  if (paths.length === 0) return null
  return (
    <Notice tone="warn">
      It does not restore {paths.map(escapeLine).join(', ')}. These are one-way, or were changed
      again since.
    </Notice>
  )
}
